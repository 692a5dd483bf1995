import assert from 'node:assert/strict';
import { mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { recordingLog } from '../../common/kube/testing/harness.ts';
import { testFolder } from '../../common/testing/folders.ts';
import { until } from '../../common/testing/waiting.ts';
import { CredentialFiles } from './credential-files.ts';
import { parseOpsSettings } from './ops-settings.ts';
import type { OpsSettings } from './settings.ts';

/** Files that are checked every few ms, and the settings that result from them. */
function follow(t: TestContext) {
  const folder = testFolder(t);
  const text = JSON.stringify({ username: 'tm', password: 'old', credentialsDir: folder });
  const log = recordingLog();
  const taken: OpsSettings[] = [parseOpsSettings(text, 'traffic_ops.cfg')];
  const inUse = (): OpsSettings => taken.at(-1) ?? assert.fail();
  let looks = 0;
  const looking = (): OpsSettings => {
    looks++;
    return inUse();
  };
  const files = new CredentialFiles({
    inUse: looking,
    onChange: (ops) => taken.push(ops),
    log,
  });
  t.after(() => files.stop());
  files.start(5);
  /** Waits until the files have been checked a few more times. */
  const looked = (): Promise<void> => {
    const before = looks;
    return until('more checks', () => looks > before + 4);
  };
  return { folder, taken, inUse, log, looked };
}

/** Replaces files as Kubernetes does in a mounted volume: `..data` then leads to another folder. */
function mount(folder: string, version: string, password: string): void {
  mkdirSync(join(folder, version));
  writeFileSync(join(folder, version, 'password'), password);
  symlinkSync(version, join(folder, '..new'));
  renameSync(join(folder, '..new'), join(folder, '..data'));
}

test('a changed Secret is reported once, and leaves all other settings as they are', async (t) => {
  const { folder, taken, inUse, looked } = follow(t);
  mount(folder, '..1', 'old');
  symlinkSync('..data/password', join(folder, 'password'));
  await looked();
  assert.equal(taken.length, 1);
  mount(folder, '..2', 'new');
  await until('it is reported', () => inUse().password === 'new');
  await looked();
  assert.equal(taken.length, 2);
  assert.equal(inUse().username, 'tm');
});

test('files that cannot be read leave the credentials as they are, and are logged once', async (t) => {
  const { folder, taken, log, looked } = follow(t);
  mkdirSync(join(folder, 'password'));
  await until('it is reported', () => log.lines.length > 0);
  await looked();
  assert.equal(taken.length, 1);
  assert.equal(log.lines.length, 1);
  assert.match(log.lines[0] ?? '', /^error: .* cannot be read again: EISDIR.*; the old ones stay in use$/);
});
