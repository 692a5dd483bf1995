import { once } from 'node:events';
import { connect } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { messageOf } from '../../../common/message-of.ts';
import type { MonitorSettings } from '../../config/settings.ts';
import { gathered } from '../http/pieces.ts';
import type { StatsdOptions } from './statsd.ts';
import type { CollectedMetric, MetricValue } from './text.ts';

type MdmSettings = Pick<
  MonitorSettings,
  'statsdMdmAccount' | 'statsdMdmNamespace' | 'statsdMdmSocket' | 'statsdIntervalMs'
>;

/** How long mdm may stop reading: ms. */
const IDLE_MS = 10_000;

/**
 * Sends all metrics at regular intervals to mdm, the agent of Azure's Geneva. Its Unix socket is a stream, so
 * this needs no native module. Each time uses a new connection, because mdm may have restarted. An error is
 * logged once until it works again, and never stops the monitor.
 */
export class MdmSender {
  readonly #options: StatsdOptions;
  /** Counters, as they were last sent, perhaps to an mdm that stopped reading. */
  #sent: ReadonlyMap<string, number> = new Map();
  #timer: NodeJS.Timeout | null = null;
  #isSending = false;
  #isFailing = false;

  constructor(options: StatsdOptions) {
    this.#options = options;
  }

  /** Sends as these settings say from now on. */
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
    socket.setTimeout(IDLE_MS, () => socket.destroy(new Error(`it has read nothing for ${IDLE_MS} ms`)));
    try {
      // No line counts as sent before mdm listens.
      await once(socket, 'connect');
      await pipeline(Readable.from(piecesOf(lines)), socket);
      this.#sent = counters;
    } catch (error) {
      // mdm may have read these. It is better to lose an increase than to send it again with each attempt.
      this.#sent = new Map([...this.#sent, ...counters]);
      throw error;
    } finally {
      socket.destroy();
    }
  }
}

/** Polls get their turn between the pieces. */
async function* piecesOf(lines: Iterable<string>): AsyncGenerator<string> {
  for (const piece of gathered(lines)) {
    yield piece;
    await nextTurn();
  }
}

/** What every line says of its sender. */
export interface MdmOrigin {
  readonly account: string;
  readonly namespace: string;
  /** Name of the monitor, a dimension of every metric. */
  readonly monitor: string;
  /** ms since the epoch. */
  readonly nowMs: number;
}

/** These have fractions. Of all others whole numbers are sent, so each metric always has the same type. */
const FRACTIONAL = /_(?:seconds|ratio|average)(?:_total|_sum)?$/;

/**
 * The metrics as lines for mdm: `{"Metric":"…","Account":"…","Namespace":"…","Dims":{…},"TS":"…"}:VALUE|TYPE`,
 * the form that Azure's ARO-RP sends. Its types are `g` for whole numbers and `f` for others. There are no
 * counters, so mdm gets the increase. Of histograms, only `_sum` and `_count` are sent.
 *
 * @param sent the last values of counters by `Metric` and `Dims`
 * @param now gets the values of counters that these lines are about
 */
export function* mdmLines(
  metrics: Iterable<CollectedMetric>,
  origin: MdmOrigin,
  sent: ReadonlyMap<string, number>,
  now: Map<string, number>,
): Generator<string> {
  for (const { name, type, values } of metrics) {
    for (const told of values) {
      if (told.suffix === '_bucket' || !Number.isFinite(told.value)) continue;
      const metric = name + (told.suffix ?? '');
      const dims = dimensionsOf(told, origin.monitor);
      let { value } = told;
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
  // Without the Z at the end.
  const TS = new Date(nowMs).toISOString().slice(0, -1);
  const amount = FRACTIONAL.test(Metric) ? `${value.toFixed(6)}|f` : `${Math.round(value)}|g`;
  return `${JSON.stringify({ Metric, Account, Namespace, Dims, TS })}:${amount}\n`;
}

/** Dimensions are always texts. */
const dimensionsOf = ({ labels }: MetricValue, monitor: string): Readonly<Record<string, string>> =>
  Object.fromEntries([
    ['monitor', monitor],
    ...Object.entries(labels).map(([name, value]) => [name, String(value)]),
  ]);
