import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { HttpClient } from '../../common/http/client.ts';
import { until } from '../../common/testing/waiting.ts';
import { ChangeListener } from '../fleet/links/change-listener.ts';
import { ask } from '../testing/asking.ts';
import { httpServer, type RunningServer } from '../testing/servers.ts';
import { ChangeNotifications, SPACING_MS } from './change-notifications.ts';

async function served(
  t: TestContext,
  maxMonitors?: number,
): Promise<{ notifications: ChangeNotifications; server: RunningServer }> {
  const notifications = new ChangeNotifications(maxMonitors);
  const server = await httpServer(t, (request, response) => notifications.answer(request, response));
  t.after(() => notifications.close());
  return { notifications, server };
}

/** Starts another monitor that listens, and counts its notifications. */
function listener(t: TestContext, { port }: RunningServer): { seen: number; line: ChangeListener } {
  const listening = {
    seen: 0,
    line: new ChangeListener({
      client: new HttpClient(),
      url: `http://127.0.0.1:${port}/api/verdict-news`,
      userAgent: 'traffic_monitor/1.2.3',
      onChange: () => listening.seen++,
    }),
  };
  t.after(() => listening.line.close());
  return listening;
}

describe('verdict notifications', { concurrency: true }, () => {
  it('reach every monitor that listens, and simultaneous changes are one message', async (t) => {
    const { notifications, server } = await served(t);
    const others = [listener(t, server), listener(t, server)];
    await until('both listen and have had their first notification', () =>
      others.every(({ seen }) => seen === 1),
    );
    for (let change = 0; change < 4000; change++) notifications.publish();
    await until('both are notified', () => others.every(({ seen }) => seen === 2));
    others[0]?.line.close();
    await until('one has hung up', () => server.open() === 1);
    notifications.publish();
    await until('the other one is notified', () => others[1]?.seen === 3);
    assert.equal(others[0]?.seen, 2);
  });

  it('are sent at most four times a second after the first three, and once more when CrStates has every change', async (t) => {
    const { notifications, server } = await served(t);
    const other = listener(t, server);
    await until('it listens', () => other.seen === 1);
    const startMs = performance.now();
    await until('it is notified five times', () => {
      notifications.publish();
      return other.seen > 5;
    });
    const tookMs = performance.now() - startMs;
    assert.ok(tookMs >= 2 * SPACING_MS - 5, `${tookMs} ms`);
    const { seen } = other;
    notifications.publish();
    await until('it is notified of the last change', () => other.seen > seen);
  });

  it('also come when the connection ends, and when it is back', async (t) => {
    const { notifications, server } = await served(t);
    const other = listener(t, server);
    await until('it listens', () => other.seen === 1);
    notifications.close();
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

it('news keeps a character whose bytes arrive in two chunks', async (t) => {
  const bytes = Buffer.from('data:\nnews:"zürich"\n');
  const middle = bytes.indexOf('ü') + 1;
  const [hasFirstChunk, news] = [Promise.withResolvers<void>(), Promise.withResolvers()];
  const { port } = await httpServer(t, (_, response) => {
    response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write(bytes.subarray(0, middle));
    void hasFirstChunk.promise.then(() => response.write(bytes.subarray(middle)));
  });
  let changes = 0;
  const line = new ChangeListener({
    ...{ client: new HttpClient(), url: `http://127.0.0.1:${port}/`, userAgent: '', onNews: news.resolve },
    // The first call is for the opening of the stream.
    onChange: () => ++changes === 2 && hasFirstChunk.resolve(),
  });
  t.after(() => line.close());
  assert.equal(await news.promise, 'zürich');
});
