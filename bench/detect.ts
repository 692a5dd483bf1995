/** How long does a crashed cache stay available? `detect-row.ts` measures each row in a process of its own. */

import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { moduleFile } from '../common/program-info.ts';
import { whyHostUnfit } from '../e2e/cluster/requirements.ts';
import { NETWORK_PROGRAMS, OWN_NAMESPACES } from '../e2e/continents/network.ts';
import { spawnMonitor } from '../sim/monitor-process.ts';
import type { Detection, Row } from './detect-row.ts';
import { chosenNumbers, median, printHeader, printRow } from './turns.ts';

const SETUPS = [
  { name: 'one', title: 'one monitor', hasGroups: false, roundTripMs: 0 },
  { name: 'groups', title: 'three groups', hasGroups: true, roundTripMs: 0 },
  { name: 'far', title: 'three groups', hasGroups: true, roundTripMs: 100 },
] as const;

/** Prints one row for each value in BENCH_FALL and each name in BENCH_SETUPS. */
export async function printDetection(): Promise<void> {
  const setups = chosenSetups();
  const falls = chosenNumbers('BENCH_FALL', [1, 3]);
  const [rounds = 0] = chosenNumbers('BENCH_ROUNDS', [4]);
  printHeader(
    ...['monitors', '`health.fall`', 'down after, s (max)', 'up after, s (max)'],
    ...['polls per interval', 'healthy down'],
  );
  for (const fall of falls) {
    for (const { title, hasGroups, roundTripMs } of setups) {
      const result = await measure({ hasGroups, roundTripMs, fall, rounds });
      const apart = result.roundTripMs === null ? '' : `, ${result.roundTripMs.toFixed(0)} ms apart`;
      const times = [result.downMs, result.upMs].map(timeCell);
      printRow(title + apart, fall, ...times, result.pollsPerInterval.toFixed(2), result.healthyDown);
    }
  }
}

function chosenSetups(): readonly (typeof SETUPS)[number][] {
  const known = SETUPS.map(({ name }) => name);
  return (process.env['BENCH_SETUPS']?.split(',') ?? known).map((name) => {
    const setup = SETUPS.find((one) => one.name === name);
    if (setup === undefined) throw new Error(`BENCH_SETUPS has "${name}"; choose from ${known.join(', ')}`);
    const obstacle = setup.roundTripMs > 0 ? whyHostUnfit(NETWORK_PROGRAMS, 'network namespaces') : null;
    if (obstacle !== null)
      throw new Error(`cannot run the setup "${name}": ${obstacle}; BENCH_SETUPS=one,groups leaves it out`);
    return setup;
  });
}

function timeCell(ms: readonly number[]): string {
  return `${(median(ms) / 1000).toFixed(2)} (${(Math.max(...ms) / 1000).toFixed(2)})`;
}

async function measure(row: Row): Promise<Detection> {
  const folder = await mkdtemp(join(tmpdir(), 'bench-detect-'));
  const child = spawnMonitor(moduleFile('bench/detect-row'), [JSON.stringify(row), folder], {
    wrapper: row.roundTripMs > 0 ? ['unshare', ...OWN_NAMESPACES] : [],
    output: 'inherit',
  });
  const results: Detection[] = [];
  child.once('message', (message) => results.push(message as Detection));
  await once(child, 'close');
  const [result] = results;
  if (result === undefined) throw new Error(`the measurement failed; the monitors' logs are in ${folder}`);
  await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  return result;
}
