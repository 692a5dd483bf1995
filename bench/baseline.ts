/** What the baselines share: the caches to poll, and a CrStates route that says when all have answered. */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';

interface Ops {
  readonly url: string;
  readonly cdnName: string;
  readonly httpListener: string;
  readonly username: string;
  readonly password: string;
}

interface Monitoring {
  readonly config: Readonly<Record<string, number>>;
  readonly profiles: readonly { readonly parameters: Readonly<Record<string, unknown>> | null }[];
  readonly trafficServers: readonly {
    readonly hostname: string;
    readonly port: number;
    readonly interfaces: readonly { readonly ipAddresses: readonly { readonly address: string }[] }[];
  }[];
}

const ops = JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8')) as Ops;
const credentials = JSON.stringify({ u: ops.username, p: ops.password });
const login = await fetch(`${ops.url}/api/5.0/user/login`, { method: 'POST', body: credentials });
const cookie = login.headers.get('set-cookie')?.split(';', 1)[0] ?? '';
const answer = await fetch(`${ops.url}/api/5.0/cdns/${ops.cdnName}/configs/monitoring`, {
  headers: { cookie },
});
const monitoring = ((await answer.json()) as { response: Monitoring }).response;

export const intervalMs = (monitoring.config['heartbeat.polling.interval'] ?? 1000) * 0.97;
export const isAstats = monitoring.profiles[0]?.parameters?.['health.polling.format'] === 'astats';
export const path = isAstats ? '/_astats?application=system&inf.name=bond0' : '/_stats';

export const caches = monitoring.trafficServers.map(({ hostname, port, interfaces }) => ({
  name: hostname,
  host: interfaces[0]?.ipAddresses[0]?.address.split('/')[0] ?? '',
  port,
}));

/** True for each cache whose last answer was readable. */
export const states = new Map<string, boolean>();

const [host, port] = ops.httpListener.split(':');
createServer((_request, response) => {
  response.statusCode = states.size >= caches.length ? 200 : 503;
  response.end(JSON.stringify(Object.fromEntries(states)));
}).listen(Number(port), host);
