/** Plays faults of DNS, and exits with an error if a monitor is wrong. `power-dns.itest.ts` starts it. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { isFullRun } from '../../common/testing/full-run.ts';
import { FAMILY_END_MS } from '../../monitor/pipeline/names/recent-answers.ts';
import { MAIN, MONITORS, NamedCdn, type Records } from './named-cdn.ts';

const [mode, folder = ''] = process.argv.slice(2);
const isDistributed = mode === 'groups';

const SLOW_MS = 5000;

// Each cache is named after what happens to it. A slow machine must not make a poll fail.
const cdn = new NamedCdn(
  folder,
  isDistributed,
  `name: my-cdn
parameters: { health.polling.interval: 1s, peers.polling.interval: 1s }
profiles:
  default: &default { health.service.url: "http://\${hostname}/cache-health", health.connection.timeout: 30s }
  timed: { <<: *default, health.threshold.serviceTime: ${SLOW_MS} }
cachegroups:
  london:
    latitude: 51
    longitude: 0
    monitors: { tm-1: { fqdn: tm-1.test } }
    caches: { half: { fqdn: half.test }, own: { fqdn: own.test }, split: { fqdn: split.test, profile: timed } }
  oslo:
    latitude: 60
    longitude: 11
    monitors: { tm-2: { fqdn: tm-2.test } }
    caches: { moving: { fqdn: moving.test }, short: { fqdn: short } }
  rome:
    latitude: 42
    longitude: 12
    monitors: { tm-3: { fqdn: tm-3.test } }
    caches: { deleted: { fqdn: deleted.test }, weighted: { fqdn: weighted.test } }`,
);

const AT = {
  ...{ half: '127.0.8.1', half6: 'fd00::1', own: '127.0.8.2', short: '127.0.8.3', deleted: '127.0.8.4' },
  ...{ moving: '127.0.8.5', moved: '127.0.8.6', weighted: '127.0.8.7', weighted2: '127.0.8.8' },
  ...{ split: '127.0.8.9', split2: '127.0.8.10', wildcard: '127.0.8.11', wrong: '127.0.8.99' },
} as const;

const RIGHT: Records = {
  ...Object.fromEntries(MONITORS.map((n) => [`tm-${n}`, [`A 127.0.0.${n}`]])),
  ...Object.fromEntries(
    (['own', 'deleted', 'moving', 'weighted', 'split'] as const).map((name) => [name, [`A ${AT[name]}`]]),
  ),
  half: [`A ${AT.half}`, `AAAA ${AT.half6}`],
  'short.corp': [`A ${AT.short}`],
};

const [UP, DOWN, UNKNOWN] = [/ is available/, / is unavailable/, /no cache has the name or address/];
const ALL_CACHES_DIFFER = /"nameProblems":\["DNS has other addresses for 7 host names/;

async function untilAll(
  route: string,
  wanted: RegExp,
  monitors: readonly number[] = MONITORS,
  limitMs?: number,
) {
  for (const n of monitors)
    await cdn.until(
      `${route} of tm-${n} to match ${wanted}`,
      async () => wanted.test(await cdn.get(n, route)),
      limitMs,
    );
}

const untilHealth = (key: string, wanted: RegExp, monitors?: readonly number[]): Promise<void> =>
  untilAll(`/api/cache-health/${key}`, wanted, monitors);

async function untilLog(wanted: RegExp, monitors: readonly number[] = MONITORS): Promise<void> {
  for (const n of monitors)
    await cdn.until(`tm-${n} to log ${wanted}`, () => wanted.test(cdn.read(`tm-${n}.log`)));
}

/** No monitor that serves may ever report these names and addresses as down or unknown. */
const healthy = new Set(['moving', 'weighted', 'split', AT.half, AT.half6, AT.own, AT.short, AT.deleted]);
const wrongAnswers = new Set<string>();

async function watch(): Promise<never> {
  for (; ; await sleep(250))
    for (const key of healthy)
      for (const n of MONITORS) {
        const text = await cdn.get(n, `/api/cache-health/${key}`);
        if (healthy.has(key) && (DOWN.test(text) || UNKNOWN.test(text)))
          wrongAnswers.add(`tm-${n} on ${key}: ${text}`);
      }
}

async function step(title: string, play: () => Promise<void>): Promise<void> {
  const startMs = performance.now();
  await play();
  for (const key of healthy) await untilHealth(key, UP);
  assert.deepEqual([...wrongAnswers], [], title);
  console.log(`${title}: ${((performance.now() - startMs) / 1000).toFixed(1)} s`);
}

await step("a start with short names, and a server's own name in /etc/hosts", async () => {
  const later: readonly string[] = [AT.moved, AT.split2, AT.wrong];
  await cdn.startCaches(['127.0.1.1', ...Object.values(AT).filter((one) => !later.includes(one))]);
  await cdn.publish(RIGHT);
  cdn.setHosts(1, '127.0.1.1 own.test own');
  for (const n of MONITORS) cdn.startMonitor(n);
  for (const key of healthy) await untilHealth(key, UP);
  void watch();
});

await step('a wrong zone', async () => {
  await cdn.publish(Object.fromEntries(Object.keys(RIGHT).map((name) => [name, [`A ${AT.wrong}`]])));
  await untilAll('/metrics', /^tm_dns_differing_names 9$/m);
  await untilLog(/WARNING.*DNS has other addresses for .* of caches: \S+ stays at 127\.0\.8\.\d/);
  await untilAll('/api/overview', ALL_CACHES_DIFFER);
  const command = [MAIN, 'status', '--url', 'http://127.0.0.1:8080'];
  const status = await new Promise<string>((resolve) =>
    execFile(process.execPath, command, (_, out) => resolve(out)),
  );
  assert.match(status, /^Warning: DNS has other addresses for 2 host names \(.*\) of monitors/m);
});

await step('a monitor with a new disk, while the zone is wrong for the caches', async () => {
  await cdn.stopMonitor(2);
  cdn.setHosts(2, '127.0.0.1 tm-1.test\n127.0.0.3 tm-3.test');
  cdn.startMonitor(2, 'new');
  // Until it reports the wrong zone, a count of 0 does not show that it has seen the corrected one.
  await untilAll('/api/overview', ALL_CACHES_DIFFER, [2]);
});

await step('the corrected zone', async () => {
  await cdn.publish(RIGHT);
  await untilAll('/metrics', /^tm_dns_differing_names 0$/m);
});

const FAULTY: Records = {
  ...RIGHT,
  half: [`LUA A "error('no answer')"`, `AAAA ${AT.half6}`],
  moving: [`A ${AT.moved}`],
  weighted: [`LUA A ";turn = not turn return turn and '${AT.weighted}' or '${AT.weighted2}'"`],
  deleted: [],
  '*.corp': [`A ${AT.wildcard}`],
};

await step('half a lookup, a deleted name, weighted records and an early move', async () => {
  await cdn.publish(FAULTY);
  await untilAll('/metrics', /^tm_dns_failing_lookups 2$/m);
  await untilAll('/api/overview', /moving\.test stays at 127\.0\.8\.5, and DNS has 127\.0\.8\.6/);
  await untilHealth(AT.moving, UP);
  await untilHealth(AT.wildcard, UNKNOWN);
});

await step('a parking page at the new address', async () => {
  await cdn.startParkingPage(AT.moved);
  await untilAll(
    '/api/overview',
    /127\.0\.8\.6 is not used, because it answers 200 text\/html, and not 204/,
    [2],
  );
  await untilHealth(AT.moved, UNKNOWN);
  cdn.stopCache(AT.moved);
});

await step('the move, once the new address answers', async () => {
  await cdn.startCaches([AT.moved]);
  await untilHealth(AT.moved, UP);
  await untilHealth(AT.moving, UNKNOWN);
  cdn.stopCache(AT.moving);
  healthy.add(AT.moved);
});

await step('caches that die', async () => {
  for (const key of [AT.own, AT.deleted]) {
    healthy.delete(key);
    cdn.stopCache(key);
    await untilHealth(key, DOWN);
  }
});

await step('a monitor that gets the address of another, slow machine', async () => {
  await cdn.startCaches([AT.split2], SLOW_MS + 500);
  cdn.setHosts(3, `${AT.split2} split.test`);
  if (isDistributed) {
    // tm-3 does not poll this cache, and keeps the address of its owner.
    await untilLog(/split\.test stays at 127\.0\.8\.9, and DNS has 127\.0\.8\.10/, [3]);
    await untilHealth(AT.split2, UNKNOWN);
    return;
  }
  healthy.delete('split');
  await untilLog(/split\.test is at 127\.0\.8\.9 here, and at 127\.0\.8\.10 on tm-3/, [1, 2]);
  await untilHealth(AT.split2, /is unavailable.*serviceTime/, [3]);
  await untilHealth(AT.split, UP, [1, 2]);
});

await step('both addresses of the weighted records', async () => {
  await untilLog(/several addresses of one IP family for 1 host name \(weighted\.test\)/);
  for (const key of [AT.weighted, AT.weighted2]) await untilHealth(key, UP);
});

await step('one of them dies', async () => {
  // A monitor may still have its verdict from that address.
  healthy.delete('weighted');
  cdn.stopCache(AT.weighted2);
  await untilHealth(AT.weighted2, UNKNOWN);
  await untilHealth(AT.weighted, UP);
  healthy.add('weighted');
});

if (isFullRun)
  await step('an IP family that is removed', async () => {
    await cdn.publish({ ...FAULTY, half: [`A ${AT.half}`] });
    healthy.delete(AT.half6);
    await untilAll(`/api/cache-health/${AT.half6}`, UNKNOWN, MONITORS, 2 * FAMILY_END_MS);
  });

await step('a power cut that leaves no DNS, and one read-only disk', async () => {
  await cdn.cutPower();
  for (const n of MONITORS) cdn.setHosts(n, '');
  for (const n of MONITORS) cdn.startMonitor(n, n === 1 ? 'read-only' : 'writable');
  await untilAll('/api/monitor-groups?brief', /^(?!.*"reachable":false).*"reachable":true/s);
  for (const key of [AT.own, AT.deleted]) await untilHealth(key, DOWN);
});

process.exit(0);
