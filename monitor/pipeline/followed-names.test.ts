import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { hostNames } from '../../common/http/host-names.ts';
import { until } from '../../common/testing/waiting.ts';
import { httpServer } from '../testing/servers.ts';
import { PATIENCE_MS } from './names/address-book.ts';
import { FAMILY_END_MS, MEMORY_MS } from './names/recent-answers.ts';
import { configOf, NamedMonitor, type NamedMonitorOptions, type Zone } from './testing/named-cdn.ts';

const [A, B, C, WRONG, A6, B6] = [
  '192.0.2.1',
  '192.0.2.2',
  '192.0.2.3',
  '192.0.2.99',
  '2001:db8::1',
  '2001:db8::2',
];

/** A round of lookups, and the tick that applies its result. */
const ROUND_MS = 12_000;

async function monitorOf(
  zone: Zone,
  alive: Iterable<string>,
  more: Partial<NamedMonitorOptions> = {},
  count = 1,
) {
  const live = new Set(alive);
  const monitor = new NamedMonitor(await configOf(count), { zone, alive: live, ...more });
  await monitor.follow();
  return Object.assign(monitor, { live });
}

describe('caches that are listed by name', () => {
  it('follow DNS, and keep their addresses while it fails', async () => {
    const zone: Zone = { 'e0.test': [A6, A] };
    const monitor = await monitorOf(zone, [A, A6, B], {}, 2);
    await monitor.pass(30_000);
    assert.deepEqual([monitor.polled, monitor.changes, monitor.trials], [[`${A} ${A6}`, 'e1.test'], 0, []]);
    assert.match(
      monitor.lines.splice(0).join('\n'),
      /^cannot look up 1 host name \(e1\.test\).*their polls fail[^\n]*$/,
    );

    zone['e0.test'] = [B, A6];
    await monitor.pass(ROUND_MS);
    assert.deepEqual([monitor.known, monitor.changes, monitor.lines], [[B, A6], 1, []]);

    delete zone['e0.test'];
    zone['e1.test'] = [B6];
    await monitor.pass(2 * FAMILY_END_MS);
    assert.deepEqual([monitor.polled, monitor.names.status.failing], [[`${B} ${A6}`, B6], 1]);
    assert.match(
      monitor.lines.sort().join('\n'),
      /^can look up .*e1.*\ncannot look up .*e0.*last addresses stay[^\n]*$/,
    );
  });

  it('do not move when DNS rotates their addresses', async () => {
    const addresses = [B, A];
    const monitor = await monitorOf({ 'e0.test': addresses }, [A, B]);
    await monitor.pass(3000);
    const { changes } = monitor;
    addresses.reverse();
    await monitor.pass(30_000);
    assert.deepEqual([monitor.polled, monitor.changes], [[A], changes]);
    assert.match(monitor.lines.join(), /several addresses of one IP family/);
  });

  it('are polled at the same one of several addresses, whichever a monitor had first', async () => {
    const zone: Zone = { 'e0.test': [B] };
    const monitor = await monitorOf(zone, [A, B]);
    zone['e0.test'] = [B, A];
    await monitor.pass(ROUND_MS);
    assert.deepEqual(monitor.polled, [A]);
  });

  it("take another monitor's address while DNS is silent for all of them", async () => {
    const zone = new Proxy({}, { get: () => ['silent'] });
    const monitor = new NamedMonitor(await configOf(100), { zone, alive: new Set([A]) });
    await Promise.all([monitor.follow(), monitor.pass(PATIENCE_MS)]);
    monitor.names.caches.compare(
      new Map([['e0.test', [{ monitor: 'tm-2', addresses: [A], isAbsolute: true, working: null }]]]),
    );
    await monitor.pass(7000);
    assert.deepEqual([monitor.known, monitor.changes], [[A], 1]);
  });

  it('get no trial poll while they are OFFLINE', async () => {
    const zone: Zone = { 'e0.test': [A] };
    const config = await configOf(1, (text) => text.replace('e0.test', '$&, status: OFFLINE'));
    const monitor = new NamedMonitor(config, { zone, alive: new Set([A]), testerOf: () => 'unconfirmed' });
    await monitor.follow();
    zone['e0.test'] = [B];
    await monitor.pass(ROUND_MS);
    assert.deepEqual([monitor.known, monitor.trials], [[B], []]);
  });

  it('give another monitor time to agree, even if they have differed from DNS for long', async () => {
    const zone: Zone = { 'e0.test': [A] };
    const monitor = await monitorOf(zone, [A]);
    zone['e0.test'] = [WRONG];
    await monitor.pass(60_000);
    monitor.names.caches.compare(
      new Map([['e0.test', [{ monitor: 'tm-2', addresses: [WRONG], isAbsolute: true, working: null }]]]),
    );
    await monitor.pass(5000);
    assert.doesNotMatch(monitor.lines.join(), /tm-2/);
    await monitor.pass(10_000);
    assert.match(monitor.lines.join(), /tm-2/);
  });

  it('are not held up by a name that hangs', async () => {
    const zone = { 'e0.test': ['silent'], 'e1.test': [A] };
    const monitor = new NamedMonitor(await configOf(2), { zone, alive: new Set([B]) });
    await Promise.all([monitor.follow(), monitor.pass(PATIENCE_MS)]);
    zone['e1.test'] = [B];
    await monitor.pass(30_000);
    assert.deepEqual(monitor.polled, ['e0.test', B]);
    assert.equal(monitor.queries.filter((name) => name === 'e0.test').length, 1);
  });

  it('cost at most 100 lookups a second, in turn even while the file is edited', async () => {
    const zone = new Proxy({}, { get: (_, name: string) => [`2001:db8::${name.replace(/\D/g, '')}`] });
    const monitor = await monitorOf(zone, [], {}, 2000);
    monitor.queries.length = 0;
    for (let second = 0; second < 20; second++) {
      await monitor.pass(1000);
      await monitor.follow();
    }
    assert.deepEqual([monitor.queries.length, new Set(monitor.queries).size], [2000, 2000]);
  });

  it('keep their addresses when an edit adds a final dot while DNS is down', async () => {
    const zone: Zone = { 'e0.test': [A] };
    const monitor = await monitorOf(zone, [A]);
    delete zone['e0.test'];
    const edited = await configOf(1, (text) => text.replace('e0.test', 'E0.test.'));
    await monitor.follow(edited);
    const [cache] = monitor.names.fill(edited).caches.values();
    assert.equal(cache?.interfaces[0]?.addresses[0]?.address, A);
  });
});

describe('an address that works', () => {
  for (const [fault, wrong] of Object.entries({
    'a wrong zone': [WRONG, B6],
    'a wrong zone without IPv6': [WRONG],
    'a wrong zone without IPv4': [B6],
  }))
    it(`outlasts ${fault}, and the log and the status say so`, async () => {
      const zone: Zone = { 'e0.test': [A, A6] };
      const monitor = await monitorOf(zone, [A, A6]);
      zone['e0.test'] = wrong;
      await monitor.pass(2 * FAMILY_END_MS);
      assert.deepEqual([monitor.known, monitor.changes, monitor.names.status.differing], [[A, A6], 0, 1]);
      assert.deepEqual(monitor.lines, monitor.names.status.problems);
      assert.ok(
        monitor.lines[0]?.includes(`e0.test stays at ${A} and ${A6}, and DNS has ${wrong.join(' and ')};`),
      );
      assert.deepEqual(new Set(monitor.trials), new Set(wrong), 'the healthy cache gets no more polls');

      zone['e0.test'] = [A, A6];
      await monitor.pass(ROUND_MS);
      assert.deepEqual(monitor.names.status, { failing: 0, differing: 0, problems: [] });
      assert.match(monitor.lines[1] ?? '', /match DNS again/);
    });

  it('stays while the new one is not ready, even if its cache restarts, and then moves within seconds', async () => {
    const zone: Zone = { 'e0.test': [A] };
    const monitor = await monitorOf(zone, []);
    zone['e0.test'] = [B];
    await monitor.pass(60_000);
    assert.deepEqual(monitor.known, [A]);
    monitor.live.add(B);
    await monitor.pass(4000);
    assert.deepEqual([monitor.known, monitor.changes], [[B], 1]);
  });

  it('outlasts any failure of the lookups of its IP family', async () => {
    const zone: Zone = { 'e0.test': [A, A6] };
    const monitor = await monitorOf(zone, [A, A6]);
    zone['e0.test'] = [A6, 'SERVFAIL 4'];
    await monitor.pass(2 * FAMILY_END_MS);
    assert.deepEqual([monitor.known, monitor.names.status.failing], [[A, A6], 1]);
    assert.match(monitor.lines.join('\n'), /^cannot look up .*EAI_AGAIN e0.test \(IPv4\)[^\n]*$/);
  });

  it('ends five minutes after its IP family was removed from DNS', async () => {
    const zone: Zone = { 'e0.test': [A, A6] };
    const monitor = await monitorOf(zone, [A, A6]);
    zone['e0.test'] = [A];
    await monitor.pass(FAMILY_END_MS - 1000);
    assert.deepEqual([monitor.known, monitor.names.status.differing], [[A, A6], 1]);
    await monitor.pass(2 * ROUND_MS);
    assert.deepEqual([monitor.known, monitor.names.status.differing], [[A], 0]);
  });

  it('takes along the IP family that this monitor cannot poll', async () => {
    const zone: Zone = { 'e0.test': [A, A6] };
    const monitor = await monitorOf(zone, [A]);
    zone['e0.test'] = [B, B6];
    await monitor.pass(30_000);
    assert.deepEqual(monitor.known, [A, A6]);
    monitor.live.add(B);
    await monitor.pass(4000);
    assert.deepEqual([monitor.known, monitor.changes], [[B, B6], 1]);
  });

  it('stays for a cache that nobody polls, which otherwise follows DNS', async () => {
    const zone: Zone = { 'e0.test': [A] };
    const monitor = await monitorOf(zone, [A], { testerOf: () => 'unconfirmed' });
    zone['e0.test'] = [B];
    await monitor.pass(30_000);
    assert.deepEqual(monitor.known, [A]);
    monitor.live.clear();
    await monitor.pass(4000);
    assert.deepEqual(monitor.known, [B]);
  });
});

describe('a name with changing answers', () => {
  for (const [title, turnMs] of [
    ['with each lookup', 0],
    ['with its TTL', 60_000],
  ] as const)
    it(`keeps one address polled and both known if it alternates ${title}`, async () => {
      let [count, isOver] = [0, false];
      const turn = (): number => (turnMs === 0 ? count++ : Math.floor(monitor.timers.now() / turnMs));
      const zone: Zone = { 'e0.test': [A] };
      const monitor = await monitorOf(zone, [A, B]);
      zone['e0.test'] = () => [isOver || turn() % 2 === 0 ? B : A];
      await monitor.pass(2 * turnMs + 2 * ROUND_MS);
      const { changes, polled } = monitor;
      await monitor.pass(2 * MEMORY_MS);
      assert.deepEqual([monitor.known, monitor.polled, monitor.changes], [[A, B], polled, changes]);
      assert.deepEqual(polled, [A]);
      assert.match(monitor.lines.join('\n'), /^DNS has several addresses[^\n]*$/);

      isOver = true;
      await monitor.pass(MEMORY_MS + 2 * ROUND_MS);
      assert.deepEqual(monitor.known, [B]);
    });

  it('leaves its polled address once that is switched off', async () => {
    let count = 0;
    const zone: Zone = { 'e0.test': () => [count++ % 2 === 0 ? A : B] };
    const monitor = await monitorOf(zone, [A, B]);
    await monitor.pass(30_000);
    zone['e0.test'] = [B];
    monitor.live.delete(A);
    await monitor.pass(ROUND_MS);
    assert.deepEqual(monitor.known, [B]);
  });

  it('follows a move to a third address', async () => {
    let count = 0;
    const zone: Zone = { 'e0.test': () => [count++ % 2 === 0 ? A : B] };
    const monitor = await monitorOf(zone, [A, B, C]);
    await monitor.pass(30_000);
    zone['e0.test'] = [C];
    await monitor.pass(ROUND_MS);
    assert.deepEqual(monitor.known, [C]);
  });

  it('follows a move that is undone', async () => {
    const zone: Zone = { 'e0.test': [A] };
    const monitor = await monitorOf(zone, [A, B]);
    for (const address of [B, A]) {
      zone['e0.test'] = [address];
      await monitor.pass(ROUND_MS);
      assert.deepEqual(monitor.known, [address]);
    }
  });
});

describe("a server's own name in /etc/hosts", () => {
  const hosts = { 'e0.test': ['127.0.1.1'] };

  it('does not replace the real address when DNS fails', async () => {
    const zone: Zone = { 'e0.test': [A] };
    const monitor = await monitorOf(zone, [A, '127.0.1.1'], { hosts });
    delete zone['e0.test'];
    await monitor.pass(30_000);
    assert.deepEqual(monitor.known, [A]);
  });

  it('applies while nothing else is known', async () => {
    const zone: Zone = {};
    const monitor = await monitorOf(zone, [], { hosts });
    assert.deepEqual([monitor.polled, monitor.names.caches.saved], [['127.0.1.1'], []]);
    zone['e0.test'] = [A];
    await monitor.pass(ROUND_MS);
    assert.deepEqual([monitor.polled, monitor.changes], [[A], 1]);
  });
});

describe('the addresses file', () => {
  function backupIn(t: TestContext): string {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-names-'));
    const { chosen } = hostNames;
    t.after(() => {
      hostNames.chosen = chosen;
      fs.rmSync(folder, { recursive: true });
    });
    return path.join(folder, 'tmconfig.backup');
  }

  async function started(backupFile: string, zone: Zone, count = 1): Promise<NamedMonitor> {
    const monitor = new NamedMonitor(await configOf(count), { zone, alive: new Set([A, WRONG]), backupFile });
    await monitor.names.start();
    await monitor.follow();
    return monitor;
  }

  it('of 184df024 opens, and keeps the members that this release reads', async (t) => {
    const backupFile = backupIn(t);
    const released = `{"version":1,"addresses":[{"name":"e0.test","addresses":["${A}","${B}","${A6}"]},{"name":"e1.test","addresses":["${B6}"]}]}`;
    fs.writeFileSync(`${backupFile}.addresses`, released);
    const monitor = await started(backupFile, {}, 2);
    assert.deepEqual(
      [monitor.polled, monitor.known],
      [
        [`${A} ${A6}`, B6],
        [A, A6],
      ],
    );
    await monitor.names.stop();
    assert.deepEqual(JSON.parse(fs.readFileSync(`${backupFile}.addresses`, 'utf8')), {
      version: 1,
      addresses: [
        { name: 'e0.test', addresses: [A, A6, B], isAbsolute: false },
        { name: 'e1.test', addresses: [B6], isAbsolute: false },
      ],
    });
  });

  it('keeps a deleted name away from the wildcard of a search domain', async (t) => {
    const backupFile = backupIn(t);
    await (await started(backupFile, { 'e0.test': [B] })).names.stop();
    const monitor = await started(backupFile, { '*.corp': [WRONG] });
    await monitor.pass(30_000);
    assert.deepEqual([monitor.known, new Set(monitor.queries)], [[B], new Set(['e0.test'])]);
    await monitor.names.stop();
  });

  it('has the other monitors, which move only to an address that accepts connections', async (t) => {
    const backupFile = backupIn(t);
    const { port } = await httpServer(t, (_, response) => response.end());
    const addresses = async () => (await hostNames.addressesOf('tm-2.test')).map(({ address }) => address);
    const zone: Zone = { 'tm-2.test': ['127.0.0.2'] };
    const first = await started(backupFile, zone);
    first.names.followHosts([`http://tm-2.test:${port}`, 'http://127.0.0.3:1']);
    await first.pass(1000);
    await first.names.stop();

    delete zone['tm-2.test'];
    const monitor = await started(backupFile, zone);
    assert.deepEqual(await addresses(), ['127.0.0.2']);
    monitor.names.followHosts([`http://tm-2.test:${port}`]);
    const passUntil = (what: string, isDone: () => boolean | Promise<boolean>) =>
      until(what, async () => {
        await monitor.pass(1000);
        return isDone();
      });
    await monitor.pass(1000);
    monitor.queries.length = 0;
    await addresses();
    await monitor.pass(1000);
    assert.deepEqual(monitor.queries, ['tm-2.test'], 'a new connection brings the next lookup forward');
    zone['tm-2.test'] = ['127.0.0.1'];
    await passUntil('the move', async () => (await addresses()).join() === '127.0.0.1');
    zone['tm-2.test'] = ['127.0.0.99'];
    await passUntil('the warning', () =>
      /tm-2.test stays at 127.0.0.1, and DNS has 127.0.0.99/.test(monitor.lines.join()),
    );
    assert.deepEqual(await addresses(), ['127.0.0.1']);
    await monitor.names.stop();
  });
});
