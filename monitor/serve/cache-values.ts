import {
  type CacheValues,
  NO_VALUES,
  ownValues,
  prefersOwnValues,
  withCapacityOf,
} from '../distributed/values/cache-values.ts';
import { type CacheState, isPolledLocally } from '../health/cache-state.ts';
import type { Served } from './served.ts';
import { reportedKbps } from './totals.ts';

export type ShownValues = CacheValues;

/** Returns the current measurements of a cache, whichever monitor polls it. */
export function shownValues(served: Served, state: CacheState): ShownValues {
  const { name } = state.monitored;
  const { traffic } = served.statistics;
  const own = ownValues(state);
  // An ONLINE cache is no longer polled, but its last values would take a while to expire.
  const received = (state.phase === 'online' ? null : served.groups?.values.of(name)) ?? NO_VALUES;
  const isPolledHere = isPolledLocally(state);
  const isOwn = isPolledHere && prefersOwnValues(state, received);
  const values = isOwn ? withCapacityOf(own, received) : withCapacityOf(received, own);
  return {
    ...values,
    // With stat polling, the statistics are newer and not rounded, and earlier releases send them too.
    kbps: (isPolledHere ? null : reportedKbps(served, state)) ?? values.kbps,
    capacityKbps: values.capacityKbps || traffic.of(name).monitoredKbps,
    fastestKbps: (served.settings().monitor.statPolling && traffic.capacityKbps(name)) || values.fastestKbps,
  };
}
