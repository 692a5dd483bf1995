// The baseline for the monitor's polling cost: it fetches each cache on time over a keep-alive connection,
// parses the JSON and stores the result. It makes no decisions.
import { Client } from 'undici';
import { caches, intervalMs, isAstats, path, states } from './baseline.ts';

const [section, speed] = isAstats
  ? ['system', 'inf.speed']
  : ['global', 'plugin.system_stats.net.bond0.speed'];
caches.forEach(({ name, host, port }, index) => {
  const client = new Client(`http://${host}:${port}`, { pipelining: 1, keepAliveTimeout: 60_000 });
  const poll = async (): Promise<void> => {
    try {
      const { body } = await client.request({ path, method: 'GET' });
      const sample = (await body.json()) as Record<string, Record<string, number | string>>;
      states.set(name, Number(sample[section]?.[speed]) > 0);
    } catch {
      states.set(name, false);
    }
  };
  setTimeout(
    () => {
      void poll();
      setInterval(poll, intervalMs);
    },
    (index / caches.length) * intervalMs,
  );
});
