import { hasOwnVerdict } from '../../health/cache-state.ts';
import { wholeMs } from '../../health/parsed-poll.ts';
import { monitoredCapacityKbps } from '../../health/vitals.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import { interfaceLimitOf } from './traffic-limit.ts';

/** The measurements of a cache. The first three are null while polls fail. The others are 0 if they are unknown. */
export interface CacheValues {
  readonly loadAverage: number | null;
  readonly kbps: number | null;
  readonly connections: number | null;
  /** The duration of the last successful health poll. */
  readonly healthMs: number;
  /** The speed of the monitored interfaces. It outlasts failed polls. */
  readonly capacityKbps: number;
  /** The capacity on Go's routes: the speed of the fastest interface. */
  readonly fastestKbps: number;
  /** The total traffic at which the first of several interfaces reaches its `maxBandwidth`. */
  readonly interfaceLimitKbps?: number;
}

/** Values that replace those of failed polls, and the monitor that has measured them. */
export interface Substitute {
  readonly values: CacheValues;
  readonly monitor: string;
}

export const NO_VALUES: CacheValues = {
  loadAverage: null,
  kbps: null,
  connections: null,
  healthMs: 0,
  capacityKbps: 0,
  fastestKbps: 0,
};

export const isAnswered = ({ kbps }: CacheValues): boolean => kbps !== null;

/** Returns what this monitor's own polls have measured. */
export function ownValues({
  polls,
  monitored,
}: Pick<CacheView, 'polls'> & Partial<Pick<CacheView, 'monitored'>>): CacheValues {
  const { isAnswering, vitals, goodDurationMs, serviceMs } = polls.health;
  const current = isAnswering ? vitals : null;
  const interfaceLimitKbps = current && monitored && interfaceLimitOf(monitored, current);
  const healthMs = wholeMs(goodDurationMs, serviceMs);
  return {
    loadAverage: current?.loadAverage ?? null,
    kbps: current?.kbpsOut ?? null,
    connections: current === null ? null : polls.connections,
    // 0 would mean that it is unknown.
    healthMs: healthMs && Math.max(1, Math.round(healthMs)),
    capacityKbps: monitoredCapacityKbps(vitals),
    fastestKbps: polls.capacityKbps,
    ...(interfaceLimitKbps && { interfaceLimitKbps }),
  };
}

/**
 * Returns true if this monitor's own polls take precedence over another monitor's values. They do not while it
 * has too few for a rate, or while they fail although the cache is up.
 */
export const prefersOwnValues = (state: CacheView, other: CacheValues): boolean =>
  !isAnswered(other) ||
  (hasOwnVerdict(state) && (state.polls.health.isAnswering || state.verdict?.isAvailable !== true));

/** Fills unknown capacities from other values of the same cache. */
export const withCapacityOf = (values: CacheValues, other: CacheValues): CacheValues =>
  values.capacityKbps > 0 && values.fastestKbps > 0
    ? values
    : {
        ...values,
        capacityKbps: values.capacityKbps || other.capacityKbps,
        fastestKbps: values.fastestKbps || other.fastestKbps,
      };
