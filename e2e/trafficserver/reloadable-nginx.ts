import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { until } from '../../common/testing/waiting.ts';
import { ask } from '../../sim/testing/ask.ts';
import { BackgroundProgram } from '../api/background-program.ts';
import { run } from '../cluster/host-command.ts';

const NGINX = '/usr/sbin/nginx';

/** The reason why nginx cannot run, or null if it is installed. */
export const missingNginx: string | null = fs.existsSync(NGINX) ? null : "needs Debian's nginx-light";

/** The least that a monitor needs from `stats_over_http`. */
const STATS = JSON.stringify({
  global: Object.fromEntries(
    ['loadavg.one', 'net.lo.speed', 'net.lo.rx_bytes', 'net.lo.tx_bytes'].map((name) => [
      `plugin.system_stats.${name}`,
      '10000',
    ]),
  ),
});

/** An nginx with a master and a worker, which answers `/_stats` with fixed values for the interface `lo`. */
export class ReloadableNginx {
  readonly port: number;
  readonly #folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-nginx-'));
  readonly #args = ['-p', this.#folder, '-c', 'nginx.conf', '-e', 'stderr'];
  /** If this process is killed, the master gets SIGTERM, because after SIGKILL its worker would stay. */
  readonly #master = new BackgroundProgram(
    'nginx',
    'setpriv',
    ['--pdeathsig', 'TERM', NGINX, ...this.#args],
    this.#folder,
  );
  readonly #killOnExit = (): void => {
    if (this.#master.running) process.kill(-this.#master.pid, 'SIGKILL');
  };

  constructor(port: number, keepAliveSeconds = 120) {
    this.port = port;
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (kind) => `${kind}_temp_path ${kind};`,
    );
    fs.writeFileSync(
      path.join(this.#folder, 'nginx.conf'),
      `daemon off; pid nginx.pid; error_log stderr; events {}
      http {
        access_log off; ${temporary.join(' ')} keepalive_timeout ${keepAliveSeconds}s; default_type text/json;
        server { listen 127.0.0.1:${port}; include *.location; location = /_stats { return 200 '${STATS}'; } }
      }`,
    );
    process.on('exit', this.#killOnExit);
  }

  get origin(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  /** Starts it and waits until it answers. */
  async start(): Promise<void> {
    this.#master.start();
    await until('nginx to answer', async () => {
      if (!this.#master.running) throw new Error(`nginx did not start:\n${this.#master.logTail}`);
      return (await ask(`${this.origin}/_stats`).catch(() => null))?.status === 200;
    });
  }

  /** Sends SIGKILL to all its processes, and waits until the master is gone. */
  async kill(): Promise<void> {
    this.#killOnExit();
    await until('the end of nginx', () => !this.#master.running);
  }

  /** Adds a redirect for this path, and asks for a reload, which happens later. */
  async reload(redirected: string): Promise<void> {
    const location = `location = ${redirected} { return 301 /; }\n`;
    fs.appendFileSync(path.join(this.#folder, 'redirects.location'), location);
    await run(NGINX, ...this.#args, '-s', 'reload');
  }

  /** Kills it and removes its files. */
  async destroy(): Promise<void> {
    await this.kill();
    process.off('exit', this.#killOnExit);
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }
}
