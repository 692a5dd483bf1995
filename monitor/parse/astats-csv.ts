import { finish, type Work } from '../../common/work.ts';
import { readCsvLines } from './csv-lines.ts';
import { floatFromText } from './number-text.ts';
import type { StatValue } from './payload-stats.ts';
import { readLoadavgLine } from './proc-loadavg.ts';
import { interfaceOf, mustBeReported, readNetDevLine } from './proc-net-dev.ts';
import type { Payload, Sample } from './sample.ts';
import { speedOf } from './speed.ts';
import { timestampOf } from './timestamp.ts';
import { explaining, Unreadable } from './unreadable.ts';

type Values = Map<string, StatValue>;

/** Entries about the system, not about traffic. They are removed from the statistics after use. */
const NO_STATISTICS = [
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

/** Reads astats in CSV: the entries of `ats` and of `system` as lines of one table (reference 4.3). */
export function* readAstatsCsvInSteps({ cache, body }: Payload): Work<Sample> {
  const values = yield* readValues(body);
  const loadavg = required(values, 'proc.loadavg', `failed to parse loadavg line for cache '${cache}'`);
  const loadAverages = explaining(
    () => `parsing loadavg for cache '${cache}': `,
    () => readLoadavgLine(loadavg),
  );
  const netDevText = required(values, 'proc.net.dev', `failed to parse interface line for cache '${cache}'`);
  const netDev = explaining(
    () => `failed to parse interface line for cache '${cache}': `,
    () => readNetDevLine(netDevText),
  );
  mustBeReported(netDev, required(values, 'inf.name', `failed to parse inf line for cache '${cache}'`));
  const interfaces = interfaceOf(netDev, speedOf(values.get('inf.speed')));
  for (const name of NO_STATISTICS) values.delete(name);
  return {
    loadAverages,
    interfaces,
    notAvailable: false,
    timestampMs: timestampOf(values),
    isLive: true,
    stats: values,
  };
}

export const readAstatsCsv = (payload: Payload): Sample => finish(readAstatsCsvInSteps(payload));

function* readValues(body: Buffer): Work<Values> {
  const values: Values = new Map();
  yield* readCsvLines(body, (key, value) => {
    const read = isText(key) ? value : floatFromText(value);
    if (read !== undefined) values.set(key, read);
  });
  // The text of the Go monitor, although the payload is not stats_over_http.
  if (values.size === 0) throw new Unreadable("no 'global' data object found in stats_over_http payload");
  return values;
}

/** Whether the value of a key is a text. All others are numbers; lines with anything else are ignored. */
function isText(key: string): boolean {
  return key.includes('proc.') || key.includes('inf.name');
}

function required(values: Values, key: string, failure: string): string {
  const value = values.get(key);
  if (typeof value !== 'string') throw new Unreadable(`${failure}: no ${key} in Astats response`);
  return value;
}
