// A minimal monitor with an ordinary HTTP client. It fetches each cache on time over a keep-alive connection,
// parses the JSON and compares the load with a threshold. It parses statistics too, but does not keep them.
import { Client } from 'undici';
import { caches, intervalMs, isAstats, path, setState, statIntervalMs, statPath } from './baseline.ts';

type Payload = Record<string, Record<string, number | string>>;

const MAX_LOAD = 25;

/** stats_over_http reports the load average multiplied by 65,536. */
const loadOf = (payload: Payload): number =>
  isAstats
    ? Number.parseFloat(String(payload['system']?.['proc.loadavg']))
    : Number(payload['global']?.['plugin.system_stats.loadavg.one']) / 65_536;

/** Polls all caches, spread evenly over the interval. */
function pollAll(path: string, everyMs: number): void {
  caches.forEach(({ name, host, port }, index) => {
    const client = new Client(`http://${host}:${port}`, { pipelining: 1, keepAliveTimeout: 60_000 });
    const poll = async (): Promise<void> => {
      try {
        const { body } = await client.request({ path, method: 'GET' });
        setState(name, loadOf((await body.json()) as Payload) < MAX_LOAD);
      } catch {
        setState(name, false);
      }
    };
    setTimeout(
      () => {
        void poll();
        setInterval(poll, everyMs);
      },
      (index / caches.length) * everyMs,
    );
  });
}

pollAll(path, intervalMs);
if (statIntervalMs !== null) pollAll(statPath, statIntervalMs);
