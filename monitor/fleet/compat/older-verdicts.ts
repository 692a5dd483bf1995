import { type GroupName, groupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { HEALTHY } from '../../health/cause.ts';
import { isUpOver } from '../../health/family-events.ts';
import { findingsOf } from '../../health/findings.ts';
import { fetchErrorIn, isAdminDown } from '../../health/parse-status-text.ts';
import { statusText } from '../../health/status-text.ts';
import type { Address, ObservedCache } from '../verdicts/address.ts';
import { FAMILIES } from '../verdicts/families.ts';
import type { Verdicts } from '../verdicts/knowledge.ts';
import type { Observed } from '../verdicts/messages.ts';
import type { Observation, PlainObservation } from '../verdicts/observation.ts';
import { isSameMonitor, type MonitorId } from '../verdicts/roster-rows.ts';

type Row = Observed<ObservedCache>;

/** Without a name it stands for the whole group. */
export const olderMonitor = (group: GroupName, name = ''): MonitorId => ({ group, name, sharesPaths: false });

type OlderPoll = Pick<PlainObservation, 'observer' | 'verdict' | 'lastPollMs' | 'atMs'>;

/** Turns the verdicts of older monitors into observations. */
export class OlderVerdicts {
  readonly #known: Verdicts['known'];
  /** The IP families over which each monitor has seen any cache up. It may not poll the other. */
  readonly #families = new WeakMap<MonitorId, Set<Family>>();

  constructor(known: Verdicts['known']) {
    this.#known = known;
  }

  /** Returns one observation for each IP family that the monitor polls. */
  readVerdict(cache: ObservedCache, poll: OlderPoll): Row[] {
    const { observer, verdict } = poll;
    // A monitor that sends no extra polls takes every verdict as it is.
    const { usesNetwork } = this.#known.config;
    const text = usesNetwork ? statusText(verdict) : '';
    const { isLastState, upFrom } = findingsOf(usesNetwork ? verdict.cause : undefined);
    const { status, hasIpv4, hasIpv6 } = cache.state.monitored;
    // A status comes from a snapshot of unknown age, so only the owner's counts.
    const isForeignStatus =
      isAdminDown(text) && status === 'REPORTED' && !this.#known.isOwner(observer, cache);
    if (isLastState || isForeignStatus) return [];
    const polled = this.#families.getOrInsertComputed(
      this.#known.roster.find(observer) ?? observer,
      () => new Set(),
    );
    for (const family of FAMILIES) if (isUpOver(verdict, family)) polled.add(family);
    const usual = FAMILIES.filter((family) => polled.has(family) && (family === 'ipv4' ? hasIpv4 : hasIpv6));
    return (usual.length > 0 ? usual : cache.families.slice(0, 1)).flatMap((family) => {
      const as = (result: Observation['result']): Row =>
        observed(cache, family, { ...poll, result, isScheduled: true });
      if (!verdict.isAvailable || (usual.length > 0 && !isUpOver(verdict, family))) {
        // The text is that of the latest poll, which may have used the other family.
        const stillFails =
          verdict.cause === HEALTHY && latestOf(cache, family, observer)?.result === 'failed';
        return as(stillFails || fetchErrorIn(text) !== null ? 'failed' : 'unhealthy');
      }
      if (upFrom === undefined) return as('healthy');
      // Its own poll has failed, and a second opinion keeps the cache up.
      const opinion = { ...poll, observer: olderMonitor(groupName(upFrom)), isScheduled: false };
      return [observed(cache, family, { ...opinion, result: 'healthy' }), as('failed')];
    });
  }

  /** Takes a row of a report. An older monitor's verdict travels as one answer, which is split again here. */
  readRow(row: Row): Row | Row[] {
    const { caches, observation, isLastState } = row;
    const { observer, isScheduled } = observation;
    if (observer.sharesPaths) return row;
    if (isScheduled && !isLastState) return caches.flatMap((cache) => this.readVerdict(cache, observation));
    return { ...row, observation: { ...observation, isUndated: true, isVerdict: isScheduled } };
  }
}

/** Returns an observation as reports pass it on. A verdict travels only with its first IP family, and is null for the other. */
export function forReport(one: Observation, address: Address): Observation | null {
  if (!one.isVerdict) return one;
  const { cache } = address;
  const first = cache.addresses.find(({ family }) => latestOf(cache, family, one.observer) !== undefined);
  return first === address ? { ...one, result: one.verdict.isAvailable ? 'healthy' : 'unhealthy' } : null;
}

const latestOf = (cache: ObservedCache, family: Family, monitor: MonitorId): Observation | undefined =>
  cache.addresses
    .find((one) => one.family === family)
    ?.observations.find((one) => isSameMonitor(one.observer, monitor));

function observed(
  cache: ObservedCache,
  family: Family,
  poll: OlderPoll & Pick<Observation, 'result' | 'isScheduled'>,
): Row {
  const { observer, result, verdict, isScheduled, lastPollMs, atMs } = poll;
  const before = latestOf(cache, family, observer);
  const observation = {
    observer,
    result,
    verdict,
    isScheduled,
    isUndated: true,
    isVerdict: isScheduled,
    error: result === 'failed' ? fetchErrorIn(statusText(verdict)) : null,
    isConfirmed: isScheduled && !isUpOver(verdict, family),
    atMs,
    sinceMs: result === 'healthy' ? null : before?.result === result ? before.sinceMs : atMs,
    lastPollMs,
    sequence: Math.round(atMs),
  };
  return { caches: [cache], family, observation };
}
