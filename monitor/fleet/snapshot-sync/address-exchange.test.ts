import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { randomRuns } from '../../../common/testing/full-run.ts';
import { ManualTimers } from '../../../common/testing/manual-time.ts';
import type { SnapshotState } from '../../api/snapshot-state-route.ts';
import { copyAddresses } from '../../pipeline/names/choose-addresses.ts';
import type { Tester } from '../../pipeline/names/known-name.ts';
import { configOf, NamedMonitor, STEP_MS, type Zone } from '../../pipeline/testing/named-cdn.ts';
import { AddressExchange } from './address-exchange.ts';

const [A, B, WRONG, PARKING] = ['192.0.2.1', '192.0.2.2', '192.0.2.99', '192.0.2.100'];
const config = await configOf(1);

interface Member {
  readonly tester: Tester;
  /** Its own view of DNS. */
  readonly zone?: Zone;
  readonly hosts?: Record<string, string[]>;
  readonly isFirewalled?: boolean;
}

/** Monitors in a row, each of which hears only its neighbours. */
async function fleetOf(members: readonly Member[], site = '', cdn = config) {
  const [timers, alive, zone] = [new ManualTimers(), new Set([A]), { 'e0.test': [A] } as Zone];
  async function started({ tester, isFirewalled, ...own }: Member, index: number) {
    const options = {
      zone,
      ...own,
      timers,
      answers: { [PARKING]: '200 text/html' },
      alive: isFirewalled ? new Set<string>() : alive,
      testerOf: () => tester,
    };
    const [monitor, name] = [new NamedMonitor(cdn, options), `${site}tm-${index}`];
    await monitor.follow();
    const heard = new Map<number, { state: SnapshotState; outcome: 'answered' }>();
    return Object.assign(monitor, { name, heard, exchange: new AddressExchange(name, monitor.names.caches) });
  }
  const monitors = await Promise.all(members.map(started));
  function step(): void {
    for (const [index, { exchange, heard }] of monitors.entries()) {
      for (const at of [index - 1, index + 1]) {
        const [other, contact] = [monitors[at], heard.get(at)];
        const addresses = other?.exchange.state(
          contact !== undefined && exchange.lacksTableOf(contact),
          timers.now(),
        );
        if (addresses === undefined) continue;
        heard.set(at, { outcome: 'answered', state: { monitor: other?.name, addresses } as SnapshotState });
        exchange.receive(JSON.parse(JSON.stringify(addresses)), timers.now() - 1);
      }
      exchange.tick([...heard.values()], timers.now());
    }
  }
  return {
    ...{ alive, zone, monitors, timers },
    polled: () => monitors.flatMap((one) => one.polled),
    async restart(index: number): Promise<void> {
      await monitors[index]?.names.stop();
      monitors[index] = await started(members[index] as Member, index);
    },
    async untilStarted(index: number): Promise<void> {
      const { exchange, heard } = monitors[index] ?? assert.fail();
      do await this.pass(STEP_MS);
      while (exchange.isStarting([...heard.values()], false, timers.now()));
    },
    async pass(ms: number): Promise<void> {
      for (let passed = 0; passed < ms; passed += STEP_MS) {
        timers.pass(STEP_MS);
        step();
        await setImmediate();
      }
    },
  };
}

const [HERE, ELSEWHERE] = [{ tester: 'here' }, { tester: 'elsewhere' }] as const;

describe('monitors that do not poll a cache', () => {
  it('try no address, and take that of its owner, whatever their DNS says', async () => {
    const fleet = await fleetOf([HERE, ELSEWHERE, { ...ELSEWHERE, zone: { 'e0.test': [A] } }]);
    fleet.zone['e0.test'] = [B];
    await fleet.pass(40_000);
    assert.deepEqual(fleet.polled(), [A, A, A]);
    fleet.alive.add(B);
    await fleet.pass(5000);
    assert.deepEqual(fleet.polled(), [B, B, B]);
    await fleet.pass(30_000);
    assert.deepEqual(
      fleet.monitors.map(({ trials, names, exchange }) => [
        trials.length > 0,
        names.status.differing,
        exchange.news,
      ]),
      [
        [true, 0, ''],
        [false, 0, ''],
        [false, 1, ''],
      ],
    );
  });

  it("wait for the owner's address if they start with a wrong zone and no data", async () => {
    const fleet = await fleetOf([ELSEWHERE, ELSEWHERE, HERE]);
    await fleet.pass(5000);
    fleet.zone['e0.test'] = [WRONG];
    await fleet.restart(0);
    await fleet.untilStarted(0);
    assert.deepEqual(fleet.polled(), [A, A, A]);
  });

  it('take the address of a dead cache too, because they need its results', async () => {
    const fleet = await fleetOf([HERE, { ...ELSEWHERE, zone: { 'e0.test': [B] } }]);
    fleet.alive.clear();
    await fleet.pass(5000);
    assert.deepEqual(fleet.polled(), [A, A]);
  });

  it('do not flap if they must try by themselves behind a firewall', async () => {
    const fleet = await fleetOf([HERE, { tester: 'unconfirmed', isFirewalled: true }]);
    fleet.zone['e0.test'] = [WRONG];
    await fleet.pass(20_000);
    const changes = fleet.monitors[1]?.changes;
    await fleet.pass(60_000);
    assert.deepEqual([fleet.polled(), fleet.monitors[1]?.changes], [[A, A], changes]);

    await fleet.monitors.shift()?.names.stop();
    fleet.monitors[0]?.heard.clear();
    fleet.zone['e0.test'] = [B];
    await fleet.pass(30_000);
    assert.deepEqual(fleet.polled(), [B], 'the next change in DNS applies again');
  });

  it('prefer an owner whose address works, and then the one that they agree with', () => {
    const owner = (address: string, works: boolean) => ({
      monitor: address,
      addresses: [address],
      isAbsolute: true,
      working: works ? [address] : [],
    });
    assert.deepEqual(copyAddresses({ inUse: [A], sightings: [owner(A, false), owner(B, true)] }), [B]);
    assert.deepEqual(copyAddresses({ inUse: [B], sightings: [owner(A, true), owner(B, true)] }), [B]);
  });
});

describe('a monitor that polls a cache', () => {
  for (const [fault, answer] of Object.entries({ 'a wrong zone': [WRONG], 'no DNS': [] }))
    it(`gets its address from the others if it starts with ${fault} and no data, and waits for that`, async () => {
      const fleet = await fleetOf([HERE, ELSEWHERE]);
      fleet.zone['e0.test'] = answer;
      await fleet.restart(0);
      await fleet.untilStarted(0);
      assert.deepEqual([fleet.polled(), fleet.monitors[0]?.changes], [[A, A], 1]);
    });

  for (const [fault, records] of Object.entries({
    'one name is parked': { 'e0.test': [PARKING] },
    'all names are parked': { 'e0.test': [PARKING], 'e1.test': [PARKING] },
    'one name has the address of the other': { 'e1.test': [A] },
  }))
    for (const index of [0, 1])
      it(`shares its addresses if ${fault}, and monitor ${index} starts without data`, async () => {
        const fleet = await fleetOf([HERE, ELSEWHERE], '', await configOf(2));
        fleet.zone['e1.test'] = [B];
        fleet.alive.add(B).add(PARKING);
        await fleet.pass(12_000);
        Object.assign(fleet.zone, records);
        await fleet.restart(index);
        await fleet.untilStarted(index);
        assert.deepEqual(fleet.polled(), [A, B, A, B]);
        await fleet.pass(30_000);
        assert.deepEqual(fleet.polled(), [A, B, A, B]);
      });

  it('does not follow another monitor to a parking page, even if the cache is dead', async () => {
    const fleet = await fleetOf([HERE, HERE]);
    await fleet.pass(5000);
    fleet.alive.add(PARKING).delete(A);
    fleet.zone['e0.test'] = [PARKING];
    await fleet.restart(1);
    await fleet.pass(15_000);
    const [first] = fleet.monitors;
    assert.deepEqual(first?.polled, [A]);
  });

  it("does not revive a deleted cache with a search domain's wildcard if it starts without data", async () => {
    const fleet = await fleetOf([HERE, HERE, ELSEWHERE]);
    await fleet.pass(1000);
    Object.assign(fleet.zone, { 'e0.test': [], '*.corp': [WRONG] });
    fleet.alive.add(WRONG).delete(A);
    await fleet.restart(0);
    await fleet.untilStarted(0);
    assert.deepEqual(fleet.polled(), [A, A, A]);
    await fleet.pass(30_000);
    assert.deepEqual([fleet.polled(), fleet.monitors[1]?.trials.includes(WRONG)], [[A, A, A], false]);
  });

  it('looks a name up early when another monitor has moved it', async () => {
    const fleet = await fleetOf([HERE, HERE]);
    await fleet.pass(5000);
    await fleet.restart(1);
    fleet.zone['e0.test'] = [B];
    fleet.alive.add(B);
    await fleet.pass(7000);
    assert.deepEqual(fleet.polled(), [B, B]);
  });

  it('follows the others from behind a firewall', async () => {
    const fleet = await fleetOf([HERE, { ...HERE, isFirewalled: true }]);
    fleet.zone['e0.test'] = [B];
    fleet.alive.add(B);
    await fleet.pass(13_000);
    assert.deepEqual(fleet.polled(), [B, B]);
  });

  it("learns the real address of its own server's name from the others", async () => {
    const fleet = await fleetOf([{ ...HERE, zone: {}, hosts: { 'e0.test': ['127.0.1.1'] } }, HERE]);
    fleet.alive.add('127.0.1.1');
    await fleet.pass(30_000);
    assert.deepEqual(fleet.polled(), [A, A]);
  });

  for (const site of ['', 'london/'])
    it(`${site && 'in a site '}names a monitor with another address, until its own address fails`, async () => {
      const fleet = await fleetOf([HERE, { ...HERE, zone: { 'e0.test': [B] } }], site);
      const [first] = fleet.monitors;
      fleet.alive.add(B);
      await fleet.pass(15_000);
      assert.deepEqual(fleet.polled(), [A, B]);
      assert.match(
        first?.lines.join() ?? '',
        new RegExp(`e0.test is at ${A} here, and at ${B} on ${site}tm-1;`),
      );
      assert.equal(first?.exchange.isStarting([], false, fleet.timers.now()), false);
      fleet.alive.delete(A);
      await fleet.pass(4000);
      assert.deepEqual(fleet.polled(), [B, B]);
    });
});

it('after any faults of DNS, all monitors have the one address that works, and then fall silent', async () => {
  const member = fc.record({
    tester: fc.constantFrom('here', 'elsewhere', 'unconfirmed'),
    isFirewalled: fc.boolean(),
  });
  const event = fc.record({
    answer: fc.constantFrom([A], [B], [WRONG], [A, B], [], ['SERVFAIL 4']),
    alive: fc.subarray([A, B]),
    restart: fc.nat(8),
    ms: fc.constantFrom(1000, 5000, 12_000),
  });
  const cases = [
    fc.array(member, { minLength: 1, maxLength: 3 }),
    fc.array(event, { maxLength: 6 }),
  ] as const;
  const property = fc.asyncProperty(...cases, fc.constantFrom(A, B), async (members, events, real) => {
    const fleet = await fleetOf([...members, HERE]);
    for (const { answer, alive, restart, ms } of [
      ...events,
      { answer: [real], alive: [real], restart: 9, ms: 20_000 },
    ]) {
      fleet.zone['e0.test'] = answer;
      fleet.alive.clear();
      for (const address of alive) fleet.alive.add(address);
      if (restart <= members.length) await fleet.restart(restart);
      await fleet.pass(ms);
    }
    assert.deepEqual(new Set(fleet.polled()), new Set([real]));
    await fleet.pass(15_000);
    assert.deepEqual(new Set(fleet.monitors.map(({ exchange }) => exchange.news)), new Set(['']));
  });
  await fc.assert(property, randomRuns(100, 5000));
});
