import type { CachegroupName, CacheName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import { monotonicNow, type Timers } from '../../common/time.ts';
import type { ConnectionOptions } from './cache-connection.ts';
import { Backlog, BatchedTimers, EventLoopStalls } from './event-loop.ts';
import { attemptStartMs, type FetchOutcome } from './exchange.ts';
import { FAILURE_CLASSES, type FailureClass } from './fetch-failure.ts';
import { PollLoop } from './poll-loop.ts';
import { type PollTarget, type Probe, sameTarget } from './poll-targets.ts';
import { aliasesOf } from './redirect.ts';
import { RetryingConnection } from './retrying-connection.ts';

/** A finished poll. Its response is not parsed yet. */
export interface PollResult {
  readonly target: PollTarget;
  readonly probe: Probe;
  /** Wall-clock time, in ms since the epoch. */
  readonly endMs: number;
  /** The same moment on the monotonic clock. */
  readonly monotonicMs: number;
  /** Excludes `stalledMs`, and the failed attempt before a successful retry. */
  readonly durationMs: number;
  /** Time for which the event loop was stalled during the poll. The response may have waited this long. */
  readonly stalledMs: number;
  readonly outcome: FetchOutcome;
}

export interface PollerOptions {
  readonly userAgent: string;
  /** Shifts the schedule, so that two monitors poll a cache at different times. */
  readonly seed: string;
  /** Polls that are due within this time may be sent together. Defaults to 10. */
  readonly slotMs?: number;
  /** Maximum number of early polls per 10 ms, such as the first polls of new caches. The others wait. */
  readonly maxEarlyPolls: number;
  /** If it returns a promise, the poll counts as running until the promise settles. */
  readonly onResult: (result: PollResult) => unknown;
  /** Counts the turns for the metrics. */
  readonly turns?: TurnObserver;
  /** Returns true if a refusal counts only when it happens twice, half the timeout apart. Defaults to false. */
  readonly retriesRefusals?: () => boolean;
  readonly secureContext?: ConnectionOptions['secureContext'];
  /** Drives turns, timeouts and durations. Defaults to the system timers. */
  readonly timers?: Timers;
}

/** Applies to all caches. As in the Go monitor, a change restarts all polling. */
export interface PollOptions {
  readonly intervalMs: number;
  readonly keepAlive: boolean;
  readonly accept: string;
  readonly maxBodyBytes: number;
}

interface PolledTarget {
  target: PollTarget;
  /** One per probe, created by its first poll. Null while there are none, which is usual without keep-alive. */
  connections: (RetryingConnection | undefined)[] | null;
  turn: number;
  running: boolean;
  /** Turns missed since the running poll started. */
  missedTurns: number;
  /** Turns are skipped until this time on the clock of the timers; 0 if not paused. */
  pausedUntilMs: number;
}

/** A connection that is used less often costs more in memory than it saves in time. */
const MAX_KEEP_ALIVE_INTERVAL_MS = 60_000;

/** Parsing a response up to this size takes 2 ms at worst. */
export const SMALL_BYTES = 16_384;

/**
 * The results of all pollers in order of arrival, at most one per cache and poller. They are handled after all
 * sockets are read: a burst of responses then cannot block the event loop, and a batch costs less CPU.
 */
const results = new Backlog();

const noopOutcome: FetchOutcome = { kind: 'answer', body: Buffer.alloc(0), contentType: '' };

/** Polls each cache once per interval over its own kept-alive connection, alternating between IPv4 and IPv6. */
export class CachePoller {
  readonly #options: PollerOptions;
  readonly #timers: Timers;
  readonly #stalls: EventLoopStalls;
  readonly #loop: PollLoop<PollTarget, PollOptions, PolledTarget>;

  constructor(options: PollerOptions) {
    const { seed, slotMs = 10, maxEarlyPolls: maxEarlyTurns, turns, timers } = options;
    this.#options = options;
    this.#timers = timers ?? new BatchedTimers();
    this.#stalls = new EventLoopStalls(this.#timers);
    this.#loop = new PollLoop<PollTarget, PollOptions, PolledTarget>({
      nameOf: (target) => target.cache,
      isSame: sameTarget,
      open: (target) => ({
        target,
        connections: null,
        turn: 0,
        running: false,
        missedTurns: 0,
        pausedUntilMs: 0,
      }),
      close: closeConnections,
      onTurn: (polled, lateMs) => this.#onTurn(polled, lateMs),
      scheduleOptions: ({ intervalMs }) => ({
        seed,
        // Short intervals need enough slots to spread the polls.
        slotMs: Math.min(slotMs, Math.max(10, intervalMs / 30)),
        maxEarlyTurns,
        onLost: (count) => turns?.missed(count, 'stalled'),
        ...(timers === undefined ? {} : { timers }),
      }),
      onStart: () => this.#stalls.start(),
    });
  }

  /** Polls these targets from now on. Unchanged targets keep their connections and their slots. */
  apply(targets: readonly PollTarget[], options: PollOptions): void {
    this.#loop.apply(targets, options);
  }

  /** Skips the turns of a cache for this long. They count neither as due nor as missed. */
  pause(cache: CacheName, pauseMs: number): void {
    const polled = this.#loop.states.get(cache);
    if (polled !== undefined) polled.pausedUntilMs = this.#timers.now() + pauseMs;
  }

  /** Makes the next polls of a cache use new connections. */
  reconnect(cache: CacheName): void {
    for (const connection of this.#loop.states.get(cache)?.connections ?? []) connection?.reconnect();
  }

  /** Polls a cache before its regular turn, as soon as there is room. */
  pollSoon(cache: CacheName): void {
    this.#loop.pollSoon(cache);
  }

  stop(): void {
    this.#loop.stop();
    this.#stalls.stop();
  }

  /** The names of the polled caches. */
  get names(): Iterable<CacheName> {
    return [...this.#loop.states.values()].map(({ target }) => target.cache);
  }

  /** True while any poll is running. */
  get isPolling(): boolean {
    for (const { running } of this.#loop.states.values()) if (running) return true;
    return false;
  }

  /** As in the Go monitor, a cache misses its turn if its previous poll is still running. */
  #onTurn(polled: PolledTarget, lateMs: number): void {
    if (polled.running) {
      polled.missedTurns++;
      return;
    }
    if (polled.pausedUntilMs > 0 && this.#timers.now() < polled.pausedUntilMs) return;
    this.#options.turns?.started(lateMs);
    this.#poll(polled, polled.turn++ % polled.target.probes.length);
  }

  #poll(polled: PolledTarget, probeIndex: number): void {
    const probe = polled.target.probes[probeIndex];
    const { options } = this.#loop;
    if (probe === undefined || options === null) return;
    polled.running = true;
    const startMs = this.#timers.now();
    const stalledBeforeMs = this.#stalls.totalAt(startMs);
    const done = (outcome: FetchOutcome): void => {
      const nowMs = this.#timers.now();
      const stalledMs = this.#stalls.totalAt(nowMs) - stalledBeforeMs;
      const durationMs = Math.max(0, nowMs - attemptStartMs(outcome, startMs) - stalledMs);
      const { target } = polled;
      if (!keepsConnections(target, options)) closeConnections(polled);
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
      // A large body skips the backlog, where it would not count against the body budget.
      if (outcome.kind === 'answer' && outcome.body.length > SMALL_BYTES) this.#report(polled, result);
      else results.add(() => this.#report(polled, result));
    };
    if (probe.kind === 'noop') {
      done(noopOutcome);
      return;
    }
    polled.connections ??= [];
    const connection = polled.connections[probeIndex] ?? this.#connect(polled.target, probe.url, options);
    polled.connections[probeIndex] = connection;
    connection.fetch(done);
  }

  #connect(target: PollTarget, url: string, options: PollOptions): RetryingConnection {
    return new RetryingConnection({
      url,
      fqdn: target.fqdn,
      authorization: target.authorization,
      accept: options.accept,
      userAgent: this.#options.userAgent,
      timeoutMs: target.timeoutMs,
      maxBodyBytes: options.maxBodyBytes,
      keepAlive: keepsConnections(target, options),
      idleMs: Math.max(60_000, options.intervalMs * target.probes.length * 2),
      retriesRefusals: this.#options.retriesRefusals ?? (() => false),
      secureContext: this.#options.secureContext,
      timers: this.#timers,
      aliases: () => aliasesOf(target),
    });
  }

  /** Passes a result on, unless its target has been removed or changed in the meantime. */
  #report(polled: PolledTarget, result: PollResult): void {
    if (this.#loop.states.get(result.target.cache) !== polled) return;
    this.#end(polled, 'stalled');
    const handling = this.#options.onResult(result);
    if (!(handling instanceof Promise)) return;
    polled.running = true;
    void handling.finally(() => this.#end(polled, 'slow'));
  }

  #end(polled: PolledTarget, reason: MissReason): void {
    polled.running = false;
    if (polled.missedTurns > 0) this.#options.turns?.missed(polled.missedTurns, reason);
    polled.missedTurns = 0;
  }
}

function closeConnections(polled: PolledTarget): void {
  for (const connection of polled.connections ?? []) connection?.close();
  polled.connections = null;
}

/** The probes of a cache alternate, so each connection is used only once in `probes.length` intervals. */
const keepsConnections = ({ probes }: PollTarget, { keepAlive, intervalMs }: PollOptions): boolean =>
  keepAlive && intervalMs * probes.length <= MAX_KEEP_ALIVE_INTERVAL_MS;

/** The reason for a failed poll. `parse` means that the response could not be parsed. */
export type PollFailure = FailureClass | 'parse';

export const POLL_FAILURES: readonly PollFailure[] = [...FAILURE_CLASSES, 'parse'];

/** Seconds. Normal polls take milliseconds; failing ones end at their timeout, 2 s by default. */
const DURATION_BOUNDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** Seconds. Polls start in slots of 10 ms. */
const LATENESS_BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** The polls of one cachegroup's caches. */
export interface CachegroupCounters {
  /** Durations of all finished polls in seconds, including failed ones. */
  readonly durations: Histogram;
  readonly failures: Map<PollFailure, number>;
}

/**
 * The reason for a missed turn. `stalled`: the event loop stalled for more than an interval. `slow`: the
 * previous poll was still running, and later succeeded. `failing`: it was still running, and later failed.
 */
export type MissReason = 'stalled' | 'slow' | 'failing';

/** Receives the started and missed turns of a poller. */
export interface TurnObserver {
  /** A poll started, `lateMs` behind schedule. */
  started(lateMs: number): void;
  /** Turns that were missed because of a running poll are reported when that poll ends. */
  missed(count: number, reason: MissReason): void;
}

/** Counts the polls of one poller since the process started. Costs the same for any number of caches. */
export class PollCounters implements TurnObserver {
  due = 0;
  readonly missedTurns: Record<MissReason, number> = { stalled: 0, slow: 0, failing: 0 };
  /** Seconds. */
  readonly lateness = new Histogram(LATENESS_BOUNDS);
  readonly #byCachegroup = new Map<CachegroupName, CachegroupCounters>();

  started(lateMs: number): void {
    this.due++;
    this.lateness.observe(Math.max(0, lateMs) / 1000);
  }

  missed(count: number, reason: MissReason): void {
    this.due += count;
    this.missedTurns[reason] += count;
  }

  /** Counts a finished poll. `failure` is null if its response was parsed. */
  ended(cachegroup: CachegroupName, durationMs: number, failure: PollFailure | null): void {
    const counters = this.#countersOf(cachegroup);
    counters.durations.observe(durationMs / 1000);
    if (failure !== null) counters.failures.set(failure, (counters.failures.get(failure) ?? 0) + 1);
  }

  /** Keeps only these cachegroups, so that names from old snapshots do not pile up. */
  retain(cachegroups: ReadonlySet<CachegroupName>): void {
    keepOnly(this.#byCachegroup, cachegroups);
    // Each starts at 0, so that its first failure shows as an increase.
    for (const name of cachegroups) this.#countersOf(name);
  }

  get cachegroups(): ReadonlyMap<CachegroupName, CachegroupCounters> {
    return this.#byCachegroup;
  }

  #countersOf(cachegroup: CachegroupName): CachegroupCounters {
    let counters = this.#byCachegroup.get(cachegroup);
    if (counters === undefined) {
      counters = { durations: new Histogram(DURATION_BOUNDS), failures: new Map() };
      this.#byCachegroup.set(cachegroup, counters);
    }
    return counters;
  }
}

/** A histogram of plain numbers: an observation costs only a short loop over the bounds. */
export class Histogram {
  /** Upper bounds, ascending. */
  readonly bounds: readonly number[];
  sum = 0;
  /** One count per bound, and a last one for the values above all bounds. */
  readonly #counts: Float64Array;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.#counts = new Float64Array(bounds.length + 1);
  }

  observe(value: number): void {
    let bucket = 0;
    while (bucket < this.bounds.length && value > (this.bounds[bucket] ?? 0)) bucket++;
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.sum += value;
  }

  /** Returns Prometheus buckets: the number of values up to each bound, then the total. */
  cumulative(): number[] {
    let total = 0;
    return Array.from(this.#counts, (count) => {
      total += count;
      return total;
    });
  }

  get count(): number {
    return this.#counts.reduce((total, count) => total + count, 0);
  }
}
