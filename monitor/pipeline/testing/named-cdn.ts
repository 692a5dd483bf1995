/** A CDN whose caches `edge-0`, `edge-1` and so on have the names `e0.test`, `e1.test`, with a made-up DNS and clock. */
import { isIP } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import type { CacheName } from '../../../common/ids.ts';
import { withCaches } from '../../../common/snapshot/cdn-file/testing/examples.ts';
import { loadCdnFile } from '../../../common/snapshot/feed/load-cdn-file.ts';
import type { MonitoringConfig } from '../../../common/snapshot/monitoring.ts';
import { findServiceAddresses } from '../../../common/snapshot/service-addresses.ts';
import { ManualTimers } from '../../../common/testing/manual-time.ts';
import { FollowedNames } from '../followed-names.ts';
import type { Tester } from '../names/known-name.ts';
import type { NameSystem } from '../names/look-up.ts';
import { UNUSED_LABEL } from '../names/wildcards.ts';

export const STEP_MS = 250;

/** `SERVFAIL 4` and `SERVFAIL 6` fail one IP family, and `silent` never answers. `*.test` and `*.corp` are wildcards. */
export type Zone = Record<string, readonly string[] | (() => readonly string[])>;

/** Returns a resolver that behaves like glibc's, with the search domain `corp`. */
export function resolverOf(
  zone: Zone,
  queries: string[] = [],
  hosts: Record<string, string[]> = {},
): NameSystem {
  async function query(name: string, family: number): Promise<readonly string[]> {
    if (!name.startsWith(UNUSED_LABEL)) queries.push(name);
    const found = zone[name] ?? zone[name.replace(/.*\./, '*.')] ?? [];
    const records = typeof found === 'function' ? found() : found;
    if (records.includes('silent')) await new Promise(() => {});
    const fails = (one: number): boolean => records.includes(`SERVFAIL ${one}`);
    const families = family === 0 ? [4, 6] : [family];
    const addresses = records.filter((one) => families.includes(isIP(one)) && !fails(isIP(one)));
    if (addresses.length > 0) return addresses;
    const code = families.some(fails) ? 'EAI_AGAIN' : 'ENOTFOUND';
    throw Object.assign(new Error(`getaddrinfo ${code} ${name}`), { code });
  }
  return {
    hostname: () => 'own',
    listed: async (name) => hosts[name] ?? [],
    resolve: async (name, family) =>
      name.endsWith('.')
        ? query(name.slice(0, -1), family)
        : (hosts[name] ??
          query(name, family).catch((error) =>
            query(`${name}.corp`, family).catch(() => Promise.reject(error)),
          )),
  };
}

export async function configOf(
  count: number,
  edit = (text: string): string => text,
): Promise<MonitoringConfig> {
  const text = edit(withCaches(count).replace(/edge-(\d+): \{.*/g, 'edge-$1: { fqdn: e$1.test }'));
  return (await loadCdnFile(text, { date: 1, configuredCdn: '', monitorName: '' })).monitoring.value;
}

export interface NamedMonitorOptions {
  readonly zone: Zone;
  /** The addresses that answer this monitor. */
  readonly alive: ReadonlySet<string>;
  /** The answers to the service URL that are not 204, keyed by address. */
  readonly answers?: Record<string, string>;
  readonly testerOf?: (cache: CacheName) => Tester | null;
  readonly hosts?: Record<string, string[]>;
  readonly backupFile?: string;
  readonly timers?: ManualTimers;
}

const addressIn = (cache: CacheName, { caches }: MonitoringConfig): string =>
  caches.get(cache)?.interfaces[0]?.addresses[0]?.address ?? '';

/** The names of one monitor. */
export class NamedMonitor {
  readonly names: FollowedNames;
  readonly timers: ManualTimers;
  readonly lines: string[] = [];
  readonly queries: string[] = [];
  /** The addresses that have had a trial poll. */
  readonly trials: string[] = [];
  changes = 0;
  #config: MonitoringConfig;

  constructor(config: MonitoringConfig, options: NamedMonitorOptions) {
    const {
      zone,
      alive,
      hosts,
      answers = {},
      testerOf = () => 'here',
      backupFile = '',
      timers = new ManualTimers(),
    } = options;
    this.#config = config;
    this.timers = timers;
    this.names = new FollowedNames({
      ...{ timers, testerOf, backupFile: () => backupFile },
      system: resolverOf(zone, this.queries, hosts),
      log: { warning: (line) => this.lines.push(line), info: (line) => this.lines.push(line) },
      onChange: () => this.changes++,
      requests: {
        passes: async (cache, config) => {
          this.trials.push(addressIn(cache, config));
          return alive.has(addressIn(cache, config));
        },
        ask: async (cache, config) =>
          alive.has(addressIn(cache, config)) ? (answers[addressIn(cache, config)] ?? '204') : null,
      },
    });
  }

  follow(config = this.#config): Promise<void> {
    this.#config = config;
    return this.names.followCaches(config);
  }

  /** For each cache, the addresses at which it is polled. */
  get polled(): readonly string[] {
    return Array.from(this.names.fill(this.#config).caches.values(), findServiceAddresses).map(
      ({ ipv4, ipv6 }) => [ipv4, ipv6].filter(Boolean).join(' '),
    );
  }

  /** All addresses of the first cache. */
  get known(): readonly string[] {
    const [first] = this.names.fill(this.#config).caches.values();
    return (first?.interfaces[0]?.addresses ?? []).map(({ address }) => address).sort();
  }

  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      await setImmediate();
      this.timers.pass(STEP_MS);
    }
    await setImmediate();
  }
}
