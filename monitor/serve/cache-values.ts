import {
  type CacheValues,
  isAnswered,
  type Substitute,
  withCapacityOf,
} from '../fleet/values/cache-values.ts';
import { polledValues } from '../fleet/values/polled-values.ts';
import { isPolledLocally } from '../health/cache-state.ts';
import type { CacheView } from '../peers/cache-view.ts';
import type { Route } from './http/app.ts';
import type { Served } from './served.ts';
import { reportedKbps } from './totals.ts';

/** `isAnswered` is set for a cache without a payload, whose `kbps` is always null. */
export type ShownValues = CacheValues & { readonly isAnswered?: boolean };

/** Wraps a route that shows values, so that those of other monitors refresh more often while it is in use. */
export const watchingValues =
  ({ groups }: Served, answer: Route['answer']): Route['answer'] =>
  (request) => {
    groups?.values.watch();
    return answer(request);
  };

/** Returns the values of a monitor that reaches a cache while its scheduled polls fail, or null. */
export const substituteOf = (
  served: Served,
  state: CacheView,
  polled = polledValues(served.groups?.values ?? null, state),
): Substitute | null =>
  isAnswered(polled) || state.phase === 'online'
    ? null
    : (served.groups?.values.substituteOf(state.monitored.name) ?? null);

/** Returns the current measurements of a cache, whichever monitor reaches it. */
export function shownValues(served: Served, state: CacheView): ShownValues {
  const { name } = state.monitored;
  const { traffic } = served.statistics;
  const polled = polledValues(served.groups?.values ?? null, state);
  const values = withCapacityOf(substituteOf(served, state, polled)?.values ?? polled, polled);
  if (state.monitored.hasNoPayload)
    return { ...values, loadAverage: null, kbps: null, isAnswered: isAnswered(values) };
  if (!served.settings().monitor.statPolling) return values;
  return {
    ...values,
    // With stat polling, the statistics are newer and not rounded.
    kbps: (isPolledLocally(state) ? null : reportedKbps(served, state)) ?? values.kbps,
    capacityKbps: values.capacityKbps || traffic.of(name).monitoredKbps,
    fastestKbps: traffic.capacityKbps(name),
  };
}
