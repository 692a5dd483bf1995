import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { NewsListener } from '../poll/news-listener.ts';
import { ask } from '../testing/asking.ts';
import { httpServer, type RunningServer } from '../testing/servers.ts';
import { SPACING_MS, VerdictNews } from './verdict-news.ts';

async function served(
  t: TestContext,
  maxMonitors?: number,
): Promise<{ news: VerdictNews; server: RunningServer }> {
  const news = new VerdictNews(maxMonitors);
  const server = await httpServer(t, (request, response) => news.answer(request, response));
  t.after(() => news.close());
  return { news, server };
}

/** Starts another monitor that listens, and counts its notifications. */
function listener(t: TestContext, { port }: RunningServer): { seen: number; line: NewsListener } {
  const listening = {
    seen: 0,
    line: new NewsListener({
      url: `http://127.0.0.1:${port}/api/verdict-news`,
      userAgent: 'traffic_monitor/1.2.3',
      onNews: () => listening.seen++,
    }),
  };
  t.after(() => listening.line.close());
  return listening;
}

describe('verdict notifications', { concurrency: true }, () => {
  it('reach every monitor that listens, and simultaneous changes are one message', async (t) => {
    const { news, server } = await served(t);
    const others = [listener(t, server), listener(t, server)];
    await until('both listen and have had their first notification', () =>
      others.every(({ seen }) => seen === 1),
    );
    for (let change = 0; change < 4000; change++) news.publish();
    await until('both are notified', () => others.every(({ seen }) => seen === 2));
    others[0]?.line.close();
    await until('one has hung up', () => server.open() === 1);
    news.publish();
    await until('the other one is notified', () => others[1]?.seen === 3);
    assert.equal(others[0]?.seen, 2);
  });

  it('are sent at most four times a second, and once more when CrStates has every change', async (t) => {
    const { news, server } = await served(t);
    const other = listener(t, server);
    await until('it listens', () => other.seen === 1);
    const startMs = performance.now();
    await until('it is notified three times', () => {
      news.publish();
      return other.seen > 3;
    });
    const tookMs = performance.now() - startMs;
    assert.ok(tookMs >= 2 * SPACING_MS - 5, `${tookMs} ms`);
    const { seen } = other;
    news.publish();
    await until('it is notified of the last change', () => other.seen > seen);
  });

  it('also come when the connection ends, and when it is back', async (t) => {
    const { news, server } = await served(t);
    const other = listener(t, server);
    await until('it listens', () => other.seen === 1);
    news.close();
    await until('it is notified of the disconnect', () => other.seen === 2);
    await until('it listens again', () => other.seen === 3);
  });

  it('are not requested all the time from a Go Traffic Monitor, which does not have them', async (t) => {
    let asked = 0;
    const server = await httpServer(t, (_request, response) => {
      asked++;
      response.writeHead(404).end('404 page not found\n');
    });
    const other = listener(t, server);
    await until('it is asked again', () => asked === 2);
    assert.equal(other.seen, 0);
  });

  it('are refused if there are too many listeners', async (t) => {
    const { server } = await served(t, 10);
    const others = Array.from({ length: 10 }, () => listener(t, server));
    await until('all listen', () => others.every(({ seen }) => seen === 1));
    assert.equal((await ask({ port: server.port })).status, 503);
  });
});
