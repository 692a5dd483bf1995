import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RUNBOOKS_FOLDER } from '../common/runbook-pages.ts';
import { podPrograms } from './image-files.ts';
import { readProjectFile } from './project-files.ts';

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
    RUNBOOKS_FOLDER,
    'LICENSE',
    'NOTICE',
  ];
  const ignored = needed.filter((file) => !kept.some((one) => file === one || file.startsWith(`${one}/`)));
  assert.deepEqual(ignored, []);
});
