import type { CacheName, GroupName } from '../../../common/ids.ts';
import { getOrCreate } from '../../../common/maps.ts';
import { parseStatusText } from '../../health/status-text.ts';
import type { Verdict } from '../../health/verdict.ts';
import type { PeerOpinion } from '../../peers/peer-answer.ts';
import type { RemotePollResult } from '../second-opinions/opinion-format.ts';
import { Checks, type WantedCheck } from './checks.ts';
import { NEVER, type Observation, type Observer } from './observation.ts';
import type { Address } from './observed-cache.ts';
import type { ObservedCaches } from './observed-caches.ts';
import type { Observers } from './observers.ts';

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
  readonly opinions: SecondOpinions;
  readonly now: () => number;
  readonly wallNow: () => number;
  readonly onChange: () => void;
}

/** The number of requests that run at a time, per group. */
const MAX_REQUESTS = 200;

/** Turns the verdicts and second opinions of Go monitors and earlier releases into observations. */
export class OlderMonitors {
  readonly #options: OlderMonitorsOptions;
  readonly #checks = new Map<GroupName, Checks>();

  constructor(options: OlderMonitorsOptions) {
    this.#options = options;
  }

  /** Records the verdicts of a member of this monitor's group, or with an empty name those of a whole group. */
  receive(group: GroupName, name: string, verdicts: ReadonlyMap<CacheName, PeerOpinion>): void {
    const { observers, caches, now } = this.#options;
    const observer = observers.get(group, name, true);
    observer.heardMs = now();
    for (const [cache, { lastPollMs, ...verdict }] of verdicts) {
      const address = caches.get(cache)?.addresses[0];
      const result = verdict.isAvailable ? 'healthy' : 'unhealthy';
      if (address !== undefined)
        this.#add(address, { observer, result, verdict, isScheduled: true, lastPollMs });
    }
  }

  /** Asks older groups for these checks, because they do not check by themselves. */
  ask(wanted: readonly WantedCheck[], intervalMs: number, nowMs: number): void {
    for (const group of this.#options.opinions.groups()) {
      const start = (address: Address, done: () => void): void => this.#ask(group, address, done);
      const create = (): Checks => new Checks({ maxRunning: MAX_REQUESTS, isWitness: () => true, start });
      getOrCreate(this.#checks, group, create).run(wanted, intervalMs, nowMs);
    }
  }

  #ask(group: GroupName, address: Address, done: () => void): void {
    const { observers, caches, opinions, now, wallNow } = this.#options;
    opinions.ask(group, address, (opinion) => {
      done();
      if (opinion === null) return caches.review(address.cache, now());
      const { isReached, isHealthy, reason } = opinion;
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
      this.#add(address, { observer, result, verdict, isScheduled: false, lastPollMs: wallNow() });
    });
  }

  #add(
    address: Address,
    poll: Pick<Observation, 'result' | 'verdict' | 'isScheduled' | 'lastPollMs'> & { observer: Observer },
  ): void {
    const { self, caches, now, onChange } = this.#options;
    const { observer, result, verdict, isScheduled, lastPollMs } = poll;
    const atMs = now();
    const known = address.observations.find((one) => one.observer === observer);
    const sinceMs = result === 'healthy' ? null : known?.result === result ? known.sinceMs : atMs;
    const observation = {
      observer,
      result,
      verdict,
      isScheduled,
      isConfirmed: false,
      atMs,
      sinceMs,
      lastPollMs,
      sequence: Math.round(atMs),
      changedMs: NEVER,
    };
    if (address.add(observation, self().group, atMs)) onChange();
    caches.review(address.cache, atMs);
  }
}
