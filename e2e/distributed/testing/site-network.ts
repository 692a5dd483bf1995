import { connect, type Server, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import type { CachegroupName } from '../../../common/ids.ts';
import { closeServer, listenWidely, portOf } from '../../../sim/listening.ts';
import type { SimulatedCdn } from '../../../sim/simulated-cdn.ts';
import { SimulatedTrafficOps } from '../../../sim/traffic-ops.ts';

/** `reset` rejects connections immediately; `silence` never answers. */
export type Cut = 'reset' | 'silence';

/**
 * The network between one site's monitors and the caches. The site's snapshot points to a relay, which can be
 * cut for each cachegroup.
 */
export class SiteNetwork {
  /** The Traffic Ops that this site's monitors use. */
  readonly trafficOps: SimulatedTrafficOps;
  /** Connections that were tried over cut paths. */
  refused = 0;
  readonly #cdn: SimulatedCdn;
  readonly #cuts = new Map<string, Cut>();
  readonly #sockets = new Set<Socket>();

  private constructor(cdn: SimulatedCdn, servers: readonly Server[], trafficOps: SimulatedTrafficOps) {
    this.#cdn = cdn;
    this.trafficOps = trafficOps;
    for (const server of servers) server.on('connection', (socket) => this.#relay(socket));
  }

  static async start(t: TestContext, cdn: SimulatedCdn): Promise<SiteNetwork> {
    const servers = await listenWidely('0.0.0.0', 0);
    const port = portOf(servers[0]);
    const { monitoring, ...content } = cdn.trafficOps.content;
    const trafficServers = monitoring.trafficServers.map((server) => ({ ...server, port }));
    const trafficOps = await SimulatedTrafficOps.start({
      ...content,
      monitoring: { ...monitoring, trafficServers },
    });
    const network = new SiteNetwork(cdn, servers, trafficOps);
    t.after(async () => {
      const closed = [...servers.map(closeServer), trafficOps.close()];
      for (const socket of network.#sockets) socket.destroy();
      await Promise.all(closed);
    });
    return network;
  }

  /** Cuts the paths to a cachegroup, or restores them if `cut` is null. */
  set(cachegroup: CachegroupName, cut: Cut | null): void {
    for (const cache of this.#cdn.world.caches) {
      if (cache.cachegroup !== cachegroup) continue;
      if (cut === null) this.#cuts.delete(cache.address);
      else this.#cuts.set(cache.address, cut);
    }
    for (const socket of this.#sockets)
      if (this.#cuts.has(socket.localAddress ?? '')) socket.resetAndDestroy();
  }

  #relay(socket: Socket): void {
    const address = socket.localAddress ?? '';
    const cut = this.#cuts.get(address);
    this.#sockets.add(socket);
    socket.on('error', () => {});
    socket.on('close', () => this.#sockets.delete(socket));
    if (cut !== undefined) this.refused++;
    if (cut === 'reset') socket.resetAndDestroy();
    if (cut !== undefined) {
      // Keep reading, to notice when the monitor closes the connection.
      socket.resume();
      return;
    }
    const cache = connect({ host: address, port: this.#cdn.farm.port });
    cache.on('error', () => socket.destroy());
    cache.on('close', () => socket.destroy());
    socket.on('close', () => cache.destroy());
    socket.pipe(cache);
    cache.pipe(socket);
  }
}
