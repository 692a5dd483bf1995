import type { NetworkInterface } from '../../common/snapshot/monitoring.ts';
import type { CacheStatus } from '../api/go-routes.ts';
import type { CacheValues } from '../fleet/values/cache-values.ts';
import { type Cause, NO_CAUSE } from '../health/cause.ts';
import { float64, int64 } from '../health/go-numbers.ts';
import { wholeMs } from '../health/parsed-poll.ts';
import { statusText } from '../health/status-text.ts';
import { interfaceVitals, type Vitals } from '../health/vitals.ts';
import { type CacheView, judgedBy } from '../peers/cache-view.ts';
import { objectParts } from './http/pieces.ts';
import { type Marks, type MarksOf, NO_MARKS } from './protection-marks.ts';

/** Writes `/api/cache-statuses`. As in the Go monitor, an unknown value is 0. */
export const cacheStatusParts = (
  caches: readonly CacheView[],
  valuesOf: (state: CacheView) => CacheValues,
  marksOf: MarksOf = () => NO_MARKS,
): Iterable<string> =>
  objectParts(caches, (state) => [state.monitored.name, cacheStatus(state, valuesOf(state), marksOf(state))]);

function cacheStatus(state: CacheView, values: CacheValues, marks: Marks): CacheStatus {
  const { monitored } = state;
  const verdict = marks.kept?.verdict ?? state.verdict;
  const { health, stat } = state.polls;
  return {
    type: monitored.type === 'invalid' ? '' : monitored.type,
    load_average: float64(values.loadAverage ?? 0),
    query_time_ms: Math.round(health.spanMs),
    health_time_ms: Math.round(wholeMs(health.goodDurationMs, health.serviceMs)),
    stat_time_ms: Math.round(stat.goodDurationMs),
    stat_span_ms: Math.round(stat.spanMs),
    health_span_ms: Math.round(health.spanMs),
    status: localStatusText(state, marks),
    status_poller: judgedBy(state) ?? 'unknown',
    bandwidth_kbps: values.kbps ?? 0,
    bandwidth_capacity_kbps: values.fastestKbps,
    connection_count: int64(values.connections ?? state.polls.connections ?? 0),
    ipv4_available: verdict?.ipv4Available ?? false,
    ipv6_available: verdict?.ipv6Available ?? false,
    combined_available: verdict?.isAvailable ?? false,
    interfaces: Object.fromEntries(
      monitored.server.interfaces.map((networkInterface) => [
        networkInterface.name,
        interfaceStatus(networkInterface, state, values),
      ]),
    ),
  };
}

const ONLINE: Cause = { kind: 'online', interfaces: [] };

/** Returns the cause of this monitor's verdict. With `marks`, it says so if a minimum keeps the cache available. */
export const localCause = ({ monitored, verdict }: CacheView, marks?: Marks): Cause =>
  marks?.kept?.verdict.cause ?? (monitored.status === 'ONLINE' ? ONLINE : (verdict?.cause ?? NO_CAUSE));

/** Returns the text of `localCause`, which is empty if there is no verdict yet. */
export const localStatusText = (state: CacheView, marks?: Marks): string =>
  statusText({ cause: localCause(state, marks) });

/** Returns the published status of one configured interface. */
export function interfaceStatus(
  networkInterface: NetworkInterface,
  state: CacheView,
  values: CacheValues,
): CacheStatus['interfaces'][string] {
  if (state.monitored.status === 'ONLINE') {
    return {
      status: 'available - server ONLINE',
      status_poller: 'unknown',
      bandwidth_kbps: 0,
      available: true,
    };
  }
  if (state.source?.kind === 'received') {
    return {
      status: `polled by ${state.source.from}`,
      status_poller: 'unknown',
      bandwidth_kbps: soleInterfaceKbps(networkInterface, state, values) ?? 0,
      available: state.verdict?.isAvailable ?? false,
    };
  }
  const { last } = state.polls.health;
  const vitals = currentVitals(state);
  const error = last?.error ?? null;
  const found = vitals === null ? undefined : interfaceVitals(vitals, networkInterface.name);
  const problem = interfaceProblem(networkInterface, found?.kbpsOut ?? null, last !== null);
  return {
    status: problem === null ? 'available' : error === null ? problem : `${problem}; ${error}`,
    status_poller: judgedBy(state) ?? 'unknown',
    bandwidth_kbps: found?.kbpsOut ?? 0,
    available: problem === null,
  };
}

/** Other monitors report only a cache's total traffic. That is an interface's if no other one is monitored. */
export const soleInterfaceKbps = (
  { monitor }: NetworkInterface,
  { monitored }: CacheView,
  { kbps }: CacheValues,
): number | null => (monitor && monitored.monitoredInterfaces.length === 1 ? kbps : null);

function interfaceProblem(
  { monitor, maxBandwidth }: NetworkInterface,
  kbpsOut: number | null,
  isPolled: boolean,
): string | null {
  if (!isPolled) return 'unavailable - interface not found';
  // The Go monitor reports an unmonitored interface as not found.
  if (!monitor) return 'not monitored';
  if (kbpsOut === null) return 'not found in health polling data';
  return maxBandwidth !== null && kbpsOut > maxBandwidth ? 'maximum bandwidth exceeded' : null;
}

/**
 * Returns the values of the last health poll, or null while the cache does not respond: they would be stale.
 */
export const currentVitals = ({ polls: { health } }: CacheView): Vitals | null =>
  health.isAnswering ? health.vitals : null;
