import { keysOf, PART_BYTES } from '../../common/large-json.ts';
import { finish, type Work } from '../../common/work.ts';
import { readCacheBody } from './cache-json.ts';
import { objectField } from './json-fields.ts';
import type { JsonObject } from './json-value.ts';
import type { FlatMember } from './learn-shape.ts';
import { ObjectStats } from './payload-stats.ts';
import type { Payload } from './sample.ts';
import { readShapedInSteps, shapesFor } from './shaped-payload.ts';
import type { StatNames, StatTable } from './stat-table.ts';
import { type GlobalTable, interfaceCounterNames, SYSTEM_NAMES } from './stats-over-http-global.ts';
import { Unreadable } from './unreadable.ts';

const GLOBAL: FlatMember = { name: 'global', hidden: SYSTEM_NAMES, added: [] };

const INTERFACE_COUNTER = /"(plugin\.system_stats\.net\.[^"\\]*)"\s*:\s*(\d+)(?![\d.eE])/g;

/** Reads `{"global":{…}}`; values may be numbers or texts (reference 4.4). */
export function* readStatsOverHttpJsonInSteps(payload: Payload): Work<GlobalTable> {
  const { body } = payload;
  const shapes = shapesFor(payload);
  const shaped = shapes === null ? null : yield* readShapedInSteps(payload, shapes, GLOBAL.name);
  const table = shaped === null ? yield* parsedGlobal(payload) : yield* shapedGlobal(shaped.table);
  const isRounded = (name: string): boolean => {
    const value = table.get(name);
    return typeof value === 'number' && value > Number.MAX_SAFE_INTEGER;
  };
  if (![...table.interfaceNames()].some(isRounded)) return table;
  const exact = yield* digitsInSource(body, table);
  return { ...table, exactDigits: (name) => exact.get(name) };
}

export const readStatsOverHttpJson = (payload: Payload): GlobalTable =>
  finish(readStatsOverHttpJsonInSteps(payload));

function* parsedGlobal(payload: Payload): Work<GlobalTable> {
  const global: JsonObject = objectField(yield* readCacheBody(payload.body), GLOBAL.name);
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

/** Interface counters → their indexes. Searched once for each shape. */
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

/** More than the name and the digits of an interface counter take. */
const OVERLAP_BYTES = 1024;

/**
 * The original digits of the interface counters that parsing has rounded. If the digits do not match the
 * parsed value, they belong to something else (another object, a text).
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
