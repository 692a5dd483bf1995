import { type Database, TrafficOpsApi } from '../../sim/traffic-ops-api.ts';
import { type DocumentName, ServedDocument } from '../../sim/traffic-ops-http.ts';
import type { Accept } from './machine/connection.ts';
import { parseRequest, response } from './plain-http.ts';
import { FAILED_DISKS, LIMIT_KBPS, SERVICES, type SimulatedCache } from './simulated-cache.ts';
import {
  addressOf,
  CDN,
  type Edit,
  type Mode,
  NEW_PATH,
  NO_DEFAULTS,
  PORTS,
  placeOf,
  type Rules,
  type SimulatedSnapshot,
  type World,
  type WorldMonitor,
} from './world.ts';

/** The limit of each delivery service. */
export const SERVICE_LIMIT_KBPS = 500_000;

/** Serves the API of Traffic Ops over simulated connections, with the documents of the simulated world. */
export class SimulatedTrafficOps {
  readonly #world: World;
  readonly #caches: readonly SimulatedCache[];
  /** Keyed by snapshot, and then by the monitor's mode and the document's name. */
  readonly #documents = new Map<SimulatedSnapshot, Map<string, ServedDocument>>();
  /** Decompression takes real time, and a cookie that expires would add logins to long runs. */
  readonly #api = new TrafficOpsApi({ gzip: false, cookieExpires: false });

  constructor(world: World, caches: readonly SimulatedCache[]) {
    this.#world = world;
    this.#caches = caches;
  }

  /** Returns the server as one monitor sees it. */
  serverFor({ name, mode }: WorldMonitor, snapshot: () => SimulatedSnapshot): Accept {
    const database: Database = {
      cdn: CDN,
      document: (document) => this.#document(document, snapshot(), mode),
      servers: () => [{ hostName: name, cdn: CDN, type: 'RASCAL' }],
    };
    return (connection) => (packet) => {
      const request = typeof packet === 'string' ? null : parseRequest(packet);
      const reply = request && this.#api.answer(request, database);
      if (reply === null || typeof reply === 'string') return;
      const headers = Object.entries({ 'Content-Type': 'application/json', ...reply.headers });
      const lines = headers.map(([key, value]) => `${key}: ${value}`).join('\r\n');
      connection.send('client', response(reply.status, reply.bytes.toString('latin1'), lines));
    };
  }

  #document(name: DocumentName, snapshot: SimulatedSnapshot, mode: Mode): ServedDocument {
    const documents = this.#documents.getOrInsertComputed(snapshot, () => new Map<string, ServedDocument>());
    return documents.getOrInsertComputed(mode + name, () =>
      ServedDocument.of(name === 'snapshot' ? this.#crConfig(snapshot) : this.#monitoring(snapshot, mode)),
    );
  }

  /** Only the caches of the first cachegroup serve `images`. */
  #servers({ statuses, moves, edits }: SimulatedSnapshot) {
    const { families, interfaceName } = this.#world.rules;
    const listed = this.#caches.filter(({ name }) => statuses.get(name) !== 'missing');
    return listed.map(({ name, firstCachegroup, ...cache }) => {
      const isNew = (edit: Edit): boolean => edits?.get(name)?.includes(edit) === true;
      const hostname = isNew('name') ? `${name}-new` : name;
      const addresses = isNew('address') ? cache.newAddresses : cache.addresses;
      const ipAddresses = families.map((family) => ({ address: addresses[family], serviceAddress: true }));
      const services = firstCachegroup === this.#caches[0]?.firstCachegroup ? SERVICES : ['video'];
      return {
        ...{ hostname, hashId: name, fqdn: `${hostname}.cdn.test`, type: 'EDGE' },
        port: isNew('port') ? PORTS.newHttp : PORTS.http,
        profile: isNew('path') ? 'NEW' : 'EDGE',
        status: statuses.get(name) ?? 'REPORTED',
        cachegroup: moves?.get(name) ?? firstCachegroup,
        interfaces: [{ name: interfaceName, monitor: true, maxBandwidth: LIMIT_KBPS, ipAddresses }],
        deliveryServices: services.map((xmlId) => ({ xmlId })),
      };
    });
  }

  #crConfig(snapshot: SimulatedSnapshot): object {
    const servers = this.#servers(snapshot).map(
      ({ hostname, cachegroup, status, type, hashId, port, interfaces }) => [
        hostname,
        { cacheGroup: cachegroup, status, type, hashId, port, ip: interfaces[0]?.ipAddresses[0]?.address },
      ],
    );
    return { contentServers: Object.fromEntries(servers), stats: { CDN_name: CDN, date: snapshot.date } };
  }

  /** Each place is a city of its own. */
  #truePlaces(): readonly object[] {
    const { rules, document } = this.#world;
    const places = new Map([
      ...document.groups.map(({ name }) => [`${name}-monitors`, placeOf(rules, name)] as const),
      ...this.#caches.map(({ firstCachegroup, place }) => [firstCachegroup, place] as const),
    ]);
    const cities = [...new Set(places.values())];
    return Array.from(places, ([name, place]) => ({
      name,
      coordinates: { latitude: 10, longitude: 5 * cities.indexOf(place) },
    }));
  }

  /** The groups lie on the equator in their order, each with its cachegroups. */
  #monitoring(snapshot: SimulatedSnapshot, mode: Mode): object {
    const { groups } = this.#world.document;
    const hasDefaults = mode !== 'go' && mode !== 'reference';
    const protection = { ...(!hasDefaults && NO_DEFAULTS), ...this.#world.rules.protection };
    const places = groups.flatMap(({ name: group }, index) => {
      const caches = this.#caches.filter(({ site }) => site === group);
      const names = caches.map(({ name, firstCachegroup }) => snapshot.moves?.get(name) ?? firstCachegroup);
      return [group, ...new Set(names)].map((name) => ({
        name,
        coordinates: { latitude: 0, longitude: 1 + index },
      }));
    });
    const monitors = groups.flatMap(({ name: group, members }) =>
      members.map(({ name, host, port }) => ({
        hostname: name,
        fqdn: host,
        port,
        cachegroup: `${group}-monitors`,
        status: 'ONLINE',
      })),
    );
    return {
      trafficServers: this.#servers(snapshot),
      trafficMonitors: mode === 'reference' ? [] : monitors,
      cacheGroups: this.#world.rules.statesPlaces ? this.#truePlaces() : places,
      profiles: [
        { name: 'EDGE', type: 'EDGE', parameters: this.#cacheParameters(protection, snapshot.pollingPath) },
        ...(snapshot.edits
          ? [{ name: 'NEW', type: 'EDGE', parameters: this.#cacheParameters(protection, NEW_PATH) }]
          : []),
      ],
      deliveryServices: SERVICES.map((xmlId) => ({
        ...{ xmlId, status: 'REPORTED', type: 'HTTP', totalKbpsThreshold: SERVICE_LIMIT_KBPS },
        hostRegexes: [`.*\\.${xmlId}\\..*`],
      })),
      config: this.#monitorParameters(protection),
    };
  }

  #cacheParameters(protection: Rules['protection'], pollingPath = '/_astats'): object {
    const { format, timeoutMs, hasServiceUrl, hasStatPolls, queryTimeMs } = this.#world.rules;
    return {
      'health.polling.url': `http://\${hostname}${pollingPath}?application=&inf.name=\${interface_name}`,
      'health.polling.format': format,
      'health.connection.timeout': timeoutMs,
      'history.count': 5,
      'health.threshold.loadavg': '25',
      ...(queryTimeMs > 0 && { 'health.threshold.queryTime': queryTimeMs }),
      'health.threshold.serviceTime': this.#world.rules.serviceTimeMs,
      ...(hasStatPolls && { [`health.threshold.${FAILED_DISKS}`]: '<1' }),
      ...(hasServiceUrl && { 'health.service.url': `http://\${hostname}:${PORTS.service}/health` }),
      'health.min.available.percent': protection.minPercent,
      'health.fall': protection.fall,
      'health.rise': protection.rise,
      'health.hold.max.ms': protection.maxHoldMs,
      'health.errors.max.percent': protection.maxErrorPercent,
    };
  }

  #monitorParameters(protection: Rules['protection']): object {
    const { rules, document } = this.#world;
    const sites = document.groups.map(({ name }, index) => [
      `distributed_polling.site.${name}`,
      `https://${addressOf('site', index)}:${PORTS.site}`,
    ]);
    return {
      'heartbeat.polling.interval': rules.intervalMs,
      'health.polling.interval': 2 * rules.intervalMs,
      'peers.polling.interval': rules.peerIntervalMs,
      'tm.polling.interval': rules.snapshotIntervalMs,
      'health.min.available.percent': protection.cdnMinPercent,
      ...(rules.groupsPerSite > 0 && Object.fromEntries(sites)),
    };
  }
}
