import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { it } from 'node:test';
import { withCaches } from '../../common/snapshot/cdn-file/testing/examples.ts';
import { loadCdnFile } from '../../common/snapshot/feed/load-cdn-file.ts';
import { CacheSecrets } from './cache-secrets.ts';

it('a secret comes from its file, or else from the environment', async (t) => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'secrets-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  const text = withCaches(1).replace('//', '//${TM_SECRET_USER}:${TM_SECRET_A}@');
  const { monitoring } = await loadCdnFile(text, { date: 1, configuredCdn: '', monitorName: '' });
  const warnings: string[] = [];
  const secrets = new CacheSecrets({ TM_SECRET_A: 'ü%41$&' }, { warning: (line) => warnings.push(line) });
  const sent = (): string => {
    const [profile] = secrets.fill(monitoring.value).profiles.values();
    return Buffer.from(profile?.service?.authorization?.slice(6) ?? '', 'base64').toString();
  };
  assert.deepEqual([sent(), sent()], Array(2).fill('${TM_SECRET_USER}:ü%41$&'));
  assert.match(warnings.join('\n'), /^profile "default": the secret TM_SECRET_USER is not set[^\n]*$/);

  fs.writeFileSync(path.join(folder, 'TM_SECRET_USER'), 'tm\n');
  fs.writeFileSync(path.join(folder, 'TM_SECRET_A'), '\uFEFFp@ss \r\n');
  assert.deepEqual(
    [await secrets.load(folder), await secrets.load(folder), sent()],
    [true, false, 'tm:p@ss '],
  );
  fs.rmSync(path.join(folder, 'TM_SECRET_USER'));
  fs.writeFileSync(path.join(folder, 'TM_SECRET_A'), '');
  assert.deepEqual([await secrets.load(folder), sent()], [false, 'tm:p@ss ']);
});
