/**
 * The one place where the monitor gets simulated time, sockets and files. It bundles the unchanged sources into
 * a function, and passes these in as its arguments (docs/internals/decisions/0021-the-simulation-runs-the-program.md).
 */
import { ClientRequest, globalAgent, maxHeaderSize, request } from 'node:http';
import { createRequire, isBuiltin } from 'node:module';
import { isIP, isIPv4, isIPv6 } from 'node:net';
import path from 'node:path';
import { compileFunction } from 'node:vm';
import { build } from 'rolldown';
import { projectFolder } from '../../../common/program-info.ts';
import type * as Program from '../../../monitor/traffic-monitor.ts';
import { disk, diskPromises } from './disk.ts';
import { currentMachine } from './machine.ts';
import {
  Agent,
  connect,
  connectSecurely,
  createSecureServer,
  createServer,
  createSocket,
} from './sockets.ts';
import { Worker, zlib } from './threads.ts';
import { timeGlobals, timerPromises } from './timers.ts';

const ENTRY = path.join(projectFolder, 'monitor/traffic-monitor.ts');

const GLOBALS: Readonly<Record<string, unknown>> = {
  ...timeGlobals,
  // A simulated port has no queue of connections, so it needs only one listening socket.
  'process.platform': 'simulated',
  'Math.random': (): number => currentMachine().options.random(),
};

const requireReal = createRequire(ENTRY);

/** The modules of Node.js that do no I/O. The monitor gets them as they are. */
const PURE =
  /^(assert|async_hooks|buffer|crypto|diagnostics_channel|events|module|path|querystring|stream|url|util|v8)\b/;

/** What the monitor may use of all other modules. Any other function of them throws. */
const MODULES: Readonly<Record<string, object>> = {
  dgram: { createSocket },
  fs: disk,
  'fs/promises': diskPromises,
  http: { Agent, createServer, request, ClientRequest, globalAgent, maxHeaderSize },
  https: { createServer: createSecureServer },
  net: { connect, isIP, isIPv4, isIPv6 },
  os: { hostname: (): string => 'simulated' },
  perf_hooks: {
    PerformanceObserver: class {
      observe(): void {}
    },
  },
  'prom-client': { ...requireReal('prom-client'), collectDefaultMetrics: (): void => {} },
  'timers/promises': timerPromises,
  tls: { connect: connectSecurely, createSecureContext: (): object => ({}) },
  tty: { isatty: (): boolean => false },
  worker_threads: { Worker, markAsUncloneable: (): void => {} },
  zlib,
};

function requireSimulated(specifier: string): unknown {
  const name = specifier.replace(/^node:/, '');
  const real: object = requireReal(specifier);
  if (PURE.test(name) || !isBuiltin(specifier)) return MODULES[name] ?? real;
  const refusing = Object.entries(Object.getOwnPropertyDescriptors(real)).map(([key, { value }]) => {
    function refuse(): never {
      const error = new Error(`${name}.${key} is not simulated; add it to ${import.meta.filename}`);
      // The monitor would catch the error, and take it for a failed poll.
      currentMachine().options.clock.fail(error);
      throw error;
    }
    return [key, typeof value === 'function' ? refuse : value];
  });
  return { ...Object.fromEntries(refusing), ...MODULES[name] };
}

/** undici drives all its timeouts with one timer, which would belong to only one machine. */
const UNDICI_TIMERS = {
  filter: { id: /undici\/lib\/util\/timers\.js$/ },
  handler: (): string =>
    'module.exports = { setFastTimeout: setTimeout, clearFastTimeout: clearTimeout, clearTimeout };',
};

async function load(): Promise<typeof Program> {
  const parameters = Object.fromEntries(Object.keys(GLOBALS).map((name) => [name, name.replace('.', '_')]));
  const { output } = await build({
    input: ENTRY,
    platform: 'node',
    external: ['express', 'js-yaml', 'marked', 'prom-client', 're2js'],
    plugins: [{ name: 'undici timers', load: UNDICI_TIMERS }],
    transform: { define: parameters },
    output: { format: 'cjs', codeSplitting: false, strict: true },
    write: false,
  });
  const exports = {};
  const names = ['exports', 'require', '__filename', '__dirname', ...Object.values(parameters)];
  const run = compileFunction(output[0].code, names, { filename: 'simulated-monitor.js' });
  run(exports, requireSimulated, ENTRY, path.dirname(ENTRY), ...Object.values(GLOBALS));
  return exports as typeof Program;
}

/** The real monitor. Create and call it only in an event of a `Machine`. */
export const { TrafficMonitor } = await load();
