/** `node e2e/continents/main.ts [SCENARIO…]`: see "Between continents" in ../README.md. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { moduleFile } from '../../common/program-info.ts';
import { sleep } from '../../common/testing/waiting.ts';
import { whyHostUnfit } from '../cluster/requirements.ts';
import { sites } from './layout.ts';
import { NETWORK_PROGRAMS, OWN_NAMESPACES } from './network.ts';
import type { Result } from './run-scenario.ts';
import { scenarios } from './scenarios.ts';
import { seconds } from './stage.ts';

/** Five scenarios run 20 monitors, which two cores can carry if they do not all start together. */
const SIDE_BY_SIDE = 5;
const START_INTERVAL_MS = 10_000;
const SCENARIO_TIMEOUT_MS = 240_000;

function whyNotRunnable(names: readonly string[]): string | null {
  const known = ['link', ...Object.keys(scenarios)];
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) return `unknown scenario ${unknown}; choose from ${known.join(', ')}`;
  const { OTHER_CHECKOUT, OTHER_SITE } = process.env;
  if (OTHER_SITE && !sites.some((site) => site === OTHER_SITE))
    return `OTHER_SITE must be one of ${sites.join(', ')}`;
  for (const file of ['monitor/main.ts', 'node_modules'])
    if (OTHER_CHECKOUT && !fs.existsSync(path.join(OTHER_CHECKOUT, file)))
      return `OTHER_CHECKOUT has no ${file}; it must be a checkout in which npm ci has run`;
  return whyHostUnfit(NETWORK_PROGRAMS, 'network namespaces');
}

const running = new Set<ChildProcess>();

/** Runs a scenario in new namespaces, which end with this process even after SIGKILL. Prints the result. */
async function runIsolated(name: string, folder: string): Promise<Result> {
  const program = ['--import', moduleFile('sim/end-with-parent'), moduleFile('e2e/continents/run-scenario')];
  const child = spawn('unshare', [...OWN_NAMESPACES, process.execPath, ...program, name, folder], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    // Linux shares the CPU between sessions, so a scenario that starts cannot starve the others.
    detached: true,
    timeout: SCENARIO_TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  let result: Result = { summary: 'It could not run.', problems: ['it crashed or timed out'] };
  child.once('message', (message) => {
    result = message as Result;
  });
  running.add(child);
  await once(child, 'close');
  running.delete(child);
  const heading = `${result.problems.length === 0 ? 'passed' : 'FAILED'} ${name}. ${result.summary}`;
  console.log([heading, ...result.problems].join('\n  '));
  return result;
}

function row(situation: string, { healthyDown, detection }: Result): string {
  const slowest = detection ? `${detection.isComplete ? '' : 'over '}${seconds(detection.slowestMs)}` : '–';
  return `| ${situation} | ${healthyDown ?? 'could not run'} | ${slowest} |`;
}

/** Returns true if all scenarios passed. */
async function runAll(names: readonly string[], folder: string): Promise<boolean> {
  const link = await runIsolated('link', folder);
  if (link.problems.length > 0) return false;
  const chosen = Object.entries(scenarios).filter(([name]) => names.length === 0 || names.includes(name));
  if (chosen.length === 0) return true;

  const queue = chosen.entries();
  const rows: string[] = [];
  let hasPassed = true;
  const lanes = chosen.slice(0, SIDE_BY_SIDE).map(async (_, lane) => {
    await sleep(lane * START_INTERVAL_MS);
    for (const [index, [name, { situation }]] of queue) {
      const result = await runIsolated(name, folder);
      rows[index] = row(situation, result);
      hasPassed &&= result.problems.length === 0;
    }
  });
  await Promise.all(lanes);
  const head = ['| situation | healthy caches reported down | slowest detection |', '|---|---|---|'];
  console.log(['', link.summary, '', ...head, ...rows].join('\n'));
  return hasPassed;
}

const names = process.argv.slice(2);
const obstacle = whyNotRunnable(names);
if (obstacle !== null) {
  console.error(`cannot run the test between continents: ${obstacle}`);
  process.exit(2);
}

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-continents-'));
const removeLogs = (): void => fs.rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => {
    for (const child of running) child.kill('SIGKILL');
    removeLogs();
    process.exit(128 + os.constants.signals[signal]);
  });
}
console.log(`The monitors log to ${folder}, which is kept if a scenario fails.`);
if (await runAll(names, folder)) removeLogs();
else process.exitCode = 1;
