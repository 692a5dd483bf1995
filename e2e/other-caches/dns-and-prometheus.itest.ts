/** Debian's nginx, node_exporter, PowerDNS and Prometheus on loopback, set up with the snippets of the docs. */

import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { programFile } from '../../common/testing/programs.ts';
import { until } from '../../common/testing/waiting.ts';
import { ask } from '../../monitor/testing/asking.ts';
import { freePort } from '../../sim/listening.ts';
import { BackgroundProgram } from '../api/background-program.ts';
import { commandsOf } from '../documents/runners.ts';
import { startCommand } from '../documents/shell.ts';
import { missingPrograms, nginx, nodeExporter, RECIPE_COLLECTORS, recipeBlock } from './cache-programs.ts';

const POWER_DNS = '/usr/sbin/pdns_server';
const PROMETHEUS = '/usr/bin/prometheus';
const PAGE = 'docs/guides/dns-and-prometheus.md';
const LIMIT_MS = 180_000;

const skip =
  missingPrograms ??
  ([POWER_DNS, PROMETHEUS].every((file) => fs.existsSync(file))
    ? false
    : "needs Debian's pdns-server, pdns-backend-bind and prometheus");

/** The docs' caches and clients, moved to loopback. */
const CACHES = { 'edge-1': '127.68.2.10', 'edge-2': '127.68.2.11', 'edge-3': '127.68.2.20' } as const;
const CLIENTS = { london: '127.68.50.1', paris: '127.68.100.1' } as const;
type Cache = keyof typeof CACHES;
const ALL = Object.keys(CACHES) as Cache[];

describe('a CDN without Traffic Ops, as the docs describe it', { skip }, () => {
  const cleanUp = new AsyncDisposableStack();
  const programs: BackgroundProgram[] = [];
  const servers = new Map<Cache, BackgroundProgram>();
  let folder: string;
  let ports: Record<'cache' | 'exporter' | 'tm-1' | 'tm-2' | 'dns' | 'prometheus', number>;
  let monitors: BackgroundProgram[];
  let cdn: string;

  const onLoopback = (snippet: string): string =>
    snippet
      .replaceAll('192.0.2.', '127.68.2.')
      .replaceAll('198.51.100.', '127.68.100.')
      .replace(/(tm-[12])\.example\.net:8080/g, (_, name: 'tm-1' | 'tm-2') => `127.0.0.1:${ports[name]}`);

  function write(name: string, text: string): string {
    fs.writeFileSync(path.join(folder, name), `${text}\n`);
    return path.join(folder, name);
  }

  function keep(program: BackgroundProgram): BackgroundProgram {
    if (!program.running) program.start();
    programs.push(program);
    cleanUp.defer(() => program.stop(0));
    return program;
  }

  async function untilEqual(what: string, find: () => Promise<unknown>, wanted: unknown): Promise<void> {
    let found: unknown;
    const isEqual = async (): Promise<boolean> => {
      found = await find().catch((error: unknown) => String(error));
      return isDeepStrictEqual(found, wanted);
    };
    await until(what, isEqual, LIMIT_MS).catch((error: unknown) => {
      const logs = programs.map(({ name, logTail }) => `${name}: ${logTail}`);
      throw new Error([error, JSON.stringify(found), ...logs].join('\n'));
    });
  }

  async function answerFor(client: keyof typeof CLIENTS): Promise<Cache[]> {
    const resolver = new Resolver({ timeout: 30_000, tries: 1 });
    resolver.setServers([`127.0.0.1:${ports.dns}`]);
    resolver.setLocalAddress(CLIENTS[client]);
    const addresses = await resolver.resolve4('www.cdn.example.net');
    assert.equal(new Set(addresses).size, addresses.length);
    return ALL.filter((cache) => addresses.includes(CACHES[cache]));
  }

  const untilAnswer = (client: keyof typeof CLIENTS, ...caches: Cache[]): Promise<void> =>
    untilEqual(`${client} to get ${caches}`, () => answerFor(client), caches);

  function untilScraped(...caches: Cache[]): Promise<void> {
    type Target = { labels: Record<string, string>; health: string };
    const scraped = async (): Promise<string[]> => {
      const { text } = await ask({ port: ports.prometheus, path: '/api/v1/targets' });
      const targets: Target[] = JSON.parse(text).data.activeTargets;
      return targets.map(({ labels, health }) => `${labels['cache']} ${labels['instance']} ${health}`).sort();
    };
    const wanted = caches.map((cache) => `${cache} ${CACHES[cache]}:${ports.exporter} up`);
    return untilEqual(`Prometheus to scrape ${caches}`, scraped, wanted);
  }

  const isServed = async (cache: Cache): Promise<boolean> =>
    (await ask({ host: CACHES[cache], port: ports.cache, path: '/cache-health' }).catch(() => null))
      ?.status === 204;

  function startCaches(): void {
    for (const cache of ALL) {
      const own = path.join(folder, cache);
      fs.mkdirSync(own);
      servers.set(cache, keep(nginx(own, ports.cache, CACHES[cache])));
      keep(nodeExporter(own, ports.exporter, RECIPE_COLLECTORS, CACHES[cache]));
    }
  }

  function startMonitors(): void {
    // The load is the machine's real one, and a busy machine answers late.
    cdn =
      `${onLoopback(recipeBlock('yaml', 'docs/guides/cdn-file.md'))}\nparameters: { health.polling.interval: 500 }`
        .replace(/^.*edge-4.*\n?/m, '')
        .replace(':9100', `:${ports.exporter}`)
        .replace('/cache-health', `:${ports.cache}/cache-health`)
        .replace('loadavg: 25', 'loadavg: 10000\n    health.connection.timeout: 30000')
        .replaceAll('eth0', 'lo');
    write('cdn.yaml', cdn);
    const [command] = commandsOf('e2e/other-caches/dns-and-prometheus.itest.ts');
    const typed = (name: string) =>
      command?.text.replace('traffic-monitor', `"$NODE" "$MAIN"`).replace('~/my-cdn', name);
    const environment = { NODE: process.execPath, MAIN: programFile('monitor/main') };
    monitors = (['tm-1', 'tm-2'] as const).map((name) =>
      keep(startCommand(name, `${typed(name)} --listen 127.0.0.1:${ports[name]}`, { folder, environment })),
    );
  }

  function startClients(): void {
    const head = '$ORIGIN cdn.example.net.\n@ 5 IN SOA ns hostmaster 1 3600 600 86400 5\n@ 5 IN NS ns';
    const zone = write('cdn.zone', `${head}\n${onLoopback(recipeBlock('zone', PAGE))}`);
    const zones = write('named.conf', `zone "cdn.example.net" { type native; file "${zone}"; };`);
    // An empty suffix keeps PowerDNS from asking the internet about its own version.
    const own = [
      'launch=bind',
      `bind-config=${zones}`,
      'local-address=127.0.0.1',
      `local-port=${ports.dns}`,
      `socket-dir=${folder}`,
      'security-poll-suffix=',
      'disable-syslog=yes',
    ];
    write('pdns.conf', [...own, recipeBlock('ini', PAGE)].join('\n'));
    keep(new BackgroundProgram('pdns', POWER_DNS, [`--config-dir=${folder}`], folder));
    const jobs = onLoopback(recipeBlock('yaml', PAGE)).replaceAll(
      '/api/targets',
      '$&\n        refresh_interval: 1s',
    );
    const config = write('prometheus.yml', `global: { scrape_interval: 2s }\n${jobs}`);
    const args = [
      `--config.file=${config}`,
      `--storage.tsdb.path=${folder}/data`,
      `--web.listen-address=127.0.0.1:${ports.prometheus}`,
    ];
    keep(new BackgroundProgram('prometheus', PROMETHEUS, args, folder));
  }

  before(async () => {
    folder = cleanUp.use(fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tm-dns-'))).path;
    ports = {
      ...{ cache: await freePort(), exporter: await freePort(), dns: await freePort() },
      ...{ 'tm-1': await freePort(), 'tm-2': await freePort(), prometheus: await freePort() },
    };
    startCaches();
    startMonitors();
    startClients();
  });

  after(() => cleanUp.disposeAsync());

  it('answers each client with its nearest caches', async () => {
    await untilAnswer('london', 'edge-1', 'edge-2');
    await untilAnswer('paris', 'edge-3');
  });

  it('lets Prometheus scrape every node_exporter once', () => untilScraped(...ALL));

  it('leaves a stopped cache out, and brings it back', async () => {
    await servers.get('edge-1')?.stop(10_000);
    await untilAnswer('london', 'edge-2');
    servers.get('edge-1')?.start();
    await untilAnswer('london', 'edge-1', 'edge-2');
  });

  it('leaves a drained cache out, and sends its clients to the next cachegroup', async () => {
    write('cdn.yaml', cdn.replace('edge-3: {', 'edge-3: { status: ADMIN_DOWN,'));
    await untilAnswer('paris', 'edge-1', 'edge-2');
    assert.ok(await isServed('edge-3'));
  });

  it('follows the second monitor when the first has stopped', async () => {
    await monitors[0]?.stop(0);
    await servers.get('edge-2')?.stop(10_000);
    await untilAnswer('london', 'edge-1');
    await untilAnswer('paris', 'edge-1');
  });

  it('keeps the dead and the drained cache out, and all scraped, while monitors are dead or refuse', async () => {
    await monitors[1]?.stop(0);
    // It waits for an assignment that never comes.
    const config = write('waiting.cfg', JSON.stringify({ assignment_file: path.join(folder, 'none.json') }));
    const args = [
      '--cdn',
      path.join(folder, 'cdn.yaml'),
      '--config',
      config,
      '--listen',
      `127.0.0.1:${ports['tm-1']}`,
    ];
    keep(new BackgroundProgram('waiting', process.execPath, [programFile('monitor/main'), ...args], folder));
    const refusals = async (route: string): Promise<number> => {
      const metrics = await ask({ port: ports['tm-1'], path: '/metrics' }).catch(() => null);
      return Number(new RegExp(`${route}".*"503".* (\\d+)$`, 'm').exec(metrics?.text ?? '')?.[1] ?? 0);
    };
    // PowerDNS has the results of the first rounds when it starts the fourth.
    const isAsked = async () => {
      for (const client of ['london', 'paris'] as const)
        assert.deepEqual(await answerFor(client), ['edge-1']);
      return (await refusals('cache-health')) > 3 * ALL.length && (await refusals('targets')) >= 2;
    };
    await until('PowerDNS and Prometheus to get 503', isAsked, LIMIT_MS);
    await untilScraped(...ALL);
  });

  it('follows a monitor that is back', async () => {
    servers.get('edge-2')?.start();
    monitors[1]?.start();
    await untilAnswer('paris', 'edge-1', 'edge-2');
  });

  it('answers with all caches if none is available', async () => {
    await Promise.all([servers.get('edge-1')?.stop(10_000), servers.get('edge-2')?.stop(10_000)]);
    await untilAnswer('london', ...ALL);
  });
});
