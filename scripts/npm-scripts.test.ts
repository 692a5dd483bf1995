import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { listProjectFiles, projectRoot, readProjectFile } from './project-files.ts';

const { scripts } = JSON.parse(readProjectFile('package.json')) as { scripts: Record<string, string> };

test('the files that the npm scripts run exist', () => {
  for (const [name, command] of Object.entries(scripts)) {
    for (const file of command.match(/\S+\.ts\b/g) ?? [])
      assert.ok(fs.existsSync(path.join(projectRoot, file)), `npm run ${name}: ${file}`);
  }
});

test('docs, workflows and messages name only npm scripts that exist', () => {
  const unknown = listProjectFiles()
    .filter((file) => /\.(md|ts|yml)$|^\.ci\//.test(file) && file !== 'CHANGELOG.md')
    .flatMap((file) =>
      [...readProjectFile(file).matchAll(/npm run (?:--silent )?([a-z][\w:-]*\w)/g)]
        .filter(([, name = '']) => !(name in scripts))
        .map(([command]) => `${file}: ${command}`),
    );
  assert.deepEqual(unknown, []);
});
