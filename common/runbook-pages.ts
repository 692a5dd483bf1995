import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { projectFolder } from './program-info.ts';
import { listServedPages, servedName } from './served-pages.ts';

/** The path prefix of every runbook page. */
export const RUNBOOKS_ROUTE = '/runbooks/';

const INDEX = 'README.md';

const STYLE = `
:root { color-scheme: light dark; font: 1rem/1.5 system-ui, sans-serif; }
body { max-width: 50rem; margin: 1rem auto; padding: 0 1rem; overflow-wrap: anywhere; }
h1 { font-size: 1.5rem; }
h2 { font-size: 1.2rem; }
li, li p { margin: 0.4rem 0; }
code { padding: 0 0.2em; border-radius: 0.2em; background: #8882; font-size: 0.9rem; }
pre { padding: 0.5rem; overflow-x: auto; background: #8882; }
pre code { padding: 0; background: none; }
table { display: block; overflow-x: auto; border-collapse: collapse; overflow-wrap: normal; }
th, td { padding: 0.3rem 0.5rem; border: 1px solid #8886; text-align: left; vertical-align: top; }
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
 * Returns the runbooks and the other pages of the manual, keyed by request path. Paths end in `.md`, as in the web
 * view of a Git server, so one form of `runbook_url` fits both.
 *
 * @throws Error if the files cannot be read
 */
export async function readRunbooks(): Promise<ReadonlyMap<string, Runbook>> {
  const files = await listServedPages(projectFolder);
  const alerts = files.flatMap((file) => /(?<=\/runbooks\/)TrafficMonitor\w+/.exec(file) ?? []);
  const runbooks = new Map<string, Runbook>();
  for (const file of files) {
    const name = servedName(file);
    // A buffer takes half the memory of a string that has a character beyond Latin-1.
    const markdown = await readFile(path.join(projectFolder, file));
    const runbook: Runbook = {
      source: pageOf(name, markdown.toString()),
      async html() {
        const { runbookHtml } = await import('./runbook-html.ts');
        const others = new Set(alerts.filter((alert) => `${alert}.md` !== name));
        return pageOf(name, runbookHtml(file, markdown.toString(), others));
      },
    };
    runbooks.set(RUNBOOKS_ROUTE + name, runbook);
    if (name === INDEX) runbooks.set(RUNBOOKS_ROUTE, runbook);
  }
  return runbooks;
}

const pageOf = (name: string, content: string): string => `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${name === INDEX ? 'Runbooks' : path.basename(name, '.md')} · Traffic Monitor</title>
<style>${STYLE}</style>
${name === INDEX ? '' : `<nav><a href="${INDEX}">All runbooks</a></nav>`}
<main>
${content}
</main>
</html>
`;
