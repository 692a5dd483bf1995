import type { AssignmentDocument } from '../../../../common/assignment/document.ts';
import { type CacheName, cachegroupName, cacheName, groupName, monitorName } from '../../../../common/ids.ts';
import { stableHash } from '../../../../common/strings.ts';
import { hasOwnVerdict, isPolledLocally } from '../../../health/cache-state.ts';
import { CacheStates } from '../../../health/cache-states.ts';
import { DeliveryServiceStates } from '../../../health/delivery-service-states.ts';
import type { MonitoredCache } from '../../../health/monitored-cache.ts';
import { ReadinessGate } from '../../../health/readiness-gate.ts';
import {
  configOf,
  failedPoll,
  goodPoll,
  monitoredCache,
  serverOf,
} from '../../../health/testing/builders.ts';
import { DOWN } from '../../../health/verdict.ts';
import { CombinedStates } from '../../../peers/combined-states.ts';
import type { PeerOpinion } from '../../../peers/peer-answer.ts';
import { DISTRIBUTED_PEERS, PEERS, PeerStates } from '../../../peers/peer-states.ts';
import { IsolationDetector } from '../../reachability/isolation-detector.ts';
import { CacheOwnership } from '../cache-ownership.ts';

export const POLL_MS = 1000;
export const PEER_MS = 500;
/** A poll of a failed cache takes this long. */
export const TIMEOUT_MS = 500;

/** A cache of the simulation, and whether it works. */
export interface SimulatedCacheTruth {
  readonly name: CacheName;
  readonly cachegroup: string;
  isHealthy: boolean;
}

export const monitoredCachesOf = (caches: readonly SimulatedCacheTruth[]): MonitoredCache[] =>
  caches.map(({ name, cachegroup }) =>
    monitoredCache({
      name,
      server: serverOf({ name, cachegroup: cachegroupName(cachegroup) }),
      hasIpv6: false,
    }),
  );

/** A monitor without sockets and clocks. It uses the real decision code, and polls others by calling them. */
export class SimulatedMonitor {
  readonly name: string;
  readonly group: string;
  isAlive = true;
  /** Caches that were logged because their new owner does not report them. */
  readonly overdue: CacheName[] = [];
  /** Monitors reach each other on the same island; the caches are all on the first one. */
  island = 0;
  readonly #members = new PeerStates<ReturnType<typeof monitorName>>(PEERS, () => {});
  readonly #groups = new PeerStates<ReturnType<typeof groupName>>(DISTRIBUTED_PEERS, () => {});
  readonly #states: CacheStates;
  readonly #combined: CombinedStates;
  readonly #gate: ReadinessGate;
  readonly #isolation: IsolationDetector;
  readonly ownership: CacheOwnership;
  readonly #caches: ReadonlyMap<CacheName, SimulatedCacheTruth>;
  readonly #monitoredCaches: readonly MonitoredCache[];
  /** The member of each group that was polled last. */
  readonly #asked = new Map<string, number>();
  /** The start times of the polls in flight. */
  readonly #underWay = new Map<CacheName, number>();
  /** The number of reference polls so far. */
  #referencePolls = 0;
  #nowMs = 0;

  constructor(name: string, group: string, caches: readonly SimulatedCacheTruth[]) {
    this.name = name;
    this.group = group;
    this.#caches = new Map(caches.map((cache) => [cache.name, cache]));
    this.#monitoredCaches = monitoredCachesOf(caches);
    this.#states = new CacheStates(
      () => {},
      (state, timeMs) => this.#combined.localChanged(state, timeMs),
      () => this.#gate.update(),
    );
    this.#combined = new CombinedStates({
      peers: this.#members,
      deliveryServices: new DeliveryServiceStates(() => {}),
      isDistributed: true,
      onEvent: () => {},
    });
    this.#isolation = new IsolationDetector();
    this.#gate = new ReadinessGate(
      this.#states,
      () => null,
      () => this.#isolation.isolationReason(this.#nowMs),
    );
    const sources = { members: this.#members, groups: this.#groups };
    this.ownership = new CacheOwnership({ self: monitorName(name), states: this.#states, sources });
  }

  apply(assignment: AssignmentDocument, nowMs: number): void {
    this.ownership.configure(
      {
        assignment: { ...assignment, group: groupName(this.group) },
        monitoredCaches: this.#monitoredCaches,
        protocol: 'optimistic',
        groupFailoverMs: 10_000,
        peerIntervalMs: PEER_MS,
        startTimeoutMs: 4 * POLL_MS,
        handoverTimeoutMs: 30_000,
      },
      nowMs,
    );
    const own = assignment.groups.find(({ name }) => name === this.group)?.members ?? [];
    const others = assignment.groups.filter(({ name }) => name !== this.group);
    this.#isolation.configure(
      {
        otherGroups: others.length,
        pollIntervalMs: POLL_MS,
        peerIntervalMs: PEER_MS,
      },
      nowMs,
    );
    this.#members.apply(
      own.map(({ name }) => name).filter((name) => name !== this.name),
      4 * PEER_MS,
    );
    this.#groups.apply(
      others.map(({ name }) => name),
      4 * PEER_MS,
    );
    this.#gate.update();
    this.#states.apply(
      configOf(this.#monitoredCaches, { polledElsewhere: this.ownership.polledElsewhere }),
      nowMs,
    );
    this.#combined.apply(this.#states.sorted, [], 'optimistic', nowMs);
  }

  /** True if routers get an answer. */
  get answers(): boolean {
    return this.isAlive && this.#gate.notReadyReason() === null;
  }

  isAvailable(cache: CacheName): boolean {
    return this.#combined.get(cache)?.isAvailable ?? false;
  }

  polls(cache: CacheName): boolean {
    return this.isAlive && isPolledLocally(this.#states.get(cache) ?? { phase: 'unreported' });
  }

  /** Returns true if it polls the cache and has its own verdict. */
  knows(cache: CacheName): boolean {
    return this.polls(cache) && this.#states.get(cache)?.phase === 'local';
  }

  /** Ends polls, and begins those that are due in this step. An answer takes one step. */
  pollCaches(nowMs: number, stepMs: number): void {
    this.#nowMs = nowMs;
    this.#isolation.setCaches(
      new Set(this.#states.polledLocally.map(({ monitored }) => monitored.name)),
      TIMEOUT_MS,
    );
    this.#pollReferences();
    for (const [cache, startMs] of this.#underWay) {
      const durationMs = nowMs - startMs;
      const isAnswered = this.#reachesCache(cache);
      if (!isAnswered && durationMs < TIMEOUT_MS) continue;
      this.#underWay.delete(cache);
      const poll = { cache, endMs: nowMs, durationMs };
      if (this.#isolation.recordPoll({ ...poll, stalledMs: 0, isSilent: !isAnswered }))
        this.#states.record(isAnswered ? goodPoll(poll) : failedPoll(poll));
    }
    for (const { name } of this.#caches.values()) {
      if (this.polls(name) && isDue(`${this.name} ${name}`, POLL_MS, nowMs, stepMs))
        this.#underWay.set(name, nowMs);
    }
  }

  /** Asks members and other groups that are due in this step. */
  askOthers(monitors: readonly SimulatedMonitor[], nowMs: number, stepMs: number): void {
    for (const member of monitors) {
      if (
        member.group === this.group &&
        member !== this &&
        isDue(`${this.name} ${member.name}`, PEER_MS, nowMs, stepMs)
      )
        this.#askMember(member, nowMs);
    }
    for (const group of new Set(monitors.map((monitor) => monitor.group))) {
      if (group !== this.group && isDue(`${this.name} ${group}`, PEER_MS, nowMs, stepMs))
        this.#askGroup(
          group,
          monitors.filter((monitor) => monitor.group === group),
          nowMs,
        );
    }
  }

  pass(nowMs: number): void {
    this.#groups.expire(nowMs, nowMs);
    if (this.#isolation.isolationReason(nowMs) !== null) return;
    const { hasChanged, overdue } = this.ownership.tick(nowMs);
    this.overdue.push(...overdue);
    if (hasChanged) this.#states.setPolledElsewhere(this.ownership.polledElsewhere);
  }

  /** Returns the answer to `?raw`, or null if the gate is closed. */
  raw(): Map<CacheName, PeerOpinion> | null {
    if (this.#gate.notReadyReason('local') !== null) return null;
    const own = this.#states.polledLocally.filter(hasOwnVerdict);
    return new Map(
      own.map(({ monitored: { name }, verdict, lastPollMs }) => [name, { ...(verdict ?? DOWN), lastPollMs }]),
    );
  }

  /** Returns the answer to `?local`, or null if the gate is closed. */
  local(): Map<CacheName, PeerOpinion> | null {
    if (this.#gate.notReadyReason('local') !== null) return null;
    const reported = this.#combined.sorted.filter(({ monitored: { name } }) =>
      this.ownership.hasGroupVerdict(name),
    );
    return new Map(
      reported.map(({ monitored: { name }, verdict, lastPollMs }) => [
        name,
        { ...(verdict ?? DOWN), lastPollMs },
      ]),
    );
  }

  /** Asks one cache that is polled here, and one that others poll. */
  #pollReferences(): void {
    if (!this.#isolation.checkSilence(this.#nowMs, () => this.#underWay.size > 0)) return;
    this.#referencePolls++;
    for (const isOwn of [true, false]) {
      const pool = this.#states.sorted.filter(
        (state) => isPolledLocally(state) === isOwn && state.verdict?.isAvailable === true,
      );
      const reference = pool[this.#referencePolls % pool.length]?.monitored.name;
      if (reference !== undefined && this.#reachesCache(reference))
        this.#isolation.recordProbeResponse(this.#nowMs);
    }
  }

  #reachesCache(cache: CacheName): boolean {
    return this.island === 0 && this.#caches.get(cache)?.isHealthy === true;
  }

  #askMember(member: SimulatedMonitor, nowMs: number): void {
    const peer = monitorName(member.name);
    const caches = this.#reaches(member) ? member.raw() : null;
    const change = this.#members.record({
      peer,
      endMs: nowMs,
      monotonicMs: nowMs,
      outcome: outcomeOf(caches),
    });
    this.ownership.adoptVerdicts(change.caches, nowMs);
    this.#combined.peersChanged(change, nowMs);
    const sign = caches !== null ? 'answered' : this.#reaches(member) ? 'starting' : 'failed';
    const isOther =
      this.#isolation.isolationReason(nowMs) === null && this.ownership.memberPolled(peer, sign, nowMs);
    const hasGivenUp = this.ownership.recordReport(
      { kind: 'member', name: peer },
      caches?.keys() ?? [],
      nowMs,
    );
    if (isOther || hasGivenUp) this.#states.setPolledElsewhere(this.ownership.polledElsewhere);
  }

  #reaches(other: SimulatedMonitor): boolean {
    return other.isAlive && other.island === this.island;
  }

  /** Skips members that are out of reach, within the same turn. */
  #askGroup(name: string, members: readonly SimulatedMonitor[], nowMs: number): void {
    const peer = groupName(name);
    const start = (this.#asked.get(name) ?? 0) + 1;
    this.#asked.set(name, start);
    let caches: Map<CacheName, PeerOpinion> | null = null;
    for (let turn = start; caches === null && turn < start + members.length; turn++) {
      const member = members[turn % members.length];
      caches = member !== undefined && this.#reaches(member) ? member.local() : null;
      if (member === undefined) continue;
      this.#isolation.recordGroupRequest({
        group: name,
        durationMs: 0,
        isAnswered: caches !== null,
      });
    }
    this.#groups.record({ peer, endMs: nowMs, monotonicMs: nowMs, outcome: outcomeOf(caches) });
    if (caches !== null && this.ownership.recordReport({ kind: 'group', name: peer }, caches.keys(), nowMs))
      this.#states.setPolledElsewhere(this.ownership.polledElsewhere);
  }
}

const outcomeOf = (caches: ReadonlyMap<CacheName, PeerOpinion> | null) =>
  caches === null
    ? ({ kind: 'error', reason: 'refused' } as const)
    : ({ kind: 'answer', answer: { caches, deliveryServices: new Map<never, boolean>() } } as const);

/** Each poll has its own place in its interval. */
function isDue(what: string, intervalMs: number, nowMs: number, stepMs: number): boolean {
  const place = Math.floor((stableHash(what) % intervalMs) / stepMs);
  return Math.floor((nowMs % intervalMs) / stepMs) === place;
}

export const cachesIn = (cachegroups: readonly string[], each: number): SimulatedCacheTruth[] =>
  cachegroups.flatMap((cachegroup) =>
    Array.from({ length: each }, (_, index) => ({
      name: cacheName(`${cachegroup}-${index}`),
      cachegroup,
      isHealthy: true,
    })),
  );
