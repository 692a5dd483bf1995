import fs from 'node:fs';
import path from 'node:path';
import { type FileOptions, type Job, program, testFiles } from './jobs.ts';
import { projectRoot, readProjectFile } from './project-files.ts';
import { slowFiles, slowTitles } from './slow-tests.ts';

/** A part of the tests that can be run by its name. */
export interface Phase {
  readonly name: string;
  readonly about: string;
  readonly jobs: (withSlow: boolean) => readonly Job[];
  /** Runs only when it is named, and one job after the other. */
  readonly isOnRequest?: true;
}

const bin = (name: string): string => path.join(projectRoot, 'node_modules', '.bin', name);

/** The longest come first, so that no processor is idle at the end. */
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
    jobs: eachFile('e2e/cluster/**/*.itest.ts', [], { limitMs: 3_600_000 }),
  },
  { name: 'packages', about: 'deprecated: installs the Debian packages; use npm run setup', jobs: () => [] },
];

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

/** Distributed mode has half of the monitor's test time, so it runs, and is repeated, on its own. */
const folderOf = (file: string): string => /^(monitor\/distributed|[^/]+)/.exec(file)?.[0] ?? file;

/** One process for each top-level folder, because starting Node takes longer than most tests. */
function quickJobs(withSlow: boolean): readonly Job[] {
  const groups = Map.groupBy(findFiles('**/*.test.ts', withSlow), (file) =>
    readProjectFile(file).startsWith('// Own process: ') ? file : `quick tests of ${folderOf(file)}`,
  );
  return [...groups].map(([name, files]) => testFiles(name, files));
}
