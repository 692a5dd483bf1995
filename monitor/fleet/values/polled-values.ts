/** Chooses between this monitor's values of a cache and those of others. `exchange` is null in legacy mode. */
import { isPolledLocally } from '../../health/cache-state.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import type { Traffic } from '../../peers/room.ts';
import { type CacheValues, NO_VALUES, ownValues, prefersOwnValues, withCapacityOf } from './cache-values.ts';
import { limitKbpsOf } from './traffic-limit.ts';
import type { ValuesExchange } from './values-exchange.ts';

type Exchange = Pick<ValuesExchange, 'of'> | null;

/** Returns the values of a cache's scheduled polls, whichever monitor sends them. */
export function polledValues(exchange: Exchange, state: CacheView): CacheValues {
  // An ONLINE cache is no longer polled, but its last values would take a while to expire.
  const received = (state.phase === 'online' ? null : exchange?.of(state.monitored.name)) ?? NO_VALUES;
  if (!isPolledLocally(state)) return received;
  const own = ownValues(state);
  return prefersOwnValues(state, received) ? withCapacityOf(own, received) : withCapacityOf(received, own);
}

/** Returns the traffic of a cache for the minimum. Second opinions measure none. */
export function trafficOf(exchange: Exchange, state: CacheView): Traffic {
  const values = polledValues(exchange, state);
  const { kbps, capacityKbps } = values;
  const fullKbps = Math.min(capacityKbps || Infinity, limitKbpsOf(state.monitored, values) ?? Infinity);
  return { kbps, fullKbps: fullKbps < Infinity ? fullKbps : null };
}
