/** Computes the load and bandwidth of a cache from the counters in its responses. Start at `computeVitals`. */

import { andMore, truncated } from '../../common/message-text.ts';
import type { InterfaceCounters, Sample } from '../parse/sample.ts';
import { REMEMBERED_POLLS } from './last-values.ts';
import type { Reading, Steps } from './reading.ts';
import { type Averaging, TrafficWindow } from './traffic-window.ts';

/** The values that thresholds apply to. Bandwidths are summed over the monitored interfaces. */
export interface Load {
  /** The one-minute load average. */
  readonly loadAverage: number;
  /** The load averages over five and fifteen minutes. They are absent or NaN if they are unknown. */
  readonly loadAverage5?: number;
  readonly loadAverage15?: number;
  readonly kbpsOut: number;
  readonly maxKbps: number;
}

/** The load of a cache according to one successful poll. */
export interface Vitals extends Load {
  /** The time of the result, in ms since the epoch. */
  readonly timeMs: number;
  /** The monitored interfaces found in the response. A short list takes less memory than a map. */
  readonly interfaces: readonly InterfaceVitals[];
  /** Lists the interfaces of the response, if it lacks a monitored one. */
  readonly existing?: string | undefined;
  /** The readings behind the rates. The next poll modifies this object. */
  readonly traffic: TrafficWindow;
}

export interface InterfaceVitals {
  readonly name: string;
  readonly kbpsOut: number;
  /** Negative if the speed is unknown. */
  readonly maxKbps: number;
  /** The polls since it last reported a speed, or undefined if it never did. */
  readonly missedSpeeds?: number | undefined;
  /** True if the interface has sent anything since the machine booted. */
  readonly hasSent: boolean;
}

export interface PollTiming {
  /** The time of the result, in ms since the epoch. */
  readonly timeMs: number;
  /** The end of the poll, on the monotonic clock. */
  readonly monotonicMs: number;
  readonly durationMs: number;
  /** Failed polls since the last successful one. */
  readonly missedPolls: number;
  /** These two are as in `Reading`. */
  readonly isExtra?: boolean | undefined;
  readonly steps?: Steps | undefined;
  /** The `Date` header in ms since the epoch, if the response has one. */
  readonly dateMs?: number | undefined;
}

type Interfaces = readonly { readonly name: string }[];

/** Computes the vitals of a sample. Rates are 0 if there is no `previous` successful poll. */
export function computeVitals(
  sample: Sample,
  timing: PollTiming,
  monitored: Interfaces,
  previous: Vitals | null,
  averaging: Averaging,
): Vitals {
  const reading = readingOf(sample, timing, monitored);
  let traffic = previous?.traffic;
  if (traffic === undefined) traffic = new TrafficWindow(monitored.map(nameOf), reading, averaging);
  else {
    // Traffic Ops lists interfaces in any order.
    if (!isSameList(traffic.interfaces, monitored)) traffic = traffic.withInterfaces(monitored.map(nameOf));
    traffic.add(reading, averaging);
  }
  let maxKbps = 0;
  // The list is copied, because `push` would make V8 reserve 17 elements.
  let interfaces: readonly InterfaceVitals[] = [];
  for (let index = 0; index < monitored.length; index++) {
    const name = monitored[index]?.name ?? '';
    const counters = sample.interfaces.get(name);
    if (counters === undefined || isDuplicate(monitored, index)) continue;
    const before = previous === null ? undefined : interfaceVitals(previous, name);
    const { speedKbps, missedSpeeds } = linkSpeed(counters, before, traffic, index);
    maxKbps += speedKbps;
    const hasSent = counters.bytesOut !== 0n || before?.hasSent === true;
    const found = { name, kbpsOut: traffic.kbps(index), maxKbps: speedKbps, missedSpeeds, hasSent };
    interfaces = interfaces.length === 0 ? [found] : [...interfaces, found];
  }
  return {
    timeMs: timing.timeMs,
    loadAverage: sample.loadAverages[0],
    loadAverage5: sample.loadAverages[1],
    loadAverage15: sample.loadAverages[2],
    kbpsOut: traffic.totalKbps,
    maxKbps,
    interfaces,
    existing: interfaces.length < monitored.length ? interfaceList(sample) : undefined,
    traffic,
  };
}

/** Lists the interfaces for a message. Those that have sent most come first, because a host may have hundreds. */
export function interfaceList({ interfaces }: Sample): string {
  const bySent = [...interfaces].sort(([, a], [, b]) => Number(b.bytesOut - a.bytesOut));
  const names = bySent.slice(0, MAX_LISTED).map(([name]) => truncated(name, 32));
  return names.sort().join(', ') + andMore(interfaces.size - MAX_LISTED) || 'no interface';
}

const MAX_LISTED = 8;

/** A link without a speed that sends nothing has no carrier. It adds no capacity, and the other links still count. */
function linkSpeed(
  counters: InterfaceCounters,
  before: InterfaceVitals | undefined,
  traffic: TrafficWindow,
  index: number,
): { readonly speedKbps: number; readonly missedSpeeds: number | undefined } {
  const [reported, last] = [speedKbpsOf(counters), before?.maxKbps ?? 0];
  if (reported === null) return { speedKbps: last, missedSpeeds: before?.missedSpeeds };
  if (reported > 0) return { speedKbps: reported, missedSpeeds: 0 };
  // A virtual link never has a speed, and may just be quiet, so it must be idle for the whole window.
  if (before?.missedSpeeds === undefined)
    return {
      speedKbps: counters.bytesOut !== 0n && traffic.isIdle(index) ? 0 : reported,
      missedSpeeds: undefined,
    };
  const missedSpeeds = before.missedSpeeds + 1;
  if (missedSpeeds > 1 && traffic.hasStopped(index)) return { speedKbps: 0, missedSpeeds };
  return { speedKbps: missedSpeeds <= REMEMBERED_POLLS && last > 0 ? last : reported, missedSpeeds };
}

/** Returns the vitals of one interface, or undefined if it is not monitored or not in the response. */
export const interfaceVitals = ({ interfaces }: Vitals, name: string): InterfaceVitals | undefined =>
  interfaces.find((each) => each.name === name);

/**
 * Like -1, these speeds mean "unknown": astats and vstats print 0, `--wrap-counters` turns -1 into 1, and
 * drivers report -1 as an unsigned number of 16 or 32 bits (D140).
 */
const UNKNOWN_SPEEDS_MBPS: readonly number[] = [0, 1, 65_535, 4_294_967_295];

const UNKNOWN_SPEED_KBPS = -1000;

/**
 * Returns the speed of an interface, which is negative if it is unknown. Returns null if the cache has not read
 * it yet: a Traffic Server that has just started reports only zeros (D142).
 */
export function speedKbpsOf({ speedMbps, bytesOut }: InterfaceCounters): number | null {
  if (speedMbps === 0 && bytesOut === 0n) return null;
  return UNKNOWN_SPEEDS_MBPS.includes(speedMbps) ? UNKNOWN_SPEED_KBPS : speedMbps * 1000;
}

/** Returns true if a monitored interface that has sent has an unknown speed, or if no interface has a speed. */
export const isSpeedUnknown = ({ maxKbps, interfaces }: Vitals): boolean =>
  maxKbps < 0 || interfaces.some((each) => each.hasSent && (each.maxKbps < 0 || maxKbps === 0));

/** Returns the speed of the monitored interfaces together, or 0 if it is unknown. */
export const monitoredCapacityKbps = (vitals: Vitals | null): number =>
  vitals === null || isSpeedUnknown(vitals)
    ? 0
    : vitals.interfaces.reduce((sum, { maxKbps }) => sum + Math.max(0, maxKbps), 0);

/** Returns the timestamp of the counters. `system_stats` may add its own to counters that were read later (D150). */
export const stampOf = ({ isLive, timestampMs }: Sample): number | null =>
  isLive === true || timestampMs === null || timestampMs <= 0 ? null : timestampMs;

function readingOf(sample: Sample, timing: PollTiming, monitored: Interfaces): Reading {
  const { interfaces, refreshMs = 0 } = sample;
  return {
    bytesOut: monitored.map(({ name }, index) =>
      isDuplicate(monitored, index) ? 0n : (interfaces.get(name)?.bytesOut ?? 0n),
    ),
    speedsKbps: monitored.map(({ name }) => {
      const counters = interfaces.get(name);
      return counters === undefined ? 0 : (speedKbpsOf(counters) ?? 0);
    }),
    dateMs: timing.dateMs,
    requestedMs: timing.monotonicMs - timing.durationMs,
    arrivedMs: timing.monotonicMs,
    stampMs: stampOf(sample),
    isLive: refreshMs === 0,
    isRefreshing: sample.isRefreshing,
    missedPolls: timing.missedPolls,
    isExtra: timing.isExtra,
    steps: timing.steps,
  };
}

const nameOf = ({ name }: Interfaces[number]): string => name;

const isDuplicate = (monitored: Interfaces, index: number): boolean =>
  index > 0 && monitored.findIndex(({ name }) => name === monitored[index]?.name) < index;

const isSameList = (names: readonly string[], monitored: Interfaces): boolean =>
  names.length === monitored.length && names.every((name, index) => name === monitored[index]?.name);
