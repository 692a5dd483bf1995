import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { phases } from './phases.ts';
import { listProjectFiles } from './project-files.ts';
import { slowFiles, slowTitles } from './slow-tests.ts';

const files = listProjectFiles();

test('every *.itest.ts belongs to a phase', () => {
  const found = phases.flatMap((phase) => phase.jobs(true)).map(({ name }) => name);
  assert.deepEqual(
    files.filter((file) => file.endsWith('.itest.ts') && !found.includes(file)),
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
