import type { TestContext } from 'node:test';
import type { AccessRecord } from '../../log/lines.ts';
import { type Answer, ask, type TestRequest } from '../../testing/asking.ts';
import { httpServer } from '../../testing/servers.ts';
import { createApp, type Route, type RouteRequest } from '../http/app.ts';
import { json, type Reply } from '../http/reply.ts';
import { RequestCounters } from '../http/request-counters.ts';

const PAGE: Reply = {
  status: 200,
  body: Buffer.from('<html></html>'),
  contentType: 'text/html; charset=utf-8',
  isPlain: true,
};

/** Serves an app with one route of interest. Tests change its settings. */
export async function serveApp(t: TestContext, answer: Route['answer'] = () => json('{}')) {
  const state = {
    closed: null as string | null,
    notReady: null as string | null,
    metrics: () => 'tm_ready 1\n',
    logging: true,
    // Longer than any test waits. A test that needs a limit sets it.
    writeTimeoutMs: 60_000,
    errors: [] as string[],
    records: [] as AccessRecord[],
    requests: [] as RouteRequest[],
    answers: new RequestCounters(),
  };
  const route: Route = {
    path: '/publish/CrStates',
    answer: (request) => {
      state.requests.push(request);
      return answer(request);
    },
  };
  const app = createApp({
    routes: [
      route,
      { path: '/api/other', answer: () => json('2') },
      { path: '/api/open', answer: () => json('3'), isUngated: true },
    ],
    streams: new Map([
      [
        '/api/stream',
        (_request, response) => {
          response.writeHead(200).write('begun');
          setTimeout(() => response.end(), 150);
        },
      ],
    ]),
    pages: () => new Map([['/', PAGE]]),
    gateClosedReason: () => state.closed,
    notReadyReason: () => state.notReady,
    metrics: async () => ({ status: 200, contentType: 'text/plain', body: state.metrics() }),
    requestCounters: state.answers,
    onError: (message) => state.errors.push(message),
    accessLog: () => (state.logging ? (record) => state.records.push(record) : null),
    writeTimeoutMs: () => state.writeTimeoutMs,
  });
  const { port } = await httpServer(t, app);
  const get = (path: string, question: Omit<TestRequest, 'port' | 'path'> = {}): Promise<Answer> =>
    ask({ port, path, ...question });
  return { state, port, get };
}
