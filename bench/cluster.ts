import { spawnSync } from 'node:child_process';
import { whyNoCluster } from '../e2e/cluster/requirements.ts';
import { projectRoot } from '../scripts/project-files.ts';
import { releases } from '../scripts/promises/releases.ts';

/** Runs the cluster tests in BENCH_TESTS with a heavier workload, and enforces their time limits. */
export async function measureCluster(): Promise<void> {
  const missing = whyNoCluster();
  if (missing !== null) throw new Error(`the benchmark "cluster" cannot run: ${missing}`);
  const env = {
    EARLIER_RELEASE: releases.at(-1),
    FAULTS_WRITE: 'no',
    ...process.env,
    CLUSTER_BENCHMARK: 'yes',
  };
  for (const name of (process.env['BENCH_TESTS'] ?? 'operator,faults,earlier-release').split(',')) {
    const args = ['--test', '--test-reporter=spec', `e2e/cluster/${name}.itest.ts`];
    const { status } = spawnSync(process.execPath, args, { cwd: projectRoot, env, stdio: 'inherit' });
    if (status !== 0) process.exitCode = 1;
  }
}
