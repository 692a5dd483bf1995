import { createSocket, type Socket } from 'node:dgram';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { hostNames } from '../../../common/http/host-names.ts';
import type { Log } from '../../../common/log.ts';
import type { HostPort } from '../../config/addresses.ts';
import type { MonitorSettings } from '../../config/settings.ts';
import type { CollectedMetric, MetricValue } from './text.ts';

type StatsdSettings = Pick<MonitorSettings, 'statsdAddress' | 'statsdIntervalMs'>;

export interface StatsdOptions {
  readonly collect: () => Promise<readonly CollectedMetric[]>;
  /** The name of the monitor, a tag of every metric. */
  readonly monitor: () => string;
  readonly log: Log;
}

/** Characters that would end a tag. */
const RESERVED = /[|@,#\n\r]/g;
/** The number of lines to send before polls may run. */
const LINES_PER_ITERATION = 500;

/**
 * Sends all metrics periodically by UDP, with DogStatsD tags. Counters are sent as their increase, and
 * histogram buckets are left out. An error is logged once and never stops the monitor.
 */
export class StatsdSender {
  readonly #options: StatsdOptions;
  /** The counter values that were last sent. */
  #sent = new Map<string, number>();
  #settings: StatsdSettings = { statsdAddress: null, statsdIntervalMs: 0 };
  #socket: StatsdSocket | null = null;
  #timer: NodeJS.Timeout | null = null;
  #isSending = false;

  constructor(options: StatsdOptions) {
    this.#options = options;
  }

  /** Applies the settings. Does nothing if they have not changed. */
  apply({ statsdAddress: address, statsdIntervalMs: intervalMs }: StatsdSettings): void {
    const { statsdAddress: before, statsdIntervalMs: intervalBefore } = this.#settings;
    if (address?.host === before?.host && address?.port === before?.port && intervalMs === intervalBefore)
      return;
    this.stop();
    this.#settings = { statsdAddress: address, statsdIntervalMs: intervalMs };
    if (address === null) return;
    this.#socket = new StatsdSocket(address, logOnce(this.#options.log, address));
    this.#timer = setInterval(() => void this.#send(), intervalMs);
    this.#timer.unref();
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
    this.#socket?.close();
    this.#socket = null;
    this.#settings = { statsdAddress: null, statsdIntervalMs: 0 };
  }

  async #send(): Promise<void> {
    const socket = this.#socket;
    if (socket === null || this.#isSending) return;
    this.#isSending = true;
    try {
      await socket.resolve();
      let lines = 0;
      const present = new Map<string, number>();
      for (const metric of await this.#options.collect()) {
        for (const value of metric.values) {
          if (++lines % LINES_PER_ITERATION === 0) await nextIteration();
          if (this.#socket !== socket) return;
          const line = this.#lineOf(metric, value, present);
          if (line !== null) socket.add(line);
        }
      }
      socket.flush();
      // Forget the counters of removed cachegroups.
      this.#sent = present;
    } catch (error) {
      this.#options.log.error(`metrics cannot be collected for statsd: ${String(error)}`);
    } finally {
      this.#isSending = false;
    }
  }

  /** Returns null if there is nothing to send. */
  #lineOf(
    { name: metric, type }: CollectedMetric,
    { suffix = '', labels, value }: MetricValue,
    present: Map<string, number>,
  ): string | null {
    if (suffix === '_bucket' || !Number.isFinite(value)) return null;
    const name = metric + suffix;
    const tags = Object.entries({ monitor: this.#options.monitor(), ...labels })
      .map(([label, text]) => `${label}:${String(text).replace(RESERVED, '_')}`)
      .join(',');
    if (type === 'gauge') return `${name}:${value}|g|#${tags}`;
    const key = `${name}${tags}`;
    const added = value - (this.#sent.get(key) ?? 0);
    this.#sent.set(key, value);
    present.set(key, value);
    return added > 0 ? `${name}:${added}|c|#${tags}` : null;
  }
}

function logOnce(log: Log, { host, port }: HostPort): (error: Error) => void {
  let isLogged = false;
  return (error) => {
    if (isLogged) return;
    isLogged = true;
    log.error(
      `cannot send metrics to statsd at ${host}:${port}: ${error.message}; the monitor keeps trying, but logs this only once; correct statsd_address or start statsd`,
    );
  };
}

/** The payload that fits into one UDP packet over Ethernet. */
const PACKET_BYTES = 1432;
/** Names are resolved again after this long. */
const DNS_TTL_MS = 120_000;

/** Sends lines to statsd, many per packet. Errors go to `onError`; nothing is thrown or retried. */
class StatsdSocket {
  readonly #address: HostPort;
  readonly #onError: (error: Error) => void;
  /** Null until the name has been resolved. */
  #target: { readonly socket: Socket; readonly ip: string } | null = null;
  #resolvedMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;
  #lines: string[] = [];
  #bytes = 0;

  constructor(address: HostPort, onError: (error: Error) => void) {
    this.#address = address;
    this.#onError = onError;
  }

  /** Looks the name up if that is due. After a failure, the last address stays in use. */
  async resolve(): Promise<void> {
    if (performance.now() - this.#resolvedMs < DNS_TTL_MS) return;
    const addresses = await hostNames.addressesOf(this.#address.host).catch(this.#onError);
    // Agents often listen on `localhost` over IPv4 only, even if the name resolves to an IPv6 address first.
    const found = addresses?.find(({ family }) => family === 4) ?? addresses?.[0];
    if (found === undefined || this.#isClosed) return;
    this.#resolvedMs = performance.now();
    if (found.address === this.#target?.ip) return;
    this.#target?.socket.close();
    const socket = createSocket(found.family === 4 ? 'udp4' : 'udp6');
    this.#target = { socket: socket.on('error', this.#onError).unref(), ip: found.address };
  }

  add(line: string): void {
    const bytes = Buffer.byteLength(line) + 1;
    if (this.#bytes + bytes > PACKET_BYTES) this.flush();
    this.#lines.push(line);
    this.#bytes += bytes;
  }

  /** Sends the buffered lines. */
  flush(): void {
    if (this.#lines.length === 0) return;
    this.#target?.socket.send(this.#lines.join('\n'), this.#address.port, this.#target.ip, (error) => {
      if (error !== null) this.#onError(error);
    });
    this.#lines = [];
    this.#bytes = 0;
  }

  close(): void {
    this.#isClosed = true;
    this.#target?.socket.close();
    this.#target = null;
  }
}
