import { MAX_INTERFACES } from './limits.ts';
import type { Series } from './prometheus-series.ts';
import type { InterfaceCounters } from './sample.ts';
import { speedOf, UNKNOWN_SPEED } from './speed.ts';
import { TooLarge } from './unreadable.ts';

export const LOAD = 'node_load1';
export const BYTES_IN = 'node_network_receive_bytes_total';
export const BYTES_OUT = 'node_network_transmit_bytes_total';
const SPEED = 'node_network_speed_bytes';

const LOADS: readonly string[] = [LOAD, 'node_load5', 'node_load15'];
const DEVICE_METRICS: readonly string[] = [BYTES_IN, BYTES_OUT, SPEED];

const BYTES_PER_MEGABIT = 125_000;

/** Values in the order of `LOADS` or `DEVICE_METRICS`. */
type Values = (number | undefined)[];

/** Collects load and interfaces from node_exporter's series. The first valid sample of each counts. */
export class NodeSeries {
  readonly #loads: Values = [];
  readonly #devices = new Map<string, Values>();

  /** Ignores other series, and values that are negative, NaN or beyond 64 bits. @throws TooLarge */
  add({ metric, labels }: Series, value: number): void {
    if (!(value >= 0 && value < 2 ** 64)) return;
    const load = LOADS.indexOf(metric);
    if (load >= 0) this.#loads[load] ??= value;
    const index = DEVICE_METRICS.indexOf(metric);
    if (index < 0) return;
    const device = labels.find(({ name }) => name === 'device')?.value ?? '';
    if (device === '') return;
    this.#devices.getOrInsertComputed(device, () => [])[index] ??= value;
    if (this.#devices.size > MAX_INTERFACES) throw new TooLarge(`more than ${MAX_INTERFACES} interfaces`);
  }

  /** Returns the loads over one, five and fifteen minutes, with NaN for a missing one. */
  loadAverages(): readonly [number, number, number] {
    const [one = Number.NaN, five = Number.NaN, fifteen = Number.NaN] = this.#loads;
    return [one, five, fifteen];
  }

  /** Returns the devices that have both byte counters. */
  interfaces(): ReadonlyMap<string, InterfaceCounters> {
    const interfaces = new Map<string, InterfaceCounters>();
    for (const [name, [bytesIn, bytesOut, speed]] of this.#devices) {
      if (bytesIn === undefined || bytesOut === undefined) continue;
      interfaces.set(name, {
        speedMbps: speed === undefined ? UNKNOWN_SPEED : speedOf(speed / BYTES_PER_MEGABIT),
        bytesIn: BigInt(Math.trunc(bytesIn)),
        bytesOut: BigInt(Math.trunc(bytesOut)),
      });
    }
    return interfaces;
  }
}
