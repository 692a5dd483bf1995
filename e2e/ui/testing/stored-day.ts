/** A monitor of a large CDN, which starts with a day of history on its disk. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { TestContext } from 'node:test';
import { until } from '../../../common/testing/waiting.ts';
import { finish } from '../../../common/work.ts';
import { firstHourOfDay, HOUR_MS, type Hour } from '../../../monitor/history/availability.ts';
import { CdnHistory } from '../../../monitor/history/cdn-history.ts';
import type { NewChange } from '../../../monitor/history/change.ts';
import { historyLines } from '../../../monitor/history/history-format.ts';
import { writeHistoryFile } from '../../../monitor/history/recording/history-file.ts';
import { MonitorChild } from '../../../monitor/testing/monitor-child.ts';
import { httpServer } from '../../../monitor/testing/servers.ts';

export const CACHES = 10_000;
export const EDITS = 300;

const names = Array.from({ length: CACHES }, (_, at) => `edge-${String(at).padStart(4, '0')}`);

/**
 * `edge-0000` was down for a second in hour 5, out of service in hours 8 and 9, and unknown in hour 12. The last cache
 * was down for all of hour 20. No monitor ran in hour 15.
 */
function hourAt(fromMs: number, at: number): Hour {
  const column = (value = 0) => new Uint16Array(CACHES).fill(value);
  const seconds = {
    upSeconds: column(at === 15 ? 0 : 3600),
    downSeconds: column(),
    outSeconds: column(),
    unknownSeconds: column(),
  };
  const outages = column();
  const spend = (cache: number, state: keyof typeof seconds, time: number): void => {
    [seconds[state][cache], seconds.upSeconds[cache]] = [time, 3600 - time];
    if (state === 'downSeconds') outages[cache] = 1;
  };
  if (at === 5) spend(0, 'downSeconds', 1);
  if (at === 8 || at === 9) spend(0, 'outSeconds', 3600);
  if (at === 12) spend(0, 'unknownSeconds', 90);
  if (at === 20) spend(CACHES - 1, 'downSeconds', 3600);
  return {
    timeMs: fromMs + at * HOUR_MS,
    names,
    ...seconds,
    outages,
    kbps: column(0xffff),
    loads: column(0xffff),
  };
}

/** The edits end before hour 20, and a failover to two different groups follows. */
function storedLines(nowMs: number): Iterable<string> {
  const [history, fromMs] = [new CdnHistory(), firstHourOfDay(nowMs)];
  const add = (hours: number, change: Omit<NewChange, 'timeMs' | 'cachegroup'>): void =>
    history.log.add({ timeMs: Math.round(fromMs + hours * HOUR_MS), cachegroup: null, ...change });
  for (let edit = 1; edit <= EDITS; edit++) {
    const reason = `threshold loadavg: <${edit} → <${edit + 1}`;
    add(2 + (18 * edit) / EDITS, {
      subject: 'snapshot',
      name: `edit ${edit}`,
      kind: 'applied',
      reason,
      details: [reason],
    });
  }
  for (const [name, to] of Object.entries({ tokyo: 'amer', sydney: 'amer', singapore: 'emea' }))
    add(21, { subject: 'cachegroup', name, kind: 'failover', reason: `from apac to ${to}: apac is down` });
  const points = Array.from({ length: 24 * 12 }, (_, at) => ({
    ...{ timeMs: fromMs + at * 300_000, available: CACHES, down: 0, unmeasured: CACHES },
    ...{ kbps: 0, capacityKbps: 0, availableCapacityKbps: 0, usableKbps: 0 },
  }));
  return historyLines(
    { cdn: 'my-cdn', monitor: 'tm-1', isComplete: true },
    {
      ...finish(history.data({ sorted: [], get: () => undefined }, nowMs)),
      watched: [
        [fromMs, fromMs + 15 * HOUR_MS],
        [fromMs + 16 * HOUR_MS, nowMs],
      ],
      hours: Array.from({ length: 24 }, (_, at) => hourAt(fromMs, at)),
      weekPoints: points,
    },
  );
}

export async function startWithStoredDay(t: TestContext) {
  const { port } = await httpServer(t, (_, response) => void response.end());
  const folder = mkdtempSync(join(tmpdir(), 'tm-day-'));
  t.after(() => rmSync(folder, { recursive: true, force: true, maxRetries: 10 }));
  const file = join(folder, 'cdn.yaml');
  // Only the first cache is polled, so that the test is cheap.
  const caches = names.map(
    (name, at) => `      ${name}: { ip: 127.0.0.1, port: ${port}${at === 0 ? '' : ', status: ONLINE'} }\n`,
  );
  const profile = `    health.service.url: http://\${hostname}/cache-health\n    health.connection.timeout: 1m\n`;
  writeFileSync(
    file,
    `name: my-cdn\nprofiles:\n  default:\n${profile}cachegroups:\n  london:\n    caches:\n${caches.join('')}`,
  );
  const nowMs = Date.now();
  await writeHistoryFile(join(folder, 'tmconfig.backup.history'), Readable.from(storedLines(nowMs)));
  const monitor = new MonitorChild(t, ['--cdn', file, '--data', folder, '--listen', '127.0.0.1:0']);
  await until('the history is read', () => monitor.stdout.includes('read the history in'), 180_000);
  return { url: /the web UI is at (\S+)/.exec(monitor.stdout)?.[1] ?? '', fromMs: firstHourOfDay(nowMs) };
}
