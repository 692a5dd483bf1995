import { connect, isIP } from 'node:net';
import { bareName } from '../../common/final-dot.ts';
import { hostNames, hostOf } from '../../common/http/host-names.ts';
import type { CacheName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import {
  type CacheServer,
  type MonitoringConfig,
  parseServerStatus,
} from '../../common/snapshot/monitoring.ts';
import type { Timers } from '../../common/time.ts';
import { AddressBook } from './names/address-book.ts';
import { firstOfEachFamily } from './names/addresses.ts';
import type { Tester } from './names/known-name.ts';
import { type NameSystem, systemNames } from './names/look-up.ts';
import { SideFile } from './side-file.ts';
import type { TrialPolls } from './trial-polls.ts';

export interface FollowedNamesOptions {
  readonly log: Pick<Log, 'warning' | 'info'>;
  readonly backupFile: () => string;
  /** Gets a config whose caches have their addresses, and no passwords yet. */
  readonly poll: TrialPolls['poll'];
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
  #config: MonitoringConfig | null = null;
  /** Both are keyed by bare name. */
  #servers: ReadonlyMap<string, readonly CacheServer[]> = new Map();
  #urls: ReadonlyMap<string, readonly string[]> = new Map();
  #saving = Promise.resolve();

  constructor(options: FollowedNamesOptions) {
    const { log, backupFile, timers, system = systemNames() } = options;
    this.#options = options;
    this.caches = new AddressBook({
      ...{ log, system, timers, owners: 'caches' },
      testerOf: (name) => this.#testerOf(name),
      tryAddress: (name, address) => this.#answersPoll(name, address),
      onChange: (hasNewAddresses) => {
        this.#save();
        if (hasNewAddresses) options.onChange?.();
      },
    });
    this.#hosts = new AddressBook({
      ...{ log, system, timers, owners: 'monitors and exporters' },
      testerOf: () => 'here',
      tryAddress: (name, address) => acceptsAny(address, this.#urls.get(name) ?? []),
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
      isHost: one.boolean('isHost'),
    }));
    this.caches.restore(saved.filter(({ isHost }) => !isHost));
    this.#hosts.restore(saved.filter(({ isHost }) => isHost));
    hostNames.chosen = (name) => this.#addressesOfHost(name);
  }

  /**
   * Follows the caches of this config from now on. Resolves once their new names are looked up, or after `patienceMs`.
   * The caller then applies the config, so `onChange` is not called for what is known by then.
   */
  async followCaches(config: MonitoringConfig, patienceMs?: number): Promise<void> {
    const servers = [...config.caches.values()].filter(({ followsDns }) => followsDns);
    this.#config = servers.length > 0 ? config : null;
    this.#servers = Map.groupBy(servers, ({ fqdn }) => bareName(fqdn));
    if (this.caches.follow(servers.map(({ fqdn }) => fqdn))) await this.caches.settle(patienceMs);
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
      const addresses = server.followsDns && this.caches.get(server.fqdn)?.addresses;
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

  /** Returns true if one of the caches with this name passes a poll at the address. */
  async #answersPoll(name: string, address: string): Promise<boolean> {
    for (const server of this.#servers.get(name) ?? []) {
      if (this.#config === null || parseServerStatus(server.status) === 'OFFLINE') continue;
      const caches = new Map([[server.name, withAddresses(server, [address])]]);
      const errors = await this.#options.poll(server.name, { ...this.#config, caches });
      if ([...errors.values()].includes(null)) return true;
    }
    return false;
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

/** The first address of each IP family is the service address. */
function withAddresses(server: CacheServer, all: readonly string[]): CacheServer {
  const polled = firstOfEachFamily(all);
  const addresses = all.map((address) => ({
    address,
    gateway: null,
    serviceAddress: polled.includes(address),
  }));
  return { ...server, interfaces: server.interfaces.map((one) => ({ ...one, addresses })) };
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
