import { type ChildProcess, execFileSync } from 'node:child_process';
import { dirname } from 'node:path';
import { type MonitorFiles, spawnMonitor } from '../sim/monitor-process.ts';

const root = process.env['BENCH_ROOT'] ?? dirname(import.meta.dirname);

/** Builds this checkout, or that in BENCH_ROOT. */
export function buildMonitor(): void {
  execFileSync(process.execPath, ['scripts/build/build.ts'], { cwd: root, stdio: 'inherit' });
}

/** Starts the result of `buildMonitor` as the image does. The sources would also need the TypeScript compiler. */
export const spawnBuiltMonitor = (
  files: MonitorFiles,
  nodeFlags: readonly string[] = [],
  env = process.env,
): ChildProcess =>
  spawnMonitor('dist/monitor/main.js', files, {
    cwd: root,
    env,
    nodeFlags: ['--v8-pool-size=1', ...nodeFlags],
  });
