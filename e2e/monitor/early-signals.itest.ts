import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, constants, existsSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';

/** A file that blocks its reader until it is written. */
class HeldFile {
  readonly #path: string;
  #descriptor = -1;

  constructor(path: string) {
    this.#path = path;
    execFileSync('mkfifo', [path]);
  }

  async read(): Promise<void> {
    await until(`the monitor opens ${this.#path}`, () => {
      try {
        this.#descriptor = openSync(this.#path, constants.O_WRONLY | constants.O_NONBLOCK);
        return true;
      } catch {
        return false;
      }
    });
  }

  write(text: string): void {
    writeSync(this.#descriptor, text);
    closeSync(this.#descriptor);
  }
}

describe('SIGHUP before the monitor runs', { concurrency: 2 }, () => {
  it('does not kill it while it reads its settings', async (t) => {
    const folder = await MonitorFolder.create(t, null);
    const settings = readFileSync(folder.opsCfg, 'utf8');
    rmSync(folder.opsCfg);
    const held = new HeldFile(folder.opsCfg);
    const child = folder.start(t);
    await held.read();
    child.signal('SIGHUP');
    held.write(settings);
    const isServing = async () => (await folder.statusOf('/healthz')) === 200;
    await until('it serves', async () => !child.running || (await isServing()));
    assert.ok(child.running);
  });

  it('takes effect when it runs', async (t) => {
    const folder = await MonitorFolder.create(t, null);
    const log = join(folder.path, 'info.log');
    const held = new HeldFile(join(folder.path, 'tmconfig.backup.holds'));
    const child = folder.start(t);
    await held.read();
    folder.write({ monitor: { log_location_info: log } });
    child.signal('SIGHUP');
    held.write('no holds');
    const isReloaded = () => existsSync(log) && /reloaded both config files/.test(readFileSync(log, 'utf8'));
    await until('it has reloaded', () => !child.running || isReloaded());
    assert.ok(child.running);
  });
});

it('SIGTERM before the monitor runs stops it immediately', async (t) => {
  const folder = await MonitorFolder.create(t, null);
  const held = new HeldFile(join(folder.path, 'tmconfig.backup.holds'));
  const child = folder.start(t);
  await held.read();
  child.signal('SIGTERM');
  held.write('no holds');
  assert.deepEqual(await child.ended, { code: 0, signal: null });
});
