import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { projectFolder } from './project.ts';
import { runbookHtml } from './runbook-html.ts';

/** Where the runbooks are, in a clone and in the built programs. */
export const RUNBOOKS_FOLDER = 'docs/runbooks';

/** Start of the path of every runbook page. */
export const RUNBOOKS_ROUTE = '/runbooks/';

const INDEX = 'README';

const STYLE = `
:root { color-scheme: light dark; font: 1rem/1.5 system-ui, sans-serif; }
body { max-width: 50rem; margin: 1rem auto; padding: 0 1rem; overflow-wrap: anywhere; }
h1 { font-size: 1.5rem; }
h2 { font-size: 1.2rem; }
li p { margin: 0.4rem 0; }
code { padding: 0 0.2em; border-radius: 0.2em; background: #8882; font-size: 0.9rem; }
`;

/** Headers of every runbook page. The pages load nothing and run no script. */
export const RUNBOOK_HEADERS: Readonly<Record<string, string>> = {
  'Cache-Control': 'no-cache',
  'Content-Security-Policy': `default-src 'none'; style-src 'sha256-${createHash('sha256').update(STYLE).digest('base64')}'; base-uri 'none'; form-action 'none'`,
};

/**
 * The runbooks as HTML, by the path of the request. Paths end in `.md`, as in the web view of a Git server, so one
 * form of `runbook_url` fits both.
 *
 * @throws Error if the files cannot be read
 */
export async function readRunbookPages(): Promise<ReadonlyMap<string, string>> {
  const folder = path.join(projectFolder, RUNBOOKS_FOLDER);
  const files = (await readdir(folder)).filter((file) => file.endsWith('.md')).sort();
  const names = files.map((file) => path.basename(file, '.md'));
  const alerts = names.filter((name) => name !== INDEX);
  const pages = new Map<string, string>();
  for (const name of names) {
    let markdown = await readFile(path.join(folder, `${name}.md`), 'utf8');
    if (name === INDEX) markdown += `\n## Alerts\n\n${alerts.map((alert) => `- ${alert}`).join('\n')}`;
    const page = pageOf(name, runbookHtml(markdown, new Set(alerts.filter((alert) => alert !== name))));
    pages.set(`${RUNBOOKS_ROUTE}${name}.md`, page);
    if (name === INDEX) pages.set(RUNBOOKS_ROUTE, page);
  }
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
