import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { DISK_TIMEOUT_MS, WRITE_RETRY_MS } from '../../common/files.ts';
import { testFolder } from '../../common/testing/folders.ts';
import { SideFile } from './side-file.ts';

it('a side file gets its latest items once it can be written, after one warning', {
  timeout: 120_000,
}, async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const root = testFolder(t);
  const backup = join(root, 'later', 'backup');
  const warnings: string[] = [];
  const file = new SideFile({
    name: 'items',
    backupFile: () => backup,
    log: { warning: (text) => void warnings.push(text) },
    unread: '',
    unwritten: 'they stay in use',
  });
  await file.write([{ n: 1 }]);
  await file.write([{ n: 2 }]);
  mkdirSync(join(root, 'later'));
  t.mock.timers.tick(WRITE_RETRY_MS);
  // `until` needs the timers that are mocked.
  while (!existsSync(`${backup}.items`)) await setImmediate(null, { signal: t.signal });
  assert.equal(readFileSync(`${backup}.items`, 'utf8'), '{"version":1,"items":[{"n":2}]}');
  assert.match(warnings.join('\n'), /^cannot write the items to .*; they stay in use; .*$/);
});

it('a side file on a disk that does not answer counts as empty', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const root = mkdtempSync(join(tmpdir(), 'side-file-'));
  const backup = join(root, 'backup');
  // Opening a pipe blocks until somebody writes to it.
  execFileSync('mkfifo', [`${backup}.items`]);
  t.after(() => {
    writeFileSync(`${backup}.items`, '');
    rmSync(root, { recursive: true });
  });
  const warnings: string[] = [];
  const log = { warning: (text: string) => void warnings.push(text) };
  const file = new SideFile({ name: 'items', backupFile: () => backup, log, unread: '', unwritten: '' });
  const items = file.read(() => 'item');
  t.mock.timers.tick(DISK_TIMEOUT_MS);
  assert.deepEqual(await Promise.race([items, setImmediate('still waiting')]), []);
  await file.write([{ n: 1 }]);
  assert.match(warnings.join('\n'), /^cannot read .*does not answer.*\ncannot write .*does not answer/);
});
