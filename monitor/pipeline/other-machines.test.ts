import assert from 'node:assert/strict';
import path from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { hostNames } from '../../common/http/host-names.ts';
import { cacheName } from '../../common/ids.ts';
import { testFolder } from '../../common/testing/folders.ts';
import { httpServer } from '../testing/servers.ts';
import { askService } from './names/service-answer.ts';
import { configOf, NamedMonitor, type NamedMonitorOptions, type Zone } from './testing/named-cdn.ts';

const [A, B, C, NEW, A6] = ['192.0.2.1', '192.0.2.2', '192.0.2.3', '192.0.2.4', '2001:db8::1'];
const [PARKING, PARKING_2, PARKING6] = ['192.0.2.0', '192.0.2.99', '2001:db8::99'];
const PAGE = '200 text/html';

/** A round of lookups, a trial, and the tick that applies its result. */
const ROUND_MS = 15_000;

const rightZone = (): Zone => ({ 'e0.test': [A], 'e1.test': [B], 'e2.test': [C] });

/** Three caches that answer 204, and a parking service. */
async function started(zone: Zone, more: Partial<NamedMonitorOptions> & { edit?: [string, string] } = {}) {
  const alive = new Set([A, B, C, NEW, A6, PARKING, PARKING_2, PARKING6]);
  const answers = { [PARKING]: PAGE, [PARKING_2]: PAGE, [PARKING6]: PAGE, ...more.answers };
  const config = await configOf(3, (text) => (more.edit ? text.replace(...more.edit) : text));
  const monitor = new NamedMonitor(config, { ...more, zone, alive, answers });
  if (more.backupFile !== undefined) await monitor.names.start();
  await monitor.follow();
  return Object.assign(monitor, { alive, answers });
}

function keepHostNames(t: TestContext): void {
  const { chosen } = hostNames;
  t.after(() => Object.assign(hostNames, { chosen }));
}

describe('a cache keeps its address', () => {
  const faults: Record<string, Zone> = {
    'its name alone is parked': { 'e0.test': [PARKING] },
    'its name falls to a wildcard': { '*.test': [PARKING] },
    'its name falls to a wildcard that answers like a cache': { '*.test': [NEW] },
    'its name is parked at several addresses': { 'e0.test': [PARKING, PARKING_2, PARKING6] },
    'each name is parked at another address': { 'e0.test': [PARKING], 'e1.test': [PARKING_2] },
    'its name gets the address of another cache': { 'e0.test': [B] },
    'its name gains a parked IPv6 address': { 'e0.test': [A, PARKING6] },
    'its name gains a parked IPv4 address': { 'e0.test': [A, PARKING] },
  };
  for (const [fault, records] of Object.entries(faults))
    for (const state of ['alive', 'dead', 'ONLINE and dead'])
      it(`if it is ${state}, and ${fault}`, async () => {
        const zone = rightZone();
        const monitor = await started(zone, {
          testerOf: () => (/ONLINE/.test(state) ? 'unconfirmed' : 'here'),
        });
        await monitor.pass(2000);
        if (state !== 'alive') monitor.alive.delete(A);
        delete zone['e0.test'];
        Object.assign(zone, records);
        await monitor.pass(2 * ROUND_MS);
        assert.deepEqual([monitor.polled, monitor.known], [[A, B, C], [A]]);
      });

  it('if it has never answered, and its name is parked, and the log says why', async () => {
    const zone = rightZone();
    const monitor = await started(zone);
    monitor.alive.delete(A);
    zone['e0.test'] = [PARKING];
    await monitor.pass(ROUND_MS);
    assert.deepEqual([monitor.polled, monitor.names.status.differing], [[A, B, C], 1]);
    assert.match(
      monitor.lines.join('\n'),
      /^DNS has .* e0.test stays at \S+ and DNS has \S+ 192.0.2.0 is not used, because it answers 200 text\/html, and not 204; check[^\n]*$/,
    );
  });

  it('if its name gets the address of a cache that is listed by ip', async () => {
    const zone = rightZone();
    const monitor = await started(zone, { edit: ['fqdn: e1.test', `ip: ${NEW}`] });
    zone['e0.test'] = [NEW];
    await monitor.pass(ROUND_MS);
    assert.deepEqual(monitor.polled, [A, NEW, C]);
    assert.match(monitor.lines.join(), /the cache edge-1 has it too/);
  });

  it('or returns to it, if names reach a machine that answers like a cache one after another', async () => {
    const zone = rightZone();
    const monitor = await started(zone);
    for (const name of Object.keys(zone)) {
      zone[name] = [NEW];
      await monitor.pass(4 * ROUND_MS);
    }
    assert.deepEqual(monitor.polled, [A, B, C]);
  });

  it('if an edit gives all names a parked domain', async () => {
    const monitor = await started({ ...rightZone(), '*.tset': [PARKING] });
    const edited = await configOf(3, (text) => text.replaceAll('.test', '.tset'));
    await monitor.follow(edited);
    await monitor.pass(ROUND_MS);
    assert.deepEqual([monitor.polled, monitor.names.status.differing], [[A, B, C], 3]);
  });

  it('after a restart, if all caches are dead and each name is parked', async (t) => {
    keepHostNames(t);
    const backupFile = path.join(testFolder(t), 'tmconfig.backup');
    const first = await started(rightZone(), { backupFile });
    await first.pass(2000);
    await first.names.stop();
    const zone = rightZone();
    const monitor = await started(zone, { backupFile });
    for (const address of [A, B, C]) monitor.alive.delete(address);
    Object.assign(zone, { 'e0.test': [PARKING], 'e1.test': [PARKING_2], 'e2.test': [PARKING6] });
    await monitor.pass(ROUND_MS);
    assert.deepEqual(monitor.polled, [A, B, C]);
    await monitor.names.stop();
  });
});

describe('a name without saved addresses', () => {
  const parked = { 'e0.test': [PARKING], 'e1.test': [PARKING], 'e2.test': [PARKING] };
  const NAMES = ['e0.test', 'e1.test', 'e2.test'];
  const others = { 'e1.test': [B], 'e2.test': [C] };
  for (const [fault, zone, polled, answers = {}] of [
    ['all names are parked', parked, NAMES],
    ['the domain is parked', { '*.test': [PARKING, PARKING_2, PARKING6] }, NAMES],
    ['it is mistyped under a wildcard', { ...others, '*.test': [PARKING] }, [NAMES[0], B, C]],
    ["it is mistyped under a search domain's wildcard", { ...others, '*.corp': [PARKING] }, [NAMES[0], B, C]],
    [
      'its wildcard is no web page',
      { ...others, '*.test': [NEW] },
      [NAMES[0], B, C],
      { [NEW]: '200 text/plain' },
    ],
  ] as const)
    it(`fails its polls if ${fault}, until DNS is corrected`, async (t) => {
      keepHostNames(t);
      const records: Zone = { ...zone };
      const monitor = await started(records, { answers, backupFile: '' });
      assert.deepEqual(monitor.polled, polled);
      await monitor.pass(ROUND_MS);
      assert.deepEqual(monitor.polled, polled);
      assert.match(String(hostNames.chosen('e0.test')), /the address from DNS is not used, because/);
      assert.match(monitor.lines.join(), /has no address in use, .* is not used, because/);
      Object.assign(records, rightZone());
      await monitor.pass(ROUND_MS);
      assert.deepEqual([monitor.polled, monitor.names.status.problems], [[A, B, C], []]);
    });

  it('is not resolved by its polls after a failed lookup', async (t) => {
    keepHostNames(t);
    const monitor = await started({ ...others }, { backupFile: '' });
    assert.match(String(hostNames.chosen('e0.test')), /ENOTFOUND e0.test/);
    await monitor.names.stop();
  });

  it('leaves a parking page that it could not recognize', async () => {
    const zone: Zone = { 'e0.test': [PARKING] };
    const monitor = await started(zone);
    await monitor.pass(2000);
    zone['e0.test'] = [A];
    await monitor.pass(ROUND_MS);
    assert.deepEqual(monitor.known, [A]);
  });

  for (const [title, zone, answers] of [
    ['runs another program than the others', rightZone(), { [A]: PAGE }],
    ['has its address from a wildcard', { ...others, '*.test': [A] }, {}],
    ['is one of the caches that a wildcard lists', { ...rightZone(), '*.test': [A, B, C] }, { [A]: PAGE }],
  ] as const)
    it(`is polled from the start if its cache ${title}`, async () => {
      const monitor = await started(zone, { answers, testerOf: () => null });
      assert.deepEqual([monitor.polled, monitor.lines], [[A, B, C], []]);
    });
});

describe('a cache moves', () => {
  for (const answer of ['204', PAGE, '302'])
    for (const state of ['alive', 'dead'])
      it(`to an address that answers ${answer} like its old one, which is ${state}`, async () => {
        const zone = rightZone();
        const monitor = await started(zone, { answers: { [A]: answer, [NEW]: answer } });
        await monitor.pass(2000);
        if (state === 'dead') monitor.alive.delete(A);
        zone['e0.test'] = [NEW];
        await monitor.pass(ROUND_MS);
        assert.deepEqual([monitor.polled, monitor.lines], [[NEW, B, C], []]);
      });

  it('after its answer has changed', async () => {
    const zone = rightZone();
    const monitor = await started(zone);
    await monitor.pass(ROUND_MS);
    Object.assign(monitor.answers, { [A]: PAGE, [NEW]: PAGE });
    zone['e0.test'] = [NEW];
    await monitor.pass(ROUND_MS);
    assert.deepEqual(monitor.known, [NEW]);
  });

  it('to any address that has the text of health.service.body', async () => {
    const zone = rightZone();
    const edit: [string, string] = ['cache-health', '$&\n    health.service.body: ok'];
    const monitor = await started(zone, { edit, answers: { [NEW]: PAGE } });
    zone['e0.test'] = [NEW];
    await monitor.pass(ROUND_MS);
    assert.deepEqual(monitor.known, [NEW]);
  });

  it('with the wildcard that has always given its address', async () => {
    const zone: Zone = { 'e1.test': [B], 'e2.test': [C], '*.test': [A] };
    const monitor = await started(zone);
    zone['*.test'] = [NEW];
    await monitor.pass(ROUND_MS);
    assert.deepEqual(monitor.polled, [NEW, B, C]);
  });

  it('in a swap, once both names have changed', async () => {
    const zone = rightZone();
    const monitor = await started(zone);
    zone['e0.test'] = [B];
    await monitor.pass(ROUND_MS);
    zone['e1.test'] = [A];
    await monitor.pass(ROUND_MS);
    assert.deepEqual([monitor.polled, monitor.names.status.problems], [[B, A, C], []]);
  });

  for (const [title, records, edit] of [
    ['has moved away', [NEW], undefined],
    ['is gone from DNS', [], undefined],
    ['is OFFLINE', [B], ['e1.test', '$&, status: OFFLINE']],
    ['has another port', [B], ['e1.test', '$&, port: 8080']],
  ] as const)
    it(`to the address of a cache that ${title}`, async () => {
      const zone = rightZone();
      const monitor = await started(zone, edit && { edit: [...edit] });
      Object.assign(zone, { 'e0.test': [B], 'e1.test': records });
      await monitor.pass(ROUND_MS);
      assert.deepEqual(monitor.known, [B]);
    });
});

for (const tester of ['here', 'elsewhere'] as const)
  it(`a further address of a cache that is polled ${tester} is known only while it answers`, async () => {
    const monitor = await started({ ...rightZone(), 'e0.test': [A, NEW] }, { testerOf: () => tester });
    assert.deepEqual(monitor.known, [A]);
    await monitor.pass(5000);
    assert.deepEqual(monitor.known, [A, NEW]);
    monitor.alive.delete(NEW);
    await monitor.pass(5000);
    assert.deepEqual(monitor.known, [A]);
  });

it("a service URL's answer is its status, and with 200 its media type", async (t) => {
  const { port } = await httpServer(t, (request, response) =>
    response
      .writeHead(Number(request.url?.slice(1)), {
        'Content-Type': 'Text/HTML; charset=utf-8',
        Location: '/200',
      })
      .end(),
  );
  const options = { userAgent: 'test', secureContext: () => undefined, signal: t.signal };
  const answers = [200, 204, 302, 503].map((status) => {
    const probe = {
      kind: 'noop',
      family: 'ipv4',
      service: { url: `http://127.0.0.1:${port}/${status}` },
    } as const;
    return askService(
      { cache: cacheName('e'), fqdn: '', format: '', timeoutMs: 60_000, probes: [probe] },
      options,
    );
  });
  assert.deepEqual(await Promise.all(answers), [PAGE, '204', '302', null]);
});
