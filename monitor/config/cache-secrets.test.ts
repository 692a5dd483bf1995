import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { it } from 'node:test';
import { withCaches } from '../../common/snapshot/cdn-file/testing/examples.ts';
import { loadCdnFile } from '../../common/snapshot/feed/load-cdn-file.ts';
import { testFolder } from '../../common/testing/folders.ts';
import { CacheSecrets } from './cache-secrets.ts';

it('a secret comes from its file, or else from the environment', async (t) => {
  const folder = testFolder(t);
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

it('a secret in a header is one line, or else its last value stays', async (t) => {
  const folder = testFolder(t);
  const header = '    health.service.header.X: ${TM_SECRET_A} ${TM_SECRET_B} ${TM_SECRET_C}\n';
  const text = withCaches(1).replace('cachegroups:', `${header}cachegroups:`);
  const { monitoring } = await loadCdnFile(text, { date: 1, configuredCdn: '', monitorName: '' });
  const warnings: string[] = [];
  const environment = { TM_SECRET_A: 'one$&\n', TM_SECRET_B: 'hidden\nY: 1' };
  const secrets = new CacheSecrets(environment, { warning: (line) => warnings.push(line) });
  const sent = () => [...secrets.fill(monitoring.value).profiles.values()][0]?.service?.headers?.[0]?.value;
  const sentWith = async (content: string) => {
    fs.writeFileSync(path.join(folder, 'TM_SECRET_A'), content);
    await secrets.load(folder);
    return sent()?.split(' ')[0];
  };
  assert.equal(sent(), 'one$& ${TM_SECRET_B} ${TM_SECRET_C}');
  assert.equal(await sentWith('two\r\n'), 'two');
  assert.equal(await sentWith('hidden\r\nY: 1\n'), 'two');
  assert.equal(await sentWith('three'), 'three');
  assert.equal(warnings.length, 3);
  assert.match(
    warnings.join('\n'),
    /_B cannot be sent .* refuse .*\n.*_C is not set.*\n.*_A .* last value stays/,
  );
  assert.doesNotMatch(warnings.join(), /hidden/);
});
