import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readProjectFile } from '../project-files.ts';
import { releasedLists, whyNoHistory } from './released-lists.ts';

test('the lists of released names match the released commits', { skip: whyNoHistory() ?? false }, () => {
  for (const [file, text] of releasedLists())
    assert.equal(readProjectFile(file), text, `${file} differs from its commit; run "npm run generate"`);
});
