import assert from 'node:assert/strict';
import { type IncomingHttpHeaders, request } from 'node:http';
import { readStaticPages } from '../serve/http/static-pages.ts';
import type { MonitorFolder } from './monitor-child.ts';

/** Routes other than data routes and static files. The last two give an error and a redirect. */
const OTHER_ROUTES = ['/metrics', '/healthz', '/readyz', '/none', '//api/version'];
const STREAMS = ['/api/events', '/api/verdict-news'];

export interface RouteAnswer {
  readonly headers: IncomingHttpHeaders;
  /** The body, or the first chunk of a stream. */
  readonly text: string;
}

/** GETs every route of a running monitor. Data routes are discovered through `/metrics`. */
export async function everyAnswer(folder: MonitorFolder): Promise<ReadonlyMap<string, RouteAnswer>> {
  const { text } = await folder.get('/metrics');
  const data = [...text.matchAll(/^tm_requests_total\{route="([^"?]+)"/gm)].map(([, route = '']) => route);
  assert.ok(data.includes('/api/overview') && data.includes('/publish/ConfigDoc'), text);
  const pages = await readStaticPages(null, assert.fail);
  const answers = new Map<string, RouteAnswer>();
  for (const route of [...data, ...pages.keys(), ...OTHER_ROUTES])
    answers.set(route, await folder.get(route));
  for (const stream of STREAMS) answers.set(stream, await beginningOf(folder, stream));
  return answers;
}

function beginningOf({ port }: MonitorFolder, path: string): Promise<RouteAnswer> {
  return new Promise((resolve, reject) => {
    const asking = request({ host: '127.0.0.1', port, path, agent: false }, (response) => {
      response.once('data', (chunk: Buffer) => {
        resolve({ headers: response.headers, text: chunk.toString() });
        response.destroy();
      });
    });
    asking.once('error', reject).end();
  });
}
