import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../../../common/message-of.ts';
import { projectFolder } from '../../../common/project.ts';
import { RUNBOOK_HEADERS, type Runbook, readRunbooks } from '../../../common/runbook-pages.ts';
import { type Prepared, prepared } from './cached-response.ts';
import type { Reply } from './reply.ts';

/** Replies by path of the request. */
export type StaticPages = ReadonlyMap<string, Reply>;

const files = [
  { route: '/', file: 'index.html' },
  { route: '/script.js', file: 'script.js' },
  { route: '/style.css', file: 'style.css' },
];

const contentTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

const OWN_PAGE = path.join(projectFolder, 'monitor/ui');

/** Parts of our own page: files of this folder, under the same name in the URL. */
const PARTS = 'page';

/**
 * Our own page loads nothing from other hosts and runs no inline scripts. It may be framed: it changes
 * nothing, and dashboards on large screens frame several pages.
 */
const ownHeaders: Readonly<Record<string, string>> = {
  // The browser checks each time whether its copy is the newest, and mostly gets a 304.
  'Cache-Control': 'no-cache',
  'Content-Security-Policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'",
  'Referrer-Policy': 'no-referrer',
};

/**
 * Reads the page into memory: that of `static_file_dir`, or the built-in one if that is null or cannot be
 * read. The latter is reported as an error, but does not stop the monitor: routers need it even without a
 * page. Reference 9.16. The runbooks are served with either page.
 */
export async function readStaticPages(
  directory: string | null,
  onError: (message: string) => void,
): Promise<StaticPages> {
  return new Map([...(await webUi(directory, onError)), ...(await runbooks(onError))]);
}

async function runbooks(onError: (message: string) => void): Promise<StaticPages> {
  try {
    return new Map([...(await readRunbooks())].map(([route, runbook]) => [route, runbookReply(runbook)]));
  } catch (error) {
    onError(`runbooks cannot be read: ${messageOf(error)}; /runbooks/ answers 404; reinstall the monitor`);
    return new Map();
  }
}

/** Converts the runbook on its first request, because most monitors never serve one. */
function runbookReply({ source, html }: Runbook): Reply {
  const etag = etagOf(source);
  let page: Promise<Prepared> | null = null;
  const load = (): Promise<Prepared> => {
    page ??= html().then((text) => prepared(Buffer.from(text), etag));
    return page;
  };
  const body: Prepared = {
    size: Number.POSITIVE_INFINITY,
    etag,
    plain: async () => (await load()).plain(),
    packed: async () => (await load()).packed(),
  };
  return { status: 200, contentType: contentTypeOf('page.html'), body, headers: RUNBOOK_HEADERS };
}

async function webUi(directory: string | null, onError: (message: string) => void): Promise<StaticPages> {
  if (directory === null) return ownPages();
  try {
    return await pagesOf(directory);
  } catch (error) {
    onError(`static_file_dir cannot be read: ${messageOf(error)}; the built-in page is served`);
    return ownPages();
  }
}

/** Like the Go monitor: serves these three files only, without headers that a custom page may not expect. */
async function pagesOf(directory: string): Promise<StaticPages> {
  const pages = files.map(async ({ route, file }) => {
    const body = await readFile(path.join(directory, file));
    return [route, { status: 200, contentType: contentTypeOf(file), body, isPlain: true }] as const;
  });
  return new Map(await Promise.all(pages));
}

async function ownPages(): Promise<StaticPages> {
  const parts = (await readdir(path.join(OWN_PAGE, PARTS)))
    .filter((file) => path.extname(file) in contentTypes)
    .map((file) => ({ route: `/${PARTS}/${file}`, file: path.join(PARTS, file) }));
  const pages = [...files, ...parts].map(async ({ route, file }) => {
    const bytes = await readFile(path.join(OWN_PAGE, file));
    const body = prepared(bytes, etagOf(bytes));
    return [route, { status: 200, contentType: contentTypeOf(file), body, headers: ownHeaders }] as const;
  });
  return new Map(await Promise.all(pages));
}

const etagOf = (content: string | Buffer): string =>
  `W/"${createHash('sha256').update(content).digest('base64url').slice(0, 16)}"`;

const contentTypeOf = (file: string): string =>
  contentTypes[path.extname(file)] ?? 'application/octet-stream';
