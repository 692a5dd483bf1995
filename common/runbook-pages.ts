import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { projectFolder } from './program-info.ts';

/** The runbooks folder, both in a clone and in the built programs. */
export const RUNBOOKS_FOLDER = 'docs/runbooks';

/** The path prefix of every runbook page. */
export const RUNBOOKS_ROUTE = '/runbooks/';

const INDEX = 'README';

const STYLE = `
:root { color-scheme: light dark; font: 1rem/1.5 system-ui, sans-serif; }
body { max-width: 50rem; margin: 1rem auto; padding: 0 1rem; overflow-wrap: anywhere; }
h1 { font-size: 1.5rem; }
h2 { font-size: 1.2rem; }
li, li p { margin: 0.4rem 0; }
code { padding: 0 0.2em; border-radius: 0.2em; background: #8882; font-size: 0.9rem; }
`;

/** Headers of every runbook page. The pages load nothing and run no script. */
export const RUNBOOK_HEADERS: Readonly<Record<string, string>> = {
  'Cache-Control': 'no-cache',
  'Content-Security-Policy': `default-src 'none'; style-src 'sha256-${createHash('sha256').update(STYLE).digest('base64')}'; base-uri 'none'; form-action 'none'`,
};

export interface Runbook {
  /** The page with its Markdown not yet converted. It changes whenever the text or the style does. */
  readonly source: string;
  /** Converts the page. The first call loads the Markdown library, which takes about 9 MB. */
  html(): Promise<string>;
}

/**
 * Returns the runbooks, keyed by request path. Paths end in `.md`, as in the web view of a Git server, so one
 * form of `runbook_url` fits both.
 *
 * @throws Error if the files cannot be read
 */
export async function readRunbooks(): Promise<ReadonlyMap<string, Runbook>> {
  const folder = path.join(projectFolder, RUNBOOKS_FOLDER);
  const files = (await readdir(folder)).filter((file) => file.endsWith('.md')).sort();
  const names = files.map((file) => path.basename(file, '.md'));
  const alerts = names.filter((name) => name !== INDEX);
  const runbooks = new Map<string, Runbook>();
  for (const name of names) {
    const markdown = await readFile(path.join(folder, `${name}.md`), 'utf8');
    const runbook: Runbook = {
      source: pageOf(name, markdown),
      async html() {
        const { runbookHtml } = await import('./runbook-html.ts');
        return pageOf(name, runbookHtml(markdown, new Set(alerts.filter((alert) => alert !== name))));
      },
    };
    runbooks.set(`${RUNBOOKS_ROUTE}${name}.md`, runbook);
    if (name === INDEX) runbooks.set(RUNBOOKS_ROUTE, runbook);
  }
  return runbooks;
}

/** Like `readRunbooks`, with every page converted to HTML. */
export async function readRunbookPages(): Promise<ReadonlyMap<string, string>> {
  const pages = new Map<string, string>();
  for (const [route, runbook] of await readRunbooks()) pages.set(route, await runbook.html());
  return pages;
}

const pageOf = (name: string, content: string): string => `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${name === INDEX ? 'Runbooks' : name} · Traffic Monitor</title>
<style>${STYLE}</style>
${name === INDEX ? '' : `<nav><a href="${INDEX}.md">All runbooks</a></nav>`}
<main>
${content}
</main>
</html>
`;
