import { int64, lossyNumber, valueText } from '../../health/go-numbers.ts';
import type { CacheHistory } from '../../stats/history/cache-history.ts';
import {
  type ComputedContext,
  computedNames,
  computedText,
  type StatInfo,
} from '../../stats/history/computed-stats.ts';
import { type HistoryEntry, interfaceStats, numericValue } from '../../stats/history/entries.ts';
import { Members, type TextPieces } from '../http/pieces.ts';
import { type CacheDocument, PAUSE, requestedSlots } from './cache-document.ts';
import { type CacheFilter, passes } from './stat-filters.ts';

/** `/publish/CacheStatsNew`. Caches without data get empty entries. */
export const cacheStatsNew: CacheDocument = {
  path: '/publish/CacheStatsNew',
  commonPlace: 'first',
  includes: () => true,
  *write(text, { name: cache, context }, history, filter) {
    const stats = history.of(cache);
    text.add(`{"interfaces":{${stats === null ? '' : interfacesText(stats, filter)}},"stats":{`);
    const members = new Members(text);
    yield* writePayloadStats(text, members, stats, filter);
    for (const name of computedNames) {
      if (passes(filter.stats, name)) addComputed(members, name, history.infos(cache), context, filter);
    }
    text.add('}}');
  },
};

/** Writes the statistics of the payload as `ats.<name>`, sorted by name. */
function* writePayloadStats(
  text: TextPieces,
  members: Members,
  stats: CacheHistory | null,
  filter: CacheFilter,
): Generator<string> {
  if (stats === null) return;
  for (const slot of requestedSlots(stats, filter.stats, 'ats.')) {
    if (slot === PAUSE) yield '';
    else members.add(`ats.${stats.layout.names[slot] ?? ''}`, entriesText(stats, slot, filter.historyCount));
    if (text.isFull) yield text.flush();
  }
}

/** Adds a computed statistic, with one element of span 1 for each recent poll. */
function addComputed(
  members: Members,
  name: string,
  infos: readonly StatInfo[],
  context: ComputedContext,
  { historyCount }: CacheFilter,
): void {
  if (infos.length === 0) return;
  const elements: string[] = [];
  for (const info of infos) {
    if (elements.length >= historyCount) break;
    elements.push(element(computedText(name, info, context), info.timeMs, 1));
  }
  members.add(name, `[${elements.join(',')}]`);
}

/** Returns the history of an interface statistic as JSON. */
function interfaceText(entries: readonly HistoryEntry[], historyCount: number): string {
  const elements: string[] = [];
  let shown = 0;
  for (const { value, timeMs, span } of entries) {
    if (1 + shown > historyCount) break;
    elements.push(element(String(typeof value === 'number' ? int64(value) : value), timeMs, span));
    shown += span;
  }
  return `[${elements.join(',')}]`;
}

function interfacesText(
  { interfaces }: CacheHistory,
  { interfaceStats: wanted, historyCount }: CacheFilter,
): string {
  return interfaces.names
    .map((name) => {
      const lists = interfaceStats
        .filter((stat) => passes(wanted, stat))
        .map((stat) => `"${stat}":${interfaceText(interfaces.entries(name, stat), historyCount)}`);
      return `${JSON.stringify(name)}:{${lists.join(',')}}`;
    })
    .join(',');
}

/** Returns the newest values as JSON, until their spans add up to `historyCount`. */
function entriesText(stats: CacheHistory, slot: number, historyCount: number): string {
  let text = '';
  let shown = 0;
  stats.visit(slot, (value, timeMs, span) => {
    if (1 + shown > historyCount) return false;
    // Numbers need no escapes, and most values are numbers.
    const quoted = typeof value === 'number' ? `"${valueText(value)}"` : JSON.stringify(valueText(value));
    text += `${shown === 0 ? '' : ','}{"value":${quoted},"time":${timeMs},"span":${span}}`;
    shown += span;
    return true;
  });
  return `[${text}]`;
}

const element = (value: string, timeMs: number, span: number): string =>
  `{"value":${JSON.stringify(value)},"time":${timeMs},"span":${span}}`;

const interfaceNames: ReadonlySet<string> = new Set(interfaceStats);

/** These names follow the statistics of the payload, which sort first because they begin with `ats.`. */
const names: readonly string[] = [...interfaceStats, ...computedNames].sort();

/**
 * `/publish/CacheStats`. The statistics of the service interface are mixed in with the others. A cache is
 * left out if it has no service interface, or if its payloads name only other interfaces.
 */
export const cacheStats: CacheDocument = {
  path: '/publish/CacheStats',
  commonPlace: 'first',
  includes({ name, serviceInterface }, history) {
    if (serviceInterface === null) return false;
    const interfaces = history.of(name)?.interfaces;
    return interfaces === undefined || interfaces.names.length === 0 || interfaces.has(serviceInterface);
  },
  *write(text, { name: cache, serviceInterface, context }, history, filter) {
    const stats = history.of(cache);
    text.add('{');
    const members = new Members(text);
    yield* writePayloadStats(text, members, stats, filter);
    const interfaces = stats?.interfaces;
    for (const name of names) {
      if (!interfaceNames.has(name)) {
        if (passes(filter.stats, name)) addComputed(members, name, history.infos(cache), context, filter);
      } else if (
        serviceInterface !== null &&
        interfaces?.has(serviceInterface) &&
        passes(filter.interfaceStats, name)
      ) {
        const stat = interfaceStats.find((known) => known === name) ?? 'speed';
        members.add(name, interfaceText(interfaces.entries(serviceInterface, stat), filter.historyCount));
      }
    }
    text.add('}');
  },
};

/**
 * `/publish/StatSummary`. Configured caches without data get empty entries, as all do without stat polling.
 * `stats` takes names without `ats.`, and filters only the statistics of the payload.
 */
export const statSummary: CacheDocument = {
  path: '/publish/StatSummary',
  commonPlace: 'last',
  includes: () => true,
  *write(text, { name: cache }, history, filter) {
    const stats = history.of(cache);
    text.add(`{"interfaceStats":{${stats === null ? '' : interfaceSummaries(stats, filter)}},"stats":{`);
    if (stats !== null) {
      const members = new Members(text);
      for (const slot of requestedSlots(stats, filter.stats, '')) {
        const summed = slot === PAUSE ? null : summary(entriesOf(stats, slot));
        if (summed !== null) members.add(`ats.${stats.layout.names[slot] ?? ''}`, summed);
        // Strings add nothing to the response, but take time too.
        if (text.isFull) yield text.flush();
        else if (summed === null) yield '';
      }
    }
    text.add('}}');
  },
};

function interfaceSummaries({ interfaces }: CacheHistory, filter: CacheFilter): string {
  return interfaces.names
    .map((name) => {
      const members = interfaceStats
        .filter((stat) => passes(filter.interfaceStats, stat))
        .map((stat) => `"ats.${stat}":${summary(interfaces.entries(name, stat)) ?? '{}'}`);
      return `${JSON.stringify(name)}:{${members.join(',')}}`;
    })
    .join(',');
}

function entriesOf(stats: CacheHistory, slot: number): HistoryEntry[] {
  const entries: HistoryEntry[] = [];
  stats.visit(slot, (value, timeMs, span) => {
    entries.push({ value, timeMs, span });
    return true;
  });
  return entries;
}

/** Returns null if the newest or the oldest value is not a number. Other non-numeric values are ignored. */
function summary(newestFirst: readonly HistoryEntry[]): string | null {
  const [newest] = newestFirst;
  const oldest = newestFirst.at(-1);
  if (newest === undefined || oldest === undefined) return null;
  const end = numericValue(newest.value);
  const start = numericValue(oldest.value);
  // JSON has no infinite numbers.
  if (end === undefined || start === undefined || !Number.isFinite(end) || !Number.isFinite(start))
    return null;
  let count = 0;
  let total = 0;
  let high = end;
  let low = end;
  for (const { value, span } of newestFirst) {
    const number = numericValue(value);
    if (number === undefined || !Number.isFinite(number)) continue;
    count += span;
    total += number * span;
    high = Math.max(high, number);
    low = Math.min(low, number);
  }
  // Huge values of both signs add up to NaN. Clamping keeps rounding errors out of the average of equal
  // values.
  const average = Number.isNaN(total) ? end : Math.min(Math.max(total / count, low), high);
  return `{"average":${lossyNumber(average)},"dpCount":${count},"end":${lossyNumber(end)},"endTime":${newest.timeMs},"high":${lossyNumber(high)},"low":${lossyNumber(low)},"start":${lossyNumber(start)},"startTime":${oldest.timeMs}}`;
}
