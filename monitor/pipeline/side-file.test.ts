import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { WRITE_RETRY_MS } from '../../common/files.ts';
import { SideFile } from './side-file.ts';

it('a side file gets its latest items once it can be written, after one warning', {
  timeout: 120_000,
}, async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const root = mkdtempSync(join(tmpdir(), 'side-file-'));
  t.after(() => rmSync(root, { recursive: true }));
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
