import { isIP } from 'node:net';
import { resolveName } from '../../common/http/system-resolver.ts';
import { type Log, messageOf } from '../../common/log.ts';
import { keepOnly } from '../../common/maps.ts';
import { counted } from '../../common/message-text.ts';
import type { CacheServer, MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { systemTimers, type Timers } from '../../common/time.ts';

/** Sorted addresses, keyed by host name. */
export type Addresses = ReadonlyMap<string, readonly string[]>;

export interface CacheAddressesOptions {
  readonly log: Pick<Log, 'warning' | 'info'>;
  /** Called at most once a tick, when `fill` has another result. */
  readonly onChange: () => void;
  readonly resolve?: (name: string) => Promise<readonly { readonly address: string }[]>;
  readonly timers?: Timers;
}

export const TICK_MS = 1000;

/** Each name is looked up once in this many ticks, unless that takes more than `MAX_PER_TICK`. */
const TICKS_PER_ROUND = 10;
const MAX_PER_TICK = 100;

/** Half of what the resolver can run at a time. The rest is for peers and Traffic Ops. */
const MAX_RUNNING = 64;

/** A snapshot waits this long for its new names. Those that take longer are polled by name meanwhile. */
export const PATIENCE_MS = 2000;

/** Looks up the caches that are listed by `fqdn` alone, and keeps their last addresses while that fails. */
export class CacheAddresses {
  readonly #options: CacheAddressesOptions;
  readonly #timers: Timers;
  readonly #addresses = new Map<string, readonly string[]>();
  /** In the order of their next lookups. */
  #names = new Set<string>();
  #queue = new Set<string>();
  readonly #running = new Set<string>();
  #failing = new Set<string>();
  /** Not logged yet: the errors of names that have begun to fail, the names that work again, and the ambiguous ones. */
  #news = noNews();
  /** The lookups of this tick. Its fraction counts towards the next one. */
  #credit = 0;
  #hasChanged = false;
  #onIdle = (): void => {};
  #timer: object | null = null;

  constructor(options: CacheAddressesOptions) {
    this.#options = options;
    this.#timers = options.timers ?? systemTimers;
  }

  get known(): Addresses {
    return this.#addresses;
  }

  /** Takes the addresses from before a restart. */
  restore(addresses: Addresses): void {
    for (const [name, list] of addresses) this.#addresses.set(name, list);
  }

  /**
   * Follows the names of this config from now on. Resolves once the new ones are looked up, or after `patienceMs`.
   * The caller then applies the config, so `onChange` is not called for what is known by then.
   */
  async follow({ caches }: MonitoringConfig, patienceMs = PATIENCE_MS): Promise<void> {
    const names = new Set([...caches.values()].flatMap(({ followsDns, fqdn }) => (followsDns ? fqdn : [])));
    const wanted = (some: Iterable<string>): Set<string> =>
      new Set([...some].filter((name) => names.has(name)));
    const added = [...names].filter((name) => !this.#names.has(name));
    this.#names = wanted([...this.#names, ...added]);
    this.#queue = wanted([...added, ...this.#queue]);
    if (added.length > 0) {
      this.#timer ??= this.#timers.set(() => this.#tick(), TICK_MS);
      const { promise, resolve } = Promise.withResolvers<void>();
      const timer = this.#timers.set(resolve, patienceMs);
      this.#onIdle = resolve;
      this.#startLookups();
      await promise;
      this.#timers.clear(timer);
      this.#logNews();
    }
    keepOnly(this.#addresses, names);
    this.#failing = wanted(this.#failing);
    this.#hasChanged = false;
  }

  /** Returns the config with the known addresses. */
  fill(config: MonitoringConfig): MonitoringConfig {
    if (this.#addresses.size === 0) return config;
    const caches = Array.from(config.caches, ([name, server]) => {
      const addresses = server.followsDns && this.#addresses.get(server.fqdn);
      return [name, addresses ? withAddresses(server, addresses) : server] as const;
    });
    return { ...config, caches: new Map(caches) };
  }

  stop(): void {
    if (this.#timer !== null) this.#timers.clear(this.#timer);
    this.#queue.clear();
    this.#onIdle();
  }

  #tick(): void {
    this.#timer = this.#timers.set(() => this.#tick(), TICK_MS);
    this.#logNews();
    // Each change makes a new plan, so a burst of lookups ends first.
    if (this.#queue.size > 0) return;
    this.#credit = Math.min(MAX_PER_TICK, (this.#credit % 1) + this.#names.size / TICKS_PER_ROUND);
    for (const name of [...this.#names].slice(0, this.#credit)) {
      this.#names.delete(name);
      this.#names.add(name);
      this.#queue.add(name);
    }
    this.#startLookups();
    if (!this.#hasChanged) return;
    this.#hasChanged = false;
    this.#options.onChange();
  }

  #startLookups(): void {
    for (const name of this.#queue) {
      if (this.#running.size >= MAX_RUNNING) return;
      this.#queue.delete(name);
      if (!this.#running.has(name)) void this.#lookUp(name);
    }
    if (this.#running.size === 0) this.#onIdle();
  }

  async #lookUp(name: string): Promise<void> {
    // Without hints, all monitors get the same addresses, whichever IP families their hosts have.
    const { resolve = (one) => resolveName(one, 0) } = this.#options;
    this.#running.add(name);
    try {
      const found = [...new Set((await resolve(name)).map(({ address }) => address))].sort();
      if (this.#failing.delete(name)) this.#news.recovered.push(name);
      if (found.join() !== this.#addresses.get(name)?.join()) {
        this.#addresses.set(name, found);
        this.#hasChanged = true;
        if (new Set(found.map(isIP)).size < found.length) this.#news.ambiguous.push(name);
      }
    } catch (error) {
      if (!this.#failing.has(name)) this.#news.failed.set(name, messageOf(error));
      this.#failing.add(name);
    }
    this.#running.delete(name);
    this.#startLookups();
  }

  #logNews(): void {
    const [{ log }, { failed, recovered, ambiguous }] = [this.#options, this.#news];
    this.#news = noNews();
    for (const [isKnown, names] of Map.groupBy(failed.keys(), (name) => this.#addresses.has(name))) {
      const effect = isKnown ? 'the last addresses stay in use' : 'their polls fail';
      log.warning(
        `cannot look up ${counted(names, 'host name')} of caches: ${failed.get(names[0] ?? '')}; ${effect}; check each fqdn and the name servers`,
      );
    }
    if (recovered.length > 0) log.info(`can look up ${counted(recovered, 'host name')} again`);
    if (ambiguous.length > 0)
      log.warning(
        `DNS has several addresses of one IP family for ${counted(ambiguous, 'host name')}; only one is polled, and its verdict applies to all; list each machine as a cache of its own`,
      );
  }
}

const noNews = () => ({
  failed: new Map<string, string>(),
  recovered: [] as string[],
  ambiguous: [] as string[],
});

/** The first address of each IP family is the service address. */
function withAddresses(server: CacheServer, all: readonly string[]): CacheServer {
  const addresses = all.map((address) => ({
    address,
    gateway: null,
    serviceAddress: address === all.find((one) => isIP(one) === isIP(address)),
  }));
  return { ...server, interfaces: server.interfaces.map((one) => ({ ...one, addresses })) };
}
