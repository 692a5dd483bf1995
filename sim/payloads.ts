import type { ResponseCounts } from './response-counter.ts';

/** The writer of a format; Varnish has no CSV. */
export function payloadWriter(format: PayloadFormatName, csv: boolean): PayloadWriter {
  switch (format) {
    case 'astats':
      return csv ? astatsCsv : astatsJson;
    case 'stats_over_http':
      return csv ? statsOverHttpCsv : statsOverHttpJson;
    case 'vstats':
      return vstats;
  }
}

/** The values of `health.polling.format` that a simulated cache supports. */
export type PayloadFormatName = 'astats' | 'stats_over_http' | 'vstats';

/** The values for a payload: one cache at one moment. */
export interface PayloadValues {
  readonly interfaceName: string;
  readonly speedMbps: number;
  readonly loadAverage: number;
  readonly notAvailable: boolean;
  readonly connections: number;
  /** Exact 64-bit counters. */
  readonly bytesIn: bigint;
  readonly bytesOut: bigint;
  /** The host names under which delivery services are counted. Each gets an equal share of the bytes. */
  readonly remapHosts: readonly string[];
  /** The responses of each of those shares. */
  readonly responses: ResponseCounts;
  /** The number of additional statistics in a full payload. */
  readonly extraStats: number;
}

/**
 * An ASCII body in up to three pieces. `bulk` is the same for all caches, so it is built once and sent
 * without a copy, and a full response costs little more than a short one.
 */
export interface Payload {
  readonly contentType: string;
  readonly head: string;
  readonly bulk: Buffer | null;
  readonly tail: string;
}

/** Writes one format. `full` is false for a health poll (`application=system`), which leaves out the traffic. */
export type PayloadWriter = (values: PayloadValues, full: boolean) => Payload;

/** Returns the whole body. This copies the bulk. */
export function bodyOf({ head, bulk, tail }: Payload): Buffer {
  return Buffer.concat([Buffer.from(head, 'latin1'), bulk ?? Buffer.alloc(0), Buffer.from(tail, 'latin1')]);
}

/** The line of the interface in /proc/net/dev: bytes received are its first number, bytes sent its ninth. */
export function netDevLine({ interfaceName, bytesIn, bytesOut }: PayloadValues): string {
  return `${interfaceName}:${bytesIn} 31960528603    0    0    0     0          0   2349716 ${bytesOut} 101104535041    0    0    0     0       0          0`;
}

/** /proc/loadavg. */
function loadAverageLine({ loadAverage }: PayloadValues): string {
  const load = loadAverage.toFixed(2);
  return `${load} ${load} ${load} 2/863 14211`;
}

const bulks = new Map<string, Buffer>();

/** Returns `count` statistics that monitors ignore, formatted by `write`. The result is cached. */
function bulkStats(
  kind: string,
  count: number,
  write: (name: string, value: number) => string,
): Buffer | null {
  if (count <= 0) return null;
  const key = `${kind} ${count}`;
  const known = bulks.get(key);
  if (known !== undefined) return known;
  let text = '';
  for (let index = 0; index < count; index++) {
    text += write(`proxy.process.http.sample_${index}.metric_total`, (index * 7919) % 1_000_003);
  }
  const bulk = Buffer.from(text, 'latin1');
  bulks.set(key, bulk);
  return bulk;
}

/** The number of equal parts of a cache's traffic. A mid has no delivery services, and so one part. */
export const trafficShares = (remapHosts: readonly string[]): number => Math.max(1, remapHosts.length);

/** The cache's total responses, which are the sums of the remap plugin's counters. */
function responseTotals(
  { remapHosts, responses }: PayloadValues,
  write: (name: string, value: bigint) => string,
): string {
  const shares = BigInt(trafficShares(remapHosts));
  const completed = responses.status2xx + responses.status3xx + responses.status4xx + responses.status5xx;
  return (
    write('proxy.process.http.completed_requests', completed * shares) +
    write('proxy.process.http.5xx_responses', responses.status5xx * shares)
  );
}

/** The remap plugin's counters for each delivery service, formatted by `write`. */
function remapStats(
  { remapHosts, bytesIn, bytesOut, responses }: PayloadValues,
  write: (name: string, value: bigint) => string,
): string {
  const shares = BigInt(trafficShares(remapHosts));
  const inBytes = bytesIn / shares;
  const outBytes = bytesOut / shares;
  const { status2xx, status3xx, status4xx, status5xx } = responses;
  let text = '';
  for (const host of remapHosts) {
    const prefix = `plugin.remap_stats.${host}.`;
    text +=
      write(`${prefix}in_bytes`, inBytes) +
      write(`${prefix}out_bytes`, outBytes) +
      write(`${prefix}status_2xx`, status2xx) +
      write(`${prefix}status_3xx`, status3xx) +
      write(`${prefix}status_4xx`, status4xx) +
      write(`${prefix}status_5xx`, status5xx);
  }
  return text;
}

/** `"name":value,` */
function jsonEntry(name: string, value: number | bigint): string {
  return `"${name}":${value},`;
}

/** `name,value` and a line break. */
function csvLine(name: string, value: number | bigint): string {
  return `${name},${value}\n`;
}

const contentTypeJson = 'text/json';
const contentTypeCsv = 'text/csv';

/** `astats` as JSON: `{"ats":{…},"system":{…}}`. */
const astatsJson: PayloadWriter = (values, full) => {
  const traffic = full
    ? `${remapStats(values, jsonEntry)}${responseTotals(values, jsonEntry)}"proxy.process.http.current_client_connections":${values.connections},`
    : '';
  const system =
    `"server":"9.2.4"},"system":{"inf.name":"${values.interfaceName}","inf.speed":${values.speedMbps},` +
    `"proc.net.dev":"${netDevLine(values)}","proc.loadavg":"${loadAverageLine(values)}",` +
    '"configReloadRequests":1,"lastReloadRequest":1408789610,"configReloads":1,"lastReload":1703274272,' +
    `"astatsLoad":1703274272,"notAvailable":${values.notAvailable}}}`;
  return {
    contentType: contentTypeJson,
    head: `{"ats":{${traffic}`,
    bulk: full ? bulkStats('json', values.extraStats, jsonEntry) : null,
    tail: system,
  };
};

/** `astats` as CSV, which cannot express `notAvailable`. */
export const astatsCsv: PayloadWriter = (values, full) => {
  const traffic = full
    ? `${remapStats(values, csvLine)}${responseTotals(values, csvLine)}proxy.process.http.current_client_connections,${values.connections}\n`
    : '';
  const system =
    `inf.name,${values.interfaceName}\ninf.speed,${values.speedMbps}\n` +
    `proc.net.dev,${netDevLine(values)}\nproc.loadavg,${loadAverageLine(values)}\n` +
    'configReloadRequests,1\nlastReloadRequest,1408789610\nconfigReloads,1\nlastReload,1703274272\n' +
    'astatsLoad,1703274272\n';
  return {
    contentType: contentTypeCsv,
    head: traffic,
    bulk: full ? bulkStats('csv', values.extraStats, csvLine) : null,
    tail: system,
  };
};

/** `stats_over_http` as JSON with the system_stats plugin: `{"global":{…}}`. Numbers are strings, as ATS has them. */
const statsOverHttpJson: PayloadWriter = (values, full) => {
  const traffic = full
    ? `${remapStats(values, textEntry)}"proxy.process.http.current_client_connections":"${values.connections}",`
    : '';
  return {
    contentType: 'text/json',
    head: `{"global":{${traffic}${responseTotals(values, textEntry)}`,
    bulk: full ? bulkStats('json', values.extraStats, jsonEntry) : null,
    tail: `${systemStats(values, textEntry)}"server":"9.2.4"}}`,
  };
};

/** `stats_over_http` as CSV. */
const statsOverHttpCsv: PayloadWriter = (values, full) => {
  const traffic = full
    ? `${remapStats(values, csvLine)}proxy.process.http.current_client_connections,${values.connections}\n`
    : '';
  return {
    contentType: 'text/csv',
    head: traffic + responseTotals(values, csvLine),
    bulk: full ? bulkStats('csv', values.extraStats, csvLine) : null,
    tail: systemStats(values, csvLine),
  };
};

function systemStats(values: PayloadValues, write: (name: string, value: number | bigint) => string): string {
  // Fixed point: the kernel counts load in units of 1/65536.
  const load = Math.round(values.loadAverage * 65_536);
  const net = `plugin.system_stats.net.${values.interfaceName}`;
  return (
    write('plugin.system_stats.loadavg.one', load) +
    write('plugin.system_stats.loadavg.five', load) +
    write('plugin.system_stats.loadavg.fifteen', load) +
    write('plugin.system_stats.current_processes', 863) +
    write(`${net}.speed`, values.speedMbps) +
    write(`${net}.rx_bytes`, values.bytesIn) +
    write(`${net}.tx_bytes`, values.bytesOut)
  );
}

function textEntry(name: string, value: number | bigint): string {
  return `"${name}":"${value}",`;
}

/** `vstats` of a Varnish cache. Its health and stat polls have the same URL, so both get everything. */
export const vstats: PayloadWriter = (values, full) => ({
  contentType: 'application/json',
  head:
    `{"proc.net.dev":"${netDevLine(values)}","proc.loadavg":"${loadAverageLine(values)}",` +
    `"not_available":${values.notAvailable},"inf_speed":${values.speedMbps},"stats":{`,
  bulk: full ? bulkStats('json', values.extraStats, jsonEntry) : null,
  tail: `"MAIN.sess_conn":${values.connections}}}`,
});
