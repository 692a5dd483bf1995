import type { CachegroupName, CacheName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { stableHash } from '../../../common/strings.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import type { Address, ObservedCache } from './address.ts';
import { FAMILIES } from './families.ts';
import type { Knowledge } from './knowledge.ts';
import type { ExtraPollResult, SentProbe } from './messages.ts';
import { isAnswer } from './observation.ts';
import { cachegroupOf, isFailingOn, pathKey } from './paths.ts';
import { calmProbeMs, NEVER, networkToleranceMs, PROBE_INTERVAL_MS } from './timing.ts';
import type { ProbeTarget } from './verdicts-config.ts';

/** A failing address whose cachegroup should be probed. A probe from before `sinceMs` is too old. */
export interface WantedProbe {
  readonly address: Address;
  readonly sinceMs: number;
}

interface ProbedPath {
  readonly key: string;
  readonly cachegroup: CachegroupName;
  readonly family: Family;
  readonly members: readonly ObservedCache[];
}

const ANY = Symbol('any other cachegroup');
const FAR = Symbol('any cachegroup beyond the uplink');

type Scope = CachegroupName | typeof ANY | typeof FAR;

/** After a failure, this many probes follow at the interval of health polls, each to another cache. */
const QUICK_PROBES = 2;

const MAX_PROBES_PER_TICK = 20;

/** The number of caches of a cachegroup that are searched for a living one. */
const MAX_TRIED = 50;

/**
 * Polls single caches to learn about the network. The results are no observations of these caches. All pauses grow
 * while CPU is short.
 */
export class Probes {
  readonly #known: Knowledge;
  /** The last probe of each path, and the number of failed ones in a row. */
  readonly #paths = new Map<string, { readonly startedMs: number; failures: number }>();
  /** The duration of the fastest probe of each path. */
  readonly #fastestMs = new Map<string, number>();
  /** The last test of the network, per cachegroup. */
  readonly #testedMs = new Map<Scope, number>();
  /** Each path goes through its caches in turn, so that one with a firewall cannot get all the probes. */
  readonly #nextIndexes = new Map<string, number>();
  #targets: readonly ProbedPath[] = [];
  #turn: number;
  /** `#probeAny` tries the caches in turn. It stays with one that answers, or a 503 would come and go. */
  #anyTurn: number;
  #answered: CacheName | null = null;

  constructor(known: Knowledge) {
    this.#known = known;
    // Each monitor probes other caches.
    this.#turn = this.#anyTurn = stableHash(known.self.name);
  }

  /** Follows the cachegroups of a new config. */
  configure(): void {
    const { byCachegroup } = this.#known.caches;
    this.#targets = [...byCachegroup].flatMap(([cachegroup, members]) =>
      FAMILIES.filter((family) => members.some(({ families }) => families.includes(family))).map(
        (family) => ({ key: pathKey(family, cachegroup), cachegroup, family, members }),
      ),
    );
    const paths = { has: (key: string) => byCachegroup.has(cachegroupOf(key)) };
    for (const map of [this.#paths, this.#fastestMs, this.#nextIndexes])
      keepOnly<string, unknown>(map, paths);
    this.#testedMs.clear();
  }

  /** Probes each cachegroup regularly, unless it is near and answers this monitor's polls. */
  tick(): void {
    const { self, caches, network, uplink, config, pace, nowMs } = this.#known;
    // Without other groups, only answers of caches can confirm the failure of a dead one.
    const needsProof =
      network.hearsNoGroup &&
      [...caches.doubts].some(({ own }) => own?.result === 'failed' && !own.isConfirmed);
    const lateMs = this.#lateCachegroups();
    const calmMs = calmProbeMs(this.#targets.length);
    let started = 0;
    for (const { key, cachegroup, family, members } of this.#targets) {
      const { answeredMs = NEVER, failingMs = null } = self.paths.get(key) ?? {};
      const { startedMs = NEVER, failures = 0 } = this.#paths.get(key) ?? {};
      // Polls keep their connections, so only probes measure handshakes.
      const handshake = failingMs === null ? uplink.needsHandshake(cachegroup) : null;
      const measures = handshake !== null;
      const isQuick = failingMs === null ? needsProof || handshake === 'soon' : failures <= QUICK_PROBES;
      const dueMs = isQuick
        ? startedMs + pace.longer(config.intervalMs)
        : Math.max(startedMs, measures ? NEVER : answeredMs) +
          pace.longer(failingMs === null ? calmMs : PROBE_INTERVAL_MS);
      const isDue = nowMs >= dueMs || startedMs < (lateMs.get(cachegroup) ?? NEVER);
      if (!isDue || started >= pace.fewer(MAX_PROBES_PER_TICK)) continue;
      if (this.#probePath(members, family, nowMs, measures)) started++;
    }
    if (network.isQuiet && this.#claimTest(ANY, NEVER, config.intervalMs)) this.#probeAny(null);
  }

  /**
   * Returns the cachegroups of the groups that are late with a response, with the time of the request. If such a group
   * has lost power, a probe fails while its reports are still awaited, and so saves the deputies one poll.
   */
  #lateCachegroups(): ReadonlyMap<CachegroupName, number> {
    const { roster, config, nowMs } = this.#known;
    const late = new Map<CachegroupName, number>();
    for (const group of roster.unreached(nowMs))
      for (const cachegroup of config.groups.get(group)?.cachegroups ?? [])
        late.set(cachegroup, roster.group(group).awaitedMs ?? NEVER);
    return late;
  }

  /** Probes the cachegroup of an address: once when it has fallen silent, and then once per interval. */
  probeFailing({ address: { cache, family, path }, sinceMs }: WantedProbe): void {
    const { caches, config, pace, nowMs } = this.#known;
    const startedMs = this.#paths.get(path)?.startedMs ?? NEVER;
    const isCurrent = startedMs >= sinceMs;
    if (isCurrent && nowMs - startedMs < pace.longer(config.intervalMs)) return;
    this.#probePath(caches.inCachegroup(cache.cachegroup), family, nowMs);
  }

  /** Polls another cache of the same cachegroup. Its answer tells other monitors that only this cache fails. */
  pollNeighbour({ cache, family, path }: Address, fromMs = NEVER): void {
    const { caches, self } = this.#known;
    const { cachegroup } = cache;
    const withinMs = networkToleranceMs(cache.timeoutMs) / 2;
    if (this.#claimTest(cachegroup, self.paths.get(path)?.answeredMs ?? NEVER, withinMs, fromMs)) {
      const mate = this.#nextLiving(caches.inCachegroup(cachegroup), family, cache);
      if (mate !== undefined) this.#probe(mate, family);
    }
  }

  /** Polls a cache of another cachegroup. Its response also shows other groups that not all caches are cut off. */
  pollElsewhere({ cachegroup, timeoutMs }: ObservedCache, fromMs = NEVER): void {
    const withinMs = networkToleranceMs(timeoutMs) / 2;
    const { network, uplink } = this.#known;
    if (this.#claimTest(ANY, network.respondedMs, withinMs, fromMs)) this.#probeAny(cachegroup);
    // There may be no group beyond the uplink, or it may just have died.
    if (this.#claimTest(FAR, network.beyondMs, withinMs, fromMs))
      this.#probeLatest((one) => one !== cachegroup && uplink.isFar(one) === true);
  }

  record({ cache, cachegroup, family, sentMs, wasFailing }: SentProbe, poll: ExtraPollResult | null): void {
    if (poll === null || poll.response === 'unsent') return;
    const { self, paths, network } = this.#known;
    const key = pathKey(family, cachegroup);
    const isUsable = poll.evaluation.kind !== 'error';
    network.cachePolled(cachegroup, poll, isUsable);
    if (isUsable) this.#answered = cache;
    const probed = this.#paths.get(key);
    if (probed !== undefined) probed.failures = isUsable ? 0 : probed.failures + 1;
    const { answeredMs = NEVER, failingMs = null } = self.paths.get(key) ?? {};
    // The probes at both ends of an outage may have waited for the network, so the fastest one replaces them.
    if (isUsable) {
      const fastestMs = Math.min(this.#fastestMs.get(key) ?? Infinity, poll.durationMs);
      this.#fastestMs.set(key, fastestMs);
      paths.mergePath(self, key, {
        answeredMs: poll.endMs,
        probeMs: wasFailing ? fastestMs : poll.durationMs,
      });
      return;
    }
    paths.mergePath(self, key, { answeredMs, probeMs: this.#fastestMs.get(key) ?? 0 });
    if (failingMs === null && answeredMs < sentMs) paths.mergePath(self, key, { failingMs: poll.endMs });
  }

  /** Returns false if the cachegroup has no cache to probe. */
  #probePath(members: readonly ObservedCache[], family: Family, nowMs: number, mayBeOwn = false): boolean {
    const cache = this.#nextLiving(members, family) ?? this.#nextToFail(members, family);
    if (cache === undefined) return false;
    const key = pathKey(family, cache.cachegroup);
    const failures = isFailingOn(this.#known.self, key) ? (this.#paths.get(key)?.failures ?? 0) : 0;
    this.#paths.set(key, { startedMs: nowMs, failures });
    if ((isPolledLocally(cache.state) && !mayBeOwn) || !cache.families.includes(family)) return false;
    this.#probe(cache, family);
    return true;
  }

  /** Returns a cache that is not down yet, or else the next in turn. */
  #nextToFail(members: readonly ObservedCache[], family: Family): ObservedCache | undefined {
    const isUp = ({ addresses }: ObservedCache): boolean =>
      addresses.some((one) => one.family === family && one.decision.by?.result === 'healthy');
    const pool = members.some(isUp) ? members.filter(isUp) : members;
    return pool[this.#turn++ % pool.length];
  }

  /**
   * Notes a test of the network. Returns false if a recent response or test makes it needless.
   *
   * @param fromMs a response from before this time proves nothing
   */
  #claimTest(scope: Scope, respondedMs: number, withinMs: number, fromMs = NEVER): boolean {
    const { pace, nowMs } = this.#known;
    const pauseMs = pace.longer(withinMs);
    const provenMs = respondedMs > fromMs ? respondedMs : NEVER;
    if (nowMs - Math.max(provenMs, this.#testedMs.get(scope) ?? NEVER) < pauseMs) return false;
    this.#testedMs.set(scope, nowMs);
    return true;
  }

  /** Probes the cachegroup that has answered last, or else each one in turn. */
  #probeAny(except: CachegroupName | null): void {
    const { caches, config } = this.#known;
    if (this.#probeLatest((one) => one !== except)) return;
    const firsts = [...caches.byCachegroup.values()].flatMap((members) => members.slice(0, 1));
    const all = [...config.onlineCaches, ...firsts].filter(({ cachegroup }) => cachegroup !== except);
    const cache = all.find(({ name }) => name === this.#answered) ?? all[this.#anyTurn++ % all.length];
    this.#answered = null;
    if (cache !== undefined) for (const family of cache.families) this.#probe(cache, family);
  }

  /** Probes the wanted cachegroup that has answered last. Returns false if none answers. */
  #probeLatest(isWanted: (cachegroup: CachegroupName) => boolean): boolean {
    const { self, caches } = this.#known;
    let best: { cache: ProbeTarget; family: Family; answeredMs: number } | null = null;
    for (const [cachegroup, members] of caches.byCachegroup) {
      for (const family of isWanted(cachegroup) ? (members[0]?.families ?? []) : []) {
        const { answeredMs = NEVER, failingMs = null } = self.paths.get(pathKey(family, cachegroup)) ?? {};
        if (failingMs !== null || answeredMs <= (best?.answeredMs ?? NEVER)) continue;
        const cache = this.#nextLiving(members, family);
        if (cache !== undefined) best = { cache, family, answeredMs };
      }
    }
    if (best !== null) this.#probe(best.cache, best.family);
    return best !== null;
  }

  /** Returns the next cache of a cachegroup that no monitor fails to reach. */
  #nextLiving(
    members: readonly ObservedCache[],
    family: Family,
    except?: ObservedCache,
  ): ObservedCache | undefined {
    if (members[0] === undefined) return undefined;
    const key = pathKey(family, members[0].cachegroup);
    const first = this.#nextIndexes.get(key) ?? this.#turn++;
    for (let step = 0; step < Math.min(MAX_TRIED, members.length); step++) {
      const cache = members[(first + step) % members.length];
      if (cache === undefined || cache === except) continue;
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

  #probe({ name: cache, cachegroup }: ProbeTarget, family: Family): void {
    const { self, config, effects, nowMs: sentMs } = this.#known;
    const wasFailing = isFailingOn(self, pathKey(family, cachegroup));
    if (family !== config.missingFamily)
      effects.push({ kind: 'send-probe', probe: { cache, cachegroup, family, sentMs, wasFailing } });
  }
}
