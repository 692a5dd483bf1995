import type { RequestListener } from 'node:http';
import type { TestContext } from 'node:test';
import { cacheTableFields } from '../../../api/cache-routes.ts';
import { explainText } from '../../../health/parse-status-text.ts';
import { httpServer } from '../../../testing/servers.ts';
import { askStatus } from '../status.ts';

export const NOW_MS = Date.UTC(2026, 4, 7, 4, 5, 6);

export type Row = Partial<Record<(typeof cacheTableFields)[number], unknown>>;

const HEALTHY: Row = {
  cachegroup: 0,
  type: 'EDGE',
  status: 'REPORTED',
  state: 'available',
  sinceMs: NOW_MS - 125_000,
  isLonger: false,
  reason: 'REPORTED - available',
};

const withCauses = (row: Row): Row => ({
  cause: explainText(String(row.reason)),
  peerCause: row.peerReason && explainText(String(row.peerReason)),
  ...row,
});

/** Answers like a monitor with these caches. `more` adds routes, or members to those of the same path. */
export function fakeMonitor(
  rows: readonly Row[],
  more: Readonly<Record<string, object>> = {},
): RequestListener {
  const fields = cacheTableFields;
  const documents: Readonly<Record<string, object>> = {
    '/api/overview': {
      monitor: 'tm-1',
      cdn: 'my-cdn',
      nowMs: NOW_MS,
      refusal: null,
      routers: { ageMs: null, monitor: null, addresses: { count: 0, first: [] } },
      othersFailing: [],
      nameProblems: [],
    },
    '/api/monitor-groups': { mode: 'legacy', groups: [], handovers: [] },
    '/api/caches': {
      fields,
      cachegroups: ['london', 'paris'],
      rows: rows.map((row) => fields.map((field) => withCauses({ ...HEALTHY, ...row })[field] ?? null)),
    },
  };
  return (request, response) => {
    const path = request.url?.split('?', 1)[0] ?? '';
    if (path in documents || path in more)
      response.end(JSON.stringify({ ...documents[path], ...more[path] }));
    else response.writeHead(404).end('404 page not found\n');
  };
}

/** Starts a server, and returns a function that runs the command against it. */
export async function statusAt(t: TestContext, listener: RequestListener) {
  const { port } = await httpServer(t, listener);
  return (...args: readonly string[]) =>
    askStatus(['--url', `127.0.0.1:${port}`, '--timeout', '600', ...args]);
}
