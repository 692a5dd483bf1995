import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readProjectFile } from '../../scripts/project-files.ts';
import { codeIn } from './markdown.ts';

test('examples import only the entry modules, their own files and test helpers', () => {
  const imports = ['monitor/parse/README.md', 'sim/README.md']
    .flatMap((document) => codeIn(document, readProjectFile(document)).fences)
    .flatMap(({ text }) => text.match(/(?<=from ')\.[^']+/g) ?? []);
  assert.deepEqual(imports, ['./format-api.ts', './testing/payloads.ts', './tinycache.ts', './sim/index.ts']);
});
