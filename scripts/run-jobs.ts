/** Runs jobs side by side, and prints their progress and failures. */
import fs from 'node:fs';
import path from 'node:path';
import { isFullRun, seed } from '../common/testing/full-run.ts';
import type { Job } from './jobs.ts';
import { projectRoot } from './project-files.ts';
import type { TestResult } from './result-reporter.ts';
import { ONE_AT_A_TIME, type Room, runWithin } from './room.ts';
import { isInterrupted, type ProgramOptions } from './run-program.ts';

/** After this long without a finished job, the running ones are listed. */
const QUIET_MS = 20_000;

export interface JobRun {
  readonly job: Job;
  readonly seconds: number;
  readonly results: readonly TestResult[];
}

export const having = (
  results: readonly TestResult[],
  wanted: TestResult['outcome'],
): readonly TestResult[] => results.filter(({ outcome }) => outcome === wanted);

/** Such as `3 passed, 1 failed, 2 skipped`. CI reads this from the last line of a run. */
export function countsOf(results: readonly TestResult[]): string {
  const line = `${having(results, 'passed').length} passed, ${having(results, 'failed').length} failed`;
  const skipped = having(results, 'skipped').length;
  return skipped > 0 ? `${line}, ${skipped} skipped` : line;
}

/** Names a failed test, and on a second line the command that repeats it. */
export function describeFailure(job: Job, { name, file }: TestResult): string {
  const place = file === '' ? job.name : path.relative(projectRoot, file);
  const variables = `${isFullRun ? 'FULL=yes ' : ''}SEED=${seed}`;
  return `${place}: ${name}\n  repeat with: ${variables} ${job.commandFor(file)}`;
}

const runsAlone = ({ files }: Job): boolean =>
  files.some((file) => fs.readFileSync(file, 'utf8').startsWith('// Runs alone: '));

/** The time since the start, such as `3:07`. */
function elapsed(): string {
  const seconds = Math.floor(process.uptime());
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}

/** Starts each job when there is room for it, after those that must run alone. */
export async function runJobs(jobs: readonly Job[], room: Room, options: ProgramOptions): Promise<JobRun[]> {
  const runs: JobRun[] = [];
  const running = new Set<Job>();
  let tests = 0;
  const print = (text: string): void => console.log(`[${elapsed()} ${runs.length}/${jobs.length}] ${text}`);
  using quiet = setInterval(() => {
    if (options.isShown !== true)
      print(`${tests} tests done; running ${[...running].map(({ name }) => name).join(', ')}`);
  }, QUIET_MS);

  const work = async (job: Job): Promise<void> => {
    running.add(job);
    const run = await runJob(job, options, () => tests++);
    if (isInterrupted()) return;
    running.delete(job);
    runs.push(run);
    const sign = having(run.results, 'failed').length > 0 ? '✖' : '✔';
    print(`${sign} ${job.name}: ${countsOf(run.results)} in ${run.seconds.toFixed(1)} s`);
    quiet.refresh();
  };
  const { alone = [], together = [] } = Object.groupBy(jobs, (job) =>
    runsAlone(job) ? 'alone' : 'together',
  );
  await runWithin(ONE_AT_A_TIME, alone, work);
  await runWithin(room, together, work);
  return runs;
}

async function runJob(job: Job, options: ProgramOptions, onTest: () => void): Promise<JobRun> {
  const startMs = performance.now();
  const results: TestResult[] = [];
  const output = await job.run(options, (result) => {
    if (isInterrupted()) return;
    results.push(result);
    onTest();
    if (result.outcome === 'failed')
      console.log(`\n✖ ${describeFailure(job, result)}\n${result.error?.replace(/^/gm, '    ') ?? ''}\n`);
  });
  // A quick test's error is enough. Its job's output would bury it under thousands of passed tests.
  const needsOutput = having(results, 'failed').some(
    ({ error }) => job.startsPrograms || error === undefined,
  );
  if (needsOutput && options.isShown !== true) console.log(`--- output of ${job.name}:\n${output}`);
  return { job, seconds: Math.round((performance.now() - startMs) / 100) / 10, results };
}
