/** What the baselines share: the caches to poll, and a CrStates route that returns 200 once all have answered. */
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
const settings = JSON.parse(readFileSync(process.argv[3] ?? '', 'utf8')) as { stat_polling?: boolean };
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
export const statPath = isAstats ? '/_astats?application=&inf.name=bond0' : '/_stats';
/** Null without stat polling. */
export const statIntervalMs = settings.stat_polling
  ? (monitoring.config['health.polling.interval'] ?? 6000) * 0.97
  : null;

export const caches = monitoring.trafficServers.map(({ hostname, port, interfaces }) => ({
  name: hostname,
  host: interfaces[0]?.ipAddresses[0]?.address.split('/')[0] ?? '',
  port,
}));

const states = new Map<string, { readonly isAvailable: boolean }>();
/** The body of CrStates, or null if a state has changed since it was built. */
let body: Buffer | null = null;

/** Stores the verdict on a cache. */
export function setState(name: string, isAvailable: boolean): void {
  if (states.get(name)?.isAvailable === isAvailable) return;
  states.set(name, { isAvailable });
  body = null;
}

const [host, port] = ops.httpListener.split(':');
createServer((_request, response) => {
  response.statusCode = states.size >= caches.length ? 200 : 503;
  body ??= Buffer.from(JSON.stringify({ caches: Object.fromEntries(states) }));
  response.end(body);
}).listen(Number(port), host);
