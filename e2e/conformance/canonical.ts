import type { Counter } from './counter.ts';
import { isObject, type Json, type JsonObject, mapValues } from './json.ts';

/** The names of a run's ports and folder, and the values that its caches have served. */
export interface RunContext {
  /** Names, keyed by port number. */
  readonly ports: ReadonlyMap<number, string>;
  /** The scratch directory. */
  readonly dir: string;
  readonly actors: ReadonlyMap<string, { readonly counters: ReadonlyMap<string, Counter> }>;
}

const portKeys: ReadonlySet<string> = new Set(['port', 'httpsPort', 'Port']);

/** Replaces ports and the scratch directory, which differ between runs, with placeholders. */
export function canonical(value: Json, context: RunContext, key = ''): Json {
  if (typeof value === 'string') {
    const text = canonicalText(value, context);
    // The parts of `pp` come in any order.
    return key === 'pp' ? text.split(', ').sort().join(', ') : text;
  }
  if (typeof value === 'number' && portKeys.has(key)) {
    const name = context.ports.get(value);
    return name === undefined ? value : `{${name}}`;
  }
  if (Array.isArray(value)) return value.map((member) => canonical(member, context, key));
  if (isObject(value)) return mapValues(value, (member, name) => canonical(member, context, name));
  return value;
}

/** Replaces ports and the scratch directory in plain text. */
export function canonicalText(text: string, context: RunContext): string {
  return text.replaceAll(context.dir, '{dir}').replace(/:(\d{4,5})(?!\d)/g, (all, port: string) => {
    const name = context.ports.get(Number(port));
    return name === undefined ? all : `:{${name}}`;
  });
}

interface GroupingOptions {
  /** Only events with a higher index. */
  readonly after?: number;
  /** Only the last event of each host. */
  readonly lastOnly?: boolean;
}

const clockSlackMs = 300_000;

/**
 * Groups an event log by host. Events of different hosts interleave at random, and a host may repeat an event
 * before it settles. So only the sequence of each host counts, or (during the start) only its last event.
 */
export function groupEvents(document: Json, { after = -1, lastOnly = false }: GroupingOptions = {}): Json {
  if (!isObject(document) || !Array.isArray(document['events'])) return document;
  const events = document['events'].filter(isObject).filter((event) => !(Number(event['index']) <= after));
  const hosts: Record<string, JsonObject[]> = {};
  for (const { time: _time, index: _index, ...event } of [...events].reverse()) {
    hosts[String(event['hostname'])] ??= [];
    const sequence = hosts[String(event['hostname'])] ?? [];
    const last = sequence.at(-1);
    if (lastOnly) sequence.length = 0;
    else if (last !== undefined && signature(last) === signature(event)) continue;
    sequence.push(event);
  }
  return {
    keys: [...new Set(events.map((event) => Object.keys(event).sort().join(' ')))],
    indexesFallByOne: events.every(
      (event, i) => i === 0 || event['index'] === Number(events[i - 1]?.['index']) - 1,
    ),
    timesInSeconds: events.every((event) => {
      const time = event['time'];
      return Number.isInteger(time) && Math.abs(Number(time) * 1000 - Date.now()) < clockSlackMs;
    }),
    hosts,
  };
}

/** Returns a key for comparing events that ignores which poller caused them. */
function signature(event: JsonObject): string {
  const description = String(event['description'])
    .replace(/ \((health|stat)\) $/, ' ')
    .replace(/application=(system)?/g, 'application=');
  return JSON.stringify({ ...event, description });
}
