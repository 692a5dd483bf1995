import type { CachegroupName, CacheName, GroupName } from '../../../common/ids.ts';
import { groupName } from '../../../common/ids.ts';
import { getOrCreate } from '../../../common/maps.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { HEALTHY } from '../../health/cause.ts';
import { isUpOver } from '../../health/family-events.ts';
import { findingsOf } from '../../health/findings.ts';
import { fetchErrorIn, isAdminDown, parseStatusText } from '../../health/parse-status-text.ts';
import { statusText } from '../../health/status-text.ts';
import type { Verdict } from '../../health/verdict.ts';
import type { PeerOpinion } from '../../peers/peer-answer.ts';
import { Checks, type WantedCheck } from '../verdicts/checks.ts';
import { NEVER, type Observation, type Observer } from '../verdicts/observation.ts';
import type { Address, ObservedCache } from '../verdicts/observed-cache.ts';
import type { ObservedCaches } from '../verdicts/observed-caches.ts';
import type { Observers } from '../verdicts/observers.ts';
import type { RemotePollResult } from './opinion-format.ts';

/** The route `/api/second-opinion` of earlier releases. */
export interface SecondOpinions {
  /** The groups that have an older monitor with that route, or one that has not been asked yet. */
  readonly groups: () => readonly GroupName[];
  /** Calls `done` once, later, with null if the group gave no opinion. */
  readonly ask: (group: GroupName, address: Address, done: (result: RemotePollResult | null) => void) => void;
}

export interface OlderMonitorsOptions {
  readonly self: () => Observer;
  readonly observers: Observers;
  readonly caches: ObservedCaches;
  readonly ownersOf: (cachegroup: CachegroupName) => readonly GroupName[];
  readonly opinions: SecondOpinions;
  /** Returns false if this monitor sends no checks, and so takes every verdict as it is. */
  readonly canCheck: () => boolean;
  readonly now: () => number;
  readonly wallNow: () => number;
  readonly onChange: () => void;
}

type OlderPoll = Pick<Observation, 'observer' | 'verdict' | 'lastPollMs' | 'atMs'>;

const FAMILIES = ['ipv4', 'ipv6'] as const;

/** Returns true for a verdict of an older monitor, as opposed to its second opinion. */
export const isOlderVerdict = ({ observer, isScheduled }: Observation): boolean =>
  observer.isOlder && isScheduled;

/** Reports pass such a verdict on as one answer, which each reader splits with `addVerdict`. */
export const forBothFamilies = (one: Observation): Observation => ({
  ...one,
  result: one.verdict.isAvailable ? 'healthy' : 'unhealthy',
});

/** The number of requests that run at a time, per group. */
const MAX_REQUESTS = 200;

/** Turns the verdicts and second opinions of Go monitors and earlier releases into observations. */
export class OlderMonitors {
  readonly #options: OlderMonitorsOptions;
  readonly #checks = new Map<GroupName, Checks>();
  /** The IP families over which each monitor has seen any cache up. It may not poll the other. */
  readonly #families = new Map<Observer, Set<Family>>();

  constructor(options: OlderMonitorsOptions) {
    this.#options = options;
  }

  /** Records the verdicts of one monitor, or with an empty name those of a whole group. They date from the request. */
  receive(group: GroupName, name: string, verdicts: ReadonlyMap<CacheName, PeerOpinion>, atMs: number): void {
    const { observers, caches, now, onChange } = this.#options;
    const observer = observers.get(group, name, true);
    observer.heardMs = atMs;
    // Second opinions come from the whole group.
    if (group !== this.#options.self().group) observers.get(group, '', true).heardMs = atMs;
    const reported: ObservedCache[] = [];
    for (const [cacheName, { lastPollMs, ...verdict }] of verdicts) {
      const cache = caches.get(cacheName);
      if (cache === undefined) continue;
      reported.push(cache);
      if (this.addVerdict(cache, { observer, verdict, lastPollMs, atMs })) onChange();
    }
    caches.review(reported, now());
  }

  /** Adds one observation for each IP family that the monitor polls. Returns true if any is a change. */
  addVerdict(cache: ObservedCache, poll: OlderPoll): boolean {
    const { caches, observers, now, canCheck, ownersOf } = this.#options;
    const { observer, verdict } = poll;
    const { isLastState, upFrom } = findingsOf(canCheck() ? verdict.cause : undefined);
    // A status comes from a snapshot of unknown age, so only the owner's counts.
    const isForeignStatus =
      canCheck() &&
      isAdminDown(statusText(verdict)) &&
      cache.state.monitored.status === 'REPORTED' &&
      !ownersOf(cache.cachegroup).includes(observer.group);
    if (isLastState || isForeignStatus) return false;
    const known = getOrCreate(this.#families, observer, () => new Set<Family>());
    for (const family of FAMILIES) if (isUpOver(verdict, family)) known.add(family);
    const { hasIpv4, hasIpv6 } = cache.state.monitored;
    const usual = FAMILIES.filter((family) => known.has(family) && (family === 'ipv4' ? hasIpv4 : hasIpv6));
    const families = usual.length > 0 ? usual : cache.families.slice(0, 1);
    const hasFailed = canCheck() && fetchErrorIn(statusText(verdict)) !== null;
    let hasChanged = false;
    for (const family of families) {
      const address = caches.addressOf(cache, family, now());
      const before = address.observations.find((one) => one.observer === observer);
      // The text is that of the latest poll, which may have used the other family.
      const isFailure = hasFailed || (verdict.cause === HEALTHY && before?.result === 'failed');
      const isUp = verdict.isAvailable && (usual.length === 0 || isUpOver(verdict, family));
      // Its own poll has failed, and a second opinion keeps the cache up.
      const helper = isUp && upFrom !== undefined ? observers.get(groupName(upFrom), '', true) : null;
      if (helper !== null)
        this.#add(address, { ...poll, observer: helper, result: 'healthy', isScheduled: false });
      const result = isUp && helper === null ? 'healthy' : isUp || isFailure ? 'failed' : 'unhealthy';
      if (this.#add(address, { ...poll, result, isScheduled: true })) hasChanged = true;
    }
    return hasChanged;
  }

  /** Returns true if an answer covers every cachegroup, as that of a monitor in legacy mode does. */
  coversCdn(verdicts: ReadonlyMap<CacheName, unknown>): boolean {
    return [...this.#options.caches.byCachegroup.values()].every((caches) =>
      caches.some(({ name }) => verdicts.has(name)),
    );
  }

  /** Asks older groups for these checks, because they do not check by themselves. */
  ask(wanted: readonly WantedCheck[], intervalMs: number, nowMs: number): void {
    for (const group of this.#options.opinions.groups()) {
      const start = (address: Address, done: () => void): void => this.#ask(group, address, done);
      const create = (): Checks => new Checks({ maxRunning: () => MAX_REQUESTS, start });
      getOrCreate(this.#checks, group, create).run(wanted, intervalMs, nowMs);
    }
  }

  #ask(group: GroupName, address: Address, done: () => void): void {
    const { observers, caches, opinions, now, wallNow } = this.#options;
    const pollDeadlineMs = now() + address.cache.timeoutMs;
    opinions.ask(group, address, (opinion) => {
      done();
      if (opinion === null) return caches.review([address.cache], now());
      const { isHealthy, reason } = opinion;
      // An HTTP error may come from a firewall.
      const isReached = opinion.isReached && !reason.includes('bad HTTP status');
      const observer = observers.get(group, '', true);
      const result = isHealthy ? 'healthy' : isReached ? 'unhealthy' : 'failed';
      // The answer covers one family. The other one follows it if the owner polls only this one.
      const { ipv4Available = false, ipv6Available = false } = address.last?.verdict ?? {};
      const verdict: Verdict = {
        isAvailable: isHealthy,
        ipv4Available: isHealthy && (address.family === 'ipv4' || ipv4Available),
        ipv6Available: isHealthy && (address.family === 'ipv6' || ipv6Available),
        cause: parseStatusText(isReached ? `REPORTED - ${reason}` : reason),
      };
      // The opinion may have waited in a socket while this monitor was paused.
      const atMs = Math.min(now(), pollDeadlineMs);
      if (this.#add(address, { observer, result, verdict, isScheduled: false, lastPollMs: wallNow(), atMs }))
        this.#options.onChange();
      caches.review([address.cache], now());
    });
  }

  #add(address: Address, poll: OlderPoll & Pick<Observation, 'result' | 'isScheduled'>): boolean {
    const { self, now } = this.#options;
    const { observer, result, verdict, isScheduled, lastPollMs, atMs } = poll;
    const known = address.observations.find((one) => one.observer === observer);
    const sinceMs = result === 'healthy' ? null : known?.result === result ? known.sinceMs : atMs;
    const observation = {
      observer,
      result,
      verdict,
      isScheduled,
      isConfirmed: isScheduled && !isUpOver(verdict, address.family),
      atMs,
      sinceMs,
      lastPollMs,
      sequence: Math.round(atMs),
      changedMs: NEVER,
    };
    return address.add(observation, self().group, now());
  }
}
