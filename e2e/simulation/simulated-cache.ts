import type { CacheName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { OpenConnections } from './open-connections.ts';
import { response } from './plain-http.ts';
import { addressOf, type Edit, placeOf, type World, type WorldMonitor } from './world.ts';

export type CacheHealth =
  | 'healthy'
  /** It answers with `notAvailable`, which only astats has. */
  | 'withdrawn'
  /** It is over its bandwidth limit. */
  | 'full'
  | 'silent'
  | 'refusing'
  /** It answers with 503. */
  | 'erroring'
  /** Only its service URL is silent. */
  | 'hanging'
  /** It accepts connections, and never answers. */
  | 'frozen'
  /** It fails one request in four. */
  | 'flaky'
  /** It answers after three quarters of the timeout. */
  | 'slow'
  /** It sends its answer in pieces, over two timeouts. */
  | 'trickling';

export const SERVICES = ['images', 'video'] as const;

/** The statistic that has a threshold. */
export const FAILED_DISKS = 'proxy.process.cache.span.offline';

const SPEED_MBPS = 10_000;

/** The `maxBandwidth` of each cache. */
export const LIMIT_KBPS = 5_000_000;

const TRICKLE_PIECES = 8;

/** stats_over_http updates its system statistics at this interval. */
const REFRESH_MS = 5000;

/** A cache and what is true of it. Change it only between two runs of the clock. */
export class SimulatedCache {
  readonly name: CacheName;
  readonly addresses: Readonly<Record<Family, string>>;
  readonly newAddresses: Readonly<Record<Family, string>>;
  /** The edits of a snapshot for which it is not prepared. */
  lacks: readonly Edit[] = [];
  /** Its cachegroup in the first snapshot. */
  readonly firstCachegroup: string;
  cachegroup: string;
  /** The group that owns it at the start. */
  readonly site: string;
  /** The default is the place of that group. */
  place: string;
  state: CacheHealth = 'healthy';
  /** A load above 25 violates its threshold. */
  load = 1;
  /** The share of its link that it uses, unless it is `full`. */
  usage = 0.1;
  hasFailedDisk = false;
  silentFamily: Family | null = null;
  /** The share of 5xx among its responses to clients. */
  errorShare = 0;
  /** Its traffic for the delivery service `video`. */
  videoKbps = 8;
  /** Returns true while it gets 1,000 requests a second. */
  hasClients = (): boolean => true;
  /** Returns true if only its service URL passes for this monitor. */
  lacksPayload = (_monitor: WorldMonitor, _family: Family): boolean => false;
  /** What a request for the payload gets then. `erroring` is a 503. */
  exporterFault: 'erroring' | 'refusing' | 'hanging' = 'erroring';
  /** Returns how much longer its service URL takes for this monitor. */
  serviceDelayMs = (_monitor: WorldMonitor): number => 0;
  readonly connections: OpenConnections;
  readonly #world: World;
  readonly #counters = { bytes: 1e12, shownBytes: 1e12, videoBytes: 1e9, responses: 1e6, errors: 0 };
  #countedMs: number;
  #errorMs = 0;
  #wasStrained = false;
  /** Its bandwidths, the current one first. */
  readonly #rates: { readonly kbps: number; readonly sinceMs: number }[] = [];
  #mostlyErrors: { readonly fromMs: number; readonly untilMs: number } | null = null;

  constructor(world: World, index: number, place: Pick<SimulatedCache, 'name' | 'cachegroup' | 'site'>) {
    this.#world = world;
    this.connections = new OpenConnections(world.clock);
    this.name = place.name;
    this.firstCachegroup = this.cachegroup = place.cachegroup;
    this.site = place.site;
    this.place = placeOf(world.rules, place.site);
    this.addresses = { ipv4: addressOf('cache', index), ipv6: `2001:db8::1:${index.toString(16)}` };
    this.newAddresses = { ipv4: addressOf('movedCache', index), ipv6: `2001:db8::2:${index.toString(16)}` };
    this.#countedMs = world.clock.nowMs;
  }

  /** The true time at which its bandwidth last changed, or 0. */
  get bandwidthChangedMs(): number {
    return this.#rates[0]?.sinceMs ?? 0;
  }

  get kbps(): number {
    return 1000 * SPEED_MBPS * (this.state === 'full' ? 0.98 : this.usage);
  }

  highestKbps(withinMs: number): number {
    const fromMs = this.#world.clock.nowMs - withinMs;
    const recent = this.#rates.filter((_, at) => (this.#rates[at - 1]?.sinceMs ?? Infinity) > fromMs);
    return Math.max(this.kbps, ...recent.map(({ kbps }) => kbps));
  }

  /** The first and the last true time at which most of its responses were 5xx, if any. */
  get mostlyErrors(): { readonly fromMs: number; readonly untilMs: number } | null {
    return this.#mostlyErrors;
  }

  /** The true time of its last 503 to any monitor, or 0. */
  get errorMs(): number {
    return this.#errorMs;
  }

  /** True if it has ever had a fault for which a monitor may hold it. */
  get wasStrained(): boolean {
    return this.#wasStrained;
  }

  /** Ends all its faults. */
  recover(): void {
    this.state = 'healthy';
    this.load = 1;
    this.usage = 0.1;
    this.hasFailedDisk = false;
    this.silentFamily = null;
    this.errorShare = 0;
    this.videoKbps = 8;
    this.lacksPayload = () => false;
    this.serviceDelayMs = () => 0;
  }

  /** Adds the traffic up to now to its counters. */
  count(): void {
    const { nowMs } = this.#world.clock;
    const ms = nowMs - this.#countedMs;
    const counters = this.#counters;
    const bytesPerMs = this.kbps / 8;
    const responses = this.hasClients() ? ms : 0;
    if (this.kbps !== this.#rates[0]?.kbps)
      this.#rates.unshift({ kbps: this.kbps, sinceMs: this.#rates.length && this.#countedMs });
    if (this.errorShare > 0.5)
      this.#mostlyErrors = { fromMs: this.#mostlyErrors?.fromMs ?? this.#countedMs, untilMs: nowMs };
    this.#countedMs = nowMs;
    this.#wasStrained ||= this.state === 'full' || this.load > 1 || this.hasFailedDisk || this.errorShare > 0;
    counters.bytes += ms * bytesPerMs;
    if (nowMs % REFRESH_MS <= ms) counters.shownBytes = counters.bytes - (nowMs % REFRESH_MS) * bytesPerMs;
    counters.videoBytes += (ms * this.videoKbps) / 8;
    counters.responses += responses;
    counters.errors += responses * this.errorShare;
  }

  /** Answers a request. Returns true if that is a payload that arrives within the timeout. */
  answer(target: string, from: WorldMonitor, family: Family, send: (bytes: Buffer) => void): boolean {
    const { clock, random, rules } = this.#world;
    const { state } = this;
    if (state === 'frozen') return false;
    const isPayload = target.startsWith('/_astats');
    const isUnmeasured = isPayload && this.lacksPayload(from, family);
    if (isUnmeasured && this.exporterFault === 'hanging') return false;
    const isError = state === 'erroring' || (state === 'flaky' && random() < 0.25) || isUnmeasured;
    if (isError) this.#errorMs = clock.nowMs;
    const bytes = isError ? response(503) : response(200, isPayload ? this.#payload(target) : '');
    const pieces = state === 'trickling' ? TRICKLE_PIECES : 1;
    const usualMs = state === 'slow' ? 0.75 * rules.timeoutMs : 1 + Math.round(10 * random());
    const firstMs = usualMs + (isPayload ? 0 : this.serviceDelayMs(from));
    for (let piece = 0; piece < pieces; piece++) {
      const part = bytes.subarray((piece * bytes.length) / pieces, ((piece + 1) * bytes.length) / pieces);
      clock.after(firstMs + (2 * rules.timeoutMs * piece) / pieces, () => send(part));
    }
    return isPayload && !isError && pieces === 1;
  }

  #payload(target: string): string {
    this.count();
    const { format, interfaceName } = this.#world.rules;
    const { bytes, shownBytes } = this.#counters;
    if (format === 'astats') {
      const system = {
        'inf.name': interfaceName,
        'inf.speed': SPEED_MBPS,
        'proc.net.dev': `${interfaceName}:1000 1 0 0 0 0 0 0 ${Math.round(bytes)} 1 0 0 0 0 0 0`,
        'proc.loadavg': `${this.load.toFixed(2)} 0.12 0.21 8/863 1421`,
        notAvailable: this.state === 'withdrawn',
      };
      return JSON.stringify({ ats: target.includes('application=system') ? {} : this.#statistics(), system });
    }
    const global = {
      ...this.#statistics(),
      'plugin.system_stats.loadavg.one': 65_536 * this.load,
      [`plugin.system_stats.net.${interfaceName}.speed`]: SPEED_MBPS,
      [`plugin.system_stats.net.${interfaceName}.rx_bytes`]: 1000,
      [`plugin.system_stats.net.${interfaceName}.tx_bytes`]: Math.round(shownBytes),
    };
    return JSON.stringify({ global }, (_, value) => (typeof value === 'number' ? String(value) : value));
  }

  #statistics(): Record<string, number> {
    const { videoBytes, responses, errors } = this.#counters;
    return {
      [FAILED_DISKS]: Number(this.hasFailedDisk),
      'proxy.process.http.completed_requests': Math.round(responses),
      'proxy.process.http.5xx_responses': Math.round(errors),
      'plugin.remap_stats.edge.video.cdn.test.out_bytes': Math.round(videoBytes),
    };
  }
}
