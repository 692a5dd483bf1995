import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmod, chown, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { profileName } from '../../ids.ts';
import { testFolder } from '../../testing/folders.ts';
import { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { crConfigText, goMonitoringBackup, monitoringDocument } from '../../traffic-ops/testing/fixtures.ts';
import { until } from '../testing/feed-harness.ts';
import { BackupFiles } from './backup-files.ts';

const bytes = {
  crConfig: Buffer.from(crConfigText(100)),
  monitoring: Buffer.from(JSON.stringify(monitoringDocument())),
};

const documents = {
  crConfig: new GzippedDocument(bytes.crConfig),
  monitoring: new GzippedDocument(bytes.monitoring),
};

async function setUp(t: TestContext) {
  const directory = testFolder(t);
  const paths = { crConfig: path.join(directory, 'cr'), monitoring: path.join(directory, 'tm') };
  return { directory, paths, files: new BackupFiles(paths) };
}

test('both documents are written byte for byte, readable for all, without temporary files left', async (t) => {
  const { directory, paths, files } = await setUp(t);
  await files.save(documents);
  assert.deepEqual(await readFile(paths.crConfig), bytes.crConfig);
  assert.deepEqual(await readFile(paths.monitoring), bytes.monitoring);
  assert.equal((await stat(paths.crConfig)).mode & 0o777, 0o644);
  assert.deepEqual((await readdir(directory)).sort(), ['cr', 'tm']);
});

test('a document is not written again, unless its file is gone', async (t) => {
  const { paths, files } = await setUp(t);
  await files.save(documents);
  const { ino } = await stat(paths.crConfig);
  await files.save({ ...documents, crConfig: new GzippedDocument(bytes.crConfig) });
  assert.equal((await stat(paths.crConfig)).ino, ino);
  await rm(paths.crConfig);
  await files.save(documents);
  assert.deepEqual(await readFile(paths.crConfig), bytes.crConfig);
});

test('a link stays a link, a device stays a device', async (t) => {
  const { directory, paths } = await setUp(t);
  await writeFile(path.join(directory, 'real'), 'old');
  await symlink('real', paths.crConfig);
  await new BackupFiles({ crConfig: paths.crConfig, monitoring: '/dev/null' }).save(documents);
  assert.deepEqual(await readFile(path.join(directory, 'real')), bytes.crConfig);
  assert.ok((await stat('/dev/null')).isCharacterDevice());
});

test('a writable file is written, even if its folder is read-only', async (t) => {
  const { directory, paths, files } = await setUp(t);
  for (const file of Object.values(paths)) await writeFile(file, 'x'.repeat(100_000));
  await chmod(directory, 0o555);
  const isRoot = process.geteuid?.() === 0;
  const nobody = 65_534;
  if (isRoot) for (const file of Object.values(paths)) await chown(file, nobody, nobody);
  // Root may write everywhere.
  if (isRoot) process.seteuid?.(nobody);
  try {
    await files.save(documents);
  } finally {
    if (isRoot) process.seteuid?.(0);
    await chmod(directory, 0o755);
  }
  assert.deepEqual(await readFile(paths.crConfig), bytes.crConfig);
  assert.deepEqual(await readFile(paths.monitoring), bytes.monitoring);
});

test('the CRConfig with its date is not written if the statuses cannot be', async (t) => {
  const { directory, paths } = await setUp(t);
  const files = new BackupFiles({ ...paths, monitoring: path.join(directory, 'missing', 'tm') });
  await assert.rejects(files.save(documents), /backup file .*missing\/tm not written: ENOENT/);
  assert.deepEqual(await readdir(directory), []);
});

test('a disk that does not answer does not block callers, and is used again when it answers', async (t) => {
  const { directory, paths } = await setUp(t);
  const files = new BackupFiles(paths, 50);
  // Opening a pipe blocks until somebody reads from it.
  const pipe = path.join(directory, `.tm.${process.pid}.tmp`);
  execFileSync('mkfifo', [pipe]);
  const unresponsive = /backup file .* the disk does not answer/;
  await assert.rejects(files.save(documents), unresponsive);
  await assert.rejects(files.load(), unresponsive);
  await readFile(pipe);
  await until(() =>
    files.save(documents).then(
      () => true,
      () => false,
    ),
  );
  assert.deepEqual(await readFile(paths.crConfig), bytes.crConfig);
});

test('our files and those of the Go Traffic Monitor are read with their thresholds', async (t) => {
  const { paths, files } = await setUp(t);
  for (const monitoring of [monitoringDocument(), goMonitoringBackup()]) {
    await files.save({
      ...documents,
      monitoring: new GzippedDocument(Buffer.from(JSON.stringify(monitoring))),
    });
    const loaded = await new BackupFiles(paths).load();
    assert.equal(loaded.crConfig.stats.date, 100);
    assert.equal(loaded.monitoring.profiles.get(profileName('EDGE1'))?.thresholds.length, 2);
  }
});

test('a file that is missing, cut off or invalid is named in the error', async (t) => {
  const { paths, files } = await setUp(t);
  await assert.rejects(files.load(), /backup file .*tm not read: ENOENT/);
  await files.save(documents);
  for (const [file, content, message] of [
    [paths.crConfig, '{}', /cr not usable: invalid CRConfig: CRConfig.Stats.CDN missing/],
    [paths.crConfig, '{"stats":', /cr not usable: invalid CRConfig: not JSON/],
    [paths.monitoring, '', /tm not usable: the monitoring config is not JSON/],
    [paths.monitoring, '{}', /tm not usable: MonitorConfig.TrafficServer empty/],
  ] as const) {
    await writeFile(file, content);
    await assert.rejects(files.load(), message);
  }
  await assert.rejects(
    new BackupFiles({ crConfig: '', monitoring: '' }).load(),
    /no backup file is configured/,
  );
});
