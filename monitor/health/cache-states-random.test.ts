import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { keepOnly } from '../../common/maps.ts';
import type { ServerStatus } from '../../common/snapshot/monitoring.ts';
import type { PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import type { HealthConfig } from './cache-states.ts';
import { configOf, failedPoll, goodPoll, monitoredCache, sampleOf, serviceIds } from './testing/builders.ts';
import { WatchedStates } from './testing/watched-states.ts';

/** Applies random sequences of configs and polls, and checks invariants after each step. */

const names = ['a', 'b', 'c', 'd'] as const;
const services = serviceIds('x', 'y', 'z');
const statuses: readonly ServerStatus[] = [
  'REPORTED',
  'REPORTED',
  'ADMIN_DOWN',
  'ONLINE',
  'OFFLINE',
  'invalid',
];

const cache = fc.record({
  status: fc.constantFrom(...statuses),
  hasIpv4: fc.boolean(),
  hasIpv6: fc.boolean(),
  deliveryServices: fc.subarray(services),
});
const config: fc.Arbitrary<HealthConfig> = fc
  .record({
    present: fc.subarray([...names]),
    caches: fc.tuple(cache, cache, cache, cache),
    deliveryServices: fc.subarray(services),
    protocol: fc.constantFrom<PollingProtocol>('both', 'both', 'ipv4only', 'ipv6only'),
    unpollable: fc.subarray([...names], { maxLength: 2 }),
  })
  .map(({ present, caches, deliveryServices, protocol, unpollable }) => {
    const monitoredCaches = names
      .map((name, at) => monitoredCache({ name, ...caches[at] }))
      .filter(({ name }) => (present as string[]).includes(name));
    const polled = monitoredCaches.filter(({ status }) => status === 'REPORTED' || status === 'ADMIN_DOWN');
    const cannot = polled.filter(({ name }) => (unpollable as string[]).includes(name));
    return configOf(monitoredCaches, {
      deliveryServices,
      protocol,
      unpollable: Object.fromEntries(cannot.map(({ name }) => [name, 'cannot be polled'])),
    });
  });

type Step =
  { readonly apply: HealthConfig } | { readonly poll: ReturnType<typeof goodPoll>; readonly isBad: boolean };
const poll: fc.Arbitrary<Step> = fc
  .record({
    cache: fc.constantFrom(...names),
    family: fc.constantFrom('ipv4' as const, 'ipv6' as const),
    kind: fc.constantFrom('good', 'good', 'failed', 'unwilling'),
  })
  .map(({ kind, ...of }) => {
    if (kind === 'failed') return { poll: failedPoll(of), isBad: true };
    const notAvailable = kind === 'unwilling';
    return { poll: goodPoll(of, sampleOf({ notAvailable })), isBad: notAvailable };
  });
const steps = fc.array(
  fc.oneof(
    { arbitrary: poll, weight: 5 },
    { arbitrary: config.map((apply): Step => ({ apply })), weight: 1 },
  ),
  { maxLength: 40 },
);

/** An independent model of which caches have been polled enough. */
class PolledCount {
  #good = new Map<string, number>();
  #config: HealthConfig | null = null;
  /** The families that each cache was polled over, and whether its last poll failed. */
  readonly #tried = new Map<string, { families: Set<string>; hasFailed: boolean }>();

  apply(config: HealthConfig): void {
    this.#config = config;
    const before = this.#good;
    this.#good = new Map();
    for (const { name, status } of config.monitoredCaches) {
      if (status === 'OFFLINE' || status === 'invalid') continue;
      const isSettled = status === 'ONLINE' || config.unpollable.has(name);
      this.#good.set(name, isSettled ? 2 : (before.get(name) ?? 0));
    }
    keepOnly(this.#tried, this.#good);
  }

  poll({ cache: name, family, outcome }: ReturnType<typeof goodPoll>, isBad: boolean): void {
    const good = this.#good.get(name);
    if (good === undefined) return;
    const tried = this.#tried.getOrInsertComputed(name, () => ({
      families: new Set<string>(),
      hasFailed: false,
    }));
    const monitored = this.#config?.monitoredCaches.find((one) => one.name === name);
    const other = family === 'ipv4' ? 'ipv6' : 'ipv4';
    const isOtherOpen =
      monitored?.[other === 'ipv4' ? 'hasIpv4' : 'hasIpv6'] &&
      this.#config?.protocol !== `${family}only` &&
      !tried.families.has(other);
    const waits = outcome.kind === 'error' && isOtherOpen && !tried.hasFailed;
    tried.families.add(family);
    tried.hasFailed = outcome.kind === 'error';
    if (!waits) this.#good.set(name, isBad ? 2 : good + 1);
  }

  get isComplete(): boolean {
    return this.#config !== null && [...this.#good.values()].every((good) => good >= 2);
  }

  get names(): string[] {
    return [...this.#good.keys()];
  }
}

function checkCounts(states: WatchedStates, count: PolledCount): void {
  assert.equal(states.isComplete, count.isComplete);
  assert.equal(states.isLocalComplete, count.isComplete);
  assert.deepEqual(
    states.sorted.map((state) => state.monitored.name),
    count.names,
  );
  const up = states.sorted.filter(({ verdict }) => verdict?.isAvailable ?? false);
  for (const id of states.deliveryServices.sorted) {
    const recounted = up.some((state) => state.monitored.deliveryServices.includes(id));
    assert.equal(states.deliveryServices.isAvailable(id), recounted, id);
  }
}

function checkStatuses(states: WatchedStates, unpollable: HealthConfig['unpollable']): void {
  for (const state of states.sorted) {
    const { monitored: of, verdict } = state;
    const polled = state.isKnown;
    const isUp = verdict?.isAvailable ?? false;
    if (of.status === 'ONLINE') assert.ok(isUp, 'ONLINE is up');
    else if (of.status === 'ADMIN_DOWN' || unpollable.has(of.name)) assert.ok(!isUp, `${of.name} is down`);
    if (unpollable.has(of.name)) assert.ok(polled);
  }
}

/** Each change of a delivery service that stays has one event, so its last event is its present state. */
function checkServiceEvents(states: WatchedStates, lastEvents: Map<string, boolean>): void {
  for (const event of states.events) {
    if (event.type !== 'DELIVERYSERVICE') continue;
    assert.notEqual(lastEvents.get(event.name) ?? false, event.isAvailable, 'only changes have events');
    lastEvents.set(event.name, event.isAvailable);
  }
  for (const id of states.deliveryServices.sorted) {
    assert.equal(
      lastEvents.get(id) ?? false,
      states.deliveryServices.isAvailable(id),
      `the last event of ${id}`,
    );
  }
  for (const id of lastEvents.keys()) {
    if (!(states.deliveryServices.sorted as readonly string[]).includes(id)) lastEvents.delete(id);
  }
}

const isUp = (states: WatchedStates, name: string): boolean =>
  states.sorted.find((state) => state.monitored.name === name)?.verdict?.isAvailable ?? false;

test('after any configs and polls, counts are correct and the last events show the present state', async () => {
  await fc.assert(
    fc.property(steps, (history) => {
      const states = new WatchedStates();
      const count = new PolledCount();
      const lastEvents = new Map<string, boolean>();
      let unpollable: HealthConfig['unpollable'] = new Map();
      for (const step of history) {
        states.events.length = 0;
        if ('apply' in step) {
          states.apply(step.apply, 0);
          count.apply(step.apply);
          unpollable = step.apply.unpollable;
        } else {
          const name = step.poll.cache;
          const before = isUp(states, name);
          states.record(step.poll);
          count.poll(step.poll, step.isBad);
          const flips = states.events.filter(({ type }) => type === 'EDGE').map((event) => event.isAvailable);
          assert.deepEqual(flips, isUp(states, name) === before ? [] : [!before]);
        }
        checkCounts(states, count);
        checkStatuses(states, unpollable);
        checkServiceEvents(states, lastEvents);
      }
    }),
    { numRuns: 400 },
  );
});
