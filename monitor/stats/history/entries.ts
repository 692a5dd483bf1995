import type { InterfaceCounters } from '../../parse/sample.ts';

/** A stored value of a statistic. Interface counters are bigints, to keep all 64 bits. */
export type HistoryValue = number | string | boolean | null | bigint;

/** A value that was seen in one or more consecutive samples. */
export interface HistoryEntry {
  readonly value: HistoryValue;
  /** The time at which it was last seen, in ms since the epoch. */
  readonly timeMs: number;
  /** The number of consecutive samples that had it. */
  readonly span: number;
}

/** Copies a string, because a substring of a payload would keep the whole payload in memory. */
export function detached(text: string): string {
  const copy: unknown = JSON.parse(JSON.stringify(text));
  return typeof copy === 'string' ? copy : text;
}

/** Reads a number or a decimal string as the Go monitor does. Returns undefined for anything else. */
export function numericValue(value: HistoryValue): number | undefined {
  if (typeof value === 'number') return value;
  if (typeof value === 'bigint') return Number(value);
  if (typeof value !== 'string') return undefined;
  return numberText.test(value) && value.length <= MAX_NUMBER_LENGTH ? Number(value) : undefined;
}

const MAX_NUMBER_LENGTH = 400;
const numberText = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/;

/** Longer strings are truncated. The longest real one, a line of /proc/net/dev, has 200 characters. */
export const MAX_TEXT_LENGTH = 1024;

/** The approximate size of an entry without its string, and of an empty list. */
const ENTRY_BYTES = 80;
const LIST_BYTES = 160;

export interface ObjectEntry {
  readonly value: HistoryValue;
  timeMs: number;
  span: number;
}

/**
 * The histories of one cache's strings, booleans and nulls, keyed by slot. Earlier values may use half of the
 * budget; the other half is reserved for the newest values.
 */
export class ObjectEntries {
  /** The approximate memory in use. */
  bytes = 0;
  budgetBytes = Number.POSITIVE_INFINITY;
  /** True if a value was dropped because the budget was used up. */
  isFull = false;
  /** True if a string was truncated. */
  hasTruncated = false;
  readonly #lists = new Map<number, ObjectEntry[]>();

  /** Returns the entries newest first. */
  of(slot: number): readonly ObjectEntry[] {
    return this.#lists.get(slot) ?? NONE;
  }

  /** True if earlier values may still be kept. */
  get hasSpace(): boolean {
    return this.bytes <= this.budgetBytes / 2;
  }

  /** Sets the entries of an empty slot, newest first. */
  adopt(slot: number, entries: readonly ObjectEntry[]): void {
    if (entries.length === 0) return;
    this.#lists.set(slot, entries.slice());
    this.bytes += entries.reduce((sum, { value }) => sum + bytesOf(value), LIST_BYTES);
  }

  /** @param limit the number of values kept for the statistic */
  add(slot: number, received: string | number | boolean | null, timeMs: number, limit: number): void {
    const isLong = typeof received === 'string' && received.length > MAX_TEXT_LENGTH;
    const value = isLong ? `${received.slice(0, MAX_TEXT_LENGTH).toWellFormed()}…` : received;
    if (isLong) this.hasTruncated = true;
    const entries = this.#lists.get(slot);
    const newest = entries?.[0];
    if (newest !== undefined && Object.is(newest.value, value)) {
      newest.timeMs = timeMs;
      newest.span++;
      return;
    }
    if (entries !== undefined) {
      const kept = this.hasSpace ? limit - 1 : 0;
      if (kept < limit - 1) this.isFull = true;
      while (entries.length > kept) this.bytes -= bytesOf(entries.pop()?.value ?? null);
    }
    if (this.bytes + LIST_BYTES + bytesOf(value) > this.budgetBytes) {
      this.isFull = true;
      return;
    }
    const entry = { value: typeof value === 'string' ? detached(value) : value, timeMs, span: 1 };
    if (entries === undefined) this.adopt(slot, [entry]);
    else {
      entries.unshift(entry);
      this.bytes += bytesOf(value);
    }
  }
}

const NONE: readonly ObjectEntry[] = [];

const bytesOf = (value: HistoryValue): number => ENTRY_BYTES + (typeof value === 'string' ? value.length : 0);

/** A machine has a handful of interfaces, but a payload can list any number. */
const MAX_INTERFACES = 256;
/** Linux allows 15 characters. */
const MAX_NAME_LENGTH = 256;

export type InterfaceStat = 'inBytes' | 'outBytes' | 'speed';

/** Sorted by name. */
export const interfaceStats: readonly InterfaceStat[] = ['inBytes', 'outBytes', 'speed'];

interface Entry {
  readonly value: bigint | number;
  timeMs: number;
  span: number;
}

type Lists = Readonly<Record<InterfaceStat, Entry[]>>;

/** A container host may list hundreds of virtual interfaces before the one that serves clients. */
function busiestFirstIfMany(
  interfaces: ReadonlyMap<string, InterfaceCounters>,
): Iterable<readonly [string, InterfaceCounters]> {
  if (interfaces.size <= MAX_INTERFACES) return interfaces;
  return [...interfaces].sort(([, a], [, b]) => Number(b.bytesOut - a.bytesOut));
}

/** The history of all interfaces in a cache's latest sample, monitored or not. */
export class InterfaceHistory {
  #lists: ReadonlyMap<string, Lists> = new Map();
  #limit: number;

  constructor(limit: number) {
    this.#limit = limit;
  }

  add(interfaces: ReadonlyMap<string, InterfaceCounters>, timeMs: number): void {
    const lists = new Map<string, Lists>();
    for (const [name, { speedMbps, bytesIn, bytesOut }] of busiestFirstIfMany(interfaces)) {
      if (lists.size === MAX_INTERFACES) break;
      if (name.length > MAX_NAME_LENGTH) continue;
      const known = this.#lists.get(name) ?? { inBytes: [], outBytes: [], speed: [] };
      this.#add(known.inBytes, bytesIn, timeMs);
      this.#add(known.outBytes, bytesOut, timeMs);
      this.#add(known.speed, speedMbps, timeMs);
      lists.set(detached(name), known);
    }
    this.#lists = lists;
  }

  setLimit(limit: number): void {
    this.#limit = limit;
    for (const { inBytes, outBytes, speed } of this.#lists.values()) {
      for (const list of [inBytes, outBytes, speed]) if (list.length > limit) list.length = limit;
    }
  }

  /** Sorted by name. */
  get names(): readonly string[] {
    return [...this.#lists.keys()].sort();
  }

  has(name: string): boolean {
    return this.#lists.has(name);
  }

  /** Returns the entries newest first. */
  entries(name: string, stat: InterfaceStat): readonly HistoryEntry[] {
    return this.#lists.get(name)?.[stat] ?? [];
  }

  #add(list: Entry[], value: bigint | number, timeMs: number): void {
    const newest = list[0];
    if (newest?.value === value) {
      newest.timeMs = timeMs;
      newest.span++;
      return;
    }
    list.unshift({ value, timeMs, span: 1 });
    if (list.length > this.#limit) list.length = this.#limit;
  }
}
