import fs from 'node:fs';
import path from 'node:path';
import { isFullRun } from '../common/testing/full-run.ts';
import { type FileOptions, type Job, program, testFiles, withVariables } from './jobs.ts';
import { projectRoot, readProjectFile } from './project-files.ts';
import { slowTitles } from './slow-tests.ts';
import { isInSuite, matchesAny, type Suite, simulations } from './suites.ts';

/** A part of the tests that can be run by its name. */
export interface Phase {
  readonly name: string;
  readonly about: string;
  readonly jobs: (suite: Suite) => readonly Job[];
  /** `npm test` runs it only when it is named, and one job after the other. */
  readonly isOnRequest?: true;
}

const upgradeTest = 'e2e/cluster/upgrade.itest.ts';

/** Simulated time has no timeouts, and the full run takes hours on a slow machine. */
const SIMULATION_LIMIT_MS = 5 * 3_600_000;

/**
 * A full garbage collection after the end of a CDN also discards optimized code. These make it rare, which saves a
 * seventh of the CPU time, for about 1 GB of memory.
 */
const SIMULATION_FLAGS = [
  '--initial-old-space-size=500',
  '--heap-growing-percent=1000',
  '--min-semi-space-size=64',
  '--no-parallel-scavenge',
];

/** Longer than the timeout of any test. */
const LONG_LIMIT_MS = 6_000_000;

/**
 * Of those in CI, the longest come first, so that no processor is idle at the end. Add a new one to
 * `.github/workflows/all-tests.yml` too.
 */
export const phases: readonly Phase[] = [
  {
    name: 'check',
    about: 'types and style',
    jobs: inSuite(
      'short',
      program('types', ['tsc', '--noEmit']),
      program('types of the web UI', ['tsc', '--noEmit', '-p', 'tsconfig.browser.json']),
      program('style', ['biome', 'check', '.']),
    ),
  },
  { name: 'simulation', about: 'real monitors in simulated time', jobs: simulationJobs },
  { name: 'quick', about: 'functions, and servers within the process', jobs: quickJobs },
  {
    name: 'smoke',
    about: 'the chart on a Kubernetes cluster of three nodes',
    jobs: eachFile('e2e/cluster/smoke.itest.ts'),
  },
  {
    name: 'api',
    about: 'the operator against a real Kubernetes API server',
    jobs: eachFile('e2e/api/**/*.itest.ts'),
  },
  {
    name: 'chart',
    about: 'the Helm chart: its manifests, and releases on a real Kubernetes API server',
    jobs: eachFile('e2e/chart/**/*.itest.ts'),
  },
  {
    name: 'browser',
    about: 'the web UI and the demo in Chromium',
    jobs: eachFile('e2e/ui/**/*.itest.ts', ['e2e/ui/slow/**']),
  },
  {
    name: 'side-by-side',
    about: 'monitors of the last release beside current ones (needs the Git history)',
    jobs: eachFile('e2e/releases/*.itest.ts', [], { limitMs: LONG_LIMIT_MS }),
  },
  {
    name: 'programs',
    about: 'whole programs, from Traffic Ops to CrStates, in legacy mode and with groups',
    jobs: eachFile('**/*.itest.ts', ['e2e/{api,chart,cluster,releases,trafficserver,ui}/**']),
  },
  {
    name: 'conformance',
    about: 'the monitor against the recordings of the Go Traffic Monitor',
    jobs: inSuite(
      'rest',
      program('conformance', ['node', 'e2e/conformance/run.ts', '--jobs', '3'], { startsPrograms: true }),
    ),
  },
  {
    name: 'trafficserver',
    about: 'the monitor against a real Apache Traffic Server',
    jobs: eachFile('e2e/trafficserver/**/*.itest.ts'),
  },
  {
    name: 'browser-slow',
    about: 'more tests of the web UI',
    isOnRequest: true,
    jobs: eachFile('e2e/ui/slow/**/*.itest.ts'),
  },
  {
    name: 'cluster',
    about: 'operator and monitors on three local nodes (needs root)',
    isOnRequest: true,
    jobs: eachFile('e2e/cluster/**/*.itest.ts', [upgradeTest], {
      limitMs: 3_600_000,
    }),
  },
  {
    name: 'upgrade',
    about: 'the upgrade from the last release and its rollback, on three local nodes (needs root)',
    isOnRequest: true,
    jobs: eachFile(upgradeTest, [], { limitMs: LONG_LIMIT_MS }),
  },
  {
    name: 'faults',
    about: 'the long variant of the fault test on the cluster',
    isOnRequest: true,
    jobs: longRun('e2e/cluster/faults.itest.ts', { FAULTS: 'full', FAULTS_WRITE: 'no' }),
  },
  {
    name: 'continents',
    about: 'groups, and then sites, over slow links with packet loss (needs root)',
    isOnRequest: true,
    jobs: () =>
      [{ SITES: 'no' }, { SITES: 'yes' }].map((variables) =>
        withVariables(
          variables,
          program('continents', ['node', 'e2e/continents/main.ts'], { startsPrograms: true }),
        ),
      ),
  },
  {
    name: 'hand-over',
    about: 'six monitors through five minutes of handovers and crashes',
    isOnRequest: true,
    jobs: longRun('e2e/distributed/six-monitors.itest.ts', { HAND_OVER_SECONDS: '300' }),
  },
  {
    name: 'neighbours',
    about: 'the poll times of healthy caches beside costly caches and clients',
    isOnRequest: true,
    jobs: longRun('e2e/monitor/neighbours.itest.ts', { NEIGHBOURS: 'measure' }),
  },
];

/** The job for a file on the command line, which may be the longest of all. */
export const namedFile = (file: string): Job => testFiles(file, [file], { limitMs: SIMULATION_LIMIT_MS });

function findFiles(glob: string, suite: Suite, except: readonly string[] = []): string[] {
  return fs
    .globSync(glob, { cwd: projectRoot, exclude: (file) => path.basename(file) === 'node_modules' })
    .filter((file) => !matchesAny(file, except) && isInSuite(file, suite))
    .sort();
}

/** Puts jobs without test files into a suite. */
function inSuite(own: Suite, ...jobs: readonly Job[]): Phase['jobs'] {
  return (suite) => (suite === own || suite === 'whole' ? jobs : []);
}

/** One process for each file. */
function eachFile(glob: string, except: readonly string[] = [], options: FileOptions = {}): Phase['jobs'] {
  return (suite) =>
    findFiles(glob, suite, except).map((file) =>
      testFiles(file, [file], { ...options, without: suite === 'whole' ? [] : (slowTitles[file] ?? []) }),
    );
}

/** Runs the long variant of a file, which these environment variables select. */
function longRun(file: string, variables: Readonly<Record<string, string>>): Phase['jobs'] {
  return () => [withVariables(variables, testFiles(file, [file], { limitMs: LONG_LIMIT_MS }))];
}

function simulationJobs(suite: Suite): readonly Job[] {
  return Object.entries(simulations).flatMap(([name, glob]) => {
    const job = testFiles(name, findFiles(glob, suite), {
      limitMs: SIMULATION_LIMIT_MS,
      nodeFlags: SIMULATION_FLAGS,
    });
    if (job.files.length === 0) return [];
    return glob === simulations['random CDNs'] && isFullRun
      ? ['1/2', '2/2'].map((SHARE) => withVariables({ SHARE }, job))
      : [job];
  });
}

/** The code between monitors has many tests, so it gets its own process. */
const folderOf = (file: string): string => /^(monitor\/fleet|[^/]+)/.exec(file)?.[0] ?? file;

/** One process for each top-level folder, because starting Node takes longer than most tests. */
function quickJobs(suite: Suite): readonly Job[] {
  const groups = Map.groupBy(findFiles('**/*.test.ts', suite, Object.values(simulations)), (file) =>
    readProjectFile(file).startsWith('// Own process: ') ? file : `quick tests of ${folderOf(file)}`,
  );
  return [...groups].map(([name, files]) => testFiles(name, files));
}
