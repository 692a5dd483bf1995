import assert from 'node:assert/strict';
import { type IncomingMessage, request } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { type AvailabilityEvent, EventRing } from '../health/events.ts';
import { ask } from '../testing/asking.ts';
import { httpServer } from '../testing/servers.ts';
import { EventStream, MAX_LISTENERS } from './events.ts';

const T = Date.UTC(2026, 4, 7, 4, 5, 6, 789);

const change = (name: string): AvailabilityEvent => ({
  timeMs: T,
  description: 'Protocol (IPv4) REPORTED - gone (health) ',
  cause: { kind: 'poll-failed', reason: 'gone', second: null, interfaces: [] },
  name,
  type: 'EDGE',
  isAvailable: false,
  ipv4Available: false,
  ipv6Available: false,
});

/** Serves a stream on its own server. The log may already have events. */
async function stream(t: TestContext, past: readonly string[] = [], limit = 1000) {
  const log = new EventRing(limit);
  for (const name of past) log.add(change(name));
  const events = new EventStream(log, 'boot');
  const { port } = await httpServer(t, (incoming, response) => events.answer(incoming, response));
  t.after(() => events.close());
  const happen = (name: string): void => events.publish(log.add(change(name)));
  return { events, port, happen };
}

/** Listens like a browser. `ids` and `names` grow as events arrive. */
async function listen(t: TestContext, port: number, path = '/', headers: Record<string, string> = {}) {
  const client = { text: '', ended: false };
  const outgoing = request({ host: '127.0.0.1', port, path, headers, agent: false });
  t.after(() => outgoing.destroy());
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    outgoing.on('response', resolve);
    outgoing.on('error', reject);
    outgoing.end();
  });
  response.on('error', () => {});
  response.on('close', () => {
    client.ended = true;
  });
  response.setEncoding('utf8').on('data', (chunk: string) => {
    client.text += chunk;
  });
  const all = (pattern: RegExp): string[] =>
    [...client.text.matchAll(pattern)].map(([, found = '']) => found);
  return {
    response,
    client,
    ids: () => all(/^id: (.*)$/gm),
    names: () => all(/^data: (.*)$/gm).map((data) => JSON.parse(data).name),
    hangUp: () => outgoing.destroy(),
  };
}

describe('the event stream', () => {
  it('sends past events, oldest first, then new ones', async (t) => {
    const { port, happen } = await stream(t, ['edge-1', 'edge-2']);
    const { response, client, names, ids } = await listen(t, port);
    assert.equal(response.headers['content-type'], 'text/event-stream');
    assert.equal(response.headers['cache-control'], 'no-store');
    await until('past events arrive', () => names().length === 2);
    happen('edge-3');
    await until('the event arrives', () => names().length === 3);
    assert.deepEqual(names(), ['edge-1', 'edge-2', 'edge-3']);
    assert.deepEqual(ids(), ['boot-0', 'boot-1', 'boot-2']);
    assert.match(client.text, /^retry: \d+\n\n/);
  });

  it('sends the fields of EventLog, and the status without the protocol and the poller', async (t) => {
    const { port } = await stream(t, ['edge-1']);
    const { client, names } = await listen(t, port);
    await until('the events arrive', () => names().length === 1);
    const [, data = ''] = /^data: (.*)$/m.exec(client.text) ?? [];
    assert.deepEqual(JSON.parse(data), {
      time: Math.floor(T / 1000),
      index: 0,
      description: 'Protocol (IPv4) REPORTED - gone (health) ',
      name: 'edge-1',
      hostname: 'edge-1',
      reason: 'REPORTED - gone',
      cause: { summary: 'gone', isProblem: true },
      type: 'EDGE',
      isAvailable: false,
      ipv4Available: false,
      ipv6Available: false,
    });
  });

  const comebacks: readonly [how: string, path: string, headers: Record<string, string>][] = [
    ['by the header of a browser', '/', { 'Last-Event-ID': 'boot-1' }],
    ['by the URL', '/?after=boot-1', {}],
  ];
  for (const [how, path, headers] of comebacks) {
    it(`sends missed events to a client that returns ${how}`, async (t) => {
      const { port } = await stream(t, ['edge-1', 'edge-2', 'edge-3', 'edge-4']);
      const { names } = await listen(t, port, path, headers);
      await until('the events arrive', () => names().length === 2);
      assert.deepEqual(names(), ['edge-3', 'edge-4']);
    });
  }

  for (const [id, why] of [
    ['old-1', 'of the process before this one'],
    ['nonsense', 'that is none'],
  ] as const) {
    it(`sends all events to a client with an id ${why}`, async (t) => {
      const { port } = await stream(t, ['edge-1', 'edge-2']);
      const { names } = await listen(t, port, '/', { 'Last-Event-ID': id });
      await until('the events arrive', () => names().length === 2);
    });
  }

  it('sends a burst to each listener once and in order, even if it connects in the middle', async (t) => {
    const { port, happen } = await stream(t);
    const first = await listen(t, port);
    for (let i = 0; i < 50; i++) happen(`edge-${i}`);
    const second = await listen(t, port);
    for (let i = 50; i < 100; i++) happen(`edge-${i}`);
    const wanted = Array.from({ length: 100 }, (_, i) => `edge-${i}`);
    for (const { names } of [first, second]) {
      await until('all events arrive', () => names().length >= 100);
      assert.deepEqual(names(), wanted);
    }
  });

  it('refuses too many listeners, and accepts the next one when another leaves', async (t) => {
    const { events, port } = await stream(t);
    const crowd = await Promise.all(Array.from({ length: MAX_LISTENERS }, () => listen(t, port)));
    const { status, headers } = await ask({ port });
    assert.deepEqual([status, headers['retry-after']], [503, '30']);
    crowd[0]?.hangUp();
    await until('one has left', () => events.listeners === MAX_LISTENERS - 1);
    const { response } = await listen(t, port);
    assert.equal(response.statusCode, 200);
  });

  it('disconnects a listener that does not read, and no other', async (t) => {
    const { events, port, happen } = await stream(t, [], 10);
    const good = await listen(t, port);
    const slow = await listen(t, port);
    slow.response.pause();
    const long = 'x'.repeat(500_000);
    let received = 0;
    // The kernel buffers some megabytes for a client that does not read. The rest stays in this process.
    while (received < 100 && events.listeners === 2) {
      happen(long);
      received++;
      // Count by length: each event has its name twice, and searching that much text for ids would be slow.
      await until('the good one has read it', () => good.client.text.length > received * 2 * long.length);
    }
    assert.equal(events.listeners, 1);
    assert.equal(good.client.ended, false);
    await until('the good one has read all', () => good.ids().length === received);
  });

  it('answers HEAD without a stream', async (t) => {
    const { events, port } = await stream(t, ['edge-1']);
    const { status, text } = await ask({ port, method: 'HEAD' });
    assert.deepEqual([status, text, events.listeners], [200, '', 0]);
  });

  it('ends for all when the monitor stops', async (t) => {
    const { events, port, happen } = await stream(t);
    const { client, names } = await listen(t, port);
    happen('edge-1');
    events.close();
    await until('it has ended', () => client.ended);
    assert.deepEqual(names(), ['edge-1']);
  });
});
