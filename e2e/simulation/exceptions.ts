/** The only cases in which a monitor may differ from the reference. */

import { cachegroupName, type DeliveryServiceId } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { DsStatistics } from '../../monitor/stats/ds-statistics.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import type { SimulatedCdn } from './simulated-cdn.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import { SERVICE_LIMIT_KBPS } from './simulated-traffic-ops.ts';
import type { Truth } from './truth.ts';

/** A cache in `/publish/CrStates`. */
export interface ServedCache {
  readonly isAvailable: boolean;
  readonly ipv4Available: boolean;
  readonly ipv6Available: boolean;
  readonly status: string;
}

/** A monitor's answer beside that of the reference. */
export interface Situation {
  readonly cdn: SimulatedCdn;
  readonly truth: Truth;
  readonly monitor: SimulatedMonitor;
  readonly reference: SimulatedMonitor;
  /** The monitors that it hears, including itself. */
  readonly heard: readonly SimulatedMonitor[];
}

/** Their verdicts on one cache over one IP family. */
export interface Comparison extends Situation {
  readonly cache: SimulatedCache;
  readonly family: Family;
  readonly served: ServedCache;
  readonly expected: ServedCache;
  /** False until the monitors have had their time to react to the last fault. */
  readonly isSettled: boolean;
}

/** A delivery service that is up on the monitor, and down on the reference. */
interface ServiceComparison extends Situation {
  readonly service: DeliveryServiceId;
}

interface Exception<Subject = Comparison> {
  readonly reason: string;
  applies(comparison: Subject): boolean;
}

export const EXCEPTIONS: readonly Exception[] = [
  {
    reason: 'The monitor hears none that can measure the cache, so it keeps the last state, and knows that.',
    applies: (one) =>
      one.expected.status.startsWith('REPORTED') &&
      !one.heard.some((other) => canMeasure(other, one)) &&
      !overtrustsLastState(one),
  },
  {
    reason:
      'The monitor has missed a snapshot. Others pass on no cachegroups, and statuses only in distributed mode.',
    applies: ({ cdn, monitor, reference, heard, cache }) => {
      // A snapshot that is held back cannot bring the status of a cache that it lacks.
      const isOutdated = (one: SimulatedMonitor): boolean =>
        one.monitoring.applied?.snapshot.heldBack?.caches.includes(cache.name) === false &&
        recordOf(one, cache) !== recordOf(reference, cache);
      const isCurrent = (one: SimulatedMonitor): boolean =>
        cdn.snapshotOf(one) === cdn.snapshotOf(reference) && !isOutdated(one);
      if (isCurrent(monitor) || recordOf(monitor, cache) === recordOf(reference, cache)) return false;
      const isTold = heard.some((one) => one.mode === 'distributed' && isCurrent(one));
      return !isTold || monitor.mode !== 'distributed' || cache.cachegroup !== cache.firstCachegroup;
    },
  },
  {
    reason: 'An older owner has missed the end of a maintenance. Its ADMIN_DOWN has no date, so it counts.',
    applies: ({ cdn, heard, cache, served }) =>
      served.status.startsWith('ADMIN_DOWN') &&
      heard.some(
        (one) =>
          one.mode !== 'distributed' &&
          one.polls(cache.name) &&
          cdn.document.groups.some(
            ({ name, cachegroups }) =>
              name === one.group && cachegroups.includes(cachegroupName(cache.cachegroup)),
          ) &&
          cdn.snapshotOf(one).statuses.get(cache.name) === 'ADMIN_DOWN',
      ),
  },
  {
    reason:
      'The monitor holds back a snapshot, because it has missed the one that drained some of the lost caches.',
    applies: ({ monitor, expected }) =>
      expected.status === 'absent' && monitor.monitoring.applied?.snapshot.heldBack !== undefined,
  },
  {
    reason: 'A monitor cannot time a poll during which it has stalled, so a slow cache passes.',
    applies: ({ cdn, cache }) =>
      (cache.state === 'slow' || cache.state === 'trickling') &&
      cdn.monitors.some(({ machine }) => cdn.clock.nowMs - machine.stalledUntilMs < 20_000),
  },
  {
    reason: 'An older monitor loses its path, and its verdict counts until another poller refutes it.',
    applies: ({ truth, heard, cache, isSettled }) =>
      !isSettled &&
      heard.some((one) => one.mode !== 'distributed' && one.polls(cache.name) && !truth.isOpen(one, cache)),
  },
  {
    reason: 'A flaky cache in service has just failed a poll of one monitor, but not of all.',
    applies: ({ cdn, cache, expected }) =>
      cache.state === 'flaky' &&
      expected.status.startsWith('REPORTED') &&
      cdn.clock.nowMs - cache.errorMs < 15_000,
  },
  {
    reason:
      'A value is near its threshold: the average bandwidth of stats_over_http takes a minute to follow a change.',
    applies: ({ cdn, cache }) =>
      cdn.rules.format === 'stats_over_http' && cdn.clock.nowMs - cache.bandwidthChangedMs < 60_000,
  },
  {
    reason: 'A poll from far away may lose its packets, and those of its retry.',
    applies: (one) =>
      one.cdn.packetLoss > 0 &&
      !one.served[`${one.family}Available`] &&
      !one.heard.some(
        (near) => near.group === one.cache.site && near.polls(one.cache.name) && canMeasure(near, one),
      ),
  },
  {
    reason:
      'For a cache that answers, holds, ejections and the stay of a minimum depend on the moments of earlier polls.',
    applies: ({ cdn, cache, served, expected }) => {
      if (isDead(cache) || !expected.status.startsWith('REPORTED')) return false;
      const texts = served.status + expected.status;
      const mayBeEjected = cache.errorShare > 0 && cdn.rules.protection.maxErrorPercent !== undefined;
      return (
        mayBeEjected ||
        texts.includes('too few did') ||
        (cache.wasStrained && /- held until|share of 5xx/.test(texts))
      );
    },
  },
  {
    reason: 'With ipv4only, IPv6 is unavailable. With ipv4forboth, it has the state of IPv4.',
    applies: ({ cdn, monitor, heard, cache, family, served }) =>
      family === 'ipv6' &&
      heard.some((one) => {
        const protocol = cdn.rules.pollingProtocols[one.group];
        const configured = protocol === 'ipv4forboth' && served.ipv4Available;
        return protocol && (one === monitor || one.polls(cache.name)) && served.ipv6Available === configured;
      }),
  },
  {
    reason: 'A minimum counts the other caches, and the monitor sees one of them differently.',
    applies: ({ cdn, monitor, reference, cache, served, expected }) =>
      (served.status + expected.status).includes('kept available') &&
      cdn.caches.some(
        (other) =>
          (other.cachegroup === cache.cachegroup || cdn.rules.protection.cdnMinPercent !== undefined) &&
          other !== cache &&
          shareOf(monitor, other) !== shareOf(reference, other),
      ),
  },
];

/** Delivery services are compared once all caches agree without an exception. */
export const SERVICE_EXCEPTIONS: readonly Exception<ServiceComparison>[] = [
  {
    reason: 'The traffic has dropped, and the monitor has noticed it before the average of the reference.',
    applies: ({ cdn, reference, service }) => {
      const services = reference.monitoring.combined.localServices as DsStatistics;
      return (
        cdn.rules.hasStatPolls &&
        (services.get(service)?.total.sums.kbps ?? 0) > SERVICE_LIMIT_KBPS &&
        cdn.caches.reduce((sum, { videoKbps }) => sum + videoKbps, 0) < SERVICE_LIMIT_KBPS
      );
    },
  },
  {
    reason:
      "The monitor hears none that can measure a cache's traffic and pass it on. Go's routes carry no sums, and legacy mode follows any peer.",
    applies: ({ truth, monitor, heard, service }) => {
      const hasItUp = (peer: SimulatedMonitor): boolean =>
        peer !== monitor && peer.monitoring.combined.localServices.isAvailable(service);
      if (monitor.mode === 'legacy' && heard.some(hasItUp)) return true;
      const sources =
        monitor.mode === 'distributed' ? heard.filter(({ mode }) => mode === monitor.mode) : [monitor];
      return (
        truth.overLimit.length > 0 &&
        truth.overLimit.every((cache) => {
          const pollers = heard.filter((one) => one.mode !== 'legacy' && one.polls(cache.name));
          const isOfGo = pollers.length > 0 && pollers.every(({ mode }) => mode === 'go');
          return isOfGo || !sources.some((one) => truth.isOpen(one, cache));
        })
      );
    },
  },
];

const isDead = ({ state }: SimulatedCache): boolean =>
  ['silent', 'refusing', 'erroring', 'frozen'].includes(state);

/** Returns true if a monitor serves a dead cache as if it were measured, or should answer 503 instead. */
function overtrustsLastState({ cdn, truth, monitor, heard, cache, served, isSettled }: Comparison): boolean {
  if (!isSettled || monitor.mode !== 'distributed' || !served.isAvailable || !isDead(cache)) return false;
  const isUnknown = ({ name }: SimulatedCache): boolean => monitor.read((mode) => mode.isUnknown(name));
  const isIsolated = cdn.document.groups.length > 2 && heard.every(({ group }) => group === monitor.group);
  const unmeasured = cdn.caches.filter((one) => !truth.isOpen(monitor, one) && isUnknown(one));
  return !isUnknown(cache) || (isIsolated && 2 * unmeasured.length >= cdn.caches.length);
}

/** Returns the status and the cachegroup that a monitor has for a cache. */
function recordOf({ monitoring }: SimulatedMonitor, { name }: SimulatedCache): string {
  const monitored = monitoring.states.get(name)?.monitored;
  return `${monitored?.status} ${monitored?.server.cachegroup}`;
}

/** Returns what a cache adds to a minimum. */
function shareOf(monitor: SimulatedMonitor, cache: SimulatedCache): string {
  const verdict = monitor.monitoring.combined.get(cache.name)?.agreed;
  return `${recordOf(monitor, cache)} ${verdict?.ipv4Available} ${verdict?.ipv6Available}`;
}

/** Returns true if a monitor gets the cache's payload, or can tell that its failure is not the network's. */
function canMeasure(poller: SimulatedMonitor, comparison: Comparison): boolean {
  const { cdn, truth, monitor, reference, cache, family } = comparison;
  const protocol = cdn.rules.pollingProtocols[poller.group];
  if (!truth.isOpen(poller, cache) || recordOf(poller, cache) !== recordOf(reference, cache)) return false;
  if (family === 'ipv6' && protocol !== undefined && (protocol === 'ipv4only' || cache.silentFamily !== null))
    return false;
  // Go's routes carry only the results of scheduled polls.
  if ((poller.mode !== 'distributed' || monitor.mode !== 'distributed') && !poller.polls(cache.name))
    return false;
  const responding = new Set(truth.responding(poller, family).map(({ cachegroup }) => cachegroup));
  if (responding.has(cache.cachegroup)) return true;
  // The whole cachegroup fails, which is also what a firewall or a broken uplink looks like.
  const seemsWithoutEgress =
    cache.site !== poller.group &&
    truth.responding(poller, family).every(({ site }) => site === poller.group) &&
    cdn.alive.some((other) => cdn.canConnect(other, poller) && !cdn.canConnect(poller, other));
  const hasNetwork =
    (2 * responding.size > new Set(cdn.caches.map(({ cachegroup }) => cachegroup)).size &&
      !seemsWithoutEgress) ||
    (responding.size > 0 && truth.heardBy(poller).some(({ group }) => group !== poller.group));
  const isNew = cdn.monitors.every(({ answeredMs }) => !answeredMs.has(cache.cachegroup));
  return (
    hasNetwork &&
    (truth.hasReached(poller, cache.cachegroup) || (isNew && cache.cachegroup !== cache.firstCachegroup))
  );
}
