import fs from 'node:fs';
import path from 'node:path';
import { isObject, type Json, type JsonObject, mapValues } from './json.ts';

/** The body of an answer in a scenario: a text, or one key that names a source or a builder. */
export type BodySpec =
  | string
  | { readonly file: string }
  | { readonly text: string }
  | { readonly json: Json }
  | { readonly [builder in BuilderName]?: JsonObject };

type BuilderName = 'astats' | 'astatsCsv' | 'soh' | 'sohCsv' | 'vstats';

/** Builds a payload from a scenario's values. `slim` omits traffic statistics, as for a health poll. */
type Builder = (spec: JsonObject, slim: boolean) => JsonObject | string;

const builders: Readonly<Record<BuilderName, Builder>> = {
  astats: (spec, slim) => ({
    ats: { ...(slim ? {} : object(spec['ats'])), server: '9.2.1' },
    system: astatsSystem(spec),
  }),
  astatsCsv(spec, slim) {
    const traffic = slim ? {} : object(spec['ats']);
    return csv([...rows(traffic), ...extraLines(spec), ...rows(astatsSystem(spec))]);
  },
  soh: (spec, slim) => ({ global: statsOverHttp(spec, slim) }),
  sohCsv: (spec, slim) =>
    csv([...rows(statsOverHttp({ ...spec, strings: false }, slim)), ...extraLines(spec)]),
  vstats: (spec) =>
    without(spec['omit'], {
      'proc.net.dev': netDevLine(spec),
      'proc.loadavg': spec['loadavg'] ?? '0.31 0.28 0.22 2/640 9120',
      not_available: spec['notAvailable'] ?? false,
      inf_speed: spec['speed'] ?? 10000,
      stats: spec['stats'] ?? {},
    }),
};

function astatsSystem(spec: JsonObject): JsonObject {
  const notAvailable = spec['notAvailable'];
  return without(spec['omit'], {
    'inf.name': spec['inf'] ?? 'eth0',
    'inf.speed': spec['speed'] ?? 10000,
    'proc.net.dev': netDevLine(spec),
    'proc.loadavg': spec['loadavg'] ?? '0.12 0.20 0.25 1/733 4211',
    configReloadRequests: spec['configReloadRequests'] ?? 3,
    lastReloadRequest: spec['lastReloadRequest'] ?? 1710002400,
    configReloads: spec['configReloads'] ?? 2,
    lastReload: spec['lastReload'] ?? 1710002411,
    astatsLoad: spec['astatsLoad'] ?? 1710000000,
    ...(notAvailable === undefined ? {} : { notAvailable }),
  });
}

function statsOverHttp(spec: JsonObject, slim: boolean): JsonObject {
  const system = 'plugin.system_stats';
  const [one = 0, five = 0, fifteen = 0] = (spec['load'] as Json[] | undefined) ?? [8192, 9830, 11468];
  const stats: JsonObject = {
    ...(slim ? {} : object(spec['stats'])),
    [`${system}.loadavg.one`]: one,
    [`${system}.loadavg.five`]: five,
    [`${system}.loadavg.fifteen`]: fifteen,
    [`${system}.current_processes`]: spec['processes'] ?? 512,
  };
  for (const [name, interfaceSpec] of Object.entries(object(spec['interfaces']))) {
    for (const key of ['speed', 'rx_bytes', 'tx_bytes']) {
      const value = object(interfaceSpec)[key];
      if (value !== undefined) stats[`${system}.net.${name}.${key}`] = value;
    }
  }
  if (spec['timestamp']) stats[`${system}.timestamp_ms`] = '{{@nowMs}}';
  const all = without(spec['omit'], { ...stats, ...object(spec['extra']) });
  if (!spec['strings']) return all;
  return mapValues(all, (value) => ({ [asString]: value }));
}

/** Marks a value that must stay a string after its counter is filled in. */
const asString = '$string';

function strings(value: Json): Json {
  if (Array.isArray(value)) return value.map(strings);
  if (!isObject(value)) return value;
  const marked = value[asString];
  if (marked !== undefined) return String(marked);
  return mapValues(value, strings);
}

const object = (value: Json | undefined): JsonObject => (isObject(value) ? value : {});

/** One line of /proc/net/dev: nine receive fields come before the sent bytes. */
function netDevLine({ devName, inf, rx, tx }: JsonObject): string {
  return `${devName ?? inf ?? 'eth0'}:${rx ?? 0} 1201 0 0 0 0 0 7 ${tx ?? 0} 1187 0 0 0 0 0 0`;
}

function without(keys: Json | undefined, from: JsonObject): JsonObject {
  const omitted = Array.isArray(keys) ? keys : [];
  return Object.fromEntries(Object.entries(from).filter(([key]) => !omitted.includes(key)));
}

const rows = (stats: JsonObject): string[] => Object.entries(stats).map(([key, value]) => `${key},${value}`);
const csv = (lines: readonly string[]): string => `${lines.join('\n')}\n`;
const extraLines = (spec: JsonObject): string[] => (spec['extraLines'] as string[] | undefined) ?? [];

/** Renders a response body. `directory` holds the payload files, and `counters` gives current values. */
export function renderBody(
  body: BodySpec | undefined,
  directory: string,
  slim: boolean,
  counters: Values,
): string {
  const values: Values = (name) => (name === '@nowMs' ? Date.now() : counters(name));
  if (body === undefined) return '';
  if (typeof body === 'string') return fillText(body, values);
  if ('file' in body) return fillText(fs.readFileSync(path.join(directory, body.file), 'utf8'), values);
  if ('text' in body) return fillText(body.text, values);
  if ('json' in body) return JSON.stringify(fill(body.json, values));
  for (const [name, build] of Object.entries(builders)) {
    const spec = body[name as BuilderName];
    if (spec === undefined) continue;
    const built = build(spec, slim);
    return typeof built === 'string' ? fillText(built, values) : JSON.stringify(strings(fill(built, values)));
  }
  throw new Error(`payload of unknown kind: ${Object.keys(body).join(', ')}`);
}

/** Returns the value for a name in `{{…}}`; undefined keeps the text. */
export type Values = (name: string) => number | undefined;

const whole = /^\{\{([@\w.-]+)\}\}$/;
const part = /"\{\{#([\w.-]+)\}\}"|\{\{([@\w.-]+)\}\}/g;

/** Fills `{{counter}}` in a raw text; `"{{#counter}}"` loses its quotes, so that it becomes a number. */
export function fillText(text: string, values: Values): string {
  return text.replace(part, (all, quoted: string | undefined, plain: string) => {
    const value = values(quoted ?? plain);
    return value === undefined ? all : String(value);
  });
}

/** Fills the strings of a document; a string that is nothing but `{{counter}}` becomes a number. */
export function fill(value: Json, values: Values): Json {
  if (typeof value === 'string') {
    const name = whole.exec(value)?.[1];
    return (name === undefined ? undefined : values(name)) ?? fillText(value, values);
  }
  if (Array.isArray(value)) return value.map((member) => fill(member, values));
  if (isObject(value)) return mapValues(value, (member) => fill(member, values));
  return value;
}
