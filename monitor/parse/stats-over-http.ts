/** The format of Traffic Server's `stats_over_http` and `system_stats` plugins, in JSON and CSV. */
import { keysOf } from '../../common/json/fields.ts';
import { PART_BYTES } from '../../common/json/large-json.ts';
import { STEP_ITEMS, type Work } from '../../common/work.ts';
import { readCacheBody } from './cache-body.ts';
import { type BodyKind, bodyKind } from './content-type.ts';
import { readCsvLines } from './csv-lines.ts';
import { healthExcerpt } from './health-excerpt.ts';
import { MAX_INTERFACES } from './limits.ts';
import { digitsEnd, floatFromText, uint64FromText } from './numbers.ts';
import { PayloadFields } from './payload-fields.ts';
import { payloadFormat } from './payload-format.ts';
import {
  ObjectStats,
  type PayloadStats,
  type StatNames,
  type StatTable,
  type StatValue,
} from './payload-stats.ts';
import type { InterfaceCounters, Payload, Sample } from './sample.ts';
import type { FlatMember } from './shape-memory.ts';
import { readShaped, shapesFor } from './shaped-payload.ts';
import { UNKNOWN_SPEED, wholeSpeed } from './speed.ts';
import { RESPONSE_TIME_STAT, timestampOf } from './timestamp.ts';
import { quotable, TooLarge, typeName, Unreadable, withErrorPrefix } from './unreadable.ts';

export const statsOverHttp = payloadFormat('stats_over_http', readStatsOverHttp);

/** The interval at which `system_stats` reads the interfaces. */
const REFRESH_MS = 5000;

/** `system_stats` sets its timestamp first, and then takes up to this long to read the interfaces. */
const REFRESHING_MS = 100;

function* readStatsOverHttp(payload: Payload): Work<Sample> {
  const { cache, body, contentType, isHealthPoll } = payload;
  const kind = bodyKind(contentType, 'statsOverHTTP');
  const excerpt = isHealthPoll === true ? healthExcerpt(body, kind) : null;
  try {
    if (excerpt !== null) return yield* readSample({ cache, body: excerpt, contentType }, kind);
  } catch (error) {
    // Only the whole payload gives the right reason.
    if (!(error instanceof Unreadable)) throw error;
  }
  return yield* readSample(payload, kind);
}

function* readSample(payload: Payload, kind: BodyKind): Work<Sample> {
  const { cache, body } = payload;
  const global = yield* kind === 'json' ? readJson(payload) : readCsv(body);
  const loadAverages = withErrorPrefix(
    () => `Error parsing loadavg for cache '${cache}': `,
    () => readLoadAverages(global),
  );
  const interfaces = readInterfaces(global);
  if (interfaces.size === 0) throw new Unreadable(`cache '${cache}' had no interfaces`);
  const { stats } = global;
  const timestampMs = timestampOf(stats);
  const refreshMs = timestampMs === null ? REFRESH_MS : 0;
  const sample = { loadAverages, interfaces, notAvailable: false, timestampMs, refreshMs, stats };
  // Only Traffic Server 10 and later send the time of the response.
  const nowMs = timestampOf(stats, RESPONSE_TIME_STAT);
  if (nowMs === null || timestampMs === null) return sample;
  return { ...sample, hasLiveStats: true, isRefreshing: Math.abs(nowMs - timestampMs) < REFRESHING_MS };
}

/** The `global` table of a stats_over_http payload, written as JSON or as CSV. */
interface GlobalTable {
  /** The result of `interfaceCounterNames`. */
  interfaceNames(): Iterable<string>;
  get(name: string): StatValue | undefined;
  /** Returns the digits of an interface counter that is too large for a float, if it is a plain integer. */
  exactDigits(name: string): string | undefined;
  /** The table without `SYSTEM_NAMES`. */
  readonly stats: PayloadStats;
}

/** One, five and fifteen minutes. */
const LOADAVG_NAMES = [
  'plugin.system_stats.loadavg.one',
  'plugin.system_stats.loadavg.five',
  'plugin.system_stats.loadavg.fifteen',
] as const;

const PROCESSES_NAME = 'plugin.system_stats.current_processes';

/** These entries describe the system and are not statistics. */
const SYSTEM_NAMES: ReadonlySet<string> = new Set([...LOADAVG_NAMES, PROCESSES_NAME]);

/** `plugin.system_stats.net.<interface>.<counter>`. */
const INTERFACE_PREFIX = 'plugin.system_stats.net.';

const USED_COUNTER = /\.(?:rx_bytes|tx_bytes|speed)$/;

/** Returns the names of every interface's byte counters and speed, in payload order. @throws TooLarge */
function* interfaceCounterNames(names: Iterable<string>): Work<readonly string[]> {
  const found: string[] = [];
  let seen = 0;
  for (const name of names) {
    if (name.startsWith(INTERFACE_PREFIX) && USED_COUNTER.test(name)) found.push(name);
    if (found.length > 3 * MAX_INTERFACES) throw new TooLarge(`more than ${MAX_INTERFACES} interfaces`);
    if (++seen % STEP_ITEMS === 0) yield;
  }
  return found;
}

const GLOBAL: FlatMember = { name: 'global', hidden: SYSTEM_NAMES, added: [] };

const INTERFACE_COUNTER = /"(plugin\.system_stats\.net\.[^"\\]*)"\s*:\s*(\d+)(?![\d.eE])/g;

/** Reads `{"global":{…}}`. Values may be numbers or strings. */
function* readJson(payload: Payload): Work<GlobalTable> {
  const { body } = payload;
  const shapes = shapesFor(payload);
  const shaped = shapes === null ? null : yield* readShaped(payload, shapes, GLOBAL.name);
  const table = shaped === null ? yield* parsedGlobal(payload) : yield* shapedGlobal(shaped.table);
  const isRounded = (name: string): boolean => {
    const value = table.get(name);
    return typeof value === 'number' && value > Number.MAX_SAFE_INTEGER;
  };
  if (![...table.interfaceNames()].some(isRounded)) return table;
  const exact = yield* digitsInSource(body, table);
  return { ...table, exactDigits: (name) => exact.get(name) };
}

function* parsedGlobal(payload: Payload): Work<GlobalTable> {
  const global = new PayloadFields(yield* readCacheBody(payload.body)).dictionary(GLOBAL.name);
  const names = keysOf(global);
  if (names.length === 0) throw new Unreadable("No 'global' data object found in stats_over_http payload");
  const counters = yield* interfaceCounterNames(names);
  const shapes = shapesFor(payload);
  if (shapes !== null) yield* shapes.learn(payload.cache, payload.body, GLOBAL, global);
  return {
    interfaceNames: () => counters,
    get: (name) => (Object.hasOwn(global, name) ? global[name] : undefined),
    exactDigits: () => undefined,
    stats: new ObjectStats(global, SYSTEM_NAMES),
  };
}

/** The index of each interface counter, looked up once per shape. */
const counterIndexes = new WeakMap<StatNames, ReadonlyMap<string, number>>();

function* shapedGlobal(table: StatTable): Work<GlobalTable> {
  const { all } = table.names;
  let indexes = counterIndexes.get(table.names);
  if (indexes === undefined) {
    let index = 0;
    const names = yield* interfaceCounterNames(all);
    indexes = new Map(
      names.map((name) => {
        index = all.indexOf(name, index);
        return [name, index];
      }),
    );
    counterIndexes.set(table.names, indexes);
  }
  const counters = indexes;
  return {
    interfaceNames: () => counters.keys(),
    get: (name) => {
      const index = counters.get(name);
      return index === undefined ? table.get(name) : table.at(index);
    },
    exactDigits: () => undefined,
    stats: table,
  };
}

/** Chunks overlap by more than the length of an interface counter's name and digits. */
const OVERLAP_BYTES = 1024;

/**
 * Finds the original digits of the interface counters that parsing has rounded. Digits that do not match the
 * parsed value belong to another object or to a string.
 */
function* digitsInSource(body: Buffer, global: GlobalTable): Work<ReadonlyMap<string, string>> {
  const counters = new Set(global.interfaceNames());
  const found = new Map<string, string>();
  for (let start = 0; start < body.length; start += PART_BYTES) {
    const text = body.toString('utf8', start, start + PART_BYTES + OVERLAP_BYTES);
    for (const [, name = '', digits = ''] of text.matchAll(INTERFACE_COUNTER)) {
      if (counters.has(name) && global.get(name) === Number(digits)) found.set(name, digits);
    }
    yield;
  }
  return found;
}

/** Reads the lines of `global`. Lines whose value is not a number are ignored. */
function* readCsv(body: Buffer): Work<GlobalTable> {
  const stats = new Map<string, StatValue>();
  const system = new Map<string, StatValue>();
  const exact = new Map<string, string>();
  yield* readCsvLines(body, (name, digits) => {
    const value = floatFromText(digits);
    if (value === undefined) return;
    (SYSTEM_NAMES.has(name) ? system : stats).set(name, value);
    if (value > Number.MAX_SAFE_INTEGER && name.startsWith(INTERFACE_PREFIX)) exact.set(name, digits);
  });
  if (stats.size + system.size === 0) {
    throw new Unreadable('no valid data found in stats_over_http payload with csv format');
  }
  const names = yield* interfaceCounterNames(stats.keys());
  return {
    interfaceNames: () => names,
    get: (name) => system.get(name) ?? stats.get(name),
    exactDigits: (name) => {
      const digits = exact.get(name);
      return digits !== undefined && digitsEnd(digits, 0) === digits.length ? digits : undefined;
    },
    stats,
  };
}

/** The plugin reports the kernel's fixed-point numbers, which have 16 fractional bits; see sysinfo(2). */
const FIXED_POINT = 65_536;

/** Reads the three load averages. Only the first is required, while the Go monitor requires all. */
function readLoadAverages(global: GlobalTable): Sample['loadAverages'] {
  const [one, five, fifteen] = LOADAVG_NAMES;
  const value = global.get(one);
  if (value === undefined) throw new Unreadable(`Data was missing '${one}'`);
  const average = loadAverage(value);
  if (average === undefined) throw invalidLoad(value);
  return [
    average,
    loadAverage(global.get(five)) ?? Number.NaN,
    loadAverage(global.get(fifteen)) ?? Number.NaN,
  ];
}

function loadAverage(value: StatValue): number | undefined {
  const fixedPoint = typeof value === 'string' ? floatFromText(value) : value;
  return typeof fixedPoint === 'number' ? fixedPoint / FIXED_POINT : undefined;
}

const invalidLoad = (value: StatValue): Unreadable =>
  new Unreadable(
    typeof value === 'string'
      ? `loadavg.one could not parse to float, was '${quotable(value)}'`
      : `loadavg.one had unrecognized type '${typeName(value)}'`,
  );

type Counters = { -readonly [Field in keyof InterfaceCounters]: InterfaceCounters[Field] };

const UINT64_LIMIT = 2 ** 64;

/** Matches the members of a bond and the parent of a VLAN, as in `<interface>.slave_eth0.speed`. */
const MEMBER_INTERFACE = /\.(?:slave|lower)_/;

/**
 * Reads `plugin.system_stats.net.<interface>.rx_bytes`, `.tx_bytes` and `.speed`. VLAN names contain a dot. One
 * usable value is enough for an interface: missing counters are 0, and a missing speed is unknown.
 */
function readInterfaces(global: GlobalTable): Map<string, InterfaceCounters> {
  const interfaces = new Map<string, Counters>();
  for (const name of global.interfaceNames()) {
    const dot = name.lastIndexOf('.');
    if (dot <= INTERFACE_PREFIX.length) continue;
    const usable = usableValue(global, name, name.slice(dot + 1));
    const interfaceName = name.slice(INTERFACE_PREFIX.length, dot);
    if (usable === undefined || MEMBER_INTERFACE.test(interfaceName)) continue;
    interfaces.set(interfaceName, { ...(interfaces.get(interfaceName) ?? NO_COUNTERS), ...usable });
  }
  return interfaces;
}

const NO_COUNTERS: Counters = { speedMbps: UNKNOWN_SPEED, bytesIn: 0n, bytesOut: 0n };

function usableValue(global: GlobalTable, name: string, counter: string): Partial<Counters> | undefined {
  if (counter === 'speed') {
    const speedMbps = reportedSpeed(global.get(name));
    return speedMbps === undefined ? undefined : { speedMbps };
  }
  if (counter !== 'rx_bytes' && counter !== 'tx_bytes') return undefined;
  const bytes = bytesOf(global, name);
  if (bytes === undefined) return undefined;
  return counter === 'rx_bytes' ? { bytesIn: bytes } : { bytesOut: bytes };
}

/** A speed of another type is unknown, but still counts as a usable value, as in the Go monitor. */
function reportedSpeed(value: unknown): number | undefined {
  return typeof value === 'number' || typeof value === 'string' ? wholeSpeed(value) : UNKNOWN_SPEED;
}

/** Returns the exact counter without its fraction, or undefined if it is negative or exceeds 64 bits. */
function bytesOf(global: GlobalTable, name: string): bigint | undefined {
  const value = global.get(name);
  if (typeof value === 'string') return uint64FromText(value);
  if (typeof value !== 'number' || !(value >= 0)) return undefined;
  if (value <= Number.MAX_SAFE_INTEGER) return BigInt(Math.trunc(value));
  const digits = global.exactDigits(name);
  if (digits !== undefined) return uint64FromText(digits);
  return value < UINT64_LIMIT ? BigInt(value) : undefined;
}
