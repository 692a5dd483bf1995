/**
 * Runs one scenario, or measures the links, and sends the result to `main.ts`. This is the first process of
 * its PID namespace, so the kernel ends all its programs when it exits.
 */
import fs from 'node:fs';
import path from 'node:path';
import { sleep } from '../../common/testing/waiting.ts';
import { CpuWaitMeter, raisePriority } from '../cluster/testing/cpu-scheduling.ts';
import { at, caches, monitors, outside, sites } from './layout.ts';
import { measureLinks } from './link.ts';
import { block, createNetwork } from './network.ts';
import { DETECTION_LIMIT_MS, type Scenario, scenarios } from './scenarios.ts';
import { type Findings, Stage, seconds, timeOfDay } from './stage.ts';

/** Both waits together let every group find out which cachegroups it reaches, even after a lost probe. */
const SETTLE_MS = 25_000;
const BEFORE_FAULT_MS = 10_000;
/** Long enough for the default failover of groups and the polls that follow it. */
const AFTER_FAULT_MS = 80_000;

export interface Result extends Partial<Findings> {
  readonly summary: string;
  readonly problems: readonly string[];
}

async function play(scenario: Scenario, folder: string): Promise<Result> {
  fs.mkdirSync(folder);
  if (scenario.hasFirewalls) for (const site of sites) await block(at(site, monitors), outside(site, caches));
  const stage = new Stage();
  await stage.start(folder);
  await sleep(SETTLE_MS);
  if (!scenario.includesStart) stage.forgetProblems();
  const cpuWaits = new CpuWaitMeter();
  await sleep(BEFORE_FAULT_MS);
  const faultTime = timeOfDay();
  await scenario.inject(stage);
  await sleep(AFTER_FAULT_MS);
  return {
    ...stage.findings(scenario.limitMs ?? DETECTION_LIMIT_MS),
    summary: `Fault injected at ${faultTime} UTC. Longest wait for a CPU: ${seconds(cpuWaits.longestMs)}.`,
  };
}

async function runInNewNetwork(name: string, folder: string): Promise<Result> {
  await createNetwork();
  raisePriority();
  const scenario = scenarios[name];
  return scenario === undefined ? measureLinks() : play(scenario, path.join(folder, name));
}

const [name = '', folder = ''] = process.argv.slice(2);
const result = await runInNewNetwork(name, folder).catch(
  (error: Error): Result => ({ summary: 'It could not run.', problems: [error.message] }),
);
if (process.send === undefined) console.error(result);
process.send?.(result, () => process.exit());
