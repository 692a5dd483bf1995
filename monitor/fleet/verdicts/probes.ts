import type { CachegroupName, CacheName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import type { PollEvaluation } from '../../health/verdict.ts';
import type { Response } from '../../pipeline/poll-review.ts';
import { isFailingOn } from './deputies.ts';
import { isAnswer, NEVER, type Observer } from './observation.ts';
import type { Address, ObservedCache } from './observed-cache.ts';
import type { ObservedCaches } from './observed-caches.ts';
import { type Observers, pathKey } from './observers.ts';
import type { OwnNetwork } from './own-network.ts';
import { networkToleranceMs } from './timing.ts';

/** A poll outside the schedule. */
export interface ExtraPoll {
  readonly cache: CacheName;
  readonly family: Family;
  /** A probe uses a new connection, because a firewall may let old ones through. */
  readonly isProbe: boolean;
  /** True if the cache is down and fails this monitor's checks, so that one request will do. */
  readonly isKnownDead?: boolean;
  readonly onRetry?: () => void;
}

export interface ExtraPollResult {
  readonly evaluation: PollEvaluation;
  readonly response: Response;
  readonly durationMs: number;
  /** As `atMs` in `Observation`. */
  readonly endMs: number;
}

/** Calls `done` once, later, with null if the poll says nothing about the cache. */
export type SendPoll = (poll: ExtraPoll, done: (result: ExtraPollResult | null) => void) => void;

export interface ProbesOptions {
  readonly self: () => Observer;
  readonly caches: ObservedCaches;
  readonly observers: Observers;
  readonly network: OwnNetwork;
  readonly now: () => number;
  readonly intervalMs: () => number;
  /** As in `EventLoopStalls`. All pauses between probes grow with it. */
  readonly stretch: () => number;
  /** Returns caches with the status ONLINE, which show that the network works if all others are dead. */
  readonly onlineCaches: () => readonly ProbeTarget[];
  readonly send: SendPoll;
}

/** A failing address whose cachegroup should be probed. A probe from before `sinceMs` is too old. */
export interface Sample {
  readonly address: Address;
  readonly sinceMs: number;
}

export interface ProbeTarget extends Pick<ObservedCache, 'name' | 'cachegroup' | 'families'> {}

export const PROBE_INTERVAL_MS = 30_000;

/** After a failure, this many probes follow at the interval of health polls, each to another cache. */
const QUICK_PROBES = 2;

const MAX_PROBES_PER_TICK = 20;

/** The number of caches of a cachegroup that are searched for a living one. */
const MAX_TRIED = 50;

/** Polls single caches to learn about the network. The results are no observations of these caches. */
export class Probes {
  readonly #options: ProbesOptions;
  /** The last probe of each path, and the number of failed ones in a row. */
  readonly #paths = new Map<string, { readonly startedMs: number; failures: number }>();
  /** The last test of the network, per cachegroup. The key null stands for any other cachegroup. */
  readonly #testedMs = new Map<CachegroupName | null, number>();
  /** Each path goes through its caches in turn, so that one with a firewall cannot get all the probes. */
  readonly #nextIndexes = new Map<string, number>();
  #turn: number;

  /** @param turn differs between monitors, so that they probe different caches */
  constructor(options: ProbesOptions, turn: number) {
    this.#options = options;
    this.#turn = turn;
  }

  /** Probes each cachegroup from which this monitor has had no answer for half a minute. */
  tick(nowMs: number): void {
    const { self, caches, network, intervalMs } = this.#options;
    const stretch = this.#options.stretch();
    const needsProof =
      network.hearsNoGroup(nowMs) &&
      [...caches.doubts].some(({ own }) => own?.result === 'failed' && !own.isConfirmed);
    let started = 0;
    for (const [cachegroup, members] of caches.byCachegroup) {
      for (const family of ['ipv4', 'ipv6'] as const) {
        const key = pathKey(family, cachegroup);
        const { answeredMs = NEVER, failingMs = null } = self().paths.get(key) ?? {};
        const { startedMs = NEVER, failures = 0 } = this.#paths.get(key) ?? {};
        const isQuick = failingMs === null ? needsProof : failures <= QUICK_PROBES;
        const dueMs = isQuick
          ? startedMs + stretch * intervalMs()
          : Math.max(startedMs, answeredMs) + stretch * PROBE_INTERVAL_MS;
        if (nowMs < dueMs || started >= MAX_PROBES_PER_TICK / stretch) continue;
        if (this.#probePath(members, family, nowMs)) started++;
      }
    }
    if (network.isQuiet(nowMs) && this.#isDue(null, NEVER, intervalMs())) this.#probeAny(null);
  }

  /** Probes the cachegroup of an address: once when it has fallen silent, and then once per interval. */
  sample({ address: { cache, family, path }, sinceMs }: Sample, nowMs: number): void {
    const { caches, intervalMs, stretch } = this.#options;
    const startedMs = this.#paths.get(path)?.startedMs ?? NEVER;
    const isCurrent = startedMs >= sinceMs;
    if (isCurrent && nowMs - startedMs < stretch() * intervalMs()) return;
    this.#probePath(caches.byCachegroup.get(cache.cachegroup) ?? [], family, nowMs);
  }

  /** Polls another cache of a failing cache's cachegroup and one elsewhere, unless such have just responded. */
  testNetwork(address: Address): void {
    this.pollNeighbour(address);
    this.pollElsewhere(address.cache);
  }

  /** Polls another cache of the same cachegroup. Its answer tells other monitors that only this cache fails. */
  pollNeighbour({ cache, family, path }: Address): void {
    const { caches, self } = this.#options;
    const { cachegroup } = cache;
    const withinMs = networkToleranceMs(cache.timeoutMs) / 2;
    if (this.#isDue(cachegroup, self().paths.get(path)?.answeredMs ?? NEVER, withinMs)) {
      const mate = this.#living(caches.byCachegroup.get(cachegroup) ?? [], family, cache);
      if (mate !== undefined) this.#probe(mate, family);
    }
  }

  /** Polls a cache of another cachegroup. Its response also shows other groups that not all caches are cut off. */
  pollElsewhere({ cachegroup, timeoutMs }: ObservedCache): void {
    const withinMs = networkToleranceMs(timeoutMs) / 2;
    if (this.#isDue(null, this.#options.network.respondedMs(), withinMs)) this.#probeAny(cachegroup);
  }

  /** Returns false if the cachegroup has no cache to probe. */
  #probePath(members: readonly ObservedCache[], family: Family, nowMs: number): boolean {
    const cache = this.#living(members, family) ?? this.#lastToFail(members, family);
    if (cache === undefined) return false;
    const key = pathKey(family, cache.cachegroup);
    const failures = isFailingOn(this.#options.self(), key) ? (this.#paths.get(key)?.failures ?? 0) : 0;
    this.#paths.set(key, { startedMs: nowMs, failures });
    if (isPolledLocally(cache.state) || !cache.families.includes(family)) return false;
    this.#probe(cache, family);
    return true;
  }

  /** Returns a cache that is not down yet, or else the next in turn. */
  #lastToFail(members: readonly ObservedCache[], family: Family): ObservedCache | undefined {
    const isUp = ({ addresses }: ObservedCache): boolean =>
      addresses.some((one) => one.family === family && one.decision.by?.result === 'healthy');
    const pool = members.some(isUp) ? members.filter(isUp) : members;
    return pool[this.#turn++ % pool.length];
  }

  #isDue(scope: CachegroupName | null, respondedMs: number, withinMs: number): boolean {
    const nowMs = this.#options.now();
    const pauseMs = withinMs * this.#options.stretch();
    if (nowMs - Math.max(respondedMs, this.#testedMs.get(scope) ?? NEVER) < pauseMs) return false;
    this.#testedMs.set(scope, nowMs);
    return true;
  }

  /** Probes the cachegroup that has answered last, or else each one in turn. */
  #probeAny(except: CachegroupName | null): void {
    const { self, caches, onlineCaches } = this.#options;
    let best: { cache: ProbeTarget; family: Family; answeredMs: number } | null = null;
    for (const [cachegroup, members] of caches.byCachegroup) {
      for (const family of cachegroup === except ? [] : (members[0]?.families ?? [])) {
        const { answeredMs = NEVER, failingMs = null } = self().paths.get(pathKey(family, cachegroup)) ?? {};
        if (failingMs !== null || answeredMs <= (best?.answeredMs ?? NEVER)) continue;
        const cache = this.#living(members, family);
        if (cache !== undefined) best = { cache, family, answeredMs };
      }
    }
    if (best !== null) this.#probe(best.cache, best.family);
    else {
      const firsts = [...caches.byCachegroup.values()].flatMap((members) => members.slice(0, 1));
      const all = [...onlineCaches(), ...firsts].filter(({ cachegroup }) => cachegroup !== except);
      const cache = all[this.#turn++ % all.length];
      if (cache !== undefined) for (const family of cache.families) this.#probe(cache, family);
    }
  }

  /** Returns the next cache of a cachegroup that no monitor fails to reach. */
  #living(
    members: readonly ObservedCache[],
    family: Family,
    except?: ObservedCache,
  ): ObservedCache | undefined {
    const key = `${family} ${members[0]?.cachegroup}`;
    const first = this.#nextIndexes.get(key) ?? this.#turn++;
    for (let step = 0; step < Math.min(MAX_TRIED, members.length); step++) {
      const cache = members[(first + step) % members.length];
      if (cache === undefined || cache === except || !cache.families.includes(family)) continue;
      const address = cache.addresses.find((one) => one.family === family);
      const by = address?.decision.by ?? null;
      const isAlive = address?.doubtMs === null && (by === null || isAnswer(by));
      if (!isAlive || cache.state.monitored.status !== 'REPORTED') continue;
      this.#nextIndexes.set(key, first + step + 1);
      return cache;
    }
    this.#nextIndexes.set(key, first + MAX_TRIED);
    return undefined;
  }

  #probe({ name, cachegroup }: ProbeTarget, family: Family): void {
    const { self, observers, network, now, send } = this.#options;
    const key = pathKey(family, cachegroup);
    const sentMs = now();
    send({ cache: name, family, isProbe: true }, (poll) => {
      if (poll === null || poll.response === 'unsent') return;
      const { endMs } = poll;
      const isUsable = poll.evaluation.kind !== 'error';
      network.cachePolled(cachegroup, poll, isUsable, endMs, now());
      const probed = this.#paths.get(key);
      if (probed !== undefined) probed.failures = isUsable ? 0 : probed.failures + 1;
      const { answeredMs = NEVER, failingMs = null } = self().paths.get(key) ?? {};
      if (isUsable) observers.mergePath(self(), key, { answeredMs: endMs, probeMs: poll.durationMs });
      else if (failingMs === null && answeredMs < sentMs)
        observers.mergePath(self(), key, { failingMs: endMs });
    });
  }
}
