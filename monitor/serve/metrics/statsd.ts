import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Log } from '../../../common/log.ts';
import type { MonitorSettings, StatsdAddress } from '../../config/settings.ts';
import { StatsdSocket } from './statsd-socket.ts';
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
/** How many lines to send before polls get their turn. */
const LINES_A_TURN = 500;

/**
 * Sends all metrics by UDP at regular intervals, with DogStatsD tags. Gauges are sent as they are, counters
 * as the increase since they were last sent. Of histograms, only `_sum` and `_count` are sent, no buckets. An
 * error is logged once and never stops the monitor.
 */
export class StatsdSender {
  readonly #options: StatsdOptions;
  /** Counters, as they were last sent. */
  #sent = new Map<string, number>();
  #settings: StatsdSettings = { statsdAddress: null, statsdIntervalMs: 0 };
  #socket: StatsdSocket | null = null;
  #timer: NodeJS.Timeout | null = null;
  #isSending = false;

  constructor(options: StatsdOptions) {
    this.#options = options;
  }

  /** Sends to this address from now on. Does nothing if nothing changed. */
  async apply({ statsdAddress: address, statsdIntervalMs: intervalMs }: StatsdSettings): Promise<void> {
    const { statsdAddress: before, statsdIntervalMs: intervalBefore } = this.#settings;
    if (address?.host === before?.host && address?.port === before?.port && intervalMs === intervalBefore)
      return;
    this.stop();
    this.#settings = { statsdAddress: address, statsdIntervalMs: intervalMs };
    if (address === null) return;
    const socket = await StatsdSocket.open(address, logOnce(this.#options.log, address));
    // The settings may have changed again in the meantime.
    if (this.#settings.statsdAddress !== address) return socket.close();
    this.#socket = socket;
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
      let lines = 0;
      const present = new Map<string, number>();
      for (const metric of await this.#options.collect()) {
        for (const value of metric.values) {
          if (++lines % LINES_A_TURN === 0) await nextTurn();
          if (this.#socket !== socket) return;
          const line = this.#lineOf(metric, value, present);
          if (line !== null) socket.add(line);
        }
      }
      socket.flush();
      // Counters of cachegroups that are gone are dropped.
      this.#sent = present;
    } catch (error) {
      this.#options.log.error(`metrics cannot be collected for statsd: ${String(error)}`);
    } finally {
      this.#isSending = false;
    }
  }

  /** null: there is nothing to send. */
  #lineOf(
    { name: metric, type }: CollectedMetric,
    { suffix = '', labels, value }: MetricValue,
    present: Map<string, number>,
  ): string | null {
    if (suffix === '_bucket') return null;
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

function logOnce(log: Log, { host, port }: StatsdAddress): (error: Error) => void {
  let isTold = false;
  return (error) => {
    if (isTold) return;
    isTold = true;
    log.error(
      `cannot send metrics to statsd at ${host}:${port}: ${error.message}; the monitor keeps trying, but logs this only once; correct statsd_address or start statsd`,
    );
  };
}
