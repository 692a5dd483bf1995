import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { sleep, until } from '../testing/waiting.ts';
import type { FakeApiServer, Request } from './testing/fake-api-server.ts';
import { configMap, MAPS_PATH, NAMESPACE } from './testing/harness.ts';
import { QUICK, reflecting, settled } from './testing/reflecting.ts';

const isWatch = ({ query }: Request): boolean => query.get('watch') === 'true';
const listsOf = (server: FakeApiServer): number => server.requests.filter((one) => !isWatch(one)).length;
const watchesOf = (server: FakeApiServer): number => server.requests.filter(isWatch).length;

describe('a reflector', () => {
  test('reports existing objects, then each change', async (t) => {
    const seen = await reflecting(t);
    const { server, changes, reflector } = seen;
    server.objects.put(MAPS_PATH, configMap('a', '1'));
    await settled(seen);
    assert.deepEqual(changes, ['added a 1']);
    server.objects.put(MAPS_PATH, configMap('b', '1'));
    server.objects.put(MAPS_PATH, configMap('a', '2'));
    server.objects.remove(MAPS_PATH, 'b');
    await until('the changes', () => changes.length === 4);
    assert.deepEqual(changes.slice(1), ['added b 1', 'modified a 2', 'deleted b 1']);
    assert.deepEqual(
      [...reflector.store.values()].map(({ metadata }) => metadata.name),
      ['a'],
    );
  });

  test('lists in pages', async (t) => {
    const seen = await reflecting(t, { timing: { ...QUICK, pageSize: 2 } });
    for (let number = 0; number < 5; number++)
      seen.server.objects.put(MAPS_PATH, configMap(`m${number}`, '1'));
    await settled(seen);
    assert.equal(seen.reflector.store.size, 5);
    assert.equal(listsOf(seen.server), 3);
  });

  test('opens its watch again when asked to, from the last version, without a list', async (t) => {
    const seen = await reflecting(t);
    const { server, changes, reflector } = seen;
    await settled(seen);
    reflector.reopen();
    await until('another watch', () => watchesOf(server) === 2 && server.watches === 1);
    server.objects.put(MAPS_PATH, configMap('a', '1'));
    await until('the change', () => changes.length === 1);
    assert.equal(listsOf(server), 1);
    assert.deepEqual(seen.log.lines, []);
  });

  test('lists again if the reopened watch reports nothing either, as after etcd was restored', async (t) => {
    const seen = await reflecting(t);
    const { server, changes, reflector } = seen;
    await settled(seen);
    server.isSilent = true;
    server.objects.put(MAPS_PATH, configMap('a', '1'));
    reflector.reopen();
    await until('another watch', () => watchesOf(server) === 2 && server.watches === 1);
    reflector.reopen();
    await until('the change', () => changes.length === 1);
    assert.equal(listsOf(server), 2);
  });

  test('of a single object selects it by its name', async (t) => {
    const seen = await reflecting(t, {
      selection: { namespace: NAMESPACE, fieldSelector: 'metadata.name=a' },
    });
    seen.server.objects.put(MAPS_PATH, configMap('a', '1'));
    seen.server.objects.put(MAPS_PATH, configMap('b', '1'));
    await settled(seen);
    assert.deepEqual(seen.changes, ['added a 1']);
    assert.deepEqual(
      seen.server.requests.map(({ query }) => query.get('fieldSelector')),
      ['metadata.name=a', 'metadata.name=a'],
    );
  });

  for (const [random, seconds] of [
    [0, '60'],
    [0.999, '120'],
  ] as const) {
    test(`watches with bookmarks, for ${seconds} s, so that silence for 150 s means a dead connection`, async (t) => {
      const seen = await reflecting(t, { random: () => random });
      await settled(seen);
      const query = seen.server.requests.find(isWatch)?.query;
      assert.deepEqual([query?.get('allowWatchBookmarks'), query?.get('timeoutSeconds')], ['true', seconds]);
    });
  }

  test('reports no failure of a server that sends nothing while nothing changes', async (t) => {
    const observed: string[] = [];
    const observer = {
      watched: () => void observed.push('watched'),
      failed: () => void observed.push('failed'),
    };
    // Every watch lasts for an hour.
    let nowMs = 0;
    const clock = { now: () => nowMs, sleep: async () => {} };
    const seen = await reflecting(t, {
      observer,
      clock,
      timing: { ...QUICK, relistMs: Number.POSITIVE_INFINITY },
    });
    const { server, reflector, log } = seen;
    await settled(seen);
    for (let count = 1; count <= 4; count++) {
      await until('the next watch', () => observed.length === count);
      assert.equal(reflector.silentMs, 0);
      nowMs += 3_600_000;
      server.endWatches();
    }
    await reflector.stop();
    assert.deepEqual([new Set(observed), log.lines], [new Set(['watched']), []]);
  });

  test('continues from the last bookmark when the server ends the watch', async (t) => {
    const seen = await reflecting(t);
    const { server } = seen;
    await settled(seen);
    server.objects.put('/api/v1/namespaces/other/configmaps', configMap('x', '1'));
    server.sendBookmarks();
    server.endWatches();
    await until('the next watch', () => watchesOf(server) === 2);
    assert.equal(server.requests.at(-1)?.query.get('resourceVersion'), server.objects.resourceVersion);
    assert.equal(listsOf(server), 1);
  });

  test('lists again from time to time, and finds changes that no watch reported', async (t) => {
    const seen = await reflecting(t, { timing: { ...QUICK, relistMs: 0 } });
    const { server, changes } = seen;
    server.objects.put(MAPS_PATH, configMap('a', '1'));
    await settled(seen);
    server.isSilent = true;
    server.objects.put(MAPS_PATH, configMap('a', '2'));
    server.endWatches();
    await until('the change', () => changes.includes('modified a 2'));
    assert.ok(listsOf(server) >= 2);
  });

  test('lists again from time to time also if watches are forbidden', async (t) => {
    const seen = await reflecting(t, { timing: { ...QUICK, relistMs: 0 } });
    const { server, changes, reflector } = seen;
    server.fault = (request) => (isWatch(request) ? { kind: 'status', code: 403 } : null);
    reflector.start();
    await reflector.synced;
    server.objects.put(MAPS_PATH, configMap('a', '1'));
    await until('the change', () => changes.includes('added a 1'));
  });

  test('stops at any moment, without a log message', async (t) => {
    const seen = await reflecting(t);
    await settled(seen);
    await seen.reflector.stop();
    await until('the watch is gone', () => seen.server.watches === 0);
    seen.server.objects.put(MAPS_PATH, configMap('a', '1'));
    const asked = seen.server.requests.length;
    await sleep(30);
    assert.deepEqual([seen.changes, seen.log.lines, seen.server.requests.length], [[], [], asked]);
  });

  test('cannot be started twice', async (t) => {
    const seen = await reflecting(t);
    seen.reflector.start();
    assert.throws(() => seen.reflector.start(), /started twice/);
  });
});

describe('a reflector loses nothing when', () => {
  const faults: [what: string, make: (server: FakeApiServer) => void][] = [
    ['connections are dropped', (server) => server.dropConnections()],
    ['the watch ends', (server) => server.endWatches()],
    ['the watch reports an error', (server) => server.sendError(500, 'InternalError')],
    ['the watch sends a line that is not JSON', (server) => server.sendLine('{"type":')],
    ['an unknown event comes', (server) => server.sendLine('{"type":"HELLO","object":{}}')],
  ];
  for (const [what, make] of faults) {
    test(what, async (t) => {
      const seen = await reflecting(t);
      const { server, changes } = seen;
      server.objects.put(MAPS_PATH, configMap('a', '1'));
      await settled(seen);
      make(server);
      server.objects.put(MAPS_PATH, configMap('a', '2'));
      server.objects.put(MAPS_PATH, configMap('b', '1'));
      await until('the changes', () => changes.includes('modified a 2') && changes.includes('added b 1'));
      assert.equal(changes.length, 3);
    });
  }

  for (const inStream of [true, false]) {
    test(`its version is too old (${inStream ? 'reported within the watch' : 'when a watch starts'})`, async (t) => {
      const seen = await reflecting(t);
      const { server, changes } = seen;
      server.objects.put(MAPS_PATH, configMap('a', '1'));
      server.objects.put(MAPS_PATH, configMap('b', '1'));
      await settled(seen);
      server.isSilent = true;
      server.objects.remove(MAPS_PATH, 'a');
      server.objects.put(MAPS_PATH, configMap('b', '2'));
      server.objects.put(MAPS_PATH, configMap('c', '1'));
      server.objects.compact();
      server.isSilent = false;
      if (inStream) server.sendError(410, 'Expired');
      else server.endWatches();
      await until('the changes', () => changes.length === 5);
      assert.deepEqual(changes.slice(2), ['deleted a 1', 'modified b 2', 'added c 1']);
      assert.equal(listsOf(server), 2);
      assert.deepEqual(seen.log.lines, [], 'an expired version is normal');
    });
  }

  test('an object is deleted and created again while there is no watch', async (t) => {
    const seen = await reflecting(t);
    const { server, changes } = seen;
    server.objects.put(MAPS_PATH, configMap('a', '1'));
    await settled(seen);
    server.isSilent = true;
    server.objects.remove(MAPS_PATH, 'a');
    server.objects.put(MAPS_PATH, configMap('a', '2'));
    server.objects.compact();
    server.isSilent = false;
    server.endWatches();
    await until('the changes', () => changes.length === 3);
    assert.deepEqual(changes.slice(1), ['deleted a 1', 'added a 2']);
  });

  test('the connection is dead but not closed', async (t) => {
    const seen = await reflecting(t, { timing: { ...QUICK, idleMs: 60 } });
    const { server, changes } = seen;
    await settled(seen);
    server.isSilent = true;
    server.objects.put(MAPS_PATH, configMap('a', '1'));
    await until('a new watch', () => watchesOf(server) >= 2);
    server.isSilent = false;
    await until('the change', () => changes.length >= 1);
    assert.deepEqual(changes, ['added a 1']);
    assert.match(seen.log.lines.join('\n'), /no data for 60 ms: the connection is treated as dead/);
  });

  test('the server is down at the start, and comes up later', async (t) => {
    const seen = await reflecting(t);
    const { server } = seen;
    server.objects.put(MAPS_PATH, configMap('a', '1'));
    let refused = 0;
    server.fault = () => (refused++ < 4 ? { kind: 'reset' } : null);
    await settled(seen);
    assert.deepEqual(seen.changes, ['added a 1']);
    assert.match(
      seen.log.lines[0] ?? '',
      /^warning: watching configmaps cdn: GET .*; using the last known state, retrying in \d+ ms$/,
    );
    assert.equal(seen.log.lines.at(-1), 'info: watching configmaps cdn: works again');
  });
});

/** Returns a clock that records each sleep, and ends it after pending I/O. */
function recordingClock() {
  const pauses: number[] = [];
  const clock = {
    now: () => performance.now(),
    sleep: async (ms: number) => {
      pauses.push(ms);
      await setImmediate();
    },
  };
  return { clock, pauses };
}

describe('a reflector backs off', () => {
  test('for a server that fails, and logs it once', async (t) => {
    const { clock, pauses } = recordingClock();
    const { server, reflector, log } = await reflecting(t, {
      clock,
      random: () => 0.5,
      timing: { ...QUICK, backoffFirstMs: 100, backoffMaxMs: 1000 },
    });
    server.fault = () => ({ kind: 'status', code: 500 });
    reflector.start();
    await until('six tries', () => pauses.length >= 6);
    assert.deepEqual(pauses.slice(0, 6), [75, 150, 300, 600, 750, 750]);
    assert.equal(log.lines.length, 1);
  });

  test('for a server that sends Retry-After', async (t) => {
    const { clock, pauses } = recordingClock();
    const { server, reflector, log } = await reflecting(t, { clock });
    server.fault = (request) => (isWatch(request) ? { kind: 'status', code: 429, retryAfter: '7' } : null);
    reflector.start();
    await until('three tries', () => pauses.length >= 3);
    assert.deepEqual(pauses.slice(0, 3), [7000, 7000, 7000]);
    assert.equal(log.lines.length, 1);
  });

  test('for a server that refuses watches with an incomplete answer', async (t) => {
    const { clock, pauses } = recordingClock();
    const { server, reflector, log } = await reflecting(t, {
      clock,
      random: () => 0.5,
      timing: { ...QUICK, backoffFirstMs: 100, backoffMaxMs: 1000 },
    });
    server.fault = (request) => (isWatch(request) ? { kind: 'broken', code: 503 } : null);
    reflector.start();
    await until('three tries', () => pauses.length >= 3);
    assert.deepEqual(pauses.slice(0, 3), [75, 150, 300]);
    assert.equal(log.lines.length, 1);
  });

  test('but forgets old failures during a long watch without events', async (t) => {
    const { clock, pauses } = recordingClock();
    let laterMs = 0;
    let watches = 0;
    const seen = await reflecting(t, {
      clock: { ...clock, now: () => laterMs + clock.now() },
      observer: { watched: () => void watches++ },
      random: () => 0.5,
      timing: { ...QUICK, backoffFirstMs: 100, backoffMaxMs: 1000 },
    });
    const { server } = seen;
    let left = 5;
    server.fault = () => (left-- > 0 ? { kind: 'status', code: 500 } : null);
    seen.reflector.start();
    await until('a watch', () => watches === 1);
    assert.deepEqual(pauses.splice(0), [75, 150, 300, 600, 750]);
    laterMs = 3_600_000;
    server.dropConnections();
    await until('another pause', () => pauses.length > 0);
    assert.equal(pauses[0], 75);
  });

  test('for a server that ends each watch immediately', async (t) => {
    const { clock, pauses } = recordingClock();
    const { server, reflector } = await reflecting(t, {
      // Every watch seems to end immediately.
      clock: { ...clock, now: () => 0 },
      random: () => 0.5,
      timing: { ...QUICK, backoffFirstMs: 100, backoffMaxMs: 1000 },
    });
    reflector.start();
    const ends = setInterval(() => server.endWatches(), 1);
    t.after(() => clearInterval(ends));
    await until('three pauses', () => pauses.length >= 3);
    assert.deepEqual(pauses.slice(0, 3), [75, 150, 300]);
  });
});
