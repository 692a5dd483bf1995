import { connect, isIP } from 'node:net';
import { bareName } from '../../common/final-dot.ts';
import { hostNames, hostOf } from '../../common/http/host-names.ts';
import type { CacheName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import type { CacheServer, MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { systemTimers, type Timers } from '../../common/time.ts';
import { AddressBook } from './names/address-book.ts';
import { AddressGuard, type CacheRequests } from './names/address-guard.ts';
import type { Tester } from './names/known-name.ts';
import { type NameSystem, systemNames } from './names/look-up.ts';
import { NamedCaches, withAddresses } from './names/named-caches.ts';
import { SideFile } from './side-file.ts';

export interface FollowedNamesOptions {
  readonly log: Pick<Log, 'warning' | 'info'>;
  readonly backupFile: () => string;
  /** Their configs have no passwords yet. */
  readonly requests: CacheRequests;
  /** Returns null until there is a plan. */
  readonly testerOf: (cache: CacheName) => Tester | null;
  /** Called when `fill` has another result. Without it, nothing is written to disk. */
  readonly onChange?: (() => void) | undefined;
  readonly system?: NameSystem;
  readonly timers?: Timers;
}

export interface NameStatus {
  /** The names whose last lookup has failed. */
  readonly failing: number;
  /** The names whose addresses in use are not those of DNS, or of another monitor. */
  readonly differing: number;
  readonly problems: readonly string[];
}

const CONNECT_TIMEOUT_MS = 5000;

/** Has the addresses of the caches, monitors and exporters that are listed by name. See docs/concepts/host-names.md. */
export class FollowedNames {
  readonly caches: AddressBook;
  /** The names of other monitors and of exporters. An address of these works if it accepts a connection. */
  readonly #hosts: AddressBook;
  readonly #options: FollowedNamesOptions;
  readonly #file: SideFile;
  readonly #guard: AddressGuard;
  /** Both are keyed by bare name. */
  #servers: ReadonlyMap<string, readonly CacheServer[]> = new Map();
  #urls: ReadonlyMap<string, readonly string[]> = new Map();
  #saving = Promise.resolve();

  constructor(options: FollowedNamesOptions) {
    const { log, backupFile, requests, timers = systemTimers, system = systemNames() } = options;
    this.#options = options;
    this.#guard = new AddressGuard({ requests, timers, knownAs: (name) => this.caches.get(name) });
    this.caches = new AddressBook({
      ...{ log, system, timers, owners: 'caches', guard: this.#guard },
      testerOf: (name) => this.#testerOf(name),
      tryAddress: (known, address) => this.#guard.try(known, address),
      onChange: (hasNewAddresses) => {
        this.#save();
        if (hasNewAddresses) options.onChange?.();
      },
    });
    this.#hosts = new AddressBook({
      ...{ log, system, timers, owners: 'monitors and exporters' },
      testerOf: () => 'here',
      tryAddress: async ({ name }, address) =>
        (await acceptsAny(address, this.#urls.get(bareName(name)) ?? [])) ? 'works' : 'fails',
      onChange: () => this.#save(),
    });
    this.#file = new SideFile({
      name: 'addresses',
      backupFile,
      log,
      unread: 'caches and monitors that are listed by name wait for DNS',
      unwritten: 'they stay in use, but a restart needs DNS',
    });
  }

  get status(): NameStatus {
    const [caches, hosts] = [this.caches.problems, this.#hosts.problems];
    return {
      failing: caches.count('failing', 'unresolved') + hosts.count('failing', 'unresolved'),
      differing: caches.count('differing', 'disputed') + hosts.count('differing'),
      problems: [...caches.texts, ...hosts.texts],
    };
  }

  /** Reads the addresses from before a restart. From now on, connections to followed hosts use the chosen addresses. */
  async start(): Promise<void> {
    const saved = await this.#file.read((one) => ({
      name: one.string('name'),
      addresses: one.strings('addresses').filter(isIP),
      isAbsolute: one.boolean('isAbsolute'),
      answer: one.string('answer') || undefined,
      usesWildcard: one.boolean('usesWildcard'),
      isHost: one.boolean('isHost'),
    }));
    this.caches.restore(saved.filter(({ isHost }) => !isHost));
    this.#hosts.restore(saved.filter(({ isHost }) => isHost));
    hostNames.chosen = (name) => this.#chosenFor(name);
  }

  /**
   * Follows the caches of this config from now on. Resolves once their new names are looked up, or after `patienceMs`.
   * The caller then applies the config, so `onChange` is not called for what is known by then.
   */
  async followCaches(config: MonitoringConfig, patienceMs?: number): Promise<void> {
    const caches = new NamedCaches(config);
    this.#servers = caches.byName;
    this.#guard.follow(caches.byName.size > 0 ? caches : null);
    const names = [...caches.byName.values()].flat().map(({ fqdn }) => fqdn);
    if (this.caches.follow(names)) await this.caches.settle(patienceMs);
    this.#save();
  }

  /** Follows the hosts of these URLs from now on. */
  followHosts(urls: readonly string[]): void {
    const named = urls.filter((url) => URL.canParse(url) && isIP(hostOf(url)) === 0);
    this.#urls = Map.groupBy(named, (url) => bareName(hostOf(url)));
    this.#hosts.follow(named.map(hostOf));
  }

  /** Returns the config with the known addresses. */
  fill(config: MonitoringConfig): MonitoringConfig {
    const caches = new Map<CacheName, CacheServer>();
    for (const server of config.caches.values()) {
      const addresses = server.followsDns && this.caches.get(server.fqdn)?.polled;
      if (addresses?.length) caches.set(server.name, withAddresses(server, addresses));
    }
    return caches.size === 0 ? config : { ...config, caches: new Map([...config.caches, ...caches]) };
  }

  async stop(): Promise<void> {
    this.#save();
    this.caches.stop();
    this.#hosts.stop();
    await this.#saving;
  }

  #testerOf(name: string): Tester | null {
    const testers = (this.#servers.get(name) ?? []).map((server) => this.#options.testerOf(server.name));
    return (['here', 'elsewhere', 'unconfirmed'] as const).find((one) => testers.includes(one)) ?? null;
  }

  /** A cache without an address is polled by name. These polls must not find what the guard keeps from it. */
  #chosenFor(name: string): readonly string[] | Error {
    const [ofHost, cache] = [this.#addressesOfHost(name), this.caches.get(name)];
    if (cache === undefined || cache.addresses.length > 0) return ofHost;
    const usable = ofHost.filter((one) => !cache.isRefused || !cache.answers.latest.includes(one));
    if (usable.length > 0) return usable;
    if (cache.isRefused) {
      const reason = [...cache.refusals.values()][0] ?? 'it may belong to another machine';
      return Object.assign(new Error(`the address from DNS is not used, because ${reason}`), {
        code: 'ENOTFOUND',
      });
    }
    this.caches.lookUpSoon(cache);
    return cache.error ?? [];
  }

  #addressesOfHost(name: string): readonly string[] {
    const known = this.#hosts.get(name);
    if (known === undefined) return [];
    // A new connection may follow a failed one, so the host may have moved.
    this.#hosts.lookUpSoon(known);
    // The resolver's order has the reachable IP family first, and spreads the load.
    const { addresses, answers } = known;
    return [...new Set([...answers.latest.filter((one) => addresses.includes(one)), ...addresses])];
  }

  #save(): void {
    if (this.#options.onChange === undefined) return;
    const hosts = this.#hosts.saved.map((one) => ({ ...one, isHost: true }));
    this.#saving = this.#file.write([...hosts, ...this.caches.saved]);
  }
}

async function acceptsAny(host: string, urls: readonly string[]): Promise<boolean> {
  const ports = urls.map((url) => Number(new URL(url).port || (url.startsWith('https:') ? 443 : 80)));
  for (const port of new Set(ports)) {
    const socket = connect({ host, port, timeout: CONNECT_TIMEOUT_MS }).unref();
    const isAccepted = await new Promise<boolean>((resolve) =>
      socket
        .on('connect', () => resolve(true))
        .on('timeout', () => resolve(false))
        .on('error', () => resolve(false)),
    );
    socket.destroy();
    if (isAccepted) return true;
  }
  return false;
}
