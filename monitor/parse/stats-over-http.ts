import type { Work } from '../../common/work.ts';
import { bodyKind } from './content-type.ts';
import { payloadFormat } from './payload-format.ts';
import type { Payload, Sample } from './sample.ts';
import { readStatsOverHttpCsvInSteps } from './stats-over-http-csv.ts';
import { readInterfaces } from './stats-over-http-interfaces.ts';
import { readStatsOverHttpJsonInSteps } from './stats-over-http-json.ts';
import { readLoadAverages } from './stats-over-http-load.ts';
import { timestampOf } from './timestamp.ts';
import { explaining, Unreadable } from './unreadable.ts';

/** Reads answers of the plugins `stats_over_http` and `system_stats`, in JSON or CSV (reference 4.4). */
export const statsOverHttp = payloadFormat('stats_over_http', readStatsOverHttp);

/** How often `system_stats` reads the interfaces, in ms. */
const REFRESH_MS = 5000;

function* readStatsOverHttp(payload: Payload): Work<Sample> {
  const { cache, body, contentType } = payload;
  const kind = bodyKind(contentType, 'statsOverHTTP');
  const global = yield* kind === 'json'
    ? readStatsOverHttpJsonInSteps(payload)
    : readStatsOverHttpCsvInSteps(body);
  const loadAverages = explaining(
    () => `Error parsing loadavg for cache '${cache}': `,
    () => readLoadAverages(global),
  );
  const interfaces = readInterfaces(global);
  if (interfaces.size === 0) throw new Unreadable(`cache '${cache}' had no interfaces`);
  const { stats } = global;
  const timestampMs = timestampOf(stats);
  const refreshMs = timestampMs === null ? REFRESH_MS : 0;
  return { loadAverages, interfaces, notAvailable: false, timestampMs, refreshMs, stats };
}
