import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { MANUAL_FOLDER } from '../common/served-pages.ts';
import { SCHEMAS_FOLDER } from '../monitor/serve/api-description.ts';
import { podPrograms } from './image-files.ts';
import { readProjectFile } from './project-files.ts';
import { packagedPath } from './release/chart.ts';

test('.dockerignore keeps everything that the image is built from', () => {
  const kept = readProjectFile('.dockerignore')
    .split('\n')
    .filter((line) => line.startsWith('!'))
    .map((line) => line.slice(1));
  const copied = /^COPY (?!--)(.+) \S+$/gm;
  const named = [...readProjectFile('Dockerfile').matchAll(copied)].flatMap(([, files = '']) =>
    files.split(' '),
  );
  const folders = podPrograms.map((name) => name.split('/')[0] ?? '');
  const needed = [
    ...named.filter((name) => name !== '.'),
    ...folders,
    'common',
    MANUAL_FOLDER,
    SCHEMAS_FOLDER,
    'LICENSE',
    'NOTICE',
  ];
  const ignored = needed.filter((file) => !kept.some((one) => file === one || file.startsWith(`${one}/`)));
  assert.deepEqual(ignored, []);
});

test('the image and the packages contain only what is listed, and so nothing of .github', () => {
  const [first, ...rules] = readProjectFile('.dockerignore')
    .split('\n')
    .filter((line) => !line.startsWith('#'));
  assert.equal(first, '*');
  const { files } = JSON.parse(readProjectFile('package.json')) as { readonly files: readonly string[] };
  const listed = [...files, ...rules.filter((line) => line.startsWith('!')).map((line) => line.slice(1))];
  const workflow = '.github/workflows/ci.yml';
  assert.deepEqual(
    listed.filter((one) => path.matchesGlob(workflow, `{${one},${one}/**}`)),
    [],
  );
  assert.equal(packagedPath(workflow), null);
});
