import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { until } from '../../common/testing/waiting.ts';
import type { DocumentCommand } from '../documents/document-commands.ts';
import { Machine } from './machine.ts';

/** The systemd unit of the package. */
export const service = 'traffic-monitor-ts';
/** Both monitors, the Go monitor and this one, use this folder. */
export const home = '/opt/traffic_monitor';
export const settingsFile = `${home}/conf/traffic_monitor.cfg`;
export const opsFile = `${home}/conf/traffic_ops.cfg`;

/** A server with a simulated CDN that runs the commands from the docs. */
export class MonitorServer extends Machine {
  readonly #commands: DocumentCommand[];
  #cdn: ChildProcess | undefined;

  constructor(commands: readonly DocumentCommand[]) {
    super();
    this.#commands = [...commands];
  }

  /** Starts the CDN and returns a `traffic_ops.cfg` for it. */
  async startCdn(folder: string): Promise<string> {
    const options = ['--monitor-port=80', '--stat-interval=1000', `--write-config=${folder}`];
    this.#cdn = this.startBeside('sim/main.ts', ...options);
    await until('the CDN is there', () => fs.existsSync(path.join(folder, 'traffic_monitor.cfg')));
    return fs.readFileSync(path.join(folder, 'traffic_ops.cfg'), 'utf8');
  }

  /** Runs the next code block of the docs, which must be under this heading, and returns its output. */
  follow(title: string): Promise<string> {
    const next = this.#commands.shift();
    assert.equal(next?.title, title);
    // The docs compare for a minute or a day.
    return this.run('bash', '-ec', next?.text.replace(/--seconds \d+/, '--seconds 2') ?? '');
  }

  /** Titles of the commands that `follow` has not run yet. */
  get left(): readonly string[] {
    return this.#commands.map(({ title }) => title);
  }

  systemctl(...args: readonly string[]): Promise<string> {
    return this.run('systemctl', ...args);
  }

  async propertyOf(unit: string, property: string): Promise<string> {
    return (await this.systemctl('show', '--value', `--property=${property}`, unit)).trim();
  }

  /** Reloads a unit with this text in `traffic_monitor.cfg`, and expects a failure with the reason in the journal. */
  async assertReloadFails(unit: string, text: string, reason: RegExp): Promise<void> {
    const [pid, before] = [await this.propertyOf(unit, 'MainPID'), this.read(settingsFile)];
    fs.writeFileSync(this.file(settingsFile), text);
    await assert.rejects(this.systemctl('reload', unit), /Job for \S+ failed/);
    fs.writeFileSync(this.file(settingsFile), before);
    await until(`the journal has ${reason}`, async () =>
      reason.test(await this.run('journalctl', `--unit=${unit}`)),
    );
    assert.equal(await this.propertyOf(unit, 'MainPID'), pid);
    assert.equal(await this.propertyOf(unit, 'ActiveState'), 'active');
  }

  /** Returns the answer of the monitor at this port of the server. */
  ask(route: string, port = 80): Promise<string> {
    return this.run('curl', '--silent', '--fail', '--max-time', '30', `localhost:${port}${route}`);
  }

  read(file: string): string {
    return fs.readFileSync(this.file(file), 'utf8');
  }

  async untilWatched(port = 80): Promise<void> {
    await until('all caches are available', async () => {
      const states = await this.ask('/publish/CrStates', port).catch(() => '');
      return states.includes('"isAvailable":true') && !states.includes('"isAvailable":false');
    });
  }

  override async close(): Promise<void> {
    this.#cdn?.kill();
    await super.close();
  }
}
