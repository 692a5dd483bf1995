import { connect, createServer, type Server, type Socket } from 'node:net';
import { portOf } from '../../../sim/listening.ts';
import type { MonitoringDocument } from '../../../sim/monitoring-document.ts';
import { SimulatedCdn } from '../../../sim/simulated-cdn.ts';
import { intervals } from './workload.ts';

const refusal = (status: string): string =>
  `HTTP/1.1 ${status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n`;

/** A simulated CDN whose caches refuse some addresses and wrong paths, and whose monitoring config a test can edit. */
export class GuardedCdn {
  readonly cdn: SimulatedCdn;
  readonly #front: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(cdn: SimulatedCdn, address: string, refusedPrefix: string) {
    this.cdn = cdn;
    this.#front = createServer((client) => {
      this.#sockets.add(client);
      client.on('error', () => {}).on('close', () => this.#sockets.delete(client));
      const cache = connect(cdn.farm.port, address).on('error', () => client.destroy());
      cache.pipe(client);
      client.on('close', () => cache.destroy());
      client.on('data', (request) => {
        if (client.remoteAddress?.startsWith(refusedPrefix)) client.end(refusal('403 Forbidden'));
        else if (!String(request).startsWith('GET /_astats?')) client.end(refusal('404 Not Found'));
        else cache.write(request);
      });
    });
  }

  /** @param refusedPrefix the start of the addresses that get 403 */
  static async start(address: string, refusedPrefix: string): Promise<GuardedCdn> {
    const profile = { connectionTimeoutMs: intervals.timeout, thresholds: { loadavg: '25.0' } };
    const world = { cdn: 'my-cdn', edges: 12, cachegroups: 3, intervals, profile };
    const guarded = new GuardedCdn(await SimulatedCdn.start({ address, world }), address, refusedPrefix);
    await new Promise<void>((resolve) => guarded.#front.listen(0, address, resolve));
    guarded.publish();
    return guarded;
  }

  /** Makes Traffic Ops serve the original monitoring config with this change. */
  publish(change = (monitoring: MonitoringDocument): MonitoringDocument => monitoring): void {
    const { world, trafficOps } = this.cdn;
    const port = portOf(this.#front);
    const trafficServers = world.monitoring.trafficServers.map((server) => ({ ...server, port }));
    trafficOps.replace({ ...world, monitoring: change({ ...world.monitoring, trafficServers }) });
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    this.#front.close();
    await this.cdn.close();
  }
}
