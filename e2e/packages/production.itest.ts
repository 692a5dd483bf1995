/**
 * Runs docs/guides/cdn-file-in-production.md under systemd. Its three monitors and four caches share one machine
 * without a network.
 */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { load } from 'js-yaml';
import { until } from '../../common/testing/waiting.ts';
import { buildDeb } from '../../packages/deb.ts';
import { withStagedFiles } from '../../packages/staged-files.ts';
import { readProjectFile } from '../../scripts/project-files.ts';
import { codeIn } from '../documents/markdown.ts';
import { commandsOf } from '../documents/runners.ts';
import { missingPrograms, RECIPE_COLLECTORS, recipeBlock } from '../other-caches/cache-programs.ts';
import { readAlerts } from '../rules/rule-files.ts';
import { whyNoMachine } from './machine.ts';
import { MonitorServer } from './monitor-server.ts';

const PAGE = 'docs/guides/cdn-file-in-production.md';
const LIMIT_MS = 180_000;
const [MONITORS, CACHES] = [
  [1, 2, 3],
  [1, 2, 3, 4],
];

/** The first monitor has the unit of the page. The others have copies with their own folders. */
const unitOf = (monitor: number): string => (monitor === 1 ? 'cdn-monitor' : `cdn-monitor-${monitor}`);

describe('the example for production', { skip: whyNoMachine() ?? missingPrograms ?? false }, () => {
  const server = new MonitorServer(commandsOf('e2e/packages/production.itest.ts'));
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-production-'));

  function write(file: string, text: string): void {
    fs.mkdirSync(path.dirname(server.file(file)), { recursive: true });
    fs.writeFileSync(server.file(file), `${text}\n`);
  }

  async function untilAnswer(route: string, wanted: RegExp, monitors = MONITORS): Promise<void> {
    for (const monitor of monitors) {
      const url = `http://tm-${monitor}.example.net:8080${route}`;
      const matches = async () => wanted.test(await server.run('curl', '--silent', url).catch(() => ''));
      await until(`${wanted} at ${url}`, matches, LIMIT_MS).catch(async (error: unknown) => {
        throw new Error(`${error}\n${await server.run('journalctl', '--lines=60')}`);
      });
    }
  }

  async function startCaches(): Promise<void> {
    const exporter = [
      'prometheus-node-exporter',
      ...RECIPE_COLLECTORS,
      '--collector.netdev.device-exclude=^$',
    ];
    await server.run('systemd-run', '--unit=exporter', ...exporter);
    for (const cache of CACHES) {
      const http = `http { server { listen 127.0.1.${cache}:80; ${recipeBlock('nginx')} } }`;
      write(
        `/edge-${cache}.conf`,
        `daemon off; master_process off; pid /edge-${cache}.pid; events {} ${http}`,
      );
      await server.run('systemd-run', `--unit=edge-${cache}`, 'nginx', '-c', `/edge-${cache}.conf`);
    }
  }

  before(async () => {
    await server.boot();
    await withStagedFiles((staged) =>
      fs.cpSync(buildDeb(staged, folder, { compression: ['-Znone'] }), server.file('/monitor.deb')),
    );
    await server.run('dpkg', '--install', '/monitor.deb');
    const hosts = [
      ...MONITORS.map((monitor) => `127.0.0.${monitor} tm-${monitor}.example.net`),
      ...CACHES.map((cache) => `127.0.1.${cache} edge-${cache}.example.net`),
    ];
    write('/etc/hosts', hosts.join('\n'));
    for (const monitor of MONITORS) {
      const name = unitOf(monitor);
      // The load is this machine's.
      const cdn = recipeBlock('yaml', PAGE).replace('eth0', 'lo').replace('loadavg: 25', 'loadavg: 9999');
      const settings = { ...JSON.parse(recipeBlock('json', PAGE)), short_hostname_override: `tm-${monitor}` };
      const unit = recipeBlock('ini', PAGE).replaceAll('cdn-monitor', name);
      write(`/etc/${name}/cdn.yaml`, cdn);
      write(`/etc/${name}/monitor.cfg`, JSON.stringify(settings));
      write(`/etc/systemd/system/${name}.service`, unit.replace(':8080', `127.0.0.${monitor}:8080`));
    }
    await startCaches();
  });
  after(async () => {
    await server.close();
    fs.rmSync(folder, { recursive: true });
  });

  test('starts three monitors that agree, and status finds the local one', async () => {
    await server.follow('Start');
    await server.systemctl('start', unitOf(2), unitOf(3));
    await untilAnswer('/metrics', /^tm_peers_available 2$/m);
    for (const cache of CACHES) await untilAnswer(`/api/cache-health/127.0.1.${cache}`, /is available/);
    const command = commandsOf('e2e/packages/production.itest.ts')[1]?.text ?? '';
    const status = () => server.run('bash', '-c', command).catch(() => '');
    await until(
      'the status',
      async () => /seen by tm-1: 4 of 4 caches available/.test(await status()),
      LIMIT_MS,
    );
  });

  test('takes a dead cache down, and remembers that after a restart of all', async () => {
    await server.systemctl('stop', 'edge-1');
    await untilAnswer('/metrics', /^tm_down_cache\{cache="edge-1"/m);
    await server.systemctl('stop', ...MONITORS.map(unitOf));
    await server.run('systemd-run', '--unit=edge-1b', 'nginx', '-c', '/edge-1.conf');
    await server.systemctl('start', ...MONITORS.map(unitOf));
    await untilAnswer('/api/cache-health/edge-1', /is available/);
    await untilAnswer('/api/changes?only=all&cache=edge-1', /connection refused/);
  });

  test('keeps the caches available when all exporters fail', async () => {
    await server.systemctl('stop', 'exporter');
    await untilAnswer('/metrics', /^tm_cachegroup_caches_kept\{cachegroup="paris".* 2$/m);
    await untilAnswer('/api/cache-health/edge-3', /is available/);
  });

  for (const [city, lost, caches] of [
    ['London', [1, 2], [1, 2]],
    ['Paris', [3], [3, 4]],
  ] as const)
    test(`survives the loss of ${city}`, async () => {
      const signal = (name: string) =>
        server.systemctl(
          'kill',
          `--signal=${name}`,
          ...lost.map(unitOf),
          ...caches.map((one) => `edge-${one === 1 ? '1b' : one}`),
        );
      const left = MONITORS.filter((one) => !lost.some((other) => other === one));
      await signal('STOP');
      for (const cache of CACHES) {
        const isLost = caches.some((one) => one === cache);
        await untilAnswer(
          `/api/cache-health/edge-${cache}`,
          isLost ? /is unavailable/ : /is available/,
          left,
        );
      }
      await signal('CONT');
      for (const cache of caches) await untilAnswer(`/api/cache-health/edge-${cache}`, /is available/);
    });
});

test("the example's Alertmanager pages for an alert that exists", () => {
  const block = codeIn(PAGE, readProjectFile(PAGE)).fences.find(({ text }) => text.startsWith('route:'));
  const { route } = load(block?.text ?? '') as { route: { routes: { matchers: string[] }[] } };
  const labels = readAlerts().flatMap(({ alert, labels }) => [
    `alertname=${alert}`,
    `severity=${labels.severity}`,
  ]);
  assert.deepEqual(
    route.routes.flatMap(({ matchers }) => matchers.map((one) => labels.includes(one))),
    [true, true],
  );
});
