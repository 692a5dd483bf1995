import { Backoff } from '../backoff.ts';
import { type Log, LogThrottle, messageOf } from '../log.ts';
import { type Clock, monotonicClock } from '../time.ts';
import type { KubeApi } from './api.ts';
import { AbandonedError, ApiError, isExpired, UnreadableError } from './api-error.ts';
import { ChangeDelivery, type ChangeHandler } from './change-delivery.ts';
import type { Selection } from './encoding.ts';
import type { KubeList, KubeObject, ResourceKind, Stored, WatchEvent } from './objects.ts';
import { type Change, type Indexers, Store } from './store.ts';

export interface ReflectorOptions<T extends KubeObject> {
  readonly api: KubeApi;
  readonly resource: ResourceKind<T>;
  /**
   * Selects the objects; `fieldSelector: 'metadata.name=…'` selects one. Without a namespace, it covers the
   * cluster.
   */
  readonly selection: Selection & { readonly namespace?: string };
  readonly onChange: ChangeHandler<T>;
  readonly log: Log;
  readonly indexers?: Indexers<T>;
  readonly observer?: ReflectorObserver;
  readonly timing?: Partial<ReflectorTiming>;
  readonly clock?: Clock;
  /** Uniform in [0, 1). */
  readonly random?: () => number;
}

/** Receives events for the metrics. */
export interface ReflectorObserver {
  listed?(kind: string, objects: number): void;
  watched?(kind: string): void;
  failed?(kind: string, during: 'list' | 'watch'): void;
}

export interface ReflectorTiming {
  readonly pageSize: number;
  /**
   * The server ends a watch after a random one to two times this long, so that watches do not all end
   * together.
   */
  readonly watchSeconds: number;
  /**
   * A watch that is silent for longer is dead. It must exceed twice `watchSeconds`, so that the regular end
   * of a watch proves that the connection works. Not every API server sends bookmarks when nothing changes.
   */
  readonly idleMs: number;
  /** If the last list is older than this when a watch ends, we relist in case the watch missed something. */
  readonly relistMs: number;
  readonly backoffFirstMs: number;
  readonly backoffMaxMs: number;
}

const TIMING: ReflectorTiming = {
  pageSize: 500,
  watchSeconds: 60,
  idleMs: 150_000,
  relistMs: 15 * 60_000,
  backoffFirstMs: 500,
  backoffMaxMs: 30_000,
};

/** A watch that ends sooner without an event counts as a failure, so that we back off instead of looping. */
const MIN_QUIET_WATCH_MS = 1000;

/**
 * Keeps a Store in sync with the API server: lists the objects, then watches them until it is stopped.
 * Failures are logged and retried. The handler gets each change once and in order; several versions may
 * arrive as one change.
 */
export class Reflector<T extends KubeObject> {
  readonly store: Store<T>;
  /**
   * Resolves when the first list is stored and passed to the handler. Stays pending if the reflector stops
   * first.
   */
  readonly synced: Promise<void>;
  readonly #options: ReflectorOptions<T>;
  readonly #timing: ReflectorTiming;
  readonly #clock: Clock;
  readonly #random: () => number;
  readonly #backoff: Backoff;
  readonly #delivery: ChangeDelivery<T>;
  readonly #logThrottle = new LogThrottle();
  readonly #stop = new AbortController();
  /** Aborts the open watch. */
  #watching = new AbortController();
  readonly #topic: string;
  readonly #markSynced: () => void;
  #isSynced = false;
  /** The version to watch from, or null to list first. */
  #resourceVersion: string | null = null;
  /** Calls of `reopen` since the last event of a watch. */
  #reopened = 0;
  #listedMs: number | null = null;
  #lastContactMs: number | null = null;
  #running: Promise<void> | null = null;

  constructor(options: ReflectorOptions<T>) {
    const { resource, clock = monotonicClock, random = Math.random, log, onChange, selection } = options;
    this.#options = options;
    this.#timing = { ...TIMING, ...options.timing };
    this.#clock = clock;
    this.#random = random;
    this.store = new Store<T>(options.indexers);
    const pauses = { firstMs: this.#timing.backoffFirstMs, maxMs: this.#timing.backoffMaxMs, random };
    this.#backoff = new Backoff(pauses);
    this.#delivery = new ChangeDelivery({
      kind: resource.kind,
      handler: onChange,
      log,
      clock,
      backoff: new Backoff(pauses),
    });
    const where = [selection.namespace, selection.fieldSelector, selection.labelSelector].filter(Boolean);
    this.#topic = [`watching ${resource.plural}`, ...where].join(' ');
    const { promise, resolve } = Promise.withResolvers<void>();
    this.synced = promise;
    this.#markSynced = resolve;
  }

  get isSynced(): boolean {
    return this.#isSynced;
  }

  /**
   * Time since the last sign of life from the server, such as the start of a watch, or null if there was
   * none.
   */
  get silentMs(): number | null {
    return this.#lastContactMs === null ? null : this.#clock.now() - this.#lastContactMs;
  }

  /** Time since the last complete list, or null if there was none. */
  get listAgeMs(): number | null {
    return this.#listedMs === null ? null : this.#clock.now() - this.#listedMs;
  }

  /** @throws Error if it was started before */
  start(): void {
    if (this.#running !== null) throw new Error(`${this.#topic}: started twice`);
    this.#running = this.#run();
  }

  /** Ends the watch without logging or changes; the store stays as it is. */
  async stop(): Promise<void> {
    this.#stop.abort();
    this.#delivery.stop();
    await this.#running;
  }

  /**
   * Reopens the watch, because the caller knows of a change that it has not reported. If the new watch is
   * silent too, it may be waiting for a future version, as after an etcd restore. So the second call relists,
   * once.
   */
  reopen(): void {
    this.#reopened += 1;
    if (this.#reopened === 2) this.#resourceVersion = null;
    this.#watching.abort();
  }

  async #run(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      const during = this.#resourceVersion === null ? 'list' : 'watch';
      try {
        const pauseMs = await this.#step();
        if (pauseMs > 0) await this.#clock.sleep(pauseMs, this.#stop.signal);
      } catch (error) {
        if (this.#stop.signal.aborted) return;
        if (error instanceof AbandonedError) continue;
        await this.#recover(error, during);
      }
    }
  }

  /** Runs one list or one whole watch. Returns the delay in ms before the next step. */
  async #step(): Promise<number> {
    if (this.#resourceVersion === null) {
      await this.#list();
      return 0;
    }
    try {
      const endedEarly = await this.#watch(this.#resourceVersion);
      return endedEarly ? this.#backoff.next() : 0;
    } finally {
      // This includes failed watches: without permission to watch, lists are the only source of changes.
      if (this.listAgeMs !== null && this.listAgeMs > this.#timing.relistMs) this.#resourceVersion = null;
    }
  }

  async #recover(error: unknown, during: 'list' | 'watch'): Promise<void> {
    const { log, observer, resource } = this.#options;
    const isVersionExpired = isExpired(error);
    // With the same version, the watch would send the unreadable event again.
    if (isVersionExpired || error instanceof UnreadableError) this.#resourceVersion = null;
    observer?.failed?.(resource.kind, during);
    const pauseMs = this.#pauseAfter(error);
    if (!isVersionExpired && this.#logThrottle.admit(this.#topic, messageOf(error), this.#clock.now())) {
      log.warning(
        `${this.#topic}: ${messageOf(error)}; using the last known state, retrying in ${Math.round(pauseMs)} ms`,
      );
    }
    await this.#clock.sleep(pauseMs, this.#stop.signal);
  }

  #pauseAfter(error: unknown): number {
    const backoffMs = this.#backoff.next();
    return error instanceof ApiError ? Math.max(backoffMs, error.retryAfterMs ?? 0) : backoffMs;
  }

  async #list(): Promise<void> {
    const { api, resource, selection, observer } = this.#options;
    const objects: Stored<T>[] = [];
    let continueToken: string | null = null;
    let resourceVersion = '';
    do {
      const page: KubeList<T> = await api.list(resource, {
        ...selection,
        limit: this.#timing.pageSize,
        signal: this.#stop.signal,
        ...(continueToken === null ? {} : { continueToken }),
      });
      objects.push(...page.items);
      ({ continueToken, resourceVersion } = page);
    } while (continueToken !== null);
    this.#recordContact();
    this.#listedMs = this.#clock.now();
    this.#resourceVersion = resourceVersion;
    observer?.listed?.(resource.kind, objects.length);
    this.#deliver(this.store.replaceAll(objects));
    this.#isSynced = true;
    this.#markSynced();
  }

  /** Returns true if the watch ended suspiciously soon. */
  async #watch(resourceVersion: string): Promise<boolean> {
    const { api, resource, selection, observer } = this.#options;
    this.#watching = new AbortController();
    const signal = AbortSignal.any([this.#stop.signal, this.#watching.signal]);
    const stream = await api.watch(resource, {
      ...selection,
      resourceVersion,
      timeoutSeconds: Math.round(this.#timing.watchSeconds * (1 + this.#random())),
      idleMs: this.#timing.idleMs,
      signal,
    });
    observer?.watched?.(resource.kind);
    const startMs = this.#clock.now();
    this.#lastContactMs = startMs;
    let events = 0;
    try {
      for await (const event of stream) {
        if (signal.aborted) break;
        events += 1;
        this.#reopened = 0;
        this.#backoff.reset();
        this.#recordContact();
        this.#applyEvent(event);
      }
    } catch (error) {
      // The last failure before this watch was long ago.
      if (this.#clock.now() - startMs > this.#timing.backoffMaxMs) this.#backoff.reset();
      throw error;
    }
    const endedEarly = events === 0 && this.#clock.now() - startMs < MIN_QUIET_WATCH_MS;
    if (endedEarly) return true;
    this.#backoff.reset();
    this.#recordContact();
    return false;
  }

  #applyEvent(event: WatchEvent<T>): void {
    if (event.type === 'BOOKMARK') {
      this.#resourceVersion = event.resourceVersion;
      return;
    }
    this.#resourceVersion = event.object.metadata.resourceVersion;
    this.#deliver(event.type === 'DELETED' ? this.store.remove(event.object) : this.store.set(event.object));
  }

  /** Records that the server responded, which ends the last failure. */
  #recordContact(): void {
    this.#lastContactMs = this.#clock.now();
    if (this.#logThrottle.reset(this.#topic)) this.#options.log.info(`${this.#topic}: works again`);
  }

  #deliver(changes: readonly Change<T>[]): void {
    for (const change of changes) this.#delivery.deliver(change);
  }
}
