/**
 * Runs the tests: `node scripts/test.ts [phase…]`; without arguments all phases except those that run only on
 * request. What fails runs a second time, on its own, and counts as failed only if it fails again. Measured
 * times go to `timings.json`. The last line is `N passed, N failed, N skipped`. The exit status is 1 if
 * something failed, or if something was skipped while `ALL_MUST_RUN=yes`.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { printMissingPackages } from './debian-packages.ts';
import { type JobRun, runJobs } from './jobs.ts';
import { type Phase, phases, startSharedServers } from './phases.ts';
import { projectRoot } from './project-files.ts';
import { endProgramsOnInterrupt, isInterrupted } from './run-program.ts';
import { closingLine, countResults, failuresOf, mergeRerun, type TestResult } from './test-results.ts';

/** Many tests wait most of their time. */
const JOBS_PER_PROCESSOR = 2;

interface FinalResults {
  readonly results: readonly TestResult[];
  readonly unstable: readonly string[];
}

/** Runs each job that failed again, one at a time. */
async function repeatFailures(
  runs: readonly JobRun[],
  environment: NodeJS.ProcessEnv,
): Promise<FinalResults> {
  const unstable: string[] = [];
  const results: TestResult[] = [];
  for (const run of runs) {
    const failures = failuresOf(run.results);
    if (failures.length === 0) {
      results.push(...run.results);
      continue;
    }
    console.log(`\n=== rerunning the failures of ${run.job.name}`);
    const second = await runJobs(run.job.repeat(failures), 1, { environment });
    const settled = mergeRerun(
      run.results,
      second.flatMap((one) => one.results),
    );
    results.push(...settled.results);
    unstable.push(...settled.unstable.map(({ name }) => `${run.job.name}: ${name}`));
  }
  return { results, unstable };
}

function choosePhases(names: readonly string[]): readonly Phase[] | null {
  const unknown = names.filter((name) => !phases.some((phase) => phase.name === name));
  if (unknown.length === 0) {
    return phases.filter(({ name, isOnRequest }) =>
      names.length === 0 ? isOnRequest !== true : names.includes(name),
    );
  }
  const known = phases.map((phase) => `  ${phase.name.padEnd(15)} ${phase.about}`).join('\n');
  console.error(`no such phase: ${unknown.join(', ')}; the phases are\n${known}`);
  return null;
}

/** Prints each reason for skipped tests once. */
function printSkipped(results: readonly TestResult[]): void {
  const reasons = Map.groupBy(
    results.filter(({ outcome }) => outcome === 'skipped'),
    ({ reason }) => reason,
  );
  for (const [reason, tests] of reasons) console.log(`SKIPPED: ${tests.length} tests: ${reason}`);
}

function writeTimings(runs: readonly JobRun[], file: string): void {
  const lines = fs.existsSync(file) ? fs.readFileSync(file, 'utf8').trim().split('\n') : [];
  const times: unknown[] = lines.map((line) => JSON.parse(line));
  const jobs = runs.map(({ job, seconds }) => ({ name: job.name, seconds }));
  fs.writeFileSync('timings.json', `${JSON.stringify({ jobs, times }, null, 1)}\n`);
}

async function main(names: readonly string[]): Promise<number> {
  const chosen = choosePhases(names);
  if (chosen === null) return 2;
  // Tests use paths relative to the project's folder, wherever this was started.
  process.chdir(projectRoot);
  console.log(`node ${process.version}: ${chosen.map(({ name }) => name).join(', ')}`);
  printMissingPackages();
  const scratch = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-timings-'));
  const timings = path.join(scratch, 'times');
  // Kubernetes and Helm then collect garbage less often, which saves a quarter of their CPU time.
  process.env['GOGC'] ??= '400';
  const servers = await startSharedServers(chosen.map(({ name }) => name));
  const environment = {
    ...process.env,
    ...servers.environment,
    TEST_TIMINGS: timings,
    // Tests start hundreds of programs. With this they compile the same sources once.
    NODE_COMPILE_CACHE: path.join(scratch, 'compiled'),
  };
  try {
    const isOnRequest = chosen.some((phase) => phase.isOnRequest === true);
    const concurrency = isOnRequest ? 1 : os.availableParallelism() * JOBS_PER_PROCESSOR;
    const jobs = chosen.flatMap((phase) => phase.jobs());
    const runs = await runJobs(jobs, concurrency, { environment, isShown: isOnRequest });
    const { results, unstable } = await repeatFailures(runs, environment);
    if (!isInterrupted()) writeTimings(runs, timings);
    return report(results, unstable);
  } finally {
    await servers.stop();
    fs.rmSync(scratch, { recursive: true });
  }
}

function report(results: readonly TestResult[], unstable: readonly string[]): number {
  console.log('');
  printSkipped(results);
  for (const name of unstable) console.log(`NEEDED A SECOND RUN: ${name}`);
  for (const { name, file } of failuresOf(results)) {
    console.log(`FAILED TWICE: ${path.relative(projectRoot, file)}: ${name}`);
  }
  const counts = countResults(results);
  const mustNotSkip = counts.skipped > 0 && process.env['ALL_MUST_RUN'] === 'yes';
  if (mustNotSkip) console.log('tests were skipped although ALL_MUST_RUN is set');
  console.log(closingLine(counts));
  return mustNotSkip || counts.failed > 0 ? 1 : 0;
}

endProgramsOnInterrupt();
const status = await main(process.argv.slice(2));
if (!isInterrupted()) process.exitCode = status;
