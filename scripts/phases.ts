import fs from 'node:fs';
import path from 'node:path';
import { type FileOptions, type Job, program, testFiles, withVariables } from './jobs.ts';
import { projectRoot, readProjectFile } from './project-files.ts';
import { releases } from './promises/releases.ts';
import { slowFiles, slowTitles } from './slow-tests.ts';

/** A part of the tests that can be run by its name. */
export interface Phase {
  readonly name: string;
  readonly about: string;
  readonly jobs: (withSlow: boolean) => readonly Job[];
  /** `npm test` runs it only when it is named, and one job after the other. */
  readonly isOnRequest?: true;
}

const bin = (name: string): string => path.join(projectRoot, 'node_modules', '.bin', name);

const upgradeTest = 'e2e/cluster/earlier-release.itest.ts';

const randomCdns = 'monitor/distributed/verdicts/random-faults.test.ts';

/** The other tests of the simulation. Each line shares a process, because the monitor's code takes long to warm up. */
const simulatedScenarios = [
  'monitor/distributed/verdicts/{evidence,outages,protection,scale-out,scenarios}.test.ts',
  'monitor/distributed/{ownership/cut-off,ownership/make-before-break,ownership/takeovers,sites/scenarios,testing/simulation,verdicts/mistakes}.test.ts',
];

/** Simulated time has no timeouts, and the full run takes hours on a slow machine. */
const SIMULATION_LIMIT_MS = 5 * 3_600_000;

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
    jobs: () => [
      program('types', bin('tsc'), ['--noEmit']),
      program('types of the web UI', bin('tsc'), ['--noEmit', '-p', 'tsconfig.browser.json']),
      program('style', bin('biome'), ['check', '.']),
    ],
  },
  { name: 'simulation', about: 'real monitors in simulated time', jobs: simulationJobs },
  { name: 'quick', about: '*.test.ts: functions, and servers within the process', jobs: quickJobs },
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
    name: 'programs',
    about: 'other *.itest.ts: whole programs',
    jobs: eachFile('**/*.itest.ts', ['e2e/{api,chart,cluster,trafficserver,ui}/**']),
  },
  {
    name: 'conformance',
    about: 'the monitor against the recordings of the Go Traffic Monitor',
    jobs: () => [program('conformance', process.execPath, ['e2e/conformance/run.ts', '--jobs', '3'])],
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
    about: 'operator and monitors on three local nodes (needs root), or on the cluster in KUBECONFIG',
    isOnRequest: true,
    jobs: eachFile('e2e/cluster/**/*.itest.ts', process.env['EARLIER_RELEASE'] ? [] : [upgradeTest], {
      limitMs: 3_600_000,
    }),
  },
  {
    name: 'upgrade',
    about: 'upgrades from the earlier releases, on three local nodes (needs root and the Git history)',
    isOnRequest: true,
    jobs: longRuns(upgradeTest, ...releases.map((revision) => ({ EARLIER_RELEASE: revision }))),
  },
  {
    name: 'side-by-side',
    about: 'monitors of the earlier releases beside current ones (needs the Git history)',
    isOnRequest: true,
    jobs: longRuns(
      'e2e/releases/side-by-side.itest.ts',
      ...releases.map((revision) => ({ EARLIER_RELEASE: revision })),
    ),
  },
  {
    name: 'faults',
    about: 'the long variant of the fault test on the cluster',
    isOnRequest: true,
    jobs: longRuns('e2e/cluster/faults.itest.ts', { FAULTS: 'full', FAULTS_WRITE: 'no' }),
  },
  {
    name: 'continents',
    about: 'groups, and then sites, over slow links with packet loss (needs root)',
    isOnRequest: true,
    jobs: () =>
      [{ SITES: 'no' }, { SITES: 'yes' }].map((variables) =>
        withVariables(variables, program('continents', process.execPath, ['e2e/continents/main.ts'])),
      ),
  },
  {
    name: 'hand-over',
    about: 'six monitors through five minutes of handovers and crashes',
    isOnRequest: true,
    jobs: longRuns('e2e/distributed/six-monitors.itest.ts', { HAND_OVER_SECONDS: '300' }),
  },
  {
    name: 'neighbours',
    about: 'the poll times of healthy caches beside costly caches and clients',
    isOnRequest: true,
    jobs: longRuns('e2e/monitor/neighbours.itest.ts', { NEIGHBOURS: 'measure' }),
  },
  { name: 'packages', about: 'deprecated: installs the Debian packages; use npm run setup', jobs: () => [] },
];

/** The names of the phases that have tests. `npm run test:all` runs them. */
export const allParts: readonly string[] = phases
  .map(({ name }) => name)
  .filter((name) => name !== 'packages');

function findFiles(glob: string, withSlow: boolean, except: readonly string[] = []): string[] {
  const excluded = [...except, ...(withSlow ? [] : slowFiles)];
  return fs
    .globSync(glob, { cwd: projectRoot, exclude: (file) => path.basename(file) === 'node_modules' })
    .filter((file) => !excluded.some((pattern) => path.matchesGlob(file, pattern)))
    .sort();
}

/** One process for each file. */
function eachFile(glob: string, except: readonly string[] = [], options: FileOptions = {}): Phase['jobs'] {
  return (withSlow) =>
    findFiles(glob, withSlow, except).map((file) =>
      testFiles(file, [file], { ...options, without: withSlow ? [] : (slowTitles[file] ?? []) }),
    );
}

/** Runs each file once with each set of environment variables. */
function longRuns(glob: string, ...sets: readonly Readonly<Record<string, string>>[]): Phase['jobs'] {
  const jobs = eachFile(glob, [], { limitMs: LONG_LIMIT_MS });
  return () => sets.flatMap((variables) => jobs(true).map((job) => withVariables(variables, job)));
}

function simulationJobs(): readonly Job[] {
  const job = (glob: string): Job => testFiles(glob, findFiles(glob, true), { limitMs: SIMULATION_LIMIT_MS });
  return [
    ...['1/2', '2/2'].map((SHARE) => withVariables({ SHARE }, job(randomCdns))),
    ...simulatedScenarios.map(job),
  ];
}

/** Distributed mode has many tests, so it runs, and is repeated, on its own. */
const folderOf = (file: string): string => /^(monitor\/distributed|[^/]+)/.exec(file)?.[0] ?? file;

/** One process for each top-level folder, because starting Node takes longer than most tests. */
function quickJobs(withSlow: boolean): readonly Job[] {
  const groups = Map.groupBy(
    findFiles('**/*.test.ts', withSlow, [randomCdns, ...simulatedScenarios]),
    (file) =>
      readProjectFile(file).startsWith('// Own process: ') ? file : `quick tests of ${folderOf(file)}`,
  );
  return [...groups].map(([name, files]) => testFiles(name, files));
}
