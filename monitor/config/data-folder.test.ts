// Own process: it replaces a function of node:fs, because root may write into any folder.

import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { testFolder } from '../../common/testing/folders.ts';
import { prepareDataFolder } from './data-folder.ts';

describe('the data folder', () => {
  const root = testFolder({ after });

  it('is refused if it is a file, below a file, or a link to nothing', async () => {
    writeFileSync(join(root, 'file'), '');
    symlinkSync(join(root, 'nothing'), join(root, 'link'));
    await assert.rejects(prepareDataFolder(join(root, 'file')), /file cannot be used: it is not a folder; /);
    await assert.rejects(prepareDataFolder(join(root, 'file/below')), /below cannot be used: ENOTDIR/);
    await assert.rejects(prepareDataFolder(join(root, 'link')), /link cannot be used: ENOENT/);
  });

  it('without write permission is refused, unless a monitor has used it before', async (t) => {
    t.mock.method(fs, 'access', async (path: string, mode = 0) => {
      const allowed = (await fs.stat(path)).mode >> 6;
      if ((allowed & mode) !== mode) throw Object.assign(new Error('EACCES'), { code: 'EACCES' });
    });
    syncBuiltinESMExports();
    const [unused, used] = [join(root, 'unused'), join(root, 'used')];
    mkdirSync(unused, 0o500);
    assert.equal(await prepareDataFolder(used), null);
    writeFileSync(join(used, 'tmconfig.backup'), '');
    chmodSync(used, 0o500);
    t.after(() => chmodSync(used, 0o700));
    await assert.rejects(prepareDataFolder(unused), /unused cannot be used: EACCES/);
    assert.match((await prepareDataFolder(used)) ?? '', /used cannot be written: EACCES.*the monitor runs/);
  });
});
