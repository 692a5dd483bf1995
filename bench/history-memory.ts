import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { parseStatusText } from '../monitor/health/status-text.ts';
import { CdnHistory } from '../monitor/history/cdn-history.ts';
import { CDN_STEP_MS, cacheStepMs, TREND_SPAN_MS } from '../monitor/history/trends.ts';
import { cacheServer, statesOf } from '../monitor/testing/configs.ts';

/** Enough failures to fill every history list. */
const FAILURES = 18;

/**
 * Measures the memory of a full history: over six hours of trends, and many disputed failures of every cache,
 * each with a different reason of maximum length.
 */
export function measureHistoryMemory(count: number): void {
  setFlagsFromString('--expose-gc');
  const collectGarbage: () => void = runInNewContext('gc');
  const usedMb = (): number => {
    collectGarbage();
    collectGarbage();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    return (heapUsed + arrayBuffers) / 2 ** 20;
  };
  const servers = Array.from({ length: count }, (_, index) => cacheServer(`edge-frankfurt-${index}`));
  const caches = statesOf({ caches: servers }).combined.sorted;
  const before = usedMb();
  const history = new CdnHistory();
  const startMs = Date.now();
  for (let ms = 0; ms < 1.2 * TREND_SPAN_MS; ms += CDN_STEP_MS) {
    history.trends.addCdnPoint(caches, { kbps: 1e10, capacityKbps: 1e11 }, startMs + ms);
    if (ms % cacheStepMs(count) === 0)
      history.trends.addCachePoints(caches, () => ({ kbps: 1, loadAverage: 1 }), startMs + ms);
  }
  const trends = usedMb() - before;
  for (let step = 0; step < 2 * FAILURES; step++) {
    const isAvailable = step % 2 === 1;
    for (const cache of caches) {
      const failure = `REPORTED - ${cache.monitored.name} ${step} ${'invalid JSON '.repeat(30)}`;
      const status = isAvailable ? 'REPORTED - available' : failure;
      cache.isAvailable = isAvailable;
      cache.agreed = {
        isAvailable,
        ipv4Available: isAvailable,
        ipv6Available: false,
        cause: parseStatusText(status),
      };
      cache.isDisputed = !isAvailable;
      cache.markChange(startMs + step * 6000, false);
      history.cacheChanged(cache, [], startMs + step * 6000);
    }
  }
  const all = usedMb() - before;
  console.log(
    `A full history of ${count} caches takes ${all.toFixed(1)} MB, of which the trends take ${trends.toFixed(1)} MB (${history.log.changes.length} changes in the list of the CDN)`,
  );
}
