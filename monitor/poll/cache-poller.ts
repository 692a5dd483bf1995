import type { CacheName } from '../../common/ids.ts';
import type { PathTime } from '../../common/path-time.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { monotonicNow, type Timers } from '../../common/time.ts';
import { Backlog } from './backlog.ts';
import { BatchedTimers } from './batched-timers.ts';
import type { ConnectionOptions } from './cache-connection.ts';
import { EventLoopStalls } from './event-loop-stalls.ts';
import { durationOf, type FetchOutcome, waitedMs } from './fetch-outcome.ts';
import type { GzipGuard } from './gzip-guard.ts';
import type { MissReason, TickObserver } from './poll-counters.ts';
import { PollLoop } from './poll-loop.ts';
import { type PollTarget, type Probe, sameTarget } from './poll-targets.ts';
import { connectProbe, type ProbeConnection } from './probe-connection.ts';
import { type FollowUp, WantedPolls } from './wanted-polls.ts';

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
  /** The response may have waited this long: for a stalled event loop, or for the service URL. */
  readonly stalledMs: number;
  readonly outcome: FetchOutcome;
  /** True if the cache has closed a connection, and was polled early for that. */
  readonly followsClose?: boolean;
}

/** The result of a poll that ends now. */
export class FinishedPoll implements PollResult {
  readonly endMs = Date.now();
  readonly monotonicMs = monotonicNow();
  readonly target: PollTarget;
  readonly probe: Probe;
  readonly outcome: FetchOutcome;
  readonly durationMs: number;
  readonly stalledMs: number;
  followsClose = false;

  /** @param stalledMs the event loop's stalls from `startMs` to `nowMs`, which are on the clock of the timers */
  constructor(
    target: PollTarget,
    probe: Probe,
    outcome: FetchOutcome,
    startMs: number,
    nowMs: number,
    stalledMs: number,
  ) {
    this.target = target;
    this.probe = probe;
    this.outcome = outcome;
    this.stalledMs = Math.max(stalledMs, waitedMs(outcome));
    this.durationMs = durationOf(outcome, startMs, nowMs, this.stalledMs);
  }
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
  /** Counts the ticks for the metrics. */
  readonly ticks?: TickObserver;
  /** Called when a cache closes a connection as it does in a crash. Returns true if it should be polled early. */
  readonly onClose?: ((cache: CacheName) => boolean) | undefined;
  /** As in `RetryingConnectionOptions`. Defaults to false. */
  readonly retriesErrors?: (cache: CacheName, family: Family) => boolean;
  /** Called when a poll has had no response for half its timeout, and is sent again. */
  readonly onRetry?: ((cache: CacheName, family: Family) => void) | undefined;
  /** Returns the path to a far cache. */
  readonly pathTo?: (cache: CacheName) => PathTime | undefined;
  readonly secureContext?: ConnectionOptions['secureContext'];
  readonly delay?: ConnectionOptions['delay'];
  readonly gzip?: GzipGuard;
  /** Drives ticks, timeouts and durations. Defaults to the system timers. */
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
  connections: (ProbeConnection | undefined)[] | null;
  tick: number;
  running: boolean;
  /** Ticks missed since the running poll started. */
  missedTicks: number;
  /** Null until its first early poll. */
  wanted: WantedPolls | null;
  /** True from a closed connection until the poll for it. */
  hasClosed: boolean;
  /** Closed connections are ignored until this time on the clock of the timers. */
  ignoresClosesUntilMs: number;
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

/**
 * Polls each cache once per interval over its own kept-alive connection, alternating between IPv4 and IPv6. It also
 * sends all early polls, and remembers each request for one until then.
 */
export class CachePoller {
  readonly #options: PollerOptions;
  readonly #timers: Timers;
  readonly #stalls: EventLoopStalls;
  readonly #loop: PollLoop<PollTarget, PollOptions, PolledTarget>;

  constructor(options: PollerOptions) {
    const { seed, slotMs = 10, maxEarlyPolls: maxEarlyTicks, ticks, timers } = options;
    this.#options = options;
    this.#timers = timers ?? new BatchedTimers();
    this.#stalls = new EventLoopStalls(this.#timers);
    this.#loop = new PollLoop<PollTarget, PollOptions, PolledTarget>({
      nameOf: (target) => target.cache,
      isSame: sameTarget,
      open: (target) => ({
        target,
        connections: null,
        tick: 0,
        running: false,
        missedTicks: 0,
        wanted: null,
        hasClosed: false,
        ignoresClosesUntilMs: 0,
      }),
      close: (polled) => {
        polled.wanted?.follow(null);
        closeConnections(polled);
      },
      onTick: (polled, lateMs) => this.#onTick(polled, lateMs),
      scheduleOptions: ({ intervalMs }) => ({
        seed,
        // Short intervals need enough slots to spread the polls.
        slotMs: Math.min(slotMs, Math.max(10, intervalMs / 30)),
        maxEarlyTicks,
        onLost: (count) => ticks?.missed(count, 'stalled'),
        ...(timers === undefined ? {} : { timers }),
      }),
      onStart: () => this.#stalls.start(),
    });
  }

  /** Polls these targets from now on. Unchanged targets keep their connections and their slots. */
  apply(targets: readonly PollTarget[], options: PollOptions): void {
    this.#loop.apply(targets, options);
  }

  /** Stops the polls of one cache. */
  drop(cache: CacheName): void {
    this.#loop.remove(cache);
  }

  /** Makes the next polls of a cache use new connections. */
  reconnect(cache: CacheName): void {
    for (const connection of this.#loop.states.get(cache)?.connections ?? []) connection?.reconnect();
  }

  /** Like `reconnect`, for the service URL. */
  reconnectService(cache: CacheName): void {
    for (const connection of this.#loop.states.get(cache)?.connections ?? [])
      connection?.reconnectService?.();
  }

  /** Polls a cache before its regular tick, once a running poll has ended. Without a family, it takes the next one. */
  pollSoon(cache: CacheName, family: Family | null = null): void {
    const polled = this.#loop.states.get(cache);
    if (polled === undefined) return;
    this.#wantedOf(polled).add(family);
    this.#sendWanted(polled);
  }

  /** Sets the poll that follows a cache's latest result, or none. */
  follow(cache: CacheName, next: FollowUp | null): void {
    const polled = this.#loop.states.get(cache);
    if (polled !== undefined && (next ?? polled.wanted) !== null) this.#wantedOf(polled).follow(next);
  }

  /** An early poll normally replaces a regular one within half an interval. This keeps the next regular poll. */
  keepRegularPoll(cache: CacheName): void {
    this.#loop.keepTick(cache);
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

  /** As in the Go monitor, a cache misses its tick if its previous poll is still running. */
  #onTick(polled: PolledTarget, lateMs: number): void {
    if (polled.running) {
      polled.missedTicks++;
      return;
    }
    this.#options.ticks?.started(lateMs);
    const wanted = polled.wanted?.take() ?? null;
    const index = wanted === null ? -1 : polled.target.probes.findIndex(({ family }) => family === wanted);
    if (index >= 0) polled.tick = index;
    this.#poll(polled, polled.tick++ % polled.target.probes.length);
  }

  #poll(polled: PolledTarget, probeIndex: number): void {
    const probe = polled.target.probes[probeIndex];
    const { options } = this.#loop;
    if (probe === undefined || options === null) return;
    const followsClose = polled.hasClosed;
    polled.hasClosed = false;
    polled.running = true;
    const startMs = this.#timers.now();
    const stalledBeforeMs = this.#stalls.totalAt(startMs);
    const done = (outcome: FetchOutcome): void => {
      const nowMs = this.#timers.now();
      const stalledMs = this.#stalls.totalAt(nowMs) - stalledBeforeMs;
      const { target } = polled;
      if (!keepsConnections(target, options)) closeConnections(polled);
      this.#countMissed(polled, outcome.kind === 'answer' ? 'slow' : 'failing');
      const result = new FinishedPoll(target, probe, outcome, startMs, nowMs, stalledMs);
      result.followsClose = followsClose;
      // A large body skips the backlog, where it would not count against the body budget.
      if (outcome.kind === 'answer' && outcome.body.length > SMALL_BYTES) this.#report(polled, result);
      else results.add(() => this.#report(polled, result));
    };
    // An array that grows would reserve 17 elements.
    polled.connections ??= polled.target.probes.map(() => undefined);
    const connection = polled.connections[probeIndex] ?? this.#connect(polled, probe, options);
    polled.connections[probeIndex] = connection;
    connection.fetch(done);
  }

  /** A crash closes the connections of both URLs and both IP families, and one poll is enough for all. */
  #onClose(polled: PolledTarget, family: Family, intervalMs: number): void {
    const nowMs = this.#timers.now();
    if (polled.running || nowMs < polled.ignoresClosesUntilMs) return;
    if (!this.#options.onClose?.(polled.target.cache)) return;
    polled.ignoresClosesUntilMs = nowMs + intervalMs;
    polled.hasClosed = true;
    this.pollSoon(polled.target.cache, family);
  }

  #connect(polled: PolledTarget, probe: Probe, options: PollOptions): ProbeConnection {
    const { onRetry, retriesErrors, onClose } = this.#options;
    const { target } = polled;
    const { family } = probe;
    const { intervalMs } = options;
    const keepAlive = keepsConnections(target, options);
    const roundMs = intervalMs * target.probes.length;
    return connectProbe(target, probe, {
      accept: options.accept,
      userAgent: this.#options.userAgent,
      path: target.isFar && this.#options.pathTo?.(target.cache),
      maxBodyBytes: options.maxBodyBytes,
      keepAlive,
      idleMs: Math.max(60_000, 2 * roundMs),
      hints:
        onClose && keepAlive
          ? { intervalMs, roundMs, onHint: () => this.#onClose(polled, family, intervalMs) }
          : undefined,
      retriesErrors: () => retriesErrors?.(target.cache, family) ?? false,
      onRetry: onRetry && (() => onRetry(target.cache, family)),
      secureContext: this.#options.secureContext,
      gzip: this.#options.gzip,
      delay: this.#options.delay,
      timers: this.#timers,
      stalls: this.#stalls,
    });
  }

  /** Passes a result on, unless its target has been removed or changed in the meantime. */
  #report(polled: PolledTarget, result: PollResult): void {
    if (this.#loop.states.get(result.target.cache) !== polled) return;
    this.#countMissed(polled, 'stalled');
    const handling = this.#options.onResult(result);
    if (handling instanceof Promise) void handling.finally(() => this.#end(polled));
    else this.#end(polled);
  }

  #end(polled: PolledTarget): void {
    polled.running = false;
    this.#countMissed(polled, 'slow');
    this.#sendWanted(polled);
  }

  #wantedOf(polled: PolledTarget): WantedPolls {
    polled.wanted ??= new WantedPolls(this.#timers, () => this.#sendWanted(polled));
    return polled.wanted;
  }

  /** The early tick of a running poll would be lost, and cancel the next regular one. */
  #sendWanted({ running, wanted, target }: PolledTarget): void {
    if (!running && wanted?.isDue) this.#loop.pollSoon(target.cache);
  }

  #countMissed(polled: PolledTarget, reason: MissReason): void {
    if (polled.missedTicks > 0) this.#options.ticks?.missed(polled.missedTicks, reason);
    polled.missedTicks = 0;
  }
}

function closeConnections(polled: PolledTarget): void {
  for (const connection of polled.connections ?? []) connection?.close();
  polled.connections = null;
}

/** The probes of a cache alternate, so each connection is used only once in `probes.length` intervals. */
const keepsConnections = ({ probes }: PollTarget, { keepAlive, intervalMs }: PollOptions): boolean =>
  keepAlive && intervalMs * probes.length <= MAX_KEEP_ALIVE_INTERVAL_MS;
