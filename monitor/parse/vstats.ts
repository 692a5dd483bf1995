import type { Work } from '../../common/work.ts';
import { readCacheBody } from './cache-json.ts';
import { flagField, speedField, statsField, stringField } from './json-fields.ts';
import type { JsonObject } from './json-value.ts';
import { payloadFormat } from './payload-format.ts';
import { ObjectStats } from './payload-stats.ts';
import { readLoadavgLine } from './proc-loadavg.ts';
import { interfaceOf, readNetDevLine } from './proc-net-dev.ts';
import type { Payload, Sample } from './sample.ts';
import { timestampOf } from './timestamp.ts';
import { explaining, quotable, reasonOf, Unreadable } from './unreadable.ts';

const NOTHING_HIDDEN: ReadonlySet<string> = new Set();

/**
 * Varnish statistics: one flat JSON object whatever the Content-Type (reference 4.5).
 * `inf_speed` is the speed of the interface in `proc.net.dev`, whatever its name (D27).
 */
export const vstats = payloadFormat('vstats', readVstats);

function* readVstats({ body }: Payload): Work<Sample> {
  let fields: ReturnType<typeof readFields>;
  try {
    fields = readFields(yield* readCacheBody(body));
  } catch (error) {
    throw new Unreadable(`failed to decode reader data: ${reasonOf(error)}`);
  }
  const { procNetDev, procLoadavg } = fields;
  const netDev = explaining(
    () => `failed to add interface data ${quotable(procNetDev)}: `,
    () => readNetDevLine(procNetDev),
  );
  const loadAverages = explaining(
    () => `failed to read average load data ${quotable(procLoadavg)}: `,
    () => readLoadavgLine(procLoadavg),
  );
  const stats = new ObjectStats(fields.stats, NOTHING_HIDDEN);
  return {
    loadAverages,
    interfaces: interfaceOf(netDev, fields.infSpeed),
    notAvailable: fields.notAvailable,
    timestampMs: timestampOf(stats),
    isLive: true,
    stats,
  };
}

function readFields(top: JsonObject) {
  return {
    procNetDev: stringField(top, 'proc.net.dev'),
    procLoadavg: stringField(top, 'proc.loadavg'),
    notAvailable: flagField(top, 'not_available'),
    infSpeed: speedField(top, 'inf_speed'),
    stats: statsField(top, 'stats'),
  };
}
