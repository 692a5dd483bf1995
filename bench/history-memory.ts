import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { withPauses } from '../common/slicer.ts';
import { finish } from '../common/work.ts';
import { parseStatusText } from '../monitor/health/parse-status-text.ts';
import { HOUR_MS } from '../monitor/history/availability.ts';
import { CdnHistory } from '../monitor/history/cdn-history.ts';
import { historyLines } from '../monitor/history/history-format.ts';
import { writeHistoryFile } from '../monitor/history/recording/history-file.ts';
import { CDN_STEP_MS, cacheStepMs, TREND_SPAN_MS, WEEK_STEP_MS } from '../monitor/history/trends.ts';
import { WEEK_MS } from '../monitor/history/watched-time.ts';
import { cacheServer, statesOf } from '../monitor/testing/configs.ts';

/** Enough failures to fill every history list. */
const FAILURES = 18;

/**
 * Measures a full history: a week of random values, a snapshot every five minutes, and many disputed failures of
 * every cache, each with a different reason of maximum length. Writes it to `file`.
 */
export async function measureHistory(cdn: string, names: readonly string[], file: string): Promise<void> {
  setFlagsFromString('--expose-gc');
  const collectGarbage: () => void = runInNewContext('gc');
  const usedMb = (): number => {
    collectGarbage();
    collectGarbage();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    return (heapUsed + arrayBuffers) / 1e6;
  };
  const { combined } = statesOf({ caches: names.map((name) => cacheServer(name)) });
  const setAll = (statusOf: (name: string) => string | null, timeMs: number, history?: CdnHistory): void => {
    for (const cache of combined.sorted) {
      const failure = statusOf(cache.monitored.name);
      const isAvailable = failure === null;
      const cause = parseStatusText(`REPORTED - ${failure ?? 'available'}`);
      cache.isAvailable = isAvailable;
      cache.decided = { isAvailable, ipv4Available: isAvailable, ipv6Available: false, cause };
      cache.isDisputed = !isAvailable;
      cache.markChange({ timeMs, isLonger: false });
      history?.cacheChanged(cache, [], timeMs);
    }
  };
  const nowMs = Date.now();
  for (let step = 0; step < 2 * FAILURES; step++) setAll(() => null, nowMs - WEEK_MS);
  const before = usedMb();
  const history = new CdnHistory();
  const values = () => ({ kbps: Math.round(Math.random() * 1e7), loadAverage: Math.random() * 30 });
  for (let timeMs = nowMs - WEEK_MS, step = 0; timeMs < nowMs; timeMs += CDN_STEP_MS, step += CDN_STEP_MS) {
    const isRecent = timeMs > nowMs - TREND_SPAN_MS;
    history.watched.watch(timeMs);
    const totals = {
      kbps: Math.random() * 1e10,
      capacityKbps: 1e11,
      availableCapacityKbps: 1e11,
      usableKbps: 1e11,
      unmeasured: 0,
    };
    if (isRecent || step % WEEK_STEP_MS === 0) history.trends.addCdnPoint(combined.sorted, totals, timeMs);
    if (isRecent && step % cacheStepMs(names.length) === 0)
      history.trends.addCachePoints(combined.sorted, values, timeMs);
    if (step % (HOUR_MS / 2) === 0) history.recordUptime(combined, values, timeMs);
    if (step % WEEK_STEP_MS !== 0) continue;
    const details = names.slice(0, 5).map((name) => `${name}: REPORTED to ADMIN_DOWN at ${timeMs}`);
    const name = new Date(timeMs).toISOString();
    history.log.add({
      timeMs,
      subject: 'snapshot',
      name,
      cachegroup: null,
      kind: 'applied',
      reason: name,
      details,
    });
  }
  const trends = usedMb() - before;
  for (let step = 0; step < 2 * FAILURES; step++) {
    const failure = (name: string) =>
      step % 2 === 1 ? null : `${name} ${step} ${'invalid JSON '.repeat(30)}`;
    setAll(failure, nowMs - (2 * FAILURES - step) * 6000, history);
  }
  const all = usedMb() - before;
  const head = { cdn, monitor: 'earlier', isComplete: true };
  const bytes = await writeHistoryFile(
    file,
    withPauses(historyLines(head, finish(history.data(combined, nowMs)))),
  );
  console.log(
    `A full history of ${names.length} caches takes ${all.toFixed(1)} MB of memory (${(all - trends).toFixed(1)} MB for changes), and ${(bytes / 1e6).toFixed(1)} MB on disk`,
  );
}
