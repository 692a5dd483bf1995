import type { CacheName } from '../../common/ids.ts';
import { monotonicNow } from '../../common/monotonic-clock.ts';
import type { Timers } from '../../common/timers.ts';
import { finish, mapOf, setOf, type Work } from '../../common/work.ts';
import { Backlog } from './backlog.ts';
import { BatchedTimers } from './batched-timers.ts';
import type { ConnectionOptions } from './cache-connection.ts';
import type { FetchOutcome } from './exchange.ts';
import { EventLoopStalls } from './hold-ups.ts';
import type { MissReason, TurnObserver } from './poll-counters.ts';
import { type PollTarget, type Probe, sameTarget } from './poll-targets.ts';
import { hostNamesOf } from './redirect.ts';
import { RepeatingConnection } from './repeating-connection.ts';
import { Schedule } from './schedule.ts';

/** A poll that has ended. Its answer is not parsed yet. */
export interface PollResult {
  readonly target: PollTarget;
  readonly probe: Probe;
  /** ms since the epoch. */
  readonly endMs: number;
  /** The same moment on the steady clock. */
  readonly monotonicMs: number;
  /** ms, without the time in which this process was held up. */
  readonly durationMs: number;
  /** ms in which this process was held up meanwhile: the answer may have waited this long. */
  readonly stalledMs: number;
  readonly outcome: FetchOutcome;
}

export interface PollerOptions {
  readonly userAgent: string;
  /** Gives two monitors different times for their turns. */
  readonly seed: string;
  /** The longest time whose polls are sent together, in ms; absent: 10. */
  readonly slotMs?: number;
  /** How many new caches may have their first poll in 10 ms. The others wait. */
  readonly welcomes: number;
  /** If it returns a promise, the poll counts as running until that is settled. */
  readonly onResult: (result: PollResult) => unknown;
  /** Is called for every turn; for metrics. */
  readonly turns?: TurnObserver;
  /** Whether a refusal counts only if it comes twice, half of the poll's timeout apart; absent: never. */
  readonly doubtsRefusals?: () => boolean;
  /** See `ConnectionOptions`. */
  readonly secureContext?: ConnectionOptions['secureContext'];
  /** For turns, timeouts and durations; absent: the system's. */
  readonly timers?: Timers;
}

/** How all caches are polled; a change restarts every loop (reference 3.2). */
export interface PollOptions {
  /** ms. */
  readonly intervalMs: number;
  readonly keepAlive: boolean;
  readonly accept: string;
  readonly maxBodyBytes: number;
}

interface PolledTarget {
  target: PollTarget;
  /** By the number of the probe, each created with its first poll; null: none, as usual without keep-alive */
  connections: (RepeatingConnection | undefined)[] | null;
  turn: number;
  running: boolean;
  /** Turns that were missed since the running poll began. */
  passed: number;
  /** Its turns are skipped until then, by the clock of the timers; 0: they are not. */
  pausedUntilMs: number;
}

/** For a cache that is polled less often, a kept connection costs more memory than a new one costs time. */
const LONGEST_KEPT_MS = 60_000;

/** Parsing an answer up to this size takes two ms at worst. */
export const SMALL_BYTES = 16_384;

/**
 * The results of all pollers, in the order of their arrival. All sockets are read first: then a burst of answers
 * cannot block the event loop, and handling them together costs less. A cache has one result here per poller.
 */
const results = new Backlog();

const noopAnswer: FetchOutcome = { kind: 'answer', body: Buffer.alloc(0), contentType: '' };

/** Polls every target once an interval, over its own kept connection. The families of a cache take turns. */
export class CachePoller {
  readonly #options: PollerOptions;
  readonly #timers: Timers;
  readonly #polled = new Map<string, PolledTarget>();
  readonly #holdUps: EventLoopStalls;
  #manner: PollOptions | null = null;
  #schedule: Schedule | null = null;

  constructor(options: PollerOptions) {
    this.#options = options;
    this.#timers = options.timers ?? new BatchedTimers();
    this.#holdUps = new EventLoopStalls(this.#timers);
  }

  /** Polls these targets from now on. Targets that did not change keep their connections and their turns. */
  apply(targets: readonly PollTarget[], manner: PollOptions): void {
    finish(this.applyInSteps(targets, manner));
  }

  *applyInSteps(targets: readonly PollTarget[], manner: PollOptions): Work {
    const known = yield* setOf(this.#polled.keys(), (name) => name);
    const wanted = yield* mapOf(targets, (target) => [target.cache as string, target]);
    const isSameManner = this.#manner !== null && sameManner(this.#manner, manner);
    for (const [name, polled] of this.#polled) {
      yield;
      const target = wanted.get(name);
      if (isSameManner && target !== undefined && sameTarget(target, polled.target)) polled.target = target;
      else this.#drop(name);
    }
    const schedule = (isSameManner ? this.#schedule : null) ?? this.#newSchedule(manner);
    for (const [name, target] of wanted) {
      yield;
      if (this.#polled.has(name)) continue;
      this.#polled.set(name, {
        target,
        connections: null,
        turn: 0,
        running: false,
        passed: 0,
        pausedUntilMs: 0,
      });
      // At the start, the network may not be ready. And a cache that was polled until now would get rates
      // over too short a time.
      if (known.size === 0 || known.has(name)) schedule.add(name);
      else schedule.welcome(name);
    }
  }

  /** Skips the turns of a cache for this long. They count neither as due nor as missed. */
  pause(cache: CacheName, pauseMs: number): void {
    const polled = this.#polled.get(cache);
    if (polled !== undefined) polled.pausedUntilMs = this.#timers.now() + pauseMs;
  }

  stop(): void {
    this.#schedule?.stop();
    this.#holdUps.stop();
    this.#schedule = null;
    this.#manner = null;
    for (const polled of this.#polled.values()) hangUp(polled);
    this.#polled.clear();
  }

  /** Polls a cache before its regular turn, as soon as there is room. */
  hasten(cache: CacheName): void {
    if (this.#polled.has(cache)) this.#schedule?.welcome(cache);
  }

  /** Caches that are polled. */
  get names(): Iterable<CacheName> {
    return [...this.#polled.values()].map(({ target }) => target.cache);
  }

  /** Whether any poll is under way. */
  get isPolling(): boolean {
    for (const { running } of this.#polled.values()) if (running) return true;
    return false;
  }

  #newSchedule(manner: PollOptions): Schedule {
    this.stop();
    const { seed, slotMs = 10, welcomes, turns, timers } = this.#options;
    const schedule = new Schedule({
      intervalMs: manner.intervalMs,
      // Short intervals need enough slots to spread the polls.
      slotMs: Math.min(slotMs, Math.max(10, manner.intervalMs / 30)),
      seed,
      welcomes,
      onTurn: (name, lateMs) => this.#poll(name, lateMs),
      onLost: (count) => turns?.missed(count, 'stalled'),
      ...(timers === undefined ? {} : { timers }),
    });
    schedule.start();
    this.#holdUps.start();
    this.#manner = manner;
    this.#schedule = schedule;
    return schedule;
  }

  #connect(target: PollTarget, url: string, manner: PollOptions): RepeatingConnection {
    return new RepeatingConnection({
      url,
      fqdn: target.fqdn,
      accept: manner.accept,
      userAgent: this.#options.userAgent,
      timeoutMs: target.timeoutMs,
      maxBodyBytes: manner.maxBodyBytes,
      keepAlive: keepsConnections(target, manner),
      idleMs: Math.max(60_000, manner.intervalMs * target.probes.length * 2),
      doubtsRefusals: this.#options.doubtsRefusals ?? (() => false),
      secureContext: this.#options.secureContext,
      timers: this.#timers,
      hostNames: () => hostNamesOf(target),
    });
  }

  #drop(name: string): void {
    const polled = this.#polled.get(name);
    if (polled === undefined) return;
    hangUp(polled);
    this.#schedule?.remove(name);
    this.#polled.delete(name);
  }

  /** A cache whose last poll is still running misses its turn: reference 3.2. */
  #poll(name: string, lateMs: number): void {
    const polled = this.#polled.get(name);
    if (polled === undefined) return;
    const { turns } = this.#options;
    if (polled.running) {
      polled.passed++;
      return;
    }
    if (polled.pausedUntilMs > 0 && this.#timers.now() < polled.pausedUntilMs) return;
    turns?.taken(lateMs);
    const { probes } = polled.target;
    this.#ask(polled, polled.turn++ % probes.length);
  }

  #ask(polled: PolledTarget, number: number): void {
    const probe = polled.target.probes[number];
    const manner = this.#manner;
    if (probe === undefined || manner === null) return;
    polled.running = true;
    const startMs = this.#timers.now();
    const heldUpBeforeMs = this.#holdUps.totalAt(startMs);
    const done = (outcome: FetchOutcome): void => {
      const nowMs = this.#timers.now();
      const stalledMs = this.#holdUps.totalAt(nowMs) - heldUpBeforeMs;
      const durationMs = Math.max(0, nowMs - startMs - stalledMs);
      const { target } = polled;
      if (!keepsConnections(target, manner)) hangUp(polled);
      this.#end(polled, outcome.kind === 'answer' ? 'slow' : 'failing');
      const result = {
        target,
        probe,
        endMs: Date.now(),
        monotonicMs: monotonicNow(),
        durationMs,
        stalledMs,
        outcome,
      };
      polled.running = true;
      // A large body must count against the budget of all bodies again at once.
      if (outcome.kind === 'answer' && outcome.body.length > SMALL_BYTES) this.#report(polled, result);
      else results.add(() => this.#report(polled, result));
    };
    if (probe.kind === 'noop') {
      done(noopAnswer);
      return;
    }
    polled.connections ??= [];
    const connection = polled.connections[number] ?? this.#connect(polled.target, probe.url, manner);
    polled.connections[number] = connection;
    connection.fetch(done);
  }

  /** Passes on a result, unless its target was removed or changed meanwhile. */
  #report(polled: PolledTarget, result: PollResult): void {
    if (this.#polled.get(result.target.cache) !== polled) return;
    this.#end(polled, 'stalled');
    const taking = this.#options.onResult(result);
    if (!(taking instanceof Promise)) return;
    polled.running = true;
    void taking.finally(() => this.#end(polled, 'slow'));
  }

  #end(polled: PolledTarget, reason: MissReason): void {
    polled.running = false;
    if (polled.passed > 0) this.#options.turns?.missed(polled.passed, reason);
    polled.passed = 0;
  }
}

function hangUp(polled: PolledTarget): void {
  for (const connection of polled.connections ?? []) connection?.close();
  polled.connections = null;
}

/** Each address of a cache has its turn only once in as many intervals as there are probes. */
const keepsConnections = ({ probes }: PollTarget, { keepAlive, intervalMs }: PollOptions): boolean =>
  keepAlive && intervalMs * probes.length <= LONGEST_KEPT_MS;

const sameManner = (a: PollOptions, b: PollOptions): boolean =>
  a.intervalMs === b.intervalMs &&
  a.keepAlive === b.keepAlive &&
  a.accept === b.accept &&
  a.maxBodyBytes === b.maxBodyBytes;
