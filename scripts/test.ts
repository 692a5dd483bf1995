/**
 * Runs the tests: `node scripts/test.ts [--rest | phase or file…]`. The exit status is 1 if a test has failed, or if one
 * was skipped while `ALL_MUST_RUN=yes`.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { isFullRun, seed } from '../common/testing/full-run.ts';
import { printMissingPackages } from './debian-packages.ts';
import { namedFile, phases } from './phases.ts';
import { projectRoot } from './project-files.ts';
import { ON_ALL_PROCESSORS, ONE_AT_A_TIME } from './room.ts';
import { countsOf, describeFailure, having, type JobRun, runJobs } from './run-jobs.ts';
import { endProgramsOnInterrupt, isInterrupted, type ProgramOptions } from './run-program.ts';
import { withSharedServer } from './shared-server.ts';
import type { Suite } from './suites.ts';
import { describePlan } from './test-plan.ts';

/**
 * Gives failed jobs that start programs a second run, one at a time, which replaces their first. They run whole,
 * because later tests need the steps of earlier ones.
 */
async function repeatFailed(runs: readonly JobRun[], options: ProgramOptions): Promise<readonly JobRun[]> {
  const failed = runs.filter(
    ({ job, results }) => job.startsPrograms && having(results, 'failed').length > 0,
  );
  if (failed.length === 0 || isInterrupted()) return runs;
  console.log('\n=== repeating the failed files that start programs');
  const repeated = await runJobs(
    failed.map(({ job }) => job),
    ONE_AT_A_TIME,
    options,
  );
  return runs.map((first) => repeated.find(({ job }) => job === first.job) ?? first);
}

/** Prints the summary, and returns the exit status. */
function report(first: readonly JobRun[], final: readonly JobRun[]): number {
  const results = final.flatMap((run) => run.results);
  const skipped = having(results, 'skipped');
  console.log('');
  if (skipped.length > 0) printMissingPackages();
  for (const [reason, tests] of Map.groupBy(skipped, ({ reason }) => reason))
    console.log(`SKIPPED: ${tests.length} tests: ${reason}`);
  printFailures(
    'NEEDED A SECOND RUN',
    first.filter((run) => !final.includes(run)),
  );
  printFailures('FAILED', final);
  const mustNotSkip = skipped.length > 0 && process.env['ALL_MUST_RUN'] === 'yes';
  if (mustNotSkip) console.log('tests were skipped although ALL_MUST_RUN is set');
  console.log(countsOf(results));
  return mustNotSkip || having(results, 'failed').length > 0 ? 1 : 0;
}

function printFailures(label: string, runs: readonly JobRun[]): void {
  for (const { job, results } of runs)
    for (const result of having(results, 'failed')) console.log(`${label}: ${describeFailure(job, result)}`);
}

function writeTimings(runs: readonly JobRun[], file: string, suite: Suite): void {
  const lines = fs.existsSync(file) ? fs.readFileSync(file, 'utf8').trim().split('\n') : [];
  const times: unknown[] = lines.map((line) => JSON.parse(line));
  const jobs = runs.map(({ job, seconds }) => ({ name: job.name, seconds }));
  fs.writeFileSync(
    suite === 'rest' ? 'timings-rest.json' : 'timings.json',
    `${JSON.stringify({ jobs, times }, null, 1)}\n`,
  );
}

/** Builds the programs for `programFile`. Not into `dist`, which may be in use. */
async function buildPrograms(folder: string): Promise<string> {
  const { build } = await import('./build/build.ts');
  await build(folder);
  return folder;
}

function suiteOf(args: readonly string[]): Suite {
  if (args.includes('--rest')) return 'rest';
  return isFullRun || args.length > 0 ? 'whole' : 'short';
}

async function main(args: readonly string[]): Promise<number> {
  const suite = suiteOf(args);
  const names = args.filter((arg) => arg !== '--rest');
  // Tests use paths relative to the project's folder, wherever this was started.
  process.chdir(projectRoot);
  const files = names.filter((name) => /\.i?test\.ts$/.test(name) && fs.existsSync(name));
  const unknown = names.filter((name) => !files.includes(name) && !phases.some((one) => one.name === name));
  if (unknown.length > 0) {
    const known = phases.map((phase) => `  ${phase.name.padEnd(15)} ${phase.about}`).join('\n');
    console.error(`no such phase or test file: ${unknown.join(', ')}; the phases are\n${known}`);
    return 2;
  }
  const chosen = phases.filter((one) => (names.length === 0 ? !one.isOnRequest : names.includes(one.name)));
  console.log(`node ${process.version}, SEED=${seed}`);
  const parts = [
    ...chosen.map((phase) => ({ ...phase, jobs: phase.jobs(suite) })),
    ...files.map((file) => ({ name: 'file', about: file, jobs: [namedFile(file)] })),
  ].filter(({ jobs }) => jobs.length > 0);
  console.log(describePlan(suite, parts));
  const jobs = withSharedServer(
    parts.flatMap((part) => part.jobs),
    parts.flatMap((part) => (part.name === 'api' || part.name === 'chart' ? part.jobs : [])),
  );
  using scratch = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tm-timings-'));
  const timings = path.join(scratch.path, 'times');
  // Kubernetes and Helm then collect garbage less often, which saves a quarter of their CPU time.
  process.env['GOGC'] ??= '400';
  const startsPrograms = jobs.some((job) => job.startsPrograms);
  const built = startsPrograms ? await buildPrograms(path.join(scratch.path, 'build')) : undefined;
  const environment = {
    ...process.env,
    // A retry gets the same cases, so that it cannot hide a counterexample.
    SEED: String(seed),
    TEST_TIMINGS: timings,
    TEST_BUILD: built,
    // Tests start hundreds of programs. With this they compile the same sources once.
    NODE_COMPILE_CACHE: path.join(scratch.path, 'compiled'),
  };
  const isOnRequest = chosen.some((phase) => phase.isOnRequest);
  const room = isOnRequest ? ONE_AT_A_TIME : ON_ALL_PROCESSORS;
  const first = await runJobs(jobs, room, { environment, isShown: isOnRequest });
  if (files.length === 0 && !isInterrupted()) writeTimings(first, timings, suite);
  const final = await repeatFailed(first, { environment });
  // The summary of an interrupted run would look like a pass.
  return isInterrupted() ? 1 : report(first, final);
}

endProgramsOnInterrupt();
const status = await main(process.argv.slice(2));
if (!isInterrupted()) process.exitCode = status;
