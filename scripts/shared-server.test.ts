import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Job } from './jobs.ts';
import { withSharedServer } from './shared-server.ts';

test('the API server runs from the first job that needs it to the last, and not for a second run', async () => {
  const steps: string[] = [];
  const jobs = ['before', 'a', 'b', 'after'].map(
    (name): Job => ({
      ...{ name, files: [], startsPrograms: true, commandFor: () => '' },
      run: async ({ environment }) => String(steps.push(`${name}: ${environment?.['SERVER']}`)),
    }),
  );
  const sharing = withSharedServer(jobs, jobs.slice(1, 3), async () => {
    steps.push('start');
    return { environment: { SERVER: 'shared' }, stop: async () => void steps.push('stop') };
  });
  for (const together of [[0], [1, 2], [3], [1]])
    await Promise.all(
      together.map((index) => sharing[index]?.run({ environment: { SERVER: 'none' } }, () => {})),
    );
  assert.deepEqual(steps, [
    'before: none',
    'start',
    'a: shared',
    'b: shared',
    'stop',
    'after: none',
    'a: none',
  ]);
});
