import type { CacheName, MonitorName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { FINDINGS_HEADER } from '../../monitor/api/paths.ts';
import type { Traffic } from '../../monitor/serve/http/peer-traffic.ts';
import { oneOf } from '../../sim/seeded-random.ts';
import type { Accept, Route } from './machine/connection.ts';
import { plainServer, response, targetOf } from './plain-http.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import type { MonitorWorld, SimulatedMonitor } from './simulated-monitor.ts';
import { SimulatedTrafficOps } from './simulated-traffic-ops.ts';
import { addressOf, NEW_PATH, type PathState, PORTS, placeOf, type SimulatedSnapshot } from './world.ts';

export interface NetworkWorld extends MonitorWorld {
  readonly caches: readonly SimulatedCache[];
  readonly monitors: readonly SimulatedMonitor[];
  /** The share of the packets between two places that is lost. */
  readonly packetLoss: number;
  /** The same for the uplinks of single places. */
  readonly uplinkLoss: ReadonlyMap<string, number>;
  snapshotOf(monitor: SimulatedMonitor): SimulatedSnapshot;
  roundTripMs(place: string, other: string): number;
  /** Returns true if one monitor can open connections to another. */
  canConnect(from: SimulatedMonitor, to: SimulatedMonitor): boolean;
  reachesTrafficOps(from: SimulatedMonitor): boolean;
  pathOf(from: SimulatedMonitor, to: SimulatedCache, family: Family): PathState;
  /** Returns how much later than usual the responses of a cache reach a monitor. */
  congestionMs(from: SimulatedMonitor, to: SimulatedCache): number;
}

/** A server as one client sees it. */
interface Server extends Pick<Route, 'fate' | 'accept' | 'onData'> {
  readonly place: string;
}

/** Go monitors request only `/publish/CrStates`, and answer an unknown route with their web page. */
const API_ROUTES = /^\/api\//;
const NEW_ROUTES = /^\/api\/(?!crconfig-history|monitor-config)/;
const GO_PAGE = response(200, '<!DOCTYPE html>\n', 'Content-Type: text/html');

const FINDINGS_LINE = new RegExp(`${FINDINGS_HEADER}: .*\r\n`);

const HISTORY_ROUTE = /^\/api\/history/;

/** Leads each connection of a monitor to a cache, another monitor, a site's balancer or Traffic Ops, and counts. */
export class SimulatedNetwork {
  /** The requests that each cache has received from the fleet. */
  readonly polls = new Map<CacheName, number>();
  /** What each monitor has served to the others, by route. */
  readonly traffic = new Map<MonitorName, Map<string, Traffic>>();
  readonly #world: NetworkWorld;
  /** The address that the requests of each monitor come from. */
  readonly #clients = new Map<MonitorName, string>();
  /** Keyed by address. */
  readonly #servers = new Map<string, (from: SimulatedMonitor, port: number) => Server>();

  constructor(world: NetworkWorld) {
    this.#world = world;
    const trafficOps = new SimulatedTrafficOps(world, world.caches);
    this.#servers.set(addressOf('trafficOps'), (from) => ({
      place: from.place,
      fate: () => (world.reachesTrafficOps(from) ? 'open' : 'refused'),
      accept: trafficOps.serverFor(from, () => world.snapshotOf(from)),
    }));
    for (const cache of world.caches)
      for (const family of world.rules.families)
        for (const host of [cache.addresses[family], cache.newAddresses[family]])
          this.#servers.set(host, (from, port) => this.#cache(from, cache, family, host, port));
    for (const [index, { name: group, members }] of world.document.groups.entries()) {
      const place = placeOf(world.rules, group);
      for (const { name, host } of members) {
        this.#servers.set(host, (from, port) => this.#monitor(from, name, place, port));
        this.#clients.set(name, world.rules.hasNat ? addressOf('nat', index) : host);
      }
      // The balancer of a site does not know which monitors are dead.
      this.#servers.set(addressOf('site', index), (from, port) =>
        this.#monitor(from, oneOf(world.random, members)?.name as MonitorName, place, port),
      );
    }
  }

  /** Returns the route of a new connection. */
  route(from: SimulatedMonitor, host: string, port: number): Route {
    const world = this.#world;
    const server = this.#servers.get(host)?.(from, port);
    if (server === undefined) throw new Error(`the simulated network has no host ${host}`);
    const place = from.mode === 'reference' ? server.place : from.place;
    const lossAt = (one: string): number => world.uplinkLoss.get(one) ?? world.packetLoss;
    const isLost = (): boolean =>
      place !== server.place && world.random() < Math.max(lossAt(place), lossAt(server.place));
    return {
      ...server,
      client: this.#clients.get(from.name) ?? from.name,
      fate: () => (isLost() ? 'silent' : server.fate()),
      delayMs: () => Math.round((world.roundTripMs(place, server.place) / 2) * (1 + world.random() / 20)),
    };
  }

  #cache(from: SimulatedMonitor, cache: SimulatedCache, family: Family, host: string, port: number): Server {
    const world = this.#world;
    const path = (): PathState => (from.mode === 'reference' ? 'open' : world.pathOf(from, cache, family));
    return {
      place: cache.place,
      fate: () => {
        const way = path();
        if (way !== 'open' && way !== 'forbidden') return way;
        if (host === cache.newAddresses[family] && cache.lacks.includes('address')) return 'silent';
        if (port === PORTS.newHttp && cache.lacks.includes('port')) return 'refused';
        const isHanging = cache.state === 'hanging' && port === PORTS.service;
        if (cache.state === 'silent' || cache.silentFamily === family || isHanging) return 'silent';
        const isExporterDown =
          port !== PORTS.service && cache.exporterFault === 'refusing' && cache.lacksPayload(from, family);
        return cache.state === 'refusing' || isExporterDown ? 'refused' : 'open';
      },
      accept: cache.connections.track(
        plainServer((target, write, connection) => {
          const sendNow = (bytes: Buffer): void => {
            write(bytes);
            cache.connections.responded(connection);
          };
          const lateMs = world.congestionMs(from, cache);
          const send =
            lateMs === 0 ? sendNow : (bytes: Buffer) => world.clock.after(lateMs, () => sendNow(bytes));
          if (from.mode !== 'reference') this.polls.set(cache.name, (this.polls.get(cache.name) ?? 0) + 1);
          if (path() === 'forbidden') send(response(403));
          else if (target.startsWith(NEW_PATH) && cache.lacks.includes('path')) send(response(404));
          else if (cache.answer(target, from, family, send))
            from.answeredMs.set(cache.cachegroup, world.clock.nowMs);
        }),
      ),
    };
  }

  #monitor(from: SimulatedMonitor, name: MonitorName, place: string, port: number): Server {
    const world = this.#world;
    const current = (): SimulatedMonitor | undefined => world.monitors.find((one) => one.name === name);
    let accepting: SimulatedMonitor | undefined;
    let route = '';
    return {
      place,
      fate: () => {
        const to = accepting?.isAlive ? accepting : current();
        if (to !== undefined && !world.canConnect(from, to)) return 'silent';
        if (!to?.isAlive) return world.deadMonitorsRefuse ? 'refused' : 'silent';
        // After a restart, the machine knows none of the old connections.
        const isKnown = accepting === undefined ? to.machine.listeners.has(port) : accepting === to;
        return isKnown ? 'open' : 'refused';
      },
      accept: (connection) => {
        accepting = current();
        const accept = accepting?.machine.listeners.get(port);
        if (accept === undefined) return () => connection.reset();
        if (from.mode === 'go' || accepting?.mode === 'go')
          return without(
            from.mode === 'go' ? API_ROUTES : NEW_ROUTES,
            GO_PAGE,
            withoutFindings(accept),
          )(connection);
        return (world.rules.sharesHistory ? accept : without(HISTORY_ROUTE, response(404), accept))(
          connection,
        );
      },
      onData: (bytes, to) => {
        if (to === 'server') route = targetOf(bytes)?.split('?')[0] ?? route;
        const routes = this.traffic.getOrInsertComputed(name, () => new Map<string, Traffic>());
        const traffic = routes.getOrInsertComputed(route, () => ({
          requests: 0,
          receivedBytes: 0,
          sentBytes: 0,
        }));
        traffic[to === 'server' ? 'receivedBytes' : 'sentBytes'] += bytes.length;
        if (to === 'server') traffic.requests++;
      },
    };
  }
}

/** Go monitors neither send nor know this header, so they exchange no findings and no `hasDefaults`. */
const withoutFindings =
  (accept: Accept): Accept =>
  (connection) => {
    const server = accept(connection);
    const strip = (bytes: Buffer): Buffer =>
      Buffer.from(bytes.toString('latin1').replace(FINDINGS_LINE, ''), 'latin1');
    return (packet) => server(typeof packet === 'string' ? packet : strip(packet));
  };

/** Returns a server that gives a fixed answer on some routes. */
const without =
  (routes: RegExp, answer: Buffer, accept: Accept): Accept =>
  (connection) => {
    const server = accept(connection);
    return (packet) => {
      if (typeof packet !== 'string' && routes.test(targetOf(packet) ?? ''))
        connection.send('client', answer);
      else server(packet);
    };
  };
