/** Three monitors, their caches and PowerDNS, all listed by name. It changes the network, so it needs namespaces. */

import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import { programFile } from '../../common/testing/programs.ts';
import { until } from '../../common/testing/waiting.ts';
import { ask } from '../../monitor/testing/asking.ts';
import { BackgroundProgram } from '../api/background-program.ts';

export const POWER_DNS = '/usr/sbin/pdns_server';
export const MONITORS = [1, 2, 3] as const;
export const MAIN = programFile('monitor/main');

const LIMIT_MS = 180_000;

/** The records of the zone `test`, keyed by name. `corp.test` is the search domain. */
export type Records = Readonly<Record<string, readonly string[]>>;

export class NamedCdn {
  readonly #folder: string;
  readonly #isDistributed: boolean;
  readonly #dns: BackgroundProgram;
  readonly #monitors = new Map<number, BackgroundProgram>();
  readonly #caches = new Map<string, ReturnType<typeof createServer>>();

  constructor(folder: string, isDistributed: boolean, cdnFile: string) {
    if (process.pid !== 1) throw new Error('not in namespaces of its own; run power-dns.itest.ts');
    this.#folder = folder;
    this.#isDistributed = isDistributed;
    execFileSync('ip', ['link', 'set', 'lo', 'up']);
    execFileSync('ip', ['-6', 'route', 'add', 'local', 'fd00::/64', 'dev', 'lo']);
    fs.writeFileSync('/proc/sys/net/ipv6/ip_nonlocal_bind', '1');
    const resolver = this.#write('resolv.conf', 'nameserver 127.0.0.53\nsearch corp.test\noptions ndots:5');
    execFileSync('mount', ['--bind', resolver, '/etc/resolv.conf']);
    const zones = this.#write('named.conf', `zone "test" { type native; file "${folder}/zone"; };`);
    const settings = [
      ...['launch=bind', `bind-config=${zones}`, 'local-address=127.0.0.53', `socket-dir=${folder}`],
      ...[
        'security-poll-suffix=',
        'disable-syslog=yes',
        'enable-lua-records=shared',
        'distributor-threads=1',
      ],
      ...['cache-ttl=0', 'query-cache-ttl=0', 'negquery-cache-ttl=0'],
    ];
    this.#write('pdns.conf', settings.join('\n'));
    this.#write('cdn.yaml', cdnFile);
    this.#dns = new BackgroundProgram('pdns', POWER_DNS, [`--config-dir=${folder}`], folder);
    for (const n of MONITORS) this.setHosts(n, '');
  }

  /** Replaces the zone, and starts PowerDNS if it does not run. */
  async publish(records: Records): Promise<void> {
    const lines = Object.entries(records).flatMap(([name, all]) => all.map((one) => `${name} 5 IN ${one}`));
    const head = ['$ORIGIN test.', '@ 5 IN SOA ns hostmaster 1 3600 600 86400 5', '@ 5 IN NS ns'];
    this.#write('zone', [...head, ...lines].join('\n'));
    if (!this.#dns.running) this.#dns.start();
    const reload = () =>
      spawnSync('pdns_control', [`--config-dir=${this.#folder}`, 'bind-reload-now', 'test']);
    await this.until('PowerDNS to load the zone', () => `${reload().stdout}`.includes('parsed into memory'));
  }

  /** Sets the lines of a monitor's /etc/hosts. */
  setHosts(n: number, lines: string): void {
    this.#write(`hosts-${n}`, `127.0.0.1 localhost\n${lines}`);
  }

  async startCaches(addresses: readonly string[], delayMs = 0): Promise<void> {
    for (const address of addresses) {
      const server = createServer(
        (_, response) => void setTimeout(() => response.writeHead(204).end(), delayMs),
      );
      this.#caches.set(address, server);
      await once(server.listen(80, address), 'listening');
    }
  }

  async startParkingPage(address: string): Promise<void> {
    const server = createServer((_, response) =>
      response.setHeader('Content-Type', 'text/html').end('For sale'),
    );
    this.#caches.set(address, server);
    await once(server.listen(80, address), 'listening');
  }

  stopCache(address: string): void {
    this.#caches.get(address)?.close().closeAllConnections();
  }

  startMonitor(n: number, disk: 'writable' | 'read-only' | 'new' = 'writable'): void {
    const data = path.join(this.#folder, `data-${n}`);
    if (disk === 'new') fs.rmSync(data, { recursive: true });
    const config = {
      ...{ short_hostname_override: `tm-${n}`, stat_polling: false, http_timeout_ms: 30_000 },
      ...(this.#isDistributed ? { distributed_polling: true } : { peer_optimistic_quorum_min: 1 }),
    };
    const mounts = `mount --bind "$0/hosts-${n}" /etc/hosts${disk === 'read-only' ? ` && mount --bind -o ro "$0/data-${n}" "$0/data-${n}"` : ''}`;
    const args = [
      ...['-m', 'sh', '-c', `${mounts} && exec "$@"`, this.#folder, process.execPath, MAIN],
      ...['--cdn', path.join(this.#folder, 'cdn.yaml'), '--data', data, '--listen', `127.0.0.${n}:8080`],
      ...['--config', this.#write(`tm-${n}.cfg`, JSON.stringify(config))],
    ];
    const monitor = new BackgroundProgram(`tm-${n}`, 'unshare', args, this.#folder);
    this.#monitors.set(n, monitor);
    monitor.start();
  }

  async stopMonitor(n: number): Promise<void> {
    await this.#monitors.get(n)?.stop(0);
  }

  async cutPower(): Promise<void> {
    for (const program of [this.#dns, ...this.#monitors.values()]) program.kill();
    await Promise.all([this.#dns, ...this.#monitors.values()].map((one) => one.stop(0)));
  }

  /** Returns the body of a route, or an empty string if the monitor does not run. */
  async get(n: number, route: string): Promise<string> {
    return (await ask({ host: `127.0.0.${n}`, port: 8080, path: route }).catch(() => null))?.text ?? '';
  }

  read(file: string): string {
    const whole = path.join(this.#folder, file);
    return fs.existsSync(whole) ? fs.readFileSync(whole, 'utf8') : '';
  }

  async until(what: string, isDone: () => boolean | Promise<boolean>, limitMs = LIMIT_MS): Promise<void> {
    await until(what, isDone, limitMs).catch((error: unknown) => {
      const logs = [this.#dns, ...this.#monitors.values()].map(({ name, logTail }) => `${name}: ${logTail}`);
      throw new Error([error, ...logs].join('\n'));
    });
  }

  #write(name: string, text: string): string {
    fs.writeFileSync(path.join(this.#folder, name), `${text}\n`);
    return path.join(this.#folder, name);
  }
}
