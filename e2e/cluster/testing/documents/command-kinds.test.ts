import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandsOf } from '../../../documents/runners.ts';
import { changingCommands, isDone, isReadOnly } from './command-kinds.ts';

// CI does not run the fault test, and that test would report such a command only at its end.
test('the fault test can run every inline command in the docs', () => {
  const unknown = commandsOf('e2e/cluster/faults.itest.ts')
    .filter(({ text }) => !isDone(text) && !isReadOnly(text))
    .filter(({ text }) => !Object.values(changingCommands).some((pattern) => pattern.test(text)));
  assert.deepEqual(
    unknown.map(({ document, text }) => `${document}: ${text}`),
    [],
  );
});
