import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { commandsOf, runners } from '../e2e/documents/runners.ts';
import { allParts, phases } from './phases.ts';
import { listProjectFiles, readProjectFile } from './project-files.ts';
import { slowFiles, slowTitles } from './slow-tests.ts';

const files = listProjectFiles();

const parts = phases
  .filter(({ name }) => allParts.includes(name))
  .map(({ name, jobs }) => ({ name, jobs: jobs(true) }));
const jobs = parts.flatMap((part) => part.jobs);

test('every part has tests', () => {
  for (const part of parts) assert.ok(part.jobs.length > 0, part.name);
});

test('every variant of a test that has an npm script belongs to a part', () => {
  const variants = [...readProjectFile('package.json').matchAll(/"(\w+=\w+) node --test.* (\S+\.ts)"/g)];
  assert.ok(variants.length > 0);
  for (const [script, variable, file = ''] of variants)
    assert.ok(
      jobs.some((job) => job.name.startsWith(`${variable} `) && job.files.includes(file)),
      script,
    );
});

test('every test file belongs to a part', () => {
  const found = jobs.flatMap((job) => job.files);
  assert.deepEqual(
    files.filter((file) => /\.i?test\.\w+$/.test(file) && !found.includes(file)),
    [],
  );
});

test('CI runs every test of a command block in the docs', () => {
  const inCi = phases
    .flatMap((phase) => (phase.isOnRequest ? [] : phase.jobs(false)))
    .flatMap((job) => job.files);
  const ofBlocks = runners.filter((file) => commandsOf(file).some(({ form }) => form === 'block'));
  assert.deepEqual(
    ofBlocks.filter((file) => !inCi.includes(file)),
    [],
  );
});

test('the lists of slow tests name existing files', () => {
  const globs = [...slowFiles, ...Object.keys(slowTitles)];
  assert.deepEqual(
    globs.filter((glob) => !files.some((file) => path.matchesGlob(file, glob))),
    [],
  );
});
