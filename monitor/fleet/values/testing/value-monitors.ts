import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { AssignmentDocument } from '../../../../common/assignment/document.ts';
import { type CacheName, cdnName, groupName, monitorName } from '../../../../common/ids.ts';
import { type CacheState, isPolledLocally } from '../../../health/cache-state.ts';
import type { CacheView } from '../../../peers/cache-view.ts';
import { valuesRoutes } from '../../../serve/fleet/values-routes.ts';
import { createDataApp } from '../../../serve/http/app.ts';
import { RequestCounters } from '../../../serve/http/request-counters.ts';
import type { Served } from '../../../serve/served.ts';
import { Links } from '../../links/links.ts';
import { USUAL_PACE } from '../../verdicts/pace.ts';
import { type CacheValues, NO_VALUES } from '../cache-values.ts';
import { ValuesExchange } from '../values-exchange.ts';

export const PEER_INTERVAL_MS = 3000;

/** Monitors that only exchange values, over real connections and on one simulated clock. Names are `GROUP-N`. */
export class ValueMonitors {
  nowMs = 0;
  /** Handles the requests of a link `READER>SERVER` in place of the server, which it gets as `pass`. */
  readonly links = new Map<
    string,
    (...request: [...Parameters<RequestListener>, pass: () => void]) => void
  >();
  /** The values that the second opinions of `MONITOR CACHE` measure. */
  readonly opinions = new Map<string, CacheValues>();
  /** The caches from which no monitor gets an answer. */
  readonly dead = new Set<CacheName>();
  readonly warnings: string[] = [];
  readonly #monitors = new Map<
    string,
    { exchange: ValuesExchange; links: Links; server: Server; states: Map<CacheName, CacheState> }
  >();
  readonly #socketsBetweenGroups = new Set<Socket>();

  static async start(names: readonly string[], caches: readonly CacheName[]): Promise<ValueMonitors> {
    const all = new ValueMonitors();
    for (const name of names) await all.#add(name, caches);
    const groups = [...Map.groupBy(all.#monitors, ([name]) => groupOf(name))].map(([group, members]) => ({
      name: groupName(group),
      cachegroups: [],
      members: members.map(([name, { server }]) => ({
        name: monitorName(name),
        host: '127.0.0.1',
        port: (server.address() as AddressInfo).port,
      })),
    }));
    for (const [name, { exchange, links }] of all.#monitors) {
      const document: AssignmentDocument = {
        version: 1,
        revision: 1,
        cdn: cdnName('cdn'),
        group: groupName(groupOf(name)),
        redundancy: 'All',
        groups,
        handovers: [],
        failovers: [],
      };
      links.apply(groups, document.group);
      exchange.apply({
        document,
        site: null,
        peerIntervalMs: PEER_INTERVAL_MS,
        healthIntervalMs: PEER_INTERVAL_MS,
      });
    }
    return all;
  }

  /** HTTP headers and bodies in both directions. */
  get bytesBetweenGroups(): number {
    return [...this.#socketsBetweenGroups].reduce((sum, one) => sum + one.bytesRead + one.bytesWritten, 0);
  }

  exchangeOf(monitor: string): ValuesExchange {
    return this.#get(monitor).exchange;
  }

  /** Sets what a monitor has measured. Without `kbps` its polls fail, and with null it stops polling the cache. */
  measure(monitor: string, cache: CacheName, values: Partial<CacheValues> | null): void {
    Object.assign(this.#get(monitor).states.get(cache) ?? {}, stateOf(cache, values));
  }

  /** Advances the clock second by second, and waits for the polls of each. */
  async run(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      this.nowMs += 1000;
      for (const { exchange } of this.#monitors.values()) await exchange.tick();
    }
  }

  async stop(): Promise<void> {
    for (const { links, server } of this.#monitors.values()) {
      await links.client.close();
      server.close().closeAllConnections();
    }
  }

  #get(name: string) {
    const monitor = this.#monitors.get(name);
    if (monitor === undefined) throw new Error(`no monitor is called ${name}`);
    return monitor;
  }

  async #add(self: string, caches: readonly CacheName[]): Promise<void> {
    const states = new Map(caches.map((cache) => [cache, stateOf(cache, null)]));
    const links = new Links({
      failuresOf: () => 0,
      self: monitorName(self),
      userAgent: self,
      now: () => this.nowMs,
    });
    const exchange = new ValuesExchange({
      pace: () => USUAL_PACE,
      self,
      links,
      isDeveloperMonitor: false,
      now: () => this.nowMs,
      states: {
        sorted: [...states.values()],
        get polledLocally() {
          return [...states.values()].filter(isPolledLocally);
        },
        get: (cache) => states.get(cache),
      },
      views: { get: (cache) => states.get(cache) as unknown as CacheView },
      cachesWithOpinions: () => states.keys(),
      opinionsOf: (cache) => {
        const values = this.opinions.get(`${self} ${cache}`);
        return values === undefined ? null : stateOf(cache, values).polls;
      },
      isAnswering: (cache) => !this.dead.has(cache),
      log: { warning: (message) => void this.warnings.push(message) },
    });
    const app = createDataApp({
      routes: valuesRoutes({ groups: { values: exchange } } as unknown as Served, 'main'),
      streams: new Map(),
      requestCounters: new RequestCounters(),
      gateClosedReason: () => null,
      onError: (message) => this.warnings.push(message),
      accessLog: () => null,
      writeTimeoutMs: () => 0,
    });
    const server = createServer((request, response) => {
      const reader = request.headers['user-agent'] ?? '';
      if (groupOf(reader) !== groupOf(self)) this.#socketsBetweenGroups.add(request.socket);
      const link = this.links.get(`${reader}>${self}`);
      if (link === undefined) app(request, response);
      else link(request, response, () => app(request, response));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    this.#monitors.set(self, { exchange, links, server, states });
  }
}

const groupOf = (monitor: string): string => monitor.replace(/-\d+$/, '');

function stateOf(name: CacheName, measured: Partial<CacheValues> | null): CacheState {
  const { loadAverage, kbps, connections, healthMs, capacityKbps, fastestKbps } = {
    ...NO_VALUES,
    ...measured,
  };
  const vitals = {
    loadAverage,
    kbpsOut: kbps,
    maxKbps: capacityKbps,
    interfaces: [{ maxKbps: capacityKbps }],
  };
  const health = { isAnswering: kbps !== null, vitals, goodDurationMs: healthMs };
  const polls = { health, connections, capacityKbps: fastestKbps };
  const phase = measured === null ? 'remote' : 'local';
  return {
    monitored: { name, monitoredInterfaces: [] },
    phase,
    verdict: { isAvailable: true },
    polls,
  } as unknown as CacheState;
}
