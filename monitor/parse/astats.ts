/** The format of Traffic Server's `astats_over_http` plugin, in JSON and CSV, with the /proc lines that it quotes. */
import { type JsonObject, keysOf } from '../../common/json/fields.ts';
import { finish, type Work } from '../../common/work.ts';
import { readCsvLines } from './csv-lines.ts';
import type { FlatMember } from './fast-json/shape-memory.ts';
import { floatFromText, int64FromText, uint64FromText } from './numbers.ts';
import {
  bodyKind,
  PayloadFields,
  payloadFormat,
  readCacheBody,
  readShapedInSteps,
  shapesFor,
  speedOf,
  timestampOf,
} from './payload.ts';
import type { PayloadStats, StatValue } from './payload-stats.ts';
import type { InterfaceCounters, Payload, Sample } from './sample.ts';
import { quotable, Unreadable, withPrefix } from './unreadable.ts';

/** The default format. */
export const astats = payloadFormat('astats', readAstatsInSteps);

/** The same payload, but its statistics name delivery services by xmlId. That matters only where they are summed. */
export const astatsDsnames = payloadFormat('astats-dsnames', readAstatsInSteps);

function readAstatsInSteps(payload: Payload): Work<Sample> {
  return bodyKind(payload.contentType, 'astats') === 'json' ? readJson(payload) : readCsv(payload);
}

export const readAstats = (payload: Payload): Sample => finish(readAstatsInSteps(payload));
export const readAstatsJson = (payload: Payload): Sample => finish(readJson(payload));
export const readAstatsCsv = (payload: Payload): Sample => finish(readCsv(payload));

/** Reads `{"ats":{…},"system":{…}}`. A cache may answer a health poll without `ats`. */
function* readJson(payload: Payload): Work<Sample> {
  const shapes = shapesFor(payload);
  const shaped = shapes === null ? null : yield* readShapedInSteps(payload, shapes, ATS.name);
  const top = new PayloadFields(shaped?.rest ?? (yield* readCacheBody(payload.body)));
  const system = readSystem(new PayloadFields(top.dictionary('system')));
  if (shaped !== null) {
    let index = shaped.table.names.shown - SYSTEM_STATS.size;
    for (const read of SYSTEM_STATS.values()) shaped.table.set(index++, read(system));
    return sampleOf(payload, system, shaped.table);
  }
  const ats = top.stats(ATS.name);
  const sample = sampleOf(payload, system, new AstatsStats(ats, system));
  if (shapes !== null) yield* shapes.learn(payload.cache, payload.body, ATS, ats);
  return sample;
}

/** Only the three strings must have the right type; other odd values count as missing. */
function readSystem(system: PayloadFields) {
  return {
    infName: system.string('inf.name'),
    infSpeed: speedOf(system.raw('inf.speed')),
    procNetDev: system.string('proc.net.dev'),
    procLoadavg: system.string('proc.loadavg'),
    notAvailable: system.flag('notAvailable'),
    configReloadRequests: system.integerOrZero('configReloadRequests'),
    lastReloadRequest: system.integerOrZero('lastReloadRequest'),
    configReloads: system.integerOrZero('configReloads'),
    lastReload: system.integerOrZero('lastReload'),
    astatsLoad: system.integerOrZero('astatsLoad'),
  };
}

type AstatsSystem = Readonly<ReturnType<typeof readSystem>>;

function sampleOf({ cache }: Payload, system: AstatsSystem, stats: PayloadStats): Sample {
  const netDev = readLine(readNetDevLine, system.procNetDev, 'failed to parse interface line', cache);
  checkInterfaceName(netDev, system.infName);
  return {
    loadAverages: readLine(readLoadavgLine, system.procLoadavg, 'failed to parse loadavg line', cache),
    interfaces: interfaceOf(netDev, system.infSpeed),
    notAvailable: system.notAvailable,
    timestampMs: timestampOf(stats),
    isLive: true,
    stats,
  };
}

const SYSTEM_STATS = new Map<string, (system: AstatsSystem) => StatValue>([
  ['system.astatsLoad', (system) => system.astatsLoad],
  ['system.configReloadRequests', (system) => system.configReloadRequests],
  ['system.configReloads', (system) => system.configReloads],
  ['system.inf.name', (system) => system.infName],
  ['system.inf.speed', (system) => system.infSpeed],
  ['system.lastReload', (system) => system.lastReload],
  ['system.lastReloadRequest', (system) => system.lastReloadRequest],
  ['system.notAvailable', (system) => system.notAvailable],
  ['system.proc.loadavg', (system) => system.procLoadavg],
  ['system.proc.net.dev', (system) => system.procNetDev],
]);

const ATS: FlatMember = { name: 'ats', hidden: new Set(), added: [...SYSTEM_STATS.keys()] };

/** A view of `ats` and of `system`, whose fields get the prefix `system.` and override equal names in `ats`. */
class AstatsStats implements PayloadStats {
  readonly #ats: JsonObject;
  readonly #system: AstatsSystem;

  constructor(ats: JsonObject, system: AstatsSystem) {
    this.#ats = ats;
    this.#system = system;
  }

  get(name: string): StatValue | undefined {
    const read = SYSTEM_STATS.get(name);
    if (read !== undefined) return read(this.#system);
    return Object.hasOwn(this.#ats, name) ? this.#ats[name] : undefined;
  }

  *keys(): Generator<string> {
    for (const name of keysOf(this.#ats)) if (!SYSTEM_STATS.has(name)) yield name;
    yield* ATS.added;
  }

  forEach(visitor: (value: StatValue, name: string) => void): void {
    for (const name of this.keys()) visitor(this.get(name), name);
  }
}

/** These CSV lines describe the system and are not statistics. */
const CSV_SYSTEM_KEYS = [
  'proc.loadavg',
  'proc.net.dev',
  'inf.name',
  'inf.speed',
  'astatsLoad',
  'lastReloadRequest',
  'version',
  'something',
  'lastReload',
  'configReloadRequests',
  'configReloads',
] as const;

/** Reads the CSV form, in which the entries of `ats` and `system` are lines of one table. */
function* readCsv({ cache, body }: Payload): Work<Sample> {
  const values = new Map<string, StatValue>();
  yield* readCsvLines(body, (key, text) => {
    const value = key.includes('proc.') || key.includes('inf.name') ? text : floatFromText(text);
    if (value !== undefined) values.set(key, value);
  });
  // The Go monitor uses this text although the payload is not stats_over_http.
  if (values.size === 0) throw new Unreadable("no 'global' data object found in stats_over_http payload");
  const required = (key: string, line: string): string => {
    const value = values.get(key);
    if (typeof value === 'string') return value;
    throw new Unreadable(`failed to parse ${line} line for cache '${cache}': no ${key} in Astats response`);
  };
  const loadAverages = readLine(
    readLoadavgLine,
    required('proc.loadavg', 'loadavg'),
    'parsing loadavg',
    cache,
  );
  const netDevLine = required('proc.net.dev', 'interface');
  const netDev = readLine(readNetDevLine, netDevLine, 'failed to parse interface line', cache);
  checkInterfaceName(netDev, required('inf.name', 'inf'));
  const interfaces = interfaceOf(netDev, speedOf(values.get('inf.speed')));
  for (const name of CSV_SYSTEM_KEYS) values.delete(name);
  return {
    loadAverages,
    interfaces,
    notAvailable: false,
    timestampMs: timestampOf(values),
    isLive: true,
    stats: values,
  };
}

function readLine<Value>(read: (line: string) => Value, line: string, failure: string, cache: string): Value {
  try {
    return read(line);
  } catch (error) {
    throw withPrefix(`${failure} for cache '${cache}': `, error);
  }
}

/** One interface's line of /proc/net/dev. */
interface NetDevLine {
  readonly name: string;
  readonly bytesIn: bigint;
  readonly bytesOut: bigint;
}

const MIN_NET_DEV_FIELDS = 9;
const BYTES_IN = 0;
const BYTES_OUT = 8;

/**
 * Matches the line as Linux writes it. Every health poll has one, and this is five times faster than splitting
 * it.
 */
const USUAL_NET_DEV = /^ *([\w.-]+): *(\d{1,19}) +(?:\d+ +){7}(\d{1,19})(?: [ \d]*)?$/;

/** Converting a number is faster than parsing digits. */
const counterOf = (digits: string): bigint => BigInt(digits.length <= 15 ? Number(digits) : digits);

/**
 * Reads `name: received-bytes … sent-bytes …`. The name is trimmed, because the kernel pads it to six
 * characters.
 */
export function readNetDevLine(line: string): NetDevLine {
  const usual = USUAL_NET_DEV.exec(line);
  if (usual !== null)
    return { name: usual[1] ?? '', bytesIn: counterOf(usual[2] ?? ''), bytesOut: counterOf(usual[3] ?? '') };
  const colon = line.indexOf(':');
  if (colon < 0 || line.includes(':', colon + 1)) {
    throw new Unreadable(
      `Expected /proc/net/dev line to be in the format '{{name}}:{{info}}', but got '${quotable(line)}'`,
    );
  }
  const fields = splitFields(line.slice(colon + 1), isSpace, MIN_NET_DEV_FIELDS);
  if (fields.length < MIN_NET_DEV_FIELDS) {
    throw new Unreadable(
      `Expected at least ${MIN_NET_DEV_FIELDS} /proc/net/dev fields, got ${fields.length}`,
    );
  }
  return {
    name: line.slice(0, colon).trim(),
    bytesIn: byteCounter('BytesIn', fields[BYTES_IN]),
    bytesOut: byteCounter('BytesOut', fields[BYTES_OUT]),
  };
}

function checkInterfaceName(line: NetDevLine, infName: string): void {
  if (line.name !== infName.trim()) {
    throw new Unreadable("/proc/net/dev line didn't match reported interface line");
  }
}

/** Returns the interfaces of a payload that reports only this line. */
export function interfaceOf(line: NetDevLine, speedMbps: number): Map<string, InterfaceCounters> {
  return new Map([[line.name, { speedMbps, bytesIn: line.bytesIn, bytesOut: line.bytesOut }]]);
}

function byteCounter(what: string, field = ''): bigint {
  const value = uint64FromText(field);
  if (value === undefined) {
    throw new Unreadable(`Error parsing ${what}: '${quotable(field)}' is not an unsigned 64-bit number`);
  }
  return value;
}

const isSpace = (code: number): boolean => code === 0x20 || (code >= 0x09 && code <= 0x0d);

const LOADAVG_FIELDS = 6;

/** Matches the line as Linux writes it, which needs no further checks. */
const USUAL_LOADAVG = /^(\d{1,9}\.\d\d) (\d{1,9}\.\d\d) (\d{1,9}\.\d\d) \d{1,9}\/\d{1,9} \d{1,9}$/;

/**
 * Reads the three averages of a /proc/loadavg line: `0.30 0.12 0.21 8/863 1421`. The other fields are only
 * checked.
 */
export function readLoadavgLine(line: string): Sample['loadAverages'] {
  const usual = USUAL_LOADAVG.exec(line);
  if (usual !== null) return [Number(usual[1]), Number(usual[2]), Number(usual[3])];
  const fields = splitFields(line, isSpaceTabOrSlash);
  if (fields.length !== LOADAVG_FIELDS) {
    throw new Unreadable(`Expected ${LOADAVG_FIELDS} fields in a loadavg line, got ${fields.length}`);
  }
  const averages = [
    loadavgField(floatFromText, 'one-minute loadavg', fields[0]),
    loadavgField(floatFromText, 'five-minute loadavg', fields[1]),
    loadavgField(floatFromText, 'fifteen-minute loadavg', fields[2]),
  ] as const;
  loadavgField(uint64FromText, 'currently executing processes', fields[3]);
  loadavgField(uint64FromText, 'total processes', fields[4]);
  loadavgField(int64FromText, 'latest process ID', fields[5]);
  return averages;
}

function loadavgField<T>(read: (text: string) => T | undefined, what: string, field = ''): T {
  const value = read(field);
  if (value === undefined) {
    throw new Unreadable(`Error parsing ${what}: '${quotable(field)}' is not a valid number`);
  }
  return value;
}

const isSpaceTabOrSlash = (code: number): boolean => code === 0x20 || code === 0x09 || code === 0x2f;

/** Splits a line at separators into at most `max` non-empty fields. The rest of the line is not read. */
function splitFields(text: string, isSeparator: (code: number) => boolean, max = Infinity): string[] {
  const fields: string[] = [];
  let start = 0;
  for (let at = 0; at <= text.length && fields.length < max; at++) {
    if (at < text.length && !isSeparator(text.charCodeAt(at))) continue;
    if (at > start) fields.push(text.slice(start, at));
    start = at + 1;
  }
  return fields;
}
