import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandsOf } from '../../../documents/runners.ts';
import { changingCommands, isDone, onlyLooks } from './command-kinds.ts';

// CI does not run the fault test, and that test would report such a command only at its end.
test('the test of faults knows how to run every command in the running text of documents', () => {
  const unknown = commandsOf('e2e/cluster/faults.itest.ts')
    .filter(({ text }) => !isDone(text) && !onlyLooks(text))
    .filter(({ text }) => !Object.values(changingCommands).some((pattern) => pattern.test(text)));
  assert.deepEqual(
    unknown.map(({ document, text }) => `${document}: ${text}`),
    [],
  );
});
