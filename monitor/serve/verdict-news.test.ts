import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { NewsLine } from '../poll/news-line.ts';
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
function listener(t: TestContext, { port }: RunningServer): { heard: number; line: NewsLine } {
  const listening = {
    heard: 0,
    line: new NewsLine({
      url: `http://127.0.0.1:${port}/api/verdict-news`,
      userAgent: 'traffic_monitor/1.2.3',
      onNews: () => listening.heard++,
    }),
  };
  t.after(() => listening.line.close());
  return listening;
}

describe('news of verdicts', { concurrency: true }, () => {
  it('reach every monitor that listens, and many changes at once are one message', async (t) => {
    const { news, server } = await served(t);
    const others = [listener(t, server), listener(t, server)];
    await until('both listen, and ask for what was before', () => others.every(({ heard }) => heard === 1));
    for (let change = 0; change < 4000; change++) news.publish();
    await until('both have heard', () => others.every(({ heard }) => heard === 2));
    others[0]?.line.close();
    await until('one has hung up', () => server.open() === 1);
    news.publish();
    await until('the other one has heard', () => others[1]?.heard === 3);
    assert.equal(others[0]?.heard, 2);
  });

  it('are sent at most four times a second, and a last time when all is in CrStates', async (t) => {
    const { news, server } = await served(t);
    const other = listener(t, server);
    await until('it listens', () => other.heard === 1);
    const startMs = performance.now();
    await until('it has heard three times', () => {
      news.publish();
      return other.heard > 3;
    });
    const tookMs = performance.now() - startMs;
    assert.ok(tookMs >= 2 * SPACING_MS - 5, `${tookMs} ms`);
    const { heard } = other;
    news.publish();
    await until('it has heard of the last one', () => other.heard > heard);
  });

  it('also come when the connection ends, and when it is back', async (t) => {
    const { news, server } = await served(t);
    const other = listener(t, server);
    await until('it listens', () => other.heard === 1);
    news.close();
    await until('it has heard of the end', () => other.heard === 2);
    await until('it listens again', () => other.heard === 3);
  });

  it('are not requested all the time from a Go Traffic Monitor, which does not have them', async (t) => {
    let asked = 0;
    const server = await httpServer(t, (_request, response) => {
      asked++;
      response.writeHead(404).end('404 page not found\n');
    });
    const other = listener(t, server);
    await until('it is asked again', () => asked === 2);
    assert.equal(other.heard, 0);
  });

  it('are refused if there are too many listeners', async (t) => {
    const { server } = await served(t, 10);
    const others = Array.from({ length: 10 }, () => listener(t, server));
    await until('all listen', () => others.every(({ heard }) => heard === 1));
    assert.equal((await ask({ port: server.port })).status, 503);
  });
});
