import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { cachegroupName, monitorName } from '../../common/ids.ts';
import { programFile } from '../../common/testing/programs.ts';
import { until } from '../../common/testing/waiting.ts';
import { freePort } from '../../sim/listening.ts';
import { MonitorProcess, writeMonitorFiles } from '../../sim/monitor-process.ts';
import { SimulatedTrafficOps } from '../../sim/traffic-ops.ts';
import type { World } from '../../sim/world.ts';
import type { WorldMonitor } from '../../sim/world-parts.ts';
import type { BackgroundProgram } from '../api/background-program.ts';
import { worldOfRealCache } from '../trafficserver/real-cache-world.ts';
import type { CacheStatus } from '../trafficserver/watching-monitor.ts';
import { missingPrograms, nginx, nodeExporter, recipeParameter, varnish } from './cache-programs.ts';

/** A series from a text file: as the threshold selects it, and as the monitor names it. */
const SELECTOR = 'disk_errors{ path="/a.b,c=d", bay="1" }';
const STAT = 'disk_errors{bay="1",model="x",path="/a.b,c=d"}';

const TIMEOUT_MS = 30_000;

const SETUPS = [
  {
    title: "nginx, with the recipe's collectors",
    webServer: nginx,
    pollingUrl: () => `${recipeParameter('health.polling.url')}&collect[]=textfile`,
    options: ['--collector.disable-defaults'].concat(
      ['loadavg', 'netdev', 'netclass', 'textfile'].map((name) => `--collector.${name}`),
    ),
  },
  {
    title: "Varnish, with node_exporter's default collectors",
    webServer: varnish,
    pollingUrl: () => recipeParameter('health.polling.url').replace(/\?.*/, ''),
    // This one would connect to the machine's systemd.
    options: ['--no-collector.systemd'],
  },
];

/** One cache on loopback, whose profile has the recipe's format and service URL. */
function worldOf(
  monitor: WorldMonitor,
  cachePort: number,
  pollingUrl: string,
  connectionTimeoutMs: number,
): World {
  const parameters = Object.fromEntries(
    ['health.polling.format', 'health.service.url'].map((name) => [name, recipeParameter(name)]),
  );
  return worldOfRealCache('lo', {
    cachePort,
    monitors: [monitor],
    // The load is the machine's real one, and a busy machine answers late.
    profile: {
      pollingUrl,
      // The minimum would keep the only cache of a CDN.
      parameters: { ...parameters, 'health.min.available.percent': 0 },
      thresholds: { loadavg: 10_000, [SELECTOR]: 5 },
      connectionTimeoutMs,
    },
    intervals: { health: 150, stat: 150, trafficOps: 500 },
  });
}

function describeSetup({ title, webServer, pollingUrl, options }: (typeof SETUPS)[number]): void {
  describe(title, { concurrency: 1 }, () => {
    const cleanUp = new AsyncDisposableStack();
    let folder: string;
    let server: BackgroundProgram;
    let exporter: BackgroundProgram;
    let monitor: MonitorProcess;
    let origin: string;
    let exporterPort: number;
    let cache: string;
    let trafficOps: SimulatedTrafficOps;
    let worldWith: (timeoutMs: number) => World;

    function setDiskErrors(value: string): void {
      fs.writeFileSync(path.join(folder, 'next'), `${STAT} ${value}\n`);
      fs.renameSync(path.join(folder, 'next'), path.join(folder, 'disk.prom'));
    }

    /** Returns undefined until the monitor listens and is ready. */
    async function get<Body>(route: string): Promise<Body | undefined> {
      const response = await fetch(origin + route).catch(() => null);
      const text = await response?.text();
      return response?.ok === true ? JSON.parse(text ?? '') : undefined;
    }

    async function untilCache(what: string, isWanted: (status: CacheStatus) => boolean): Promise<void> {
      let status: CacheStatus | undefined;
      await until(what, async () => {
        status = (await get<Record<string, CacheStatus>>('/api/cache-statuses'))?.[cache];
        return status !== undefined && isWanted(status);
      }).catch((error: unknown) => {
        const logs = [JSON.stringify(status), monitor.lastOutput, server.logTail, exporter.logTail];
        throw new Error([error, ...logs].join('\n'));
      });
    }

    const untilUp = () => untilCache('the cache to be up', (status) => status.combined_available);
    const untilDown = (reason: string) =>
      untilCache(
        `the cache to be down: ${reason}`,
        (one) => !one.combined_available && one.status.includes(reason),
      );

    before(async () => {
      folder = cleanUp.use(fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tm-other-cache-'))).path;
      const [cachePort, port] = [await freePort(), await freePort()];
      exporterPort = await freePort();
      setDiskErrors('0');
      server = webServer(folder, cachePort);
      exporter = nodeExporter(folder, exporterPort, options);
      for (const program of [server, exporter]) {
        program.start();
        cleanUp.defer(() => program.stop(10_000));
      }
      const [name, cachegroup] = [monitorName('tm-01'), cachegroupName('nowhere')];
      const self: WorldMonitor = {
        name,
        cachegroup,
        fqdn: 'tm-01.test',
        ip: '127.0.0.1',
        port,
        status: 'ONLINE',
      };
      worldWith = (ms) => worldOf(self, cachePort, pollingUrl().replace(':9100', `:${exporterPort}`), ms);
      const world = worldWith(TIMEOUT_MS);
      trafficOps = await SimulatedTrafficOps.start(world);
      cleanUp.defer(() => trafficOps.close());
      const main = programFile('monitor/main');
      monitor = new MonitorProcess(main, await writeMonitorFiles(folder, trafficOps, self));
      cleanUp.defer(() => monitor.stop());
      origin = `http://127.0.0.1:${port}`;
      cache = world.caches[0]?.name ?? '';
    });

    after(() => cleanUp.disposeAsync());

    it("is available, and its traffic counts in the CDN's bandwidth", async () => {
      await untilUp();
      await untilCache('traffic', ({ interfaces }) => (interfaces['lo']?.bandwidth_kbps ?? 0) > 0);
      await until('total bandwidth', async () => ((await get<number>('/api/bandwidth-kbps')) ?? 0) > 0);
    });

    it('goes down by a threshold on a series, which NaN does not violate', async () => {
      setDiskErrors('7');
      await untilDown(`${SELECTOR} too high (7.00 > 5.00)`);
      setDiskErrors('NaN');
      await untilUp();
      type Stats = { caches: Record<string, Record<string, readonly { value: string }[]>> };
      await until('the history of the series', async () => {
        const stats = await get<Stats>(`/publish/CacheStats?hc=0&stats=ats.${encodeURIComponent(STAT)}`);
        return stats?.caches[cache]?.[`ats.${STAT}`]?.map(({ value }) => value).join() === 'NaN,7,0';
      });
      for (const route of ['CacheStatsNew', 'StatSummary', 'EventLog', 'ConfigDoc', 'CrStates'])
        assert.ok(await get(`/publish/${route}`), route);
    });

    // Varnish serves from a child process, whose ID is not known here.
    if (webServer === nginx) {
      it('goes down while it has no file descriptors for new clients', async () => {
        const limitFiles = (count: number) =>
          execFileSync('prlimit', [`--pid=${server.pid}`, `--nofile=${count}:`]);
        const timeout = (connectionTimeoutMs: number) => trafficOps.replace(worldWith(connectionTimeoutMs));
        // New connections hang instead of being refused, so the usual timeout would make this test slow.
        timeout(3000);
        await until('the shorter timeout', async () =>
          JSON.stringify(await get('/api/monitor-config'))?.includes('timeout":3000,'),
        );
        const goodPolls = async () =>
          (await get<{ health: { goodPolls: number } }>(`/api/cache?name=${cache}`))?.health.goodPolls ?? 0;
        const before = await goodPolls();
        await until('open connections', async () => (await goodPolls()) > before + 2);
        limitFiles(3);
        await untilDown('health.service.url: ');
        limitFiles(1024);
        timeout(TIMEOUT_MS);
        await untilUp();
      });
    }

    it('goes down when the web server stops while the exporter lives, and comes back with it', async () => {
      await server.stop(10_000);
      await untilDown('connection refused');
      const page = await fetch(`http://127.0.0.1:${exporterPort}/metrics`);
      assert.match(await page.text(), /^node_load1 /m);
      server.start();
      await untilUp();
    });
  });
}

describe('a real cache with node_exporter', { skip: missingPrograms ?? false, concurrency: true }, () => {
  for (const setup of SETUPS) describeSetup(setup);
});
