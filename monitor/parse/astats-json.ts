import { finish, type Work } from '../../common/work.ts';
import { AstatsStats, type AstatsSystem, addSystem, readAstatsSystem, systemNames } from './astats-system.ts';
import { readCacheBody } from './cache-json.ts';
import { objectField, statsField } from './json-fields.ts';
import type { JsonObject } from './json-value.ts';
import type { FlatMember } from './learn-shape.ts';
import type { PayloadStats } from './payload-stats.ts';
import { readLoadavgLine } from './proc-loadavg.ts';
import { interfaceOf, mustBeReported, readNetDevLine } from './proc-net-dev.ts';
import type { Payload, Sample } from './sample.ts';
import { readShapedInSteps, shapesFor } from './shaped-payload.ts';
import { timestampOf } from './timestamp.ts';
import { explaining } from './unreadable.ts';

const ATS: FlatMember = { name: 'ats', hidden: new Set(), added: systemNames };

/**
 * Reads astats in JSON: `{"ats":{…},"system":{…}}` (reference 4.2).
 * An `ats` that is missing or no object counts as empty: a cache may answer a health poll without it (D1).
 */
export function* readAstatsJsonInSteps(payload: Payload): Work<Sample> {
  const shapes = shapesFor(payload);
  const shaped = shapes === null ? null : yield* readShapedInSteps(payload, shapes, ATS.name);
  if (shaped !== null) {
    const system = readAstatsSystem(objectField(shaped.rest, 'system'));
    addSystem(shaped.table, system);
    return sampleOf(payload, system, shaped.table);
  }
  const top: JsonObject = yield* readCacheBody(payload.body);
  const ats = statsField(top, ATS.name);
  const system = readAstatsSystem(objectField(top, 'system'));
  const sample = sampleOf(payload, system, new AstatsStats(ats, system));
  if (shapes !== null) yield* shapes.learn(payload.cache, payload.body, ATS, ats);
  return sample;
}

export const readAstatsJson = (payload: Payload): Sample => finish(readAstatsJsonInSteps(payload));

function sampleOf({ cache }: Payload, system: AstatsSystem, stats: PayloadStats): Sample {
  const { procNetDev, procLoadavg } = system;
  const netDev = explaining(
    () => `failed to parse interface line for cache '${cache}': `,
    () => readNetDevLine(procNetDev),
  );
  mustBeReported(netDev, system.infName);
  const loadAverages = explaining(
    () => `failed to parse loadavg line for cache '${cache}': `,
    () => readLoadavgLine(procLoadavg),
  );
  return {
    loadAverages,
    interfaces: interfaceOf(netDev, system.infSpeed),
    notAvailable: system.notAvailable,
    timestampMs: timestampOf(stats),
    isLive: true,
    stats,
  };
}
