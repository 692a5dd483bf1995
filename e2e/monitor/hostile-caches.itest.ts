import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CacheName, cacheName } from '../../common/ids.ts';
import { reportTime } from '../../common/testing/timings.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import type { MonitoringDocument } from '../../sim/monitoring-document.ts';
import type { Behaviour, CacheState } from '../../sim/simulated-cache.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import type { World } from '../../sim/world.ts';

const INTERVAL_MS = 500;
/** The poll timeout for hostile caches. Most of them fail much sooner. */
const TIMEOUT_MS = 1000;
/** The poll timeout for good caches, long enough to survive a stall of this process. */
const LONG_TIMEOUT_MS = 60_000;
/** Polls of each good cache that the test watches. */
const WATCHED_POLLS = 10;
const MIB = 2 ** 20;

/** Each kind of misbehaviour, and the status that the monitor publishes for it. */
const misbehaviours: readonly (readonly [state: Partial<CacheState>, status: RegExp])[] = [
  [
    behaving({ kind: 'hang' }),
    /context deadline exceeded \(Client\.Timeout exceeded while awaiting headers\)/,
  ],
  [behaving({ kind: 'reset' }), /connection reset by peer|EOF/],
  [behaving({ kind: 'close' }), /": EOF/],
  [behaving({ kind: 'refused' }), /connection reset by peer|EOF/],
  // Monitors that got no CPU wait longer, so these answers take minutes.
  [behaving({ kind: 'slow-drip', bytes: 1, everyMs: 1000 }), /context deadline exceeded/],
  [
    behaving({ kind: 'slow-drip', bytes: 200, everyMs: 120_000 }),
    /context deadline exceeded .*while reading body/,
  ],
  [behaving({ kind: 'endless-body' }), /reading body: .*max_body_bytes/],
  [behaving({ kind: 'huge-body', bytes: 4 * MIB }), /larger than max_body_bytes/],
  [behaving({ kind: 'gzip-bomb', unpackedBytes: 64 * MIB }), /reading body: the decompressed body is larger/],
  [behaving({ kind: 'header-flood', headers: 5000 }), /headers exceeded 16384 bytes/],
  [behaving({ kind: 'truncated-body' }), /reading body: unexpected EOF/],
  [behaving({ kind: 'garbage-http' }), /malformed HTTP response/],
  [behaving({ kind: 'garbage-body' }), /^REPORTED - (?!available|id )/],
  [behaving({ kind: 'deep-json', depth: 100_000 }), /^REPORTED - (?!available|id )/],
  [behaving({ kind: 'redirect', location: 'http://elsewhere.test/' }), /bad HTTP status: 302/],
  [behaving({ kind: 'wrong-content-type', contentType: 'text/html' }), /^REPORTED - (?!available|id )/],
  [{ httpStatus: 503 }, /bad HTTP status: 503/],
];

function behaving(behaviour: Behaviour): Partial<CacheState> {
  return { behaviour };
}

/** The monitoring document in which only these caches have a short timeout. */
function withShortTimeout(
  { monitoring }: World,
  hostile: ReadonlyMap<CacheName, unknown>,
): MonitoringDocument {
  const profiles = monitoring.profiles.flatMap((profile) => {
    if (profile.parameters === null) return [profile];
    const parameters = { ...profile.parameters, 'health.connection.timeout': TIMEOUT_MS };
    return [profile, { ...profile, name: `${profile.name}_HOSTILE`, parameters }];
  });
  const trafficServers = monitoring.trafficServers.map((server) =>
    hostile.has(cacheName(server.hostname)) ? { ...server, profile: `${server.profile}_HOSTILE` } : server,
  );
  return { ...monitoring, profiles, trafficServers };
}

test('hostile caches are down with the right reason; the others are not affected', async (t) => {
  const cdn = await SimulatedCdn.start({
    world: {
      edges: 3 * misbehaviours.length,
      cachegroups: 3,
      profile: { connectionTimeoutMs: LONG_TIMEOUT_MS },
      intervals: { health: INTERVAL_MS },
    },
  });
  t.after(() => cdn.close());
  const hostile = new Map<CacheName, RegExp>();
  const good: CacheName[] = [];
  for (const [i, { name }] of cdn.world.caches.entries()) {
    const way = misbehaviours[i / 3];
    if (way === undefined) good.push(name);
    else {
      hostile.set(name, way[1]);
      await cdn.farm.update(name, way[0]);
    }
  }
  assert.deepEqual([hostile.size, good.length], [misbehaviours.length, 2 * misbehaviours.length]);
  cdn.trafficOps.serveVerbatim({ monitoring: withShortTimeout(cdn.world, hostile) });

  const folder = await MonitorFolder.create(t, cdn);
  folder.write({ monitor: { max_body_bytes: MIB, log_location_info: 'null' } });
  const child = folder.start(t);
  await folder.untilOpen(child);
  await until('all good caches are up', async () => {
    const states = await folder.states();
    return good.every((name) => states[name]?.isAvailable);
  });

  const pollsOf = (name: CacheName): number => cdn.farm.cache(name).healthPolls;
  const before = new Map(good.map((name) => [name, pollsOf(name)]));
  const started = performance.now();
  const memory: number[] = [];
  const unreported = new Map(hostile);
  await until('each good cache is polled again, and each hostile one has its reason', async () => {
    const states = await folder.states();
    const wrong = Object.entries(states).filter(
      ([name, { isAvailable }]) => isAvailable === hostile.has(name as CacheName),
    );
    assert.deepEqual(wrong, []);
    for (const [name, status] of hostile) {
      const reported = states[name]?.status ?? '';
      if (status.test(reported)) unreported.delete(name);
      // On a busy machine, the poll may time out before it meets the fault.
      else assert.match(reported, /context deadline exceeded/, name);
    }
    const residentMib = child.residentMib;
    if (residentMib !== null) memory.push(residentMib);
    const isPolled = good.every((name) => pollsOf(name) >= (before.get(name) ?? 0) + WATCHED_POLLS);
    return isPolled && unreported.size === 0;
  }).catch((error: Error) =>
    assert.fail(`${error.message}; without their reason: ${[...unreported.keys()]}`),
  );
  reportTime(
    `${WATCHED_POLLS} polls beside hostile caches, one each ${INTERVAL_MS} ms`,
    performance.now() - started,
  );

  if (memory.length > 0) {
    const third = Math.ceil(memory.length / 3);
    const early = Math.max(...memory.slice(0, third));
    const end = Math.max(...memory.slice(-third));
    t.diagnostic(`memory: ${early.toFixed(0)} MiB in the first third, ${end.toFixed(0)} MiB in the last`);
    assert.ok(end - early < 80, `${early} MiB became ${end} MiB`);
    assert.ok(end < 400, `${end} MiB`);
  }
  assert.ok(child.running);
  const unexpected = child.stderr
    .split('\n')
    .filter((line) => line !== '' && !line.includes('service still starting'));
  assert.deepEqual(unexpected, []);
  child.signal('SIGTERM');
  assert.deepEqual(await child.ended, { code: 0, signal: null });
});
