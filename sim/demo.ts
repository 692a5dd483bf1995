import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { handleHelpAndVersion, moduleFile, type Program } from '../common/program-info.ts';
import type { DemoContext } from './demo/context.ts';
import { showGroups } from './demo/groups.ts';
import { showOverload } from './demo/overload.ts';
import { Screen } from './demo/screen.ts';
import { showOneMonitor } from './demo/single-monitor.ts';
import { showSites } from './demo/sites.ts';
import { freePort } from './listening.ts';
import { numberOption } from './number-option.ts';

const PROGRAM: Program = {
  command: 'traffic-monitor-demo',
  module: 'sim/demo',
  help: (command) => `usage: ${command} [options]

A simulated CDN, three groups of two Traffic Monitors that share it, and things that go wrong.
There is one fault at a time. While it runs, p pauses, n goes to the next step, k kills a
group, b brings it back, and q quits.

  --legacy       one monitor that polls the whole CDN
  --sites        three sites that share the CDN over mutual TLS; c cuts one off and b
                 reconnects it (needs openssl)
  --overload     traffic follows the verdicts, and a cache dies in two busy cachegroups, of
                 which one is protected (ignores --caches and --seed)
  --paused       start paused, so that only n starts and ends faults
  --seconds N    end N seconds after the monitors are ready (default: run until Ctrl-C)
  --caches N     edges in 12 cities, plus 6 mids (default 60)
  --seed N       seed of the simulated failures (default 1)
  --port N       port of the first monitor; the others use the next free ports (default 8080)
  --monitor F    main file of another monitor, to run instead of this one
  --help, -h     show this text
  --version      show the version`,
};

/** Runs the demo until `ending` is aborted or the time is over; resolves with the exit code. */
async function demo(ending: AbortController): Promise<number> {
  if (handleHelpAndVersion(PROGRAM, process.argv.slice(2))) return 0;
  const { values } = parseArgs({
    options: {
      legacy: { type: 'boolean', default: false },
      sites: { type: 'boolean', default: false },
      overload: { type: 'boolean', default: false },
      paused: { type: 'boolean', default: false },
      seconds: { type: 'string' },
      caches: { type: 'string' },
      seed: { type: 'string' },
      port: { type: 'string' },
      monitor: { type: 'string' },
    },
  });
  const forms = (['legacy', 'sites', 'overload'] as const).filter((form) => values[form]);
  if (forms.length > 1) throw new Error(`--${forms.join(' and --')} cannot be combined`);
  const edges = numberOption('--caches', values.caches, 60);
  let port = numberOption('--port', values.port, 8080);
  const folder = mkdtempSync(join(tmpdir(), 'simulated-cdn-'));
  const removeFolder = () => rmSync(folder, { recursive: true, force: true });
  process.once('exit', removeFolder);
  const context: DemoContext = {
    seed: numberOption('--seed', values.seed, 1),
    seconds: numberOption('--seconds', values.seconds, Number.POSITIVE_INFINITY),
    startsPaused: values.paused,
    ending,
    screen: new Screen(process.stdout, process.env['TERM']),
    main: values.monitor === undefined ? moduleFile('monitor/main') : resolve(values.monitor),
    folder,
    async nextPort() {
      const free = await freePort(port);
      port = free + 1;
      return free;
    },
    cdnWith: (monitors) => ({
      ownPorts: true,
      world: {
        edges,
        mids: 6,
        date: Math.floor(Date.now() / 1000),
        monitors,
        // Two samples are enough for a rate. With more, the monitor would see a change later.
        profile: { historyCount: 2, connectionTimeoutMs: 1000 },
        intervals: { health: 1000, stat: 3000, peers: 1000, trafficOps: 1000 },
      },
    }),
    describe: ({ world, trafficOps }) =>
      `Simulated CDN: ${world.caches.length} caches in ${world.cachegroups.length} cachegroups\nTraffic Ops at ${trafficOps.url}`,
  };
  try {
    if (values.sites) return await showSites(context);
    if (values.overload) return await showOverload(context);
    return await (values.legacy ? showOneMonitor(context) : showGroups(context));
  } finally {
    removeFolder();
  }
}

const ending = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => ending.abort());
// The reader of the output has closed the pipe (`| head`).
process.stdout.on('error', () => ending.abort());
try {
  const code = await demo(ending);
  process.exitCode ||= code;
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
