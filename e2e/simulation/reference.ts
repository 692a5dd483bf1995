/** Compares what the fleet serves to routers with what one legacy monitor on a perfect network serves. */

import assert from 'node:assert/strict';
import { deliveryServiceId, groupName, monitorName } from '../../common/ids.ts';
import {
  type Comparison,
  EXCEPTIONS,
  SERVICE_EXCEPTIONS,
  type ServedCache,
  type Situation,
} from './exceptions.ts';
import type { Fail } from './promises.ts';
import { askAll, READ_MS } from './router.ts';
import { SERVICES } from './simulated-cache.ts';
import { SimulatedMonitor } from './simulated-monitor.ts';
import type { Truth } from './truth.ts';

export const REFERENCE = 'reference';

/** The longest reaction: a stall, a failover, and then rates or `health.fall` over both IP families. */
export const SETTLING_MS = 36_000;

interface CrStates {
  readonly caches: Readonly<Record<string, ServedCache>>;
  readonly deliveryServices: Readonly<Record<string, { readonly isAvailable: boolean }>>;
}

const ABSENT: ServedCache = {
  isAvailable: false,
  ipv4Available: false,
  ipv6Available: false,
  status: 'absent',
};

export class Reference {
  /** The number of verdicts that were equal, and that each exception has covered. */
  readonly counts = new Map<string, number>();
  readonly #truth: Truth;
  readonly #monitor: SimulatedMonitor;
  readonly #fail: Fail;
  /** The verdicts that have settled, by `monitor cache family`. They must hold until a cache changes. */
  readonly #agreed = new Set<string>();
  #caches = '';
  #changedMs = 0;

  constructor(truth: Truth, fail: Fail) {
    this.#truth = truth;
    this.#fail = fail;
    const identity = { name: monitorName(REFERENCE), group: groupName(REFERENCE), mode: REFERENCE } as const;
    this.#monitor = new SimulatedMonitor(truth.cdn, identity);
  }

  /** Call it after each fault. */
  changed(): void {
    const { cdn } = this.#truth;
    const exporters = cdn.caches.map(({ lacksPayload }) => lacksPayload(this.#monitor, 'ipv4'));
    const caches = JSON.stringify([cdn.caches, exporters, cdn.snapshotOf(this.#monitor).date]);
    if (caches !== this.#caches) this.#agreed.clear();
    this.#caches = caches;
    this.#changedMs = cdn.clock.nowMs;
  }

  /** Lets time pass, and reads all monitors as a router does. */
  async watch(ms: number): Promise<void> {
    const { cdn } = this.#truth;
    for (let leftMs = ms; leftMs >= 0; leftMs -= READ_MS) {
      const isSettled = cdn.clock.nowMs - this.#changedMs >= SETTLING_MS;
      if (isSettled || this.#agreed.size > 0) await this.#read(isSettled);
      await cdn.run(Math.min(leftMs, READ_MS));
    }
  }

  async #read(isSettled: boolean): Promise<void> {
    const [truth, reference] = [this.#truth, this.#monitor];
    const { cdn } = truth;
    // A `go` monitor imitates another program, so its verdicts are not checked.
    const monitors = cdn.monitors.filter(({ mode }) => mode !== 'go');
    const [wanted, ...answers] = await askAll(cdn, [reference, ...monitors], '/publish/CrStates');
    assert.equal(wanted?.status, 200, 'the reference serves');
    const expected: CrStates = JSON.parse(wanted.body);
    for (const [index, monitor] of monitors.entries()) {
      const answer = answers[index];
      const situation = { cdn, truth, monitor, reference, heard: truth.heardBy(monitor) };
      if (answer?.status === 200) this.#compare(situation, JSON.parse(answer.body), expected, isSettled);
      else if (answer && isSettled && 2 * truth.responding(monitor).length > cdn.caches.length) {
        const text = `${monitor.name} reaches most caches, but answers ${answer.status}: ${monitor.refusal}`;
        const hasAllPaths = cdn.caches.every((cache) => truth.isOpen(monitor, cache));
        if (hasAllPaths) this.#fail(monitor.name, '', text);
      }
    }
  }

  #compare(situation: Situation, states: CrStates, wanted: CrStates, isSettled: boolean): void {
    const { cdn, monitor } = situation;
    let areCachesRight = true;
    for (const cache of cdn.caches) {
      const [served = ABSENT, expected = ABSENT] = [states.caches[cache.name], wanted.caches[cache.name]];
      for (const family of cdn.rules.families)
        if (!this.#compareCache({ ...situation, cache, family, served, expected, isSettled }))
          areCachesRight = false;
    }
    // A delivery service follows from all its caches.
    for (const service of isSettled && areCachesRight ? SERVICES.map(deliveryServiceId) : []) {
      const [served, expected] = [states, wanted].map((one) => one.deliveryServices[service]?.isAvailable);
      const text = `${monitor.name} has delivery service ${service} ${upOrDown(served)}, unlike the reference`;
      const exception = SERVICE_EXCEPTIONS.find(({ applies }) => applies({ ...situation, service }));
      if (served === expected) this.#count(`service ${upOrDown(served)}`);
      else if (served && exception !== undefined) this.#count(exception.reason);
      else this.#fail(monitor.name, '', text);
    }
  }

  /** Returns true if the verdict has to be equal, and is. */
  #compareCache(comparison: Comparison): boolean {
    const { monitor, cache, family, served, expected, isSettled } = comparison;
    const key = `${monitor.name} ${cache.name} ${family}`;
    if (!this.#agreed.delete(key) && !isSettled) return false;
    const exception = EXCEPTIONS.find(({ applies }) => applies(comparison));
    if (exception !== undefined) {
      this.#count(exception.reason);
      return false;
    }
    const isUp = served[`${family}Available`];
    const hasSameFamilies =
      served.ipv4Available === expected.ipv4Available && served.ipv6Available === expected.ipv6Available;
    if (
      hasSameFamilies ? served.isAvailable === expected.isAvailable : isUp === expected[`${family}Available`]
    ) {
      this.#count(`cache ${upOrDown(isUp)}`);
      this.#agreed.add(key);
      return true;
    }
    const text = `${monitor.name} has ${cache.name} ${upOrDown(isUp)} over ${family}: "${served.status}"; the reference: "${expected.status}"`;
    this.#fail(monitor.name, cache.name, text);
    return false;
  }

  #count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }
}

const upOrDown = (isAvailable?: boolean): string => (isAvailable ? 'up' : 'down');
