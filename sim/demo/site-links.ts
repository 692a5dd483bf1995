import type { GroupName } from '../../common/ids.ts';
import { SITE_PREFIX } from '../../common/snapshot/parameters.ts';
import { SiteBalancer } from '../sites/balancer.ts';
import { SimulatedTrafficOps, type TrafficOpsContent } from '../traffic-ops.ts';

interface Link {
  readonly from: GroupName;
  readonly to: GroupName;
  readonly balancer: SiteBalancer;
}

/**
 * The network between sites. On loopback a balancer cannot tell its clients apart, so each site has its own
 * balancer to each site, and its own mirror of Traffic Ops that lists them.
 */
export class SiteLinks {
  readonly #source: SimulatedTrafficOps;
  readonly #links: Link[] = [];
  readonly #mirrors = new Map<GroupName, SimulatedTrafficOps>();
  #mirrored: TrafficOpsContent;

  constructor(source: SimulatedTrafficOps) {
    this.#source = source;
    this.#mirrored = source.content;
  }

  /** Starts the balancers and mirrors. `ports` has the site ports of each site's monitors. */
  async start(ports: ReadonlyMap<GroupName, readonly number[]>, roundTripMs: number): Promise<void> {
    for (const from of ports.keys()) {
      for (const [to, ofSite] of ports) {
        const backends = () => ofSite.map((port) => ({ host: '127.0.0.1', port }));
        this.#links.push({ from, to, balancer: await SiteBalancer.start({ backends, roundTripMs }) });
      }
      this.#mirrors.set(from, await SimulatedTrafficOps.start(this.#contentFor(from)));
    }
  }

  trafficOpsOf(site: GroupName): SimulatedTrafficOps {
    return this.#mirrors.get(site) ?? this.#source;
  }

  /** Passes new snapshots and outages of Traffic Ops on to the mirrors. */
  async mirror(): Promise<void> {
    const { content, mode } = this.#source;
    const isNew = content !== this.#mirrored;
    this.#mirrored = content;
    for (const [site, mirror] of this.#mirrors) {
      if (isNew) mirror.replace(this.#contentFor(site));
      if (mirror.mode !== mode) await mirror.setMode(mode);
    }
  }

  /** Cuts or restores all links between a site and the others, in both directions. */
  setCut(site: GroupName, isCut: boolean): void {
    for (const { from, to, balancer } of this.#links)
      if ((from === site) !== (to === site)) balancer.isCut = isCut;
  }

  async close(): Promise<void> {
    const servers = [...this.#links.map(({ balancer }) => balancer), ...this.#mirrors.values()];
    await Promise.all(servers.map((server) => server.close()));
  }

  #contentFor(site: GroupName): TrafficOpsContent {
    const { monitoring } = this.#mirrored;
    const urls = this.#links
      .filter(({ from }) => from === site)
      .map(({ to, balancer }) => [`${SITE_PREFIX}${to}`, balancer.url]);
    const config = { ...monitoring.config, ...Object.fromEntries(urls) };
    return { ...this.#mirrored, monitoring: { ...monitoring, config } };
  }
}
