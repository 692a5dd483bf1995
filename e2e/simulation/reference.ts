/**
 * The judge lets protections do what they are set to do. This checks that they do the same as on one legacy monitor
 * with a perfect network, and so do the limits of delivery services.
 */

import assert from 'node:assert/strict';
import { groupName, monitorName } from '../../common/ids.ts';
import type { Witness } from '../../monitor/peers/witness.ts';
import type { Fail, Judge } from './judge.ts';
import { mayBeEjected } from './protections.ts';
import { askAll, type CrStates } from './router.ts';
import { SERVICES, type SimulatedCache } from './simulated-cache.ts';
import { SimulatedMonitor } from './simulated-monitor.ts';
import { SERVICE_LIMIT_KBPS } from './simulated-traffic-ops.ts';

export const REFERENCE = 'reference';

/** These depend on the moments of earlier polls, which differ between monitors. */
const BY_HISTORY = /too few did|- held until|share of 5xx/;

export class Reference {
  /** The number of verdicts that were equal. */
  readonly counts = new Map<string, number>();
  readonly #judge: Judge;
  readonly #monitor: SimulatedMonitor;
  readonly #fail: Fail;

  constructor(judge: Judge, fail: Fail) {
    this.#judge = judge;
    this.#fail = fail;
    const identity = { name: monitorName(REFERENCE), group: groupName(REFERENCE), mode: REFERENCE } as const;
    this.#monitor = new SimulatedMonitor(judge.truth.cdn, identity);
    // Its network never fails, so every failure counts, however many cachegroups are silent.
    const witness: Pick<Witness, 'failureCounts'> = { failureCounts: () => null };
    Object.assign(this.#monitor.monitoring.mode.verdicts, witness);
  }

  /** Call it once the monitors have had their time after the last fault. */
  async compare(): Promise<void> {
    const { truth } = this.#judge;
    const monitors = truth.running.filter(({ mode }) => mode !== 'go');
    const [wanted, ...answers] = await askAll(truth.cdn, [this.#monitor, ...monitors], '/publish/CrStates');
    assert.equal(wanted?.status, 200, 'the reference serves');
    const expected: CrStates = JSON.parse(wanted.body);
    for (const [index, monitor] of monitors.entries()) {
      if (answers[index]?.status !== 200) continue;
      const served: CrStates = JSON.parse(answers[index].body);
      const differing = truth.cdn.caches.filter(
        ({ name }) => served.caches[name]?.isAvailable !== expected.caches[name]?.isAvailable,
      );
      this.#compareCaches(monitor, served, expected, differing);
      // A delivery service follows from all its caches, and a flaky one fails other polls on each monitor.
      if (differing.length === 0 && !truth.cdn.caches.some(({ state }) => state === 'flaky'))
        this.#compareServices(monitor, served, expected);
    }
  }

  #compareCaches(
    monitor: SimulatedMonitor,
    served: CrStates,
    expected: CrStates,
    differing: readonly SimulatedCache[],
  ): void {
    const { truth } = this.#judge;
    const { caches, rules } = truth.cdn;
    for (const cache of caches) {
      // A minimum counts the other caches.
      const isCounted = ({ cachegroup }: SimulatedCache): boolean =>
        cachegroup === cache.cachegroup || Boolean(rules.protection.cdnMinPercent);
      const texts = [served, expected].map((one) => one.caches[cache.name]?.status);
      const hasErrors = cache.errorShare > 0 && Boolean(rules.protection.maxErrorPercent);
      // The reference has no default protections, and leaves them to the judge.
      if (mayBeEjected({ truth, monitor, cache })) continue;
      if (texts[0]?.includes('edge caches of the CDN') && this.#judge.mayKeep(monitor)) continue;
      if (!caches.filter(isCounted).every((one) => this.#isMeasured(monitor, one))) continue;
      if (!differing.includes(cache))
        this.#count(`cache ${upOrDown(served.caches[cache.name]?.isAvailable)}`);
      else if (!hasErrors && !differing.some((one) => isCounted(one) && hasHistory(one, served, expected)))
        this.#fail(
          monitor.name,
          cache.name,
          `${monitor.name} has ${cache.name} "${texts.join('"; the reference: "')}"`,
        );
    }
  }

  #compareServices(monitor: SimulatedMonitor, served: CrStates, expected: CrStates): void {
    const { truth } = this.#judge;
    const { caches, rules } = truth.cdn;
    const busy = caches.filter(({ videoKbps }) => videoKbps > SERVICE_LIMIT_KBPS);
    // Go's routes carry no sums.
    const isCounted = (cache: SimulatedCache): boolean =>
      truth.heardBy(monitor).some((one) => one.mode === monitor.mode && truth.isOpen(one, cache)) &&
      rules.modes[`${truth.ownerOf(cache)}-0`] !== 'go';
    for (const service of SERVICES) {
      const [isUp, mustBeUp] = [served, expected].map((one) => one.deliveryServices[service]?.isAvailable);
      // Legacy mode follows any peer, and the reference's average may notice later that the traffic has dropped.
      const isLimited = rules.hasStatPolls && service === 'video';
      const isExcused = isUp && (monitor.mode === 'legacy' || (isLimited && !busy.some(isCounted)));
      const text = `${monitor.name} has delivery service ${service} ${upOrDown(isUp)}, unlike the reference`;
      if (isUp === mustBeUp) this.#count(`service ${upOrDown(isUp)}`);
      else if (!isExcused) this.#fail(monitor.name, '', text);
    }
  }

  /** Returns true if the monitor can know as much of a cache as the reference does. */
  #isMeasured(monitor: SimulatedMonitor, cache: SimulatedCache): boolean {
    const { truth } = this.#judge;
    const { families, pollingProtocols } = truth.cdn.rules;
    const isExcused = families.some((family) => {
      const exception = this.#judge.exceptionFor(monitor, cache, family);
      return exception !== undefined && exception.ground !== 'a setting';
    });
    const isCurrent = (one: SimulatedMonitor): boolean =>
      truth.cdn.snapshotOf(one) === truth.cdn.snapshotOf(this.#monitor);
    const mayPoll = ({ mode, group }: SimulatedMonitor): boolean =>
      mode !== 'go' || group === truth.ownerOf(cache);
    return (
      !isExcused &&
      !['flaky', 'slow', 'trickling'].includes(cache.state) &&
      truth.statusOf(cache) !== 'missing' &&
      (cache.silentFamily === null || Object.keys(pollingProtocols).length === 0) &&
      truth.running.every(isCurrent) &&
      truth.heardBy(monitor).some((one) => truth.isOpen(one, cache) && mayPoll(one)) &&
      (monitor.mode === 'distributed' || truth.isOpen(monitor, cache))
    );
  }

  #count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }
}

const hasHistory = ({ name }: SimulatedCache, ...answers: readonly CrStates[]): boolean =>
  answers.some(({ caches }) => BY_HISTORY.test(caches[name]?.status ?? ''));

const upOrDown = (isAvailable?: boolean): string => (isAvailable ? 'up' : 'down');
