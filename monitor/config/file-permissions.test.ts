// Own process: it gives up root, which can read every file.
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { WatchedFile } from './text-file.ts';

const NOBODY = 65_534;

it('a watched file behind a symbolic link is read again after each chmod', async (t) => {
  const [user, start] = [process.geteuid?.() ?? 0, process.cwd()];
  const folder = mkdtempSync(join(tmpdir(), 'watched-'));
  t.after(() => {
    process.seteuid?.(user);
    process.chdir(start);
    rmSync(folder, { recursive: true, force: true });
  });
  // Relative paths work even if the folders above are closed to other users.
  process.chdir(folder);
  chmodSync(folder, 0o777);
  if (user === 0) process.seteuid?.(NOBODY);
  // The target is in another folder, so a change of it causes no event.
  mkdirSync('data');
  writeFileSync('data/file', 'one', { mode: 0 });
  symlinkSync('data/file', 'link');
  const seen: string[] = [];
  const note = (text: string): void => void seen.push(text.replace(/:.*/, ''));
  const watched = new WatchedFile({ path: 'link', onContent: note, onProblem: note, checkIntervalMs: 10 });
  t.after(() => watched.stop());
  await watched.start();
  chmodSync('data/file', 0o600);
  await until('it is read', () => seen.length === 2);
  await until('it is unreadable again', () => {
    // Repeated, because file times are coarse.
    chmodSync('data/file', 0);
    return seen.length === 3;
  });
  assert.deepEqual(seen, ['EACCES', 'one', 'EACCES']);
});
