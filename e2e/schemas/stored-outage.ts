import { join } from 'node:path';
import { Readable } from 'node:stream';
import { cacheName } from '../../common/ids.ts';
import { finish } from '../../common/work.ts';
import { HOUR_MS } from '../../monitor/history/availability.ts';
import { PERIOD_KINDS } from '../../monitor/history/cachegroup-periods.ts';
import { CdnHistory } from '../../monitor/history/cdn-history.ts';
import { historyLines } from '../../monitor/history/history-format.ts';
import { writeHistoryFile } from '../../monitor/history/recording/history-file.ts';
import type { SimulatedCdn } from '../../sim/simulated-cdn.ts';

/** The stored minute lies within one hour. Routers get verdicts only in its first half. */
const fromMs = (Math.floor(Date.now() / HOUR_MS) - 2) * HOUR_MS;

/** One moment in each half. */
export const storedMoments = [fromMs + 10_000, fromMs + 40_000];

/** Gives the monitor `tm-01` a past with faults and a time without verdicts, which would take long to bring about. */
export async function storeTotalOutage(folder: string, { world }: SimulatedCdn): Promise<void> {
  const history = new CdnHistory();
  history.watched.watch(fromMs);
  history.hours.advance(fromMs, new Set());
  const [, ...names] = [...world.caches.map(({ name }) => name), cacheName('removed')];
  for (const [at, name] of names.entries()) history.hours.observe(name, at === 0 ? 'out' : 'unknown', fromMs);
  for (const kind of PERIOD_KINDS) history.periods[kind].record(fromMs, new Map([['tokyo', 1]]));
  const faults = [
    ['group', 'apac', 'down', 'no response'],
    ['cachegroup', 'tokyo', 'failover', 'from apac to amer: apac is down'],
    ['service', 'video', 'down', 'no cache is available'],
  ] as const;
  for (const [subject, name, kind, reason] of faults)
    history.log.add({ timeMs: fromMs, subject, name, cachegroup: null, kind, reason });
  const own = { subject: 'monitor', name: 'tm-01', cachegroup: null } as const;
  history.log.add({ ...own, timeMs: fromMs + 30_000, kind: 'no-verdicts', reason: 'no cache answers' });
  const data = finish(history.data({ sorted: [], get: () => undefined }, fromMs + 60_000));
  const lines = historyLines({ cdn: world.cdn, monitor: own.name, isComplete: true }, data);
  await writeHistoryFile(join(folder, 'tmconfig.backup.history'), Readable.from(lines));
}
