import type { InterfaceCounters, Sample } from '../parse/sample.ts';
import { type Reading, type Span, TrafficWindow } from './traffic-window.ts';

/** Interfaces as the config names them. */
type Monitored = readonly { readonly name: string }[];

/** What thresholds can be set on. */
export interface Load {
  /** One-minute load average. */
  readonly loadAverage: number;
  /** Sum over monitored interfaces. */
  readonly kbpsOut: number;
  readonly maxKbps: number;
}

/** What one good answer says about a cache's load, with rates since earlier answers. */
export interface Vitals extends Load {
  /** When the counters were read: ms since the epoch. */
  readonly timeMs: number;
  /** Monitored interfaces that the answer names. There are few, so a list takes less memory than a map. */
  readonly interfaces: readonly InterfaceVitals[];
  /** What the rates are made from. The next answer changes it. */
  readonly traffic: TrafficWindow;
}

export interface InterfaceVitals {
  readonly name: string;
  readonly kbpsOut: number;
  readonly maxKbps: number;
  /** Whether it has sent anything since the machine started. */
  readonly hasSent: boolean;
}

/** What an answer said about one interface; undefined: it does not name it, or it is not monitored. */
export const interfaceVitals = ({ interfaces }: Vitals, name: string): InterfaceVitals | undefined =>
  interfaces.find((each) => each.name === name);

/** When and how an answer came. */
export interface Arrival {
  /** ms since the epoch. */
  readonly timeMs: number;
  /** The same moment by the steady clock, which does not jump. */
  readonly monotonicMs: number;
  /** From the request to the end of the answer, in ms. */
  readonly durationMs: number;
  /** Polls that have failed since the last good one. */
  readonly missedPolls: number;
}

/**
 * The vitals of a sample, given those of the last good sample before it (null: none; rates are then 0).
 * Reference 5.2. An interface without a known speed keeps the last one while its counter is 0 (D142).
 *
 * @param span over which rates are means
 */
export function vitalsOf(
  sample: Sample,
  arrival: Arrival,
  monitored: Monitored,
  previous: Vitals | null,
  span: Span,
): Vitals {
  const reading = readingOf(sample, arrival, monitored);
  let traffic = previous?.traffic;
  if (traffic === undefined) traffic = new TrafficWindow(monitored.map(nameOf), reading, span);
  else {
    // Traffic Ops lists interfaces in any order.
    if (!isSameList(traffic.interfaces, monitored)) traffic = traffic.withInterfaces(monitored.map(nameOf));
    traffic.add(reading, span);
  }
  let maxKbps = 0;
  // With `push`, V8 would keep room for 17.
  let interfaces: readonly InterfaceVitals[] = [];
  for (let index = 0; index < monitored.length; index++) {
    const name = monitored[index]?.name ?? '';
    const counters = sample.interfaces.get(name);
    if (counters === undefined || isRepeated(monitored, index)) continue;
    const before = previous === null ? undefined : interfaceVitals(previous, name);
    const isRead = counters.speedMbps !== 0 || counters.bytesOut !== 0n;
    const ownMaxKbps = isRead ? counters.speedMbps * 1000 : (before?.maxKbps ?? 0);
    maxKbps += ownMaxKbps;
    const hasSent = counters.bytesOut !== 0n || before?.hasSent === true;
    const found = { name, kbpsOut: traffic.kbps(index), maxKbps: ownMaxKbps, hasSent };
    interfaces = interfaces.length === 0 ? [found] : [...interfaces, found];
  }
  return {
    timeMs: arrival.timeMs,
    loadAverage: sample.loadAverages[0],
    kbpsOut: traffic.totalKbps,
    maxKbps,
    interfaces,
    traffic,
  };
}

function readingOf(
  { interfaces, isLive, refreshMs = 0, timestampMs }: Sample,
  { monotonicMs, durationMs, missedPolls }: Arrival,
  monitored: Monitored,
): Reading {
  return {
    bytesOut: monitored.map(({ name }, index) =>
      isRepeated(monitored, index) ? 0n : bytesOf(interfaces.get(name)),
    ),
    askedMs: monotonicMs - durationMs,
    arrivedMs: monotonicMs,
    // The plugin `system_stats` may add its own time to counters that were read later (D150).
    stampMs: isLive === true || timestampMs === null || timestampMs <= 0 ? null : timestampMs,
    isLive: refreshMs === 0,
    missedPolls,
  };
}

const bytesOf = (counters: InterfaceCounters | undefined): bigint => counters?.bytesOut ?? 0n;

const nameOf = ({ name }: Monitored[number]): string => name;

/** Whether an interface is configured twice. It counts once. */
const isRepeated = (monitored: Monitored, index: number): boolean =>
  index > 0 && monitored.findIndex(({ name }) => name === monitored[index]?.name) < index;

const isSameList = (names: readonly string[], monitored: Monitored): boolean =>
  names.length === monitored.length && names.every((name, index) => name === monitored[index]?.name);
