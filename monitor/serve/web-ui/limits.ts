/** Compares a cache with each limit that can take it down, for `limits` in `/api/cache`. */

import type { NetworkInterface, Profile, Threshold } from '../../../common/snapshot/monitoring.ts';
import type { Limit } from '../../api/shared-schemas.ts';
import type { Substitute } from '../../fleet/values/cache-values.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import { whyErrorsAreUncounted } from '../../health/error-window.ts';
import {
  checkedStat,
  computedStat,
  isBandwidthStat,
  isComputedStat,
  isTextualStat,
  violation,
} from '../../health/thresholds.ts';
import { interfaceVitals, type Vitals } from '../../health/vitals.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import type { Outlier } from '../../peers/error-outliers.ts';
import { currentVitals, soleInterfaceKbps } from '../cache-statuses.ts';

export interface LimitContext {
  readonly profile: Profile | null;
  readonly statPolling: boolean;
  readonly outlier: Outlier | null;
  readonly substitute?: Substitute | null;
}

type Reading =
  | number
  | { readonly value: number; readonly note: string }
  | { readonly result: 'unknown' | 'not-checked'; readonly note: string };

const unknown = (note: string): Reading => ({ result: 'unknown', note });
const notChecked = (note: string): Reading => ({ result: 'not-checked', note });

const POLLED_ELSEWHERE = unknown('this monitor does not poll the cache');

/** Returns the thresholds of the cache's profile, the `maxBandwidth` of its interfaces, and its limit on 5xx. */
export function limitsOf(state: CacheView, context: LimitContext): readonly Limit[] {
  const { server, protection, status } = state.monitored;
  const limits = (context.profile?.thresholds ?? []).map((threshold) =>
    compare('threshold', threshold, readStatistic(threshold.stat, state, context)),
  );
  for (const each of server.interfaces) {
    if (each.maxBandwidth === null) continue;
    const threshold = { stat: each.name, comparator: '<=', value: each.maxBandwidth } as const;
    limits.push(compare('maxBandwidth', threshold, readInterface(each, state, context)));
  }
  if (protection !== undefined && protection.maxErrorPercent > 0) {
    const threshold = {
      stat: 'health.errors.max.percent',
      comparator: '<=',
      value: protection.maxErrorPercent,
    } as const;
    const limit = compare('errors', threshold, readErrorPercent(state, context));
    const isTolerated = limit.result === 'violated' && context.outlier === null;
    limits.push(
      isTolerated
        ? { ...limit, note: 'ejects the cache only if it stays far worse than its cachegroup' }
        : limit,
    );
  }
  if (status === 'REPORTED') return limits;
  return limits.map((limit) => ({ ...limit, result: 'not-checked', note: `the cache is ${server.status}` }));
}

function compare(kind: Limit['kind'], threshold: Threshold, reading: Reading): Limit {
  const { stat: name, comparator, value: bound } = threshold;
  const limit = Number.isFinite(bound) ? bound : bound > 0 ? 'inf' : '-inf';
  const fixed = { kind, name, comparator, limit } as const;
  if (typeof reading !== 'number' && 'value' in reading)
    return { ...compare(kind, threshold, reading.value), note: reading.note };
  if (typeof reading !== 'number') return { ...fixed, value: null, margin: null, ...reading };
  const below = bound - reading;
  const margin =
    comparator === '=' ? 0 - Math.abs(below) : comparator.startsWith('<') ? below : reading - bound;
  const result = violation(threshold, reading) === null ? 'passes' : 'violated';
  return { ...fixed, value: reading, margin: Number.isFinite(margin) ? margin : null, result, note: null };
}

function readStatistic(
  stat: string,
  state: CacheView,
  { profile, statPolling, substitute }: LimitContext,
): Reading {
  const { monitoredInterfaces, computedThresholds } = state.monitored;
  if (isTextualStat(stat)) return notChecked('this statistic is not a number');
  if (isBandwidthStat(stat) && monitoredInterfaces.length === 0)
    return notChecked('the cache has no monitored interface');
  if (stat === 'serviceTime' && !state.monitored.hasServiceUrl)
    return notChecked('the profile has no service URL');
  if (substitute && isComputedStat(stat)) return readSubstitute(stat, substitute);
  if (!isPolledLocally(state)) return POLLED_ELSEWHERE;
  if (!isComputedStat(stat))
    return statPolling
      ? readPayload(stat, state, profile)
      : notChecked('it is a statistic of the payload, and stat_polling is false');
  if (!computedThresholds.some((one) => one.stat === stat))
    return notChecked('this monitor polls the cache for another group, so it would measure the distance');
  return fromVitals(state, (vitals) => {
    const { goodDurationMs, serviceTimeMs } = state.polls.health;
    return (
      checkedStat(stat, { vitals, queryTimeMs: Math.trunc(goodDurationMs), serviceTimeMs }) ??
      notChecked(isBandwidthStat(stat) ? 'the speed of an interface is unknown' : 'the payload lacks it')
    );
  });
}

function readSubstitute(stat: string, substitute: Substitute): Reading {
  const { loadAverage, kbps, capacityKbps } = substitute.values;
  const vitals = {
    loadAverage: loadAverage ?? Number.NaN,
    kbpsOut: kbps ?? Number.NaN,
    maxKbps: capacityKbps || Number.NaN,
  };
  return measuredBy(substitute, computedStat(stat, { vitals, queryTimeMs: Number.NaN }) ?? null);
}

const measuredBy = ({ monitor }: Substitute, value: number | null): Reading =>
  value === null || Number.isNaN(value)
    ? unknown(`${monitor} reaches the cache, but does not report this value`)
    : { value, note: `measured by ${monitor}` };

function readPayload(stat: string, { polls }: CacheView, profile: Profile | null): Reading {
  const value = polls.rawValues?.get(stat);
  if (polls.lacksStatPolls) return notChecked('stat polls fail');
  // A violation stays in force for a few failed polls.
  if (polls.stat.last?.error && !polls.stat.isAnswering && polls.rawViolation?.stat !== stat)
    return unknown('the last stat poll failed');
  if (value === undefined) return unknown('no stat poll yet');
  const several = profile?.pollingFormat === 'prometheus' ? ', or several series that match it' : '';
  return value ?? notChecked(`the payload has no number of this name${several}`);
}

function readInterface(
  networkInterface: NetworkInterface,
  state: CacheView,
  { substitute }: LimitContext,
): Reading {
  const { name, monitor } = networkInterface;
  if (!monitor) return notChecked('the interface is not monitored');
  if (substitute)
    return measuredBy(substitute, soleInterfaceKbps(networkInterface, state, substitute.values));
  if (!isPolledLocally(state)) return POLLED_ELSEWHERE;
  return fromVitals(
    state,
    (vitals) => interfaceVitals(vitals, name)?.kbpsOut ?? unknown('the payload lacks this interface'),
  );
}

function fromVitals(state: CacheView, read: (vitals: Vitals) => Reading): Reading {
  const vitals = currentVitals(state);
  if (vitals !== null) return read(vitals);
  if (state.phase === 'unpollable') return unknown('the cache cannot be polled');
  return unknown(state.polls.health.last?.error ? 'the last poll failed' : 'not polled yet');
}

function readErrorPercent(state: CacheView, { profile, statPolling, outlier }: LimitContext): Reading {
  const share = outlier?.share ?? state.errorShare;
  if (share !== null) return 100 * share;
  const isLocal = isPolledLocally(state);
  // Another monitor may poll statistics even if this one does not.
  const why = whyErrorsAreUncounted(profile?.pollingFormat ?? '', statPolling || !isLocal);
  if (why !== null) return notChecked(why);
  if (!isLocal) return POLLED_ELSEWHERE;
  return unknown('it needs an available cache whose payload counts 5xx, and 100 responses');
}
