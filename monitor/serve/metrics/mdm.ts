import { once } from 'node:events';
import { connect } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { messageOf } from '../../../common/log.ts';
import { withPauses } from '../../../common/slicer.ts';
import type { MonitorSettings } from '../../config/settings.ts';
import { coalesced } from '../http/pieces.ts';
import type { StatsdOptions } from './statsd.ts';
import type { CollectedMetric, MetricValue } from './text.ts';

type MdmSettings = Pick<
  MonitorSettings,
  'statsdMdmAccount' | 'statsdMdmNamespace' | 'statsdMdmSocket' | 'statsdIntervalMs'
>;

/** The connection is closed if mdm reads nothing for this long. */
const IDLE_TIMEOUT_MS = 10_000;

/**
 * Sends all metrics periodically to mdm, the agent of Azure's Geneva. Its Unix socket is a stream, so no
 * native module is needed. Each run reconnects, because mdm may have restarted. An outage is logged once.
 */
export class MdmSender {
  readonly #options: StatsdOptions;
  /** The counter values that were last sent, even if mdm did not read them. */
  #sent: ReadonlyMap<string, number> = new Map();
  #timer: NodeJS.Timeout | null = null;
  #isSending = false;
  #isFailing = false;

  constructor(options: StatsdOptions) {
    this.#options = options;
  }

  /** Applies the settings and restarts the timer. */
  apply(settings: MdmSettings): void {
    this.stop();
    const { statsdMdmSocket: socket, statsdIntervalMs } = settings;
    if (socket === null) return;
    this.#timer = setInterval(() => void this.#send(socket, settings), statsdIntervalMs);
    this.#timer.unref();
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
  }

  async #send(path: string, settings: MdmSettings): Promise<void> {
    if (this.#isSending) return;
    this.#isSending = true;
    const { log } = this.#options;
    try {
      await this.#write(path, settings);
      if (this.#isFailing) log.info(`metrics are sent to mdm at ${path} again`);
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) {
        log.error(
          `cannot send metrics to mdm at ${path}: ${messageOf(error)}; the monitor keeps trying, but logs this only once; start mdm or correct statsd_mdm_socket`,
        );
      }
      this.#isFailing = true;
    } finally {
      this.#isSending = false;
    }
  }

  async #write(path: string, settings: MdmSettings): Promise<void> {
    const { collect, monitor } = this.#options;
    const counters = new Map<string, number>();
    const origin = {
      account: settings.statsdMdmAccount,
      namespace: settings.statsdMdmNamespace,
      monitor: monitor(),
      nowMs: Date.now(),
    };
    const lines = mdmLines(await collect(), origin, this.#sent, counters);
    const socket = connect(path);
    socket.setTimeout(IDLE_TIMEOUT_MS, () =>
      socket.destroy(new Error(`it has read nothing for ${IDLE_TIMEOUT_MS} ms`)),
    );
    try {
      // Connect first, so that no line counts as sent while mdm is down.
      await once(socket, 'connect');
      await pipeline(Readable.from(withPauses(coalesced(lines))), socket);
      this.#sent = counters;
    } catch (error) {
      // mdm may have read these lines. Losing an increase is better than repeating it with each retry.
      this.#sent = new Map([...this.#sent, ...counters]);
      throw error;
    } finally {
      socket.destroy();
    }
  }
}

/** The fields that all lines share. */
export interface MdmOrigin {
  readonly account: string;
  readonly namespace: string;
  /** Name of the monitor, a dimension of every metric. */
  readonly monitor: string;
  /** ms since the epoch. */
  readonly nowMs: number;
}

/** These metrics are sent as floats and all others as integers, so a metric never changes its type. */
const FRACTIONAL = /_(?:seconds|ratio|average)(?:_total|_sum)?$/;

/**
 * Formats the metrics for mdm, as Azure's ARO-RP does:
 * `{"Metric":"…","Account":"…","Namespace":"…","Dims":{…},"TS":"…"}:VALUE|TYPE`. The type is `g` for integers
 * and `f` for floats. mdm has no counters, so it gets their increase. Histogram buckets are left out.
 *
 * @param sent the previous counter values, keyed by `Metric` and `Dims`
 * @param now receives the counter values in these lines
 */
export function* mdmLines(
  metrics: Iterable<CollectedMetric>,
  origin: MdmOrigin,
  sent: ReadonlyMap<string, number>,
  now: Map<string, number>,
): Generator<string> {
  for (const { name, type, values } of metrics) {
    for (const sample of values) {
      if (sample.suffix === '_bucket' || !Number.isFinite(sample.value)) continue;
      const metric = name + (sample.suffix ?? '');
      const dims = dimensionsOf(sample, origin.monitor);
      let { value } = sample;
      if (type !== 'gauge') {
        const key = `${metric}${JSON.stringify(dims)}`;
        now.set(key, value);
        value -= sent.get(key) ?? 0;
        if (value <= 0) continue;
      }
      yield lineOf(metric, dims, value, origin);
    }
  }
}

function lineOf(Metric: string, Dims: object, value: number, origin: MdmOrigin): string {
  const { account: Account, namespace: Namespace, nowMs } = origin;
  // mdm takes the time without the trailing Z.
  const TS = new Date(nowMs).toISOString().slice(0, -1);
  const amount = FRACTIONAL.test(Metric) ? `${value.toFixed(6)}|f` : `${Math.round(value)}|g`;
  return `${JSON.stringify({ Metric, Account, Namespace, Dims, TS })}:${amount}\n`;
}

/** Dimensions are always strings. */
const dimensionsOf = ({ labels }: MetricValue, monitor: string): Readonly<Record<string, string>> =>
  Object.fromEntries([
    ['monitor', monitor],
    ...Object.entries(labels).map(([name, value]) => [name, String(value)]),
  ]);
