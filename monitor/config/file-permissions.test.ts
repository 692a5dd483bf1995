// Own process: it replaces a function of node:fs, because root can read every file.

import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { it } from 'node:test';
import { testFolder } from '../../common/testing/folders.ts';
import { until } from '../../common/testing/waiting.ts';
import { WatchedFile } from '../../common/watched-file.ts';
import { readLimitedText } from './text-file.ts';

it('a watched file behind a symbolic link is read again after each chmod', async (t) => {
  const { readFile } = fs;
  t.mock.method(fs, 'readFile', async (path: string) => {
    if (((await fs.stat(path)).mode & 0o400) === 0) throw new Error('EACCES');
    return readFile(path);
  });
  syncBuiltinESMExports();
  const folder = testFolder(t);
  // The target is in another folder, so a change of it causes no event.
  const [file, link] = [join(folder, 'data/file'), join(folder, 'link')];
  mkdirSync(join(folder, 'data'));
  writeFileSync(file, 'one', { mode: 0 });
  symlinkSync(file, link);
  const seen: string[] = [];
  const note = (text: string): void => void seen.push(text.replace(/:.*/, ''));
  const watched = new WatchedFile({
    path: link,
    read: readLimitedText,
    onContent: note,
    onProblem: note,
    checkIntervalMs: 10,
  });
  t.after(() => watched.stop());
  await watched.start();
  chmodSync(file, 0o600);
  await until('it is read', () => seen.length === 2);
  await until('it is unreadable again', () => {
    // Repeated, because file times are coarse.
    chmodSync(file, 0);
    return seen.length >= 3;
  });
  assert.deepEqual(seen.slice(0, 3), ['EACCES', 'one', 'EACCES']);
});
