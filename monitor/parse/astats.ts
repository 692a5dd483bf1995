/** The format of Traffic Server's `astats_over_http` plugin, in JSON and CSV. */
import { type JsonObject, keysOf } from '../../common/json/fields.ts';
import type { Work } from '../../common/work.ts';
import { readCacheBody } from './cache-body.ts';
import { bodyKind } from './content-type.ts';
import { readCsvLines } from './csv-lines.ts';
import { floatFromText } from './numbers.ts';
import { PayloadFields } from './payload-fields.ts';
import { payloadFormat } from './payload-format.ts';
import type { PayloadStats, StatValue } from './payload-stats.ts';
import { readLoadavgLine } from './proc-loadavg.ts';
import { interfaceOf, type NetDevLine, readNetDevLine } from './proc-net-dev.ts';
import type { Payload, Sample } from './sample.ts';
import type { FlatMember } from './shape-memory.ts';
import { readShaped, shapesFor } from './shaped-payload.ts';
import { speedOf } from './speed.ts';
import { timestampOf } from './timestamp.ts';
import { Unreadable, withPrefix } from './unreadable.ts';

/** The default format. */
export const astats = payloadFormat('astats', readAstats);

/** The same payload, but its statistics name delivery services by xmlId. That matters only where they are summed. */
export const astatsDsnames = payloadFormat('astats-dsnames', readAstats);

function readAstats(payload: Payload): Work<Sample> {
  return bodyKind(payload.contentType, 'astats') === 'json' ? readJson(payload) : readCsv(payload);
}

/** Reads `{"ats":{…},"system":{…}}`. A cache may answer a health poll without `ats`. */
function* readJson(payload: Payload): Work<Sample> {
  const shapes = shapesFor(payload);
  const shaped = shapes === null ? null : yield* readShaped(payload, shapes, ATS.name);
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

function checkInterfaceName(line: NetDevLine, infName: string): void {
  if (line.name !== infName.trim()) {
    throw new Unreadable("/proc/net/dev line didn't match reported interface line");
  }
}
