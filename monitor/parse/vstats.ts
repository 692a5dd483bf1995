import {
  interfaceOf,
  ObjectStats,
  type Payload,
  PayloadFields,
  payloadFormat,
  readCacheBody,
  readLoadavgLine,
  readNetDevLine,
  type Sample,
  speedOf,
  timestampOf,
  type Work,
} from './format-api.ts';
import { quotable, withErrorPrefix, withPrefix } from './unreadable.ts';

const NOTHING_HIDDEN: ReadonlySet<string> = new Set();

/**
 * Varnish statistics: one JSON object with the same /proc lines as astats, whatever the Content-Type.
 * `inf_speed` is the speed of the interface in `proc.net.dev`.
 */
export const vstats = payloadFormat('vstats', readVstats);

function* readVstats({ body }: Payload): Work<Sample> {
  let fields: ReturnType<typeof readFields>;
  try {
    fields = readFields(new PayloadFields(yield* readCacheBody(body)));
  } catch (error) {
    throw withPrefix('failed to decode reader data: ', error);
  }
  const { procNetDev, procLoadavg } = fields;
  const netDev = withErrorPrefix(
    () => `failed to add interface data ${quotable(procNetDev)}: `,
    () => readNetDevLine(procNetDev),
  );
  const loadAverages = withErrorPrefix(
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

function readFields(top: PayloadFields) {
  return {
    procNetDev: top.string('proc.net.dev'),
    procLoadavg: top.string('proc.loadavg'),
    notAvailable: top.flag('not_available'),
    infSpeed: speedOf(top.raw('inf_speed')),
    stats: top.stats('stats'),
  };
}
