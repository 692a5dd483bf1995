/** See "In legacy mode" in docs/internals/own-network.md. */

import {
  type CachegroupName,
  type CacheName,
  type GroupName,
  groupName,
  type MonitorName,
} from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { monotonicNow } from '../../common/time.ts';
import type { PeerUplink } from '../api/router-routes.ts';
import { HEALTHY } from '../health/cause.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { Response } from '../health/response.ts';
import { DOWN, type Verdict } from '../health/verdict.ts';
import type { PeerAnswer } from '../peers/peer-answer.ts';
import type { Witness } from '../peers/witness.ts';
import type { MonitorContext, MonitorParts } from './context.ts';
import type { VerdictsPlan } from './plans/verdicts-plan.ts';
import type { Address } from './verdicts/address.ts';
import type { Effect, Finding, Input, SentProbe } from './verdicts/messages.ts';
import type { CachesPlan } from './verdicts/observed-caches.ts';
import { StateMachine } from './verdicts/state-machine.ts';
import { twoReportsMs } from './verdicts/timing.ts';

const UP: Verdict = { isAvailable: true, ipv4Available: true, ipv6Available: true, cause: HEALTHY };

/** The state machine learns only whether a cache answers. */
const ANSWER: Finding = { result: 'healthy', verdict: UP, lastPollMs: null };
const FAILURE: Finding = { result: 'failed', verdict: DOWN, lastPollMs: null };

/** The times of a peer's response. */
export interface PeerTimes {
  readonly sentMs: number;
  readonly arrivedMs: number;
  /** Absent unless the connection is new. */
  readonly handshakeMs: number | undefined;
}

type Parts = Pick<MonitorParts, 'states' | 'delay' | 'polling' | 'extraPolls' | 'mode'>;

/** Runs the state machine beside Go's rule. It decides no verdict here, and only says which failures count. */
export class NetworkWitness implements Witness {
  readonly self: MonitorName;
  follows: Family | null = null;
  readonly #machine: StateMachine;
  readonly #context: Pick<MonitorContext, 'logs'>;
  readonly #parts: Parts;
  /** The addresses whose last poll has ended a doubt. It may be slow because it has waited for the network. */
  readonly #returned = new WeakSet<Address>();

  constructor(context: Pick<MonitorContext, 'self' | 'logs'>, parts: Parts) {
    this.self = context.self;
    this.#machine = new StateMachine(context.self);
    this.#context = context;
    this.#parts = parts;
  }

  get known(): StateMachine['known'] {
    return this.#machine.known;
  }

  get nowMs(): number {
    return monotonicNow();
  }

  get noticeMs(): number {
    const { intervalMs, longestTimeoutMs } = this.known.config;
    return intervalMs + 2 * longestTimeoutMs;
  }

  get isInDoubt(): boolean {
    return this.known.network.isInDoubt;
  }

  /** Call it once `CacheStates` has the plan. */
  configure({ config, polling }: VerdictsPlan, newNames: CachesPlan['newNames'], isStated: boolean): void {
    const states = this.#parts.states.sorted
      .filter(({ monitored }) => polling.has(monitored.name))
      .map(
        ({ monitored }) =>
          ({ monitored, phase: 'local', own: UP, hold: null, decided: UP, isKnown: true }) as const,
      );
    this.follows = isStated ? null : config.missingFamily;
    this.run({ kind: 'config', config, polling, newNames, states, isStarting: false });
  }

  run(input: Input): void {
    const moment = { nowMs: monotonicNow(), wallMs: Date.now(), stretch: 1, delayMs: this.#parts.delay.ms };
    const effects = this.#machine.step(input, moment);
    // As in the Go monitor, caches get no further requests unless a failure needs them.
    const needsProof = input.kind === 'retrying' || this.#machine.isUnsure;
    for (const effect of effects) this.#carryOut(effect, needsProof);
  }

  polled(
    { cache, family, poller, outcome, durationMs, monotonicMs, handshakeMs }: ParsedPoll,
    response: Response,
  ): void {
    const isUsable = outcome.kind === 'sample';
    const address = poller === 'health' ? this.known.caches.find(cache, family) : undefined;
    if (address !== undefined)
      this.#returned[
        isUsable && address.own?.result === 'failed' && !address.own.isConfirmed ? 'add' : 'delete'
      ](address);
    const finding =
      poller === 'health' && !this.#isLacking(cache, family) ? (isUsable ? ANSWER : FAILURE) : null;
    const poll = {
      cache,
      family,
      poller,
      response,
      durationMs,
      endMs: monotonicMs,
      handshakeMs,
      isUsable,
      showsReach: isUsable,
      finding,
    };
    this.run({ kind: 'polled', poll });
  }

  retried(cache: CacheName, family: Family): void {
    this.run({ kind: 'retrying', poll: { cache, family } });
    this.run({ kind: 'retried', poll: { cache, family } });
  }

  failureCounts(cache: CacheName, family: Family): boolean | null {
    const address = this.known.caches.find(cache, family);
    if (address !== undefined && this.#returned.has(address)) return false;
    if (address?.own?.result !== 'failed' || this.#isLacking(cache, family)) return null;
    // Routers must not keep the state of an old address.
    return address.own.isConfirmed || address.hasEnded;
  }

  hasWorked(cache: CacheName, sinceMs: number): boolean {
    const { caches, paths, network, config, self } = this.known;
    const observed = caches.get(cache);
    if (observed === undefined) return true;
    // A peer that restarts is back by then.
    const fromMs = sinceMs + twoReportsMs(config);
    const window = { fromMs, untilMs: monotonicNow(), silentMs: fromMs };
    return (
      observed.addresses.some(({ path }) => paths.hasReached(self, path)) &&
      network.worked(observed.cachegroup, window)
    );
  }

  hasAnswered(cache: CacheName, sinceMs: number): boolean {
    return this.known.caches.get(cache)?.addresses.some(({ answeredMs }) => answeredMs > sinceMs) === true;
  }

  mayShareFault(peer: string, cachegroup: CachegroupName, sinceMs: number): boolean {
    const { network, uplink, roster } = this.known;
    if (network.beyondMs >= sinceMs) return false;
    const group = this.#groupOf(peer);
    return (
      !uplink.isBeyond(group) && !roster.group(group).uplink.near?.includes(cachegroup) && network.needsProof
    );
  }

  remembered(cache: CacheName): Verdict | null {
    const observed = this.known.caches.get(cache);
    return observed === undefined ? null : this.known.memory.verdictOn(observed);
  }

  /** What peers learn of this monitor's place. */
  get uplink(): PeerUplink {
    const { caches, uplink, config } = this.known;
    const near = [...caches.byCachegroup.keys()].filter((one) => uplink.isNear(one));
    return {
      near,
      ...(config.uplink !== null && { name: config.uplink }),
      ...(this.follows && { lacks: this.follows }),
    };
  }

  /** Takes the answer of a peer. Its verdicts have no date, so they prove little. */
  peerAnswered(peer: MonitorName, answer: PeerAnswer, { sentMs, arrivedMs, handshakeMs }: PeerTimes): void {
    const { caches, uplink, network } = this.known;
    const group = this.#groupOf(peer);
    this.run({ kind: 'heard', monitors: [{ group, name: peer, sharesPaths: false }], timeMs: arrivedMs });
    this.run({ kind: 'responded', group, sentMs, arrivedMs, uplink: { ...answer.uplink, delayMs: 0 } });
    // The kernel answers a handshake, so it has no delay of the peer, and none of the work on a large answer.
    if (handshakeMs !== undefined) this.run({ kind: 'timed', group, durationMs: handshakeMs });
    const reached = [...caches.byCachegroup].filter(([, members]) =>
      members.some(
        ({ name, state }) => state.monitored.status === 'REPORTED' && answer.caches.get(name)?.isAvailable,
      ),
    );
    // A fault that has silenced this monitor's caches must not have silenced these too.
    const isSpared = (name: CachegroupName): boolean =>
      uplink.distanceOf(name) === null &&
      (uplink.isBeyond(group) || answer.uplink?.near.includes(name) === true);
    const isHidden = sentMs - network.respondedMs > this.noticeMs || reached.some(([name]) => isSpared(name));
    if (reached.length > 0) this.run({ kind: 'reached', timeMs: sentMs, isHidden });
  }

  askedBy(peer: MonitorName): void {
    this.run({ kind: 'group-asked', group: this.#groupOf(peer), timeMs: monotonicNow() });
  }

  #groupOf(peer: string): GroupName {
    const { groups, group } = this.known.config;
    return groups.entries().find(([, { members }]) => members.some((one) => one === peer))?.[0] ?? group;
  }

  /** With `both`, a family that the host lacks is down, as in the Go monitor. */
  #isLacking(cache: CacheName, family: Family): boolean {
    const { config, caches } = this.known;
    return family === config.missingFamily && caches.get(cache)?.families.length === 2;
  }

  #carryOut(effect: Effect, needsProof: boolean): void {
    const { polling, mode } = this.#parts;
    const { config, uplink } = this.known;
    if (effect.kind === 'log') this.#context.logs.for('poll')[effect.level](effect.text);
    else if (effect.kind === 'send-probe') this.#probe(effect.probe, needsProof);
    else if (effect.kind === 'poll-soon' && needsProof) polling.pollSoon(effect.cache, effect.family);
    else if (effect.kind === 'ask' && this.#machine.isUnsure) {
      const beyond = [...config.groups].flatMap(([name, { members }]) =>
        uplink.isBeyond(name) ? members : [],
      );
      mode.poller.pollEarly(new Set(beyond.map(groupName)));
    }
  }

  /** A probe that would only measure a distance becomes a new connection for the next regular poll. */
  #probe(probe: SentProbe, needsProof: boolean): void {
    const { polling, extraPolls } = this.#parts;
    if (needsProof)
      extraPolls.send({ ...probe, isProbe: true }, (poll) => this.run({ kind: 'probed', probe, poll }));
    else if (this.known.uplink.needsHandshake(probe.cachegroup) !== null) polling.reconnect(probe.cache);
  }
}
