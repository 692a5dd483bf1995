import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { commandsOf, runners } from '../e2e/documents/runners.ts';
import { foundFaults } from '../e2e/simulation/found-faults.ts';
import { phases } from './phases.ts';
import { listProjectFiles, projectRoot, readProjectFile } from './project-files.ts';
import { slowFiles, slowTitles } from './slow-tests.ts';
import { leftToRest, matchesAny, type Suite, shortPrograms, simulations } from './suites.ts';
import { describePlan } from './test-plan.ts';

const files = listProjectFiles();

const parts = phases.map(({ name, jobs }) => ({ name, jobs: jobs('whole') }));
const jobs = parts.flatMap((part) => part.jobs);

test('every part has tests', () => {
  for (const part of parts) assert.ok(part.jobs.length > 0, part.name);
});

test('every test file belongs to a part', () => {
  const found = jobs.flatMap((job) => job.files);
  assert.deepEqual(
    files.filter((file) => /\.i?test\.\w+$/.test(file) && !found.includes(file)),
    [],
  );
});

const partsOf = (suite: Suite) =>
  phases
    .filter(({ isOnRequest }) => !isOnRequest)
    .map((phase) => ({ ...phase, jobs: phase.jobs(suite) }))
    .filter((part) => part.jobs.length > 0);
/** The files of a suite, and the names of its jobs without files. */
const testsOf = (suite: Suite): string[] => [
  ...new Set(
    partsOf(suite)
      .flatMap((part) => part.jobs)
      .flatMap((job) => (job.files.length > 0 ? job.files : [job.name])),
  ),
];
const inCi = [...testsOf('short'), ...testsOf('rest')];

test('the two commands of CI run every test once, except the slow ones', () => {
  assert.deepEqual(
    inCi.toSorted(),
    testsOf('whole')
      .filter((file) => !matchesAny(file, slowFiles))
      .sort(),
  );
  assert.match(readProjectFile('.ci/run'), /^npm test .*^npm run test:rest /ms);
});

test('npm test says what it runs, and which commands run the other parts', () => {
  const [own = '', rest = '', all = ''] = describePlan('short', partsOf('short')).split('It leaves to ');
  assert.deepEqual(own.match(/(?<=^ {2})\w+/gm), ['check', 'simulation', 'quick', 'programs']);
  assert.match(rest, /^"npm run test:rest" .*more of simulation, .* api, /s);
  assert.match(all, /^"npm run test:all" .* cluster, upgrade, /s);
});

test('CI runs every test of a command block in the docs', () => {
  const ofBlocks = runners.filter((file) => commandsOf(file).some(({ form }) => form === 'block'));
  assert.deepEqual(
    ofBlocks.filter((file) => !inCi.includes(file)),
    [],
  );
});

test('CI runs a scenario for each fault that a random CDN has found', () => {
  const texts = inCi.filter((file) => file.endsWith('.test.ts')).map(readProjectFile);
  assert.deepEqual(
    foundFaults.filter(([, , title]) => title !== null && !texts.some((text) => text.includes(title))),
    [],
  );
});

/** Turns `a/{b,c}.ts` into `a/b.ts` and `a/c.ts`. */
const withoutBraces = (glob: string): string[] =>
  /\{(.*)\}/
    .exec(glob)?.[1]
    ?.split(',')
    .map((choice) => glob.replace(/\{.*\}/, choice)) ?? [glob];

test('the lists of tests name existing files', () => {
  const globs = [
    ...slowFiles,
    ...Object.keys(slowTitles),
    ...shortPrograms,
    ...leftToRest,
    ...Object.values(simulations),
  ].flatMap(withoutBraces);
  assert.deepEqual(
    globs.filter((glob) => fs.globSync(glob, { cwd: projectRoot }).length === 0),
    [],
  );
});
