import fs from 'node:fs';
import path from 'node:path';
import { type SharedControlPlane, startSharedControlPlane } from '../e2e/api/shared-control-plane.ts';
import { type Job, program, testFiles } from './jobs.ts';
import { projectRoot } from './project-files.ts';

/** A part of the tests that can be run by its name. */
export interface Phase {
  readonly name: string;
  readonly about: string;
  readonly jobs: () => readonly Job[];
  /** Runs only when it is named, and one job after the other. */
  readonly isOnRequest?: true;
}

const inProject = (...names: readonly string[]): string => path.join(projectRoot, ...names);
const bin = (name: string): string => inProject('node_modules', '.bin', name);

const SLOW_BROWSER_TESTS = path.join('e2e', 'ui', 'slow');

const clusterLimitMs = 3_600_000;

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
  {
    name: 'smoke',
    about: 'the chart on a Kubernetes cluster of three nodes',
    jobs: () => [fileJob(inProject('e2e', 'cluster', 'smoke.itest.ts'))],
  },
  {
    name: 'api',
    about: 'the operator against a real Kubernetes API server',
    jobs: () => filesIn('e2e/api'),
  },
  {
    name: 'chart',
    about: 'the Helm chart: its manifests, and releases on a real Kubernetes API server',
    jobs: () => filesIn('e2e/chart'),
  },
  {
    name: 'browser',
    about: 'the web UI and the demo in Chromium',
    jobs: () => filesIn('e2e/ui').filter(({ name }) => !name.startsWith(SLOW_BROWSER_TESTS)),
  },
  {
    name: 'programs',
    about: 'other *.itest.ts: whole programs',
    jobs() {
      const others = ['e2e/api', 'e2e/chart', 'e2e/ui', 'e2e/trafficserver', 'e2e/cluster'];
      return findTestFiles(projectRoot, 'itest')
        .filter((file) => !others.some((folder) => file.startsWith(inProject(folder) + path.sep)))
        .map(fileJob);
    },
  },
  {
    name: 'conformance',
    about: 'the monitor against the recordings of the Go Traffic Monitor',
    jobs: () => [
      program('conformance', process.execPath, [inProject('e2e/conformance/run.ts'), '--jobs', '3']),
    ],
  },
  {
    name: 'trafficserver',
    about: 'the monitor against a real Apache Traffic Server',
    jobs: () => filesIn('e2e/trafficserver'),
  },
  {
    name: 'quick',
    about: '*.test.ts: functions, and servers within the process',
    jobs: quickJobs,
  },
  {
    name: 'browser-slow',
    about: 'tests of the web UI for which CI has no time',
    isOnRequest: true,
    jobs: () => filesIn(SLOW_BROWSER_TESTS),
  },
  {
    name: 'cluster',
    about: 'operator and monitors on three local nodes (needs root), or on the cluster in KUBECONFIG',
    isOnRequest: true,
    jobs: () =>
      findTestFiles(inProject('e2e/cluster'), 'itest').map((file) =>
        testFiles(path.relative(projectRoot, file), [file], clusterLimitMs),
      ),
  },
];

const fileJob = (file: string): Job => testFiles(path.relative(projectRoot, file), [file]);
const filesIn = (folder: string): readonly Job[] => findTestFiles(inProject(folder), 'itest').map(fileJob);

/** The first line of a test file that cannot share a process with others. */
const ownProcess = '// Own process: ';

/** One process for each folder, because starting Node takes longer than most tests. */
function quickJobs(): readonly Job[] {
  const folders = new Map<string, string[]>();
  const jobs: Job[] = [];
  for (const file of findTestFiles(projectRoot, 'test')) {
    const name = path.relative(projectRoot, file);
    if (fs.readFileSync(file, 'utf8').startsWith(ownProcess)) {
      jobs.push(fileJob(file));
      continue;
    }
    const folder = name.split(path.sep)[0] ?? '';
    folders.set(folder, [...(folders.get(folder) ?? []), file]);
  }
  return [...jobs, ...[...folders].map(([folder, files]) => testFiles(`quick tests of ${folder}`, files))];
}

/**
 * The name of a test file shows its kind. `*.test.ts` is quick: functions, and servers within the process;
 * all of them together take seconds. `*.itest.ts` runs whole programs.
 */
export type TestKind = 'test' | 'itest';

const ignored: ReadonlySet<string> = new Set(['node_modules', '.git', '.cache']);

/** The test files of a kind below a folder, by path; none when there is no such folder. */
export function findTestFiles(folder: string, kind: TestKind): string[] {
  if (!fs.existsSync(folder)) return [];
  return fs
    .readdirSync(folder, { withFileTypes: true })
    .filter((entry) => !ignored.has(entry.name))
    .flatMap((entry) => {
      const name = path.join(folder, entry.name);
      if (entry.isDirectory()) return findTestFiles(name, kind);
      return entry.name.endsWith(`.${kind}.ts`) ? [name] : [];
    })
    .sort();
}

/** Starts the servers that several files of these phases use. */
export async function startSharedServers(phases: readonly string[]): Promise<SharedControlPlane> {
  const needsApiServer = phases.includes('api') || phases.includes('chart');
  return needsApiServer ? startSharedControlPlane() : { environment: {}, stop: async () => {} };
}
