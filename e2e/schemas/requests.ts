/** The requests with which the test covers the OpenAPI description. */
import http from 'node:http';
import https from 'node:https';
import type { OpenApiDocument } from '../../monitor/api/document.ts';
import { reportPath } from '../../monitor/fleet/reports/report-format.ts';
import type { Received } from './response-checker.ts';

export interface Port {
  readonly port: number;
  /** Set for a site port. */
  readonly pem?: Pick<https.RequestOptions, 'ca' | 'cert' | 'key'>;
}

/** Few connections save handshakes, and stay below the monitor's limits per client. */
const LIMITS = { keepAlive: true, maxSockets: 4, timeout: 2000 };
const agents = { http: new http.Agent(LIMITS), https: new https.Agent(LIMITS) };

/** Of an event stream, it reads only the first chunk. */
export function get(
  { port, pem }: Port,
  path: string,
  headers: http.OutgoingHttpHeaders = {},
): Promise<Received & { readonly etag: string | undefined }> {
  const agent = pem ? agents.https : agents.http;
  const options = {
    host: '127.0.0.1',
    port,
    path,
    headers,
    agent,
    ...pem,
    checkServerIdentity: () => undefined,
  };
  return new Promise((resolve, reject) => {
    const request = (pem ? https : http).get(options, (response) => {
      const { 'content-type': contentType, etag } = response.headers;
      let text = '';
      const finish = (): void => resolve({ status: response.statusCode ?? 0, contentType, etag, text });
      response.setEncoding('utf8').on('error', reject).on('end', finish);
      response.on('data', (chunk: string) => {
        text += chunk;
        if (contentType !== 'text/event-stream') return;
        finish();
        response.destroy();
      });
    });
    request.on('error', reject);
  });
}

export interface Names {
  readonly caches: readonly string[];
  readonly service: string;
  readonly site: string;
}

/** Returns every path without parameters, and requests that use each parameter or cause an error. */
export function urlsOf({ paths }: OpenApiDocument, { caches, service, site }: Names): readonly string[] {
  const [cache = ''] = caches;
  const cacheFilters = `hosts=${caches}&cache=${cache}&type=edge&stats=bandwidth,client&wildcard=1&interfaceStats=speed&hc=2`;
  const history = `only=all&cache=${cache}&cachegroup=${site}&incident=&from=0&to=9999999999999&q=e&limit=5`;
  const filtered = (path: string, query: string, name: string): readonly string[] => [
    ...[`${path}?${query}`, `${path}?wrong=1`],
    ...[`${path}/${name}`, `${path}/${name}?wrong=1`],
  ];
  return [
    ...Object.keys(paths).filter((path) => !path.includes('{')),
    ...['/publish/CrStates?raw', '/publish/CrStates?local', '/api/monitor-groups?brief'],
    ...['CacheStats', 'CacheStatsNew', 'StatSummary'].flatMap((name) => [
      ...filtered(`/publish/${name}`, cacheFilters, cache),
      `/api/group-statistics/${name}?${cacheFilters}`,
    ]),
    ...filtered(
      '/publish/DsStats',
      `deliveryservices=${service}&type=http&stats=tps&wildcard=1&hc=1`,
      service,
    ),
    ...['PeerStates', 'DistributedPeerStates'].flatMap((name) =>
      filtered(`/publish/${name}`, `peers=tm-02,${site}&stats=edge&wildcard=1&type=edge&hc=1`, 'tm-02'),
    ),
    ...[`/api/caches?state=down&cachegroup=${site}&name=${cache}&_=1&t=1`, '/api/caches?state=wrong'],
    ...[...caches, 'none'].flatMap((name) => [
      ...[`/api/cache?name=${name}`, `/api/cache-history?cache=${name}`],
      `/api/cache-polls?cache=${name}&hops=1`,
    ]),
    ...[...caches, 'none', `${cache}?family=ipv4`, `${cache}?family=wrong`, `${cache}?expect=down`].map(
      (name) => `/api/cache-health/${name}`,
    ),
    ...[
      `/api/targets?state=available,down&cachegroup=${site}&name=${cache}&port=9100`,
      '/api/targets?port=0',
    ],
    ...['incidents', 'changes'].flatMap((name) => [`/api/${name}?${history}`, `/api/${name}?only=wrong`]),
    ...[`/api/availability?cache=${cache}&cache=none`, '/api/incidents?only=marks'],
    ...['/api/outages?range=24h', '/api/outages?range=wrong'],
    ...['/api/trends?range=7d', '/api/trends?range=wrong', '/api/events?after=0'],
    reportPath({ group: 'other', monitor: 'other', cursor: 0, snapshotDate: 0, heldBackDate: 0 }),
    '/api/observations?request=wrong',
    ...[
      '/api/snapshot-state?id=0&trial=0&news=0&since=0&table=yes',
      `/api/snapshot-state?id=${'0'.repeat(101)}`,
    ],
    ...[`/api/second-opinion?cache=${cache}&family=ipv4&timeoutMs=5000`, '/api/second-opinion?cache=none'],
    ...['/api/group-statistics?local&sums&relay=london', '/api/group-statistics/wrong'],
    ...['/api/history?after=1', '/api/history?after=wrong'],
    ...['/map/d3-geo.js', '/map/land.json', '/map/none.js'],
    ...['/page/capacity.js', '/page/none.js', '/runbooks/TrafficMonitorCutOff.md', '/runbooks/none.md'],
  ];
}
