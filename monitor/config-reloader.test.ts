import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { Log } from '../common/log.ts';
import { until } from '../common/testing/waiting.ts';
import { readSettings } from './config/read-settings.ts';
import { keyNeedingRestart, type Settings } from './config/settings.ts';
import { ConfigReloader } from './config-reloader.ts';

/** Records the reloads and errors of a monitor with these files. */
interface Running {
  readonly folder: string;
  readonly opsCfg: string;
  readonly config: string;
  readonly applied: Settings[];
  readonly errors: string[];
  readonly lines: string[];
  readonly reloading: ConfigReloader;
}

const RELOADED = 'info: reloaded both config files';

const OPS = { url: 'https://to.example.net', username: 'tm' };

/** Replaces a file in one step, so that the watcher never reads it half written. */
function replaceFile(path: string, text: string): void {
  writeFileSync(`${path}.new`, text);
  renameSync(`${path}.new`, path);
}

function writeOps(folder: string): void {
  replaceFile(join(folder, 'traffic_ops.cfg'), JSON.stringify(OPS));
}

async function run(
  t: TestContext,
  { prepare = writeOps, monitor = {} }: { prepare?: (folder: string) => void; monitor?: object } = {},
): Promise<Running> {
  const folder = mkdtempSync(join(tmpdir(), 'reloading-'));
  // The last reload may still be writing its result file.
  t.after(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  const files = { opsCfg: join(folder, 'traffic_ops.cfg'), config: join(folder, 'traffic_monitor.cfg') };
  prepare(folder);
  writeFileSync(files.config, JSON.stringify(monitor));
  const settings = await readSettings(files);
  const [applied, errors, lines]: [Settings[], string[], string[]] = [[], [], []];
  const line =
    (level: string) =>
    (message: string): unknown =>
      lines.push(`${level}: ${message}`);
  const log = { error: line('error'), warning: line('warning'), info: line('info'), debug: () => {} } as Log;
  const reloading = new ConfigReloader(
    {
      monitor: {
        reload: async (wanted) => {
          const key = keyNeedingRestart(applied.at(-1) ?? settings, wanted);
          if (key !== null) throw new Error(`${key} cannot be changed while the monitor runs; restart it`);
          applied.push(wanted);
        },
        reopenLogs: () => {},
        reportError: (message) => errors.push(message),
      },
      logs: { for: () => log, notice: (_, message) => lines.push(`notice: ${message}`) },
      files,
      environment: { RELOAD_RESULT_FILE: join(folder, 'result') },
      settings,
    },
    Promise.resolve(),
  );
  t.after(() => reloading.stop());
  return { folder, ...files, applied, errors, lines, reloading };
}

/** Replaces the file as the kubelet does for a ConfigMap. */
function configMap(folder: string, version: string, ops: object): void {
  mkdirSync(join(folder, version));
  writeFileSync(join(folder, version, 'traffic_ops.cfg'), JSON.stringify(ops));
  symlinkSync(version, join(folder, '..data_tmp'));
  renameSync(join(folder, '..data_tmp'), join(folder, '..data'));
}

describe('a changed traffic_ops.cfg is applied without a signal', { concurrency: true }, () => {
  const changed = { ...OPS, username: 'other' };
  const ways: [how: string, prepare: (folder: string) => void, change: (folder: string) => void][] = [
    [
      'written over with a byte order mark and CRLF',
      writeOps,
      (folder) =>
        writeFileSync(
          join(folder, 'traffic_ops.cfg'),
          `\uFEFF${JSON.stringify(changed, null, 2).replaceAll('\n', '\r\n')}\r\n`,
        ),
    ],
    [
      'replaced by a rename',
      writeOps,
      (folder) => replaceFile(join(folder, 'traffic_ops.cfg'), JSON.stringify(changed)),
    ],
    [
      'in a ConfigMap',
      (folder) => {
        configMap(folder, '..1', OPS);
        symlinkSync('..data/traffic_ops.cfg', join(folder, 'traffic_ops.cfg'));
      },
      (folder) => configMap(folder, '..2', changed),
    ],
  ];
  for (const [how, prepare, change] of ways) {
    it(how, async (t) => {
      const { folder, applied, errors } = await run(t, { prepare, monitor: { max_events: 7 } });
      change(folder);
      await until('it is applied', () => applied.length > 0);
      assert.deepEqual(
        applied.map(({ ops, monitor }) => [ops.username, ops.url, monitor.maxEvents]),
        [['other', OPS.url, 7]],
      );
      assert.deepEqual(errors, []);
    });
  }

  it('with the settings of traffic_monitor.cfg that are in use, not those in the file', async (t) => {
    const { opsCfg, config, applied, errors, reloading } = await run(t);
    writeFileSync(config, '{"stat_polling": false, "max_events": 7}');
    replaceFile(opsCfg, JSON.stringify(changed));
    await until('it is applied', () => applied.length > 0);
    assert.equal(applied[0]?.monitor.maxEvents, 200);
    assert.deepEqual(errors, []);
    reloading.reload();
    await until('SIGHUP is refused', () => errors.length > 0);
    assert.match(errors[0] ?? '', /^SIGHUP: .*stat_polling cannot be changed while the monitor runs/);
  });

  it('if it is wrong, the old one stays in force until it is right', async (t) => {
    const { opsCfg, applied, errors } = await run(t);
    replaceFile(opsCfg, '{"url": "ftp://to.example.net"}');
    await until('it is refused', () => errors.length > 0);
    assert.match(
      errors[0] ?? '',
      /^the changed .*traffic_ops\.cfg is refused, the old settings stay in force: .*"url" \(line 1\) is "ftp:.*; correct the file$/,
    );
    assert.deepEqual(applied, []);
    replaceFile(opsCfg, JSON.stringify(changed));
    await until('it is applied', () => applied.length > 0);
  });

  it('if it is deleted, its settings stay in force', async (t) => {
    const { opsCfg, applied, errors, lines } = await run(t);
    // Shows that the file is followed by now.
    replaceFile(opsCfg, JSON.stringify(changed));
    await until('it is applied', () => lines.some((line) => line.startsWith('info: applied the changed')));
    rmSync(opsCfg);
    await until('its loss is logged', () => errors.length > 0);
    assert.match(errors[0] ?? '', /cannot be read, its settings stay in force: ENOENT/);
    assert.equal(applied.length, 1);
  });

  it('but not in a pod of the operator, which replaces the pod', async (t) => {
    const pod = await run(t, { monitor: { assignment_config_map: 'tm-west' } });
    const other = await run(t);
    replaceFile(pod.opsCfg, JSON.stringify(changed));
    // A pod that followed its file would have applied it before a monitor that is a whole change ahead.
    for (const username of ['first', 'second']) {
      replaceFile(other.opsCfg, JSON.stringify({ ...OPS, username }));
      await until(
        `another monitor applies ${username}`,
        () => other.applied.at(-1)?.ops.username === username,
      );
    }
    assert.deepEqual([pod.applied, pod.errors], [[], []]);
  });
});

it('SIGHUP applies both files', async (t) => {
  const { opsCfg, config, applied, reloading } = await run(t);
  replaceFile(opsCfg, JSON.stringify({ ...OPS, username: 'other' }));
  writeFileSync(config, '{"max_events": 7}');
  reloading.reload();
  await until('both are applied', () => applied.at(-1)?.monitor.maxEvents === 7);
  assert.equal(applied.at(-1)?.ops.username, 'other');
});

it('SIGHUP with a wrong file changes nothing, and the error says to correct it and send SIGHUP again', async (t) => {
  const { config, applied, errors, reloading } = await run(t);
  writeFileSync(config, '{"max_events": 0}');
  reloading.reload();
  await until('it is refused', () => errors.length > 0);
  assert.match(
    errors[0] ?? '',
    /^SIGHUP: the new config is refused, the old one stays in force: .*"max_events" .*; correct the file, then send SIGHUP again$/,
  );
  assert.deepEqual(applied, []);
});

it('a url cannot be removed; a corrected file is mentioned even if the info log is off', async (t) => {
  const { opsCfg, applied, errors, lines, reloading } = await run(t);
  replaceFile(opsCfg, JSON.stringify({ urll: OPS.url }));
  reloading.reload();
  await until('it is refused', () => errors.length > 0);
  assert.match(
    errors[0] ?? '',
    /traffic_ops\.cfg: "url" is missing .*the key "urll" is unknown: did you mean "url"\?/,
  );
  writeOps(join(opsCfg, '..'));
  reloading.reload();
  await until('it is reloaded', () => lines.includes('notice: reloaded both config files'));
  assert.deepEqual([applied.length, errors.length], [1, 1]);
});

it('an unknown key with a likely meaning gives a warning, any other an info', async (t) => {
  const { config, lines, reloading } = await run(t);
  writeFileSync(config, '{"distributed_polling_enabled": true, "_comment": "mine"}');
  reloading.reload();
  await until('it is applied', () => lines.includes(RELOADED));
  assert.deepEqual(lines.slice(0, 2), [
    'warning: the key "distributed_polling_enabled" of traffic_monitor.cfg is unknown and ignored: use "distributed_polling" with the same value',
    'info: the key "_comment" of traffic_monitor.cfg is unknown and ignored',
  ]);
});

it('an unsafe connection to Traffic Ops gives a warning when it is new', async (t) => {
  const { opsCfg, lines, reloading } = await run(t);
  const untilReloaded = (count: number): Promise<void> =>
    until('it is reloaded', () => lines.filter((line) => line === RELOADED).length === count);
  replaceFile(opsCfg, JSON.stringify({ ...OPS, insecure: true }));
  reloading.reload();
  await untilReloaded(1);
  reloading.reload();
  await untilReloaded(2);
  const warnings = lines.filter((line) => line.startsWith('warning: '));
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] ?? '', /to\.example\.net is not verified/);
});

describe('the result file of a SIGHUP', () => {
  it('has the reason for a refusal, and is empty after a success', async (t) => {
    const { folder, config, reloading } = await run(t);
    const result = join(folder, 'result');
    const resultOf = async (text: string): Promise<string> => {
      rmSync(result, { force: true });
      writeFileSync(config, text);
      reloading.reload();
      await until('the result', () => existsSync(result));
      return readFileSync(result, 'utf8');
    };
    assert.match(await resultOf('{ "stat_polling": false }'), /^stat_polling cannot be changed/);
    assert.equal(await resultOf('{}'), '');
  });
});
