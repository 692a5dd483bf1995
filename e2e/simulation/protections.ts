/** What the protections allow and demand, from the truth and from what each monitor tells the router. */
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import {
  AVERAGE_MS,
  type Exception,
  FAULT_EXCEPTIONS,
  isPolled,
  type Minimum,
  SETTLING_MS,
  type Situation,
} from './exceptions.ts';
import type { CrStates, ServedCache } from './router.ts';
import { LIMIT_KBPS, type SimulatedCache } from './simulated-cache.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import type { Truth } from './truth.ts';

/** A cache that was up outlasts this time without a payload. */
export const GAP_MS = 15_000;

/** After two relapses, a minimum stays for this long. */
const STAY_MS = 300_000;
const RELAPSES = 2;

/** The first ejection, the longest one, and the time for which a share of 5xx outlasts the errors. */
const EJECTION = { firstMs: 30_000, longestMs: 300_000, windowMs: 15_000 };

/** A measured bandwidth may be wrong by this factor. */
const ROUGHNESS = 1.25;

const EXCEPTIONS_BY_PROTECTIONS: readonly Exception[] = [
  {
    name: 'A minimum that is set may keep a cache that still serves clients.',
    ground: 'a setting',
    harm: 'uses a bad cache',
    end: 'enough other caches pass',
    applies: (one) => {
      const { minPercent, cdnMinPercent } = one.truth.cdn.rules.protection;
      return isPolled(one) && Boolean(minPercent || cdnMinPercent) && mayBeKept(one);
    },
  },
  {
    name: 'The default minimum may be in force: too few caches pass, they have no room, or it has relapsed.',
    ground: 'a setting',
    harm: 'uses a bad cache',
    end: 'half of the caches pass and have room, or a Go monitor answers',
    applies: (one) => one.minimum === 'possible' && isPolled(one) && mayBeKept(one),
  },
  {
    name: 'A hold or an ejection that is set keeps out a cache that was overloaded or gave 5xx.',
    ground: 'a setting',
    harm: 'avoids a good cache',
    end: 'the hold ends',
    applies: (one) => {
      const { maxHoldMs, maxErrorPercent } = one.truth.cdn.rules.protection;
      return isPolled(one) && Boolean(maxHoldMs || maxErrorPercent) && one.cache.wasStrained;
    },
  },
  {
    name: 'The default ejection keeps out a cache that has served mostly 5xx.',
    ground: 'a setting',
    harm: 'avoids a good cache',
    end: 'the ejection ends, or a Go monitor answers',
    applies: (one) => isPolled(one) && mayBeEjected(one),
  },
  {
    name: 'The exporter may be restarting, because the service URL passes.',
    ground: 'a setting',
    harm: 'uses a bad cache',
    end: '15 s after the first poll without a payload',
    applies: ({ truth, cache, family }) => {
      const { families, intervalMs, timeoutMs } = truth.cdn.rules;
      const firstPollMs = families.length * intervalMs + timeoutMs;
      return truth.gapMs(cache) < firstPollMs + GAP_MS && truth.isServing(cache, family);
    },
  },
];

export const EXCEPTIONS: readonly Exception[] = [...FAULT_EXCEPTIONS, ...EXCEPTIONS_BY_PROTECTIONS];

/** Returns true if a cache serves clients, but may fail a threshold or have no payload. */
export function mayBeKept({ truth, cache, family }: Pick<Situation, 'truth' | 'cache' | 'family'>): boolean {
  const isStrained = cache.load > 1 || cache.hasFailedDisk || ['full', 'slow'].includes(cache.state);
  const isSlowPath = (one: SimulatedMonitor): boolean => truth.cdn.congestionMs(one, cache) > 0;
  const mayFail = isStrained || truth.lacksPayload(cache, family) || truth.running.some(isSlowPath);
  return mayFail && truth.isServing(cache, family);
}

/** Each ejection is twice as long as the one before, so it lasts as long as all of those and the first together. */
export function mayBeEjected({
  truth,
  monitor,
  cache,
}: Pick<Situation, 'truth' | 'monitor' | 'cache'>): boolean {
  const { rules, clock } = truth.cdn;
  const isCounted = rules.format === 'stats_over_http' || rules.hasStatPolls;
  const errors = cache.mostlyErrors;
  if (!isCounted || rules.protection.maxErrorPercent !== undefined || errors === null) return false;
  const endMs = errors.untilMs + EJECTION.windowMs;
  const holdMs = Math.min(EJECTION.longestMs, EJECTION.firstMs + endMs - errors.fromMs);
  return clock.nowMs < endMs + holdMs && !truth.hearsGo(monitor);
}

const isKept = (served?: ServedCache): boolean => served?.status.includes('kept available') === true;

/** Follows the minimum of 50 % that applies to the whole CDN unless it is set. */
export class DefaultMinimum {
  readonly #truth: Truth;
  /** The last states from each process. The judge checks each of them, so the minimum may count on them. */
  readonly #served = new Map<SimulatedMonitor, CrStates['caches']>();
  /** How often each process has stopped keeping a cache. */
  readonly #endings = new Map<SimulatedMonitor, Map<string, number>>();
  #hasRelapsed = false;
  /** The last time at which any monitor may have missed it. */
  #missedMs = Number.NEGATIVE_INFINITY;

  constructor(truth: Truth) {
    this.#truth = truth;
  }

  /** Takes a monitor's answer. Returns true if that may change the result of `on`. */
  record(monitor: SimulatedMonitor, states: CrStates['caches']): boolean {
    const before = this.#served.get(monitor) ?? {};
    this.#served.set(monitor, states);
    const changed = Object.keys(states).filter(
      (name) =>
        states[name]?.isAvailable !== before[name]?.isAvailable ||
        isKept(states[name]) !== isKept(before[name]),
    );
    const endings = this.#endings.getOrInsertComputed(monitor, () => new Map<string, number>());
    for (const name of changed.filter((one) => isKept(before[one]) && !states[one]?.isAvailable))
      endings.set(name, (endings.get(name) ?? 0) + 1);
    this.#hasRelapsed ||= [...endings.values()].some((count) => count >= RELAPSES);
    return changed.length > 0 && this.#isRelevant;
  }

  on(monitor: SimulatedMonitor): Minimum {
    const truth = this.#truth;
    const { nowMs } = truth.cdn.clock;
    const { minPercent, cdnMinPercent } = truth.cdn.rules.protection;
    if (minPercent === 0 || cdnMinPercent !== undefined || truth.hearsGo(monitor)) return 'off';
    if (this.#mayBeMissed(monitor)) this.#missedMs = nowMs;
    if (!this.#isRelevant) return 'off';
    if (this.#isSurelyMissed(monitor)) return 'certain';
    const isShort = (one: SimulatedMonitor): boolean => this.#mayLackRoom(one) && !truth.hearsGo(one);
    // Monitors pass on a lack of room, and a stay after relapses.
    const mayStay = this.#hasRelapsed && nowMs - this.#missedMs < STAY_MS;
    const isPossible = mayStay || this.#mayBeMissed(monitor) || truth.heardBy(monitor).some(isShort);
    return isPossible ? 'possible' : 'off';
  }

  /** False while it has no cache to keep. */
  get #isRelevant(): boolean {
    const truth = this.#truth;
    const { caches, rules } = truth.cdn;
    return caches.some((cache) => rules.families.some((family) => mayBeKept({ truth, cache, family })));
  }

  #mayBeMissed(monitor: SimulatedMonitor): boolean {
    const { passing, doubtful } = this.#count(monitor);
    return passing.length < doubtful.length || this.#mayLackRoom(monitor);
  }

  /** Returns the caches that surely pass on a monitor, and those that may count against the minimum there. */
  #count(monitor: SimulatedMonitor): Readonly<Record<'passing' | 'doubtful', SimulatedCache[]>> {
    const truth = this.#truth;
    const { caches, rules } = truth.cdn;
    const count = { passing: [] as SimulatedCache[], doubtful: [] as SimulatedCache[] };
    for (const cache of caches) {
      const served = this.#served.get(monitor)?.[cache.name];
      const statuses = [truth.statusOf(cache), truth.statusOf(cache, truth.cdn.snapshotOf(monitor))];
      const isOut = served !== undefined && (!served.isAvailable || isKept(served));
      const isFit = rules.families.every((family) => truth.healthOf(cache, family) === 'healthy');
      if (isFit && !isOut) {
        if (statuses.every((status) => status === 'REPORTED')) count.passing.push(cache);
      } else if (statuses.includes('REPORTED') || (isOut && !served.status.startsWith('ADMIN_DOWN')))
        count.doubtful.push(cache);
    }
    return count;
  }

  #mayLackRoom(monitor: SimulatedMonitor): boolean {
    const truth = this.#truth;
    const { passing, doubtful } = this.#count(monitor);
    const served = this.#served.get(monitor);
    const mayServe = (cache: SimulatedCache): boolean =>
      isKept(served?.[cache.name]) ||
      cache.wasStrained ||
      truth.cdn.rules.families.some((family) => mayBeKept({ truth, cache, family }));
    const neededKbps = sum(doubtful.filter(mayServe), (cache) => cache.highestKbps(AVERAGE_MS));
    const spareKbps = sum(passing, (cache) =>
      Math.max(0, LIMIT_KBPS - ROUGHNESS * cache.highestKbps(AVERAGE_MS)),
    );
    return ROUGHNESS * neededKbps > spareKbps;
  }

  #isSurelyMissed(monitor: SimulatedMonitor): boolean {
    const truth = this.#truth;
    const { caches, rules, clock } = truth.cdn;
    if (truth.running.some(({ mode }) => mode === 'go')) return false;
    const heard = truth.heardBy(monitor);
    const isKnown = (cache: SimulatedCache): boolean =>
      rules.families.every((family) =>
        EXCEPTIONS.every(
          ({ harm, applies }) =>
            harm === 'avoids a good cache' || !applies({ truth, monitor, heard, cache, family }),
        ),
      );
    const isFailing = (cache: SimulatedCache): boolean =>
      truth.statusOf(cache) === 'REPORTED' &&
      rules.families.every((family) => !['healthy', 'flaky'].includes(truth.healthOf(cache, family)));
    const counted = caches.filter((cache) => truth.statusOf(cache) === 'REPORTED' || !isKnown(cache));
    const failing = counted.filter((cache) => isFailing(cache) && isKnown(cache));
    if (2 * failing.length > counted.length) return true;
    const others = counted.filter((cache) => !failing.includes(cache));
    const isMeasured = (cache: SimulatedCache): boolean =>
      truth.healthOf(cache) !== 'flaky' &&
      !truth.lacksPayload(cache, 'ipv4') &&
      truth.reaches(monitor, cache) &&
      truth.hasOwner(cache, monitor) &&
      clock.nowMs - cache.bandwidthChangedMs > AVERAGE_MS;
    const hasValues = monitor.mode === 'legacy' || heard.every(({ mode }) => mode === monitor.mode);
    const overloaded = failing.filter((cache) => isMeasured(cache) && truth.isServing(cache, 'ipv4'));
    return (
      hasValues &&
      others.every(isMeasured) &&
      sum(overloaded, ({ kbps }) => kbps) >
        ROUGHNESS * sum(others, ({ kbps }) => Math.max(0, LIMIT_KBPS - kbps))
    );
  }
}

/** Returns true if a cache must outlast the restart of its exporter, because nothing else has happened lately. */
export const isInShortGap = (truth: Truth, cache: SimulatedCache, family: Family): boolean =>
  truth.gapMs(cache) < GAP_MS / 2 &&
  truth.wasCalmBeforeGap(cache, SETTLING_MS) &&
  truth.isServing(cache, family);

const sum = (caches: readonly SimulatedCache[], kbpsOf: (cache: SimulatedCache) => number): number =>
  caches.reduce((total, cache) => total + kbpsOf(cache), 0);
