import type { KubeApi } from '../../common/kube/api.ts';
import type { KubeObject, ResourceKind } from '../../common/kube/objects.ts';
import { Reflector, type ReflectorObserver, type ReflectorOptions } from '../../common/kube/reflector.ts';
import type { Store } from '../../common/kube/store.ts';
import type { Log } from '../../common/log.ts';

/** State of a watched kind, read at each scrape. */
export interface WatchedKind {
  readonly kind: string;
  readonly objects: number;
  /** Time since the API server last sent anything, or null if it never did. */
  readonly silentMs: number | null;
  readonly listAgeMs: number | null;
}

export interface InformersOptions {
  readonly api: KubeApi;
  readonly log: Log;
  readonly observer?: ReflectorObserver;
}

/** The options for watching one kind. */
export type Watched<T extends KubeObject> = Pick<
  ReflectorOptions<T>,
  'selection' | 'indexers' | 'onChange' | 'timing'
>;

interface OneInformer {
  readonly kind: string;
  readonly reflector: Pick<
    Reflector<KubeObject>,
    'start' | 'stop' | 'reopen' | 'synced' | 'isSynced' | 'silentMs' | 'listAgeMs'
  >;
  readonly size: () => number;
}

/** Kept short, because the operator does nothing until all kinds are synced. */
const MAX_BACKOFF_MS = 8000;

/** Keeps the watched objects in memory, with one reflector per kind. */
export class Informers {
  readonly #options: InformersOptions;
  readonly #all: OneInformer[] = [];

  constructor(options: InformersOptions) {
    this.#options = options;
  }

  /**
   * Adds a kind to watch, and returns the store of its objects. Call it before `start`.
   *
   * @param kind its name in gauges, which must be unique
   */
  add<T extends KubeObject>(resource: ResourceKind<T>, watched: Watched<T>, kind = resource.kind): Store<T> {
    const { api, log, observer } = this.#options;
    const reflector = new Reflector<T>({
      api,
      resource,
      log,
      timing: { backoffMaxMs: MAX_BACKOFF_MS },
      ...watched,
      ...(observer === undefined ? {} : { observer }),
    });
    this.#all.push({ kind, reflector, size: () => reflector.store.size });
    return reflector.store;
  }

  start(): void {
    for (const { reflector } of this.#all) reflector.start();
  }

  /** Reopens all watches, after one was found to deliver nothing. */
  reopen(): void {
    for (const { reflector } of this.#all) reflector.reopen();
  }

  /** Resolves when all kinds are synced. Never resolves if the informers are stopped first. */
  async synced(): Promise<void> {
    await Promise.all(this.#all.map(({ reflector }) => reflector.synced));
  }

  /** The kinds that are not synced yet. */
  get missing(): string[] {
    return this.#all.filter(({ reflector }) => !reflector.isSynced).map(({ kind }) => kind);
  }

  /** The state of each watch, for metrics. */
  get watched(): WatchedKind[] {
    return this.#all.map(({ kind, reflector, size }) => ({
      kind,
      objects: size(),
      silentMs: reflector.silentMs,
      listAgeMs: reflector.listAgeMs,
    }));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#all.map(({ reflector }) => reflector.stop()));
  }
}
