import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { cachegroupName, monitorName } from '../../common/ids.ts';
import { SITE_PREFIX } from '../../common/snapshot/parameters.ts';
import { MonitorProcess, writeMonitorFiles } from '../../sim/monitor-process.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { SiteBalancer } from '../../sim/sites/balancer.ts';
import { type SiteCertificate, writeSiteCertificate } from '../../sim/sites/certificates.ts';
import { SimulatedTrafficOps } from '../../sim/traffic-ops.ts';
import { ControlPlane } from './control-plane.ts';
import { OperatorGround } from './operator-ground.ts';
import { ProgramPods } from './program-pods.ts';

/** Each site has its own loopback addresses, so that all monitors can use the ports of a pod. */
const NETWORKS = { london: '127.78.1', 'new-york': '127.78.2', tokyo: '127.78.3' } as const;
export type SiteName = keyof typeof NETWORKS;
export const SITES = Object.keys(NETWORKS) as readonly SiteName[];

export const HTTP_PORT = 8080;
const SITE_PORT = 8443;
const ROUND_TRIP_MS = 150;
const MAIN = path.join(import.meta.dirname, '../../monitor/main.ts');

/** The monitors of tokyo, which are plain servers. */
const SERVERS = [1, 2].map((number) => ({
  name: monitorName(`tm-tokyo-${number}`),
  fqdn: `${NETWORKS.tokyo}.${number}`,
  ip: `${NETWORKS.tokyo}.${number}`,
  port: HTTP_PORT,
  cachegroup: cachegroupName('tokyo'),
  status: 'ONLINE',
}));

/**
 * One CDN and its sites. On loopback a balancer cannot tell its clients apart, so each site has its own balancer to
 * each site, and its own copy of Traffic Ops that lists them.
 */
export class SiteGround {
  readonly cdn: SimulatedCdn;
  /** The addresses of the monitors that have been started. */
  readonly hosts = new Map<SiteName, readonly string[]>();
  readonly #folder = fs.mkdtempSync(path.join(os.tmpdir(), 'site-ground-'));
  readonly #links: { readonly from: SiteName; readonly to: SiteName; readonly balancer: SiteBalancer }[] = [];
  readonly #trafficOps = new Map<SiteName, SimulatedTrafficOps>();
  readonly #clusters = new Map<SiteName, { readonly ground: OperatorGround; readonly pods: ProgramPods }>();
  readonly #planes: ControlPlane[] = [];
  readonly #servers: MonitorProcess[] = [];

  private constructor(cdn: SimulatedCdn) {
    this.cdn = cdn;
  }

  static async open(): Promise<SiteGround> {
    const cdn = await SimulatedCdn.start({
      world: {
        edges: 24,
        cachegroups: 12,
        monitors: SERVERS,
        intervals: { health: 1000, peers: 1000, trafficOps: 500 },
        // On a busy host, simulated caches must neither time out nor exceed a threshold on queryTime.
        profile: { connectionTimeoutMs: 10_000, thresholds: { loadavg: '25.0' } },
      },
    });
    const ground = new SiteGround(cdn);
    for (const from of SITES) {
      ground.#trafficOps.set(from, await SimulatedTrafficOps.start(cdn.world));
      for (const to of SITES) {
        const backends = () => (ground.hosts.get(to) ?? []).map((host) => ({ host, port: SITE_PORT }));
        const balancer = await SiteBalancer.start({ backends, roundTripMs: ROUND_TRIP_MS });
        ground.#links.push({ from, to, balancer });
      }
    }
    return ground;
  }

  /** Takes a snapshot that lists these sites. Only the sites in `seenBy` get it. */
  list(listed: readonly SiteName[], seenBy: readonly SiteName[] = SITES): void {
    const { world } = this.cdn;
    for (const site of seenBy) {
      const urls = this.#links
        .filter(({ from, to }) => from === site && listed.includes(to))
        .map(({ to, balancer }) => [`${SITE_PREFIX}${to}`, balancer.url]);
      const config = { ...world.monitoring.config, ...Object.fromEntries(urls) };
      this.#trafficOpsOf(site).replace({ ...world, monitoring: { ...world.monitoring, config } });
    }
  }

  /** Cuts or restores all links between a site and the others, in both directions. */
  setCut(site: SiteName, isCut: boolean): void {
    for (const { from, to, balancer } of this.#links)
      if (from === site || to === site) balancer.isCut = isCut;
  }

  /** Writes a site's certificate files, and returns the keys of `traffic_monitor.cfg` for them. */
  setCertificate(site: SiteName, certificate: SiteCertificate) {
    return writeSiteCertificate(path.join(this.#folder, site, 'tls'), certificate);
  }

  /** Starts an API server, an operator and its monitors. @param groups the replicas of each group */
  async startCluster(
    site: SiteName,
    certificate: SiteCertificate,
    groups: Readonly<Record<string, number>>,
  ): Promise<void> {
    const plane = await ControlPlane.start();
    this.#planes.push(plane);
    const trafficOps = this.#trafficOpsOf(site);
    const ground = await OperatorGround.openFor(plane, { trafficOps, world: this.cdn.world });
    const files = this.setCertificate(site, certificate);
    const pods = new ProgramPods(
      {
        plane,
        namespace: ground.namespace,
        trafficOps,
        network: NETWORKS[site],
        settingsOf: ({ address }) => ({ ...files, site_listener: `${address}:${SITE_PORT}` }),
      },
      path.join(this.#folder, site),
    );
    this.#clusters.set(site, { ground, pods });
    await ground.startOperator('operator-0', undefined, { site });
    for (const [name, replicas] of Object.entries(groups))
      await ground.applyGroup(name, { replicas, location: site, strategy: 'nearest' });
    await pods.startAll(Object.values(groups).reduce((sum, replicas) => sum + replicas));
    this.hosts.set(
      site,
      pods.all.map(({ address }) => address),
    );
  }

  async startServers(certificate: SiteCertificate): Promise<void> {
    const keys = { ...this.setCertificate('tokyo', certificate), site: 'tokyo', distributed_polling: true };
    for (const server of SERVERS) {
      const folder = path.join(this.#folder, server.name);
      const settings = { ...keys, stat_polling: false, site_listener: `${server.ip}:${SITE_PORT}` };
      const files = await writeMonitorFiles(folder, this.#trafficOpsOf('tokyo'), server, settings);
      this.#servers.push(new MonitorProcess(MAIN, files));
    }
    this.hosts.set(
      'tokyo',
      SERVERS.map(({ ip }) => ip),
    );
  }

  async stopServers(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.stop()));
  }

  cluster(site: SiteName): { readonly ground: OperatorGround; readonly pods: ProgramPods } {
    return this.#clusters.get(site) ?? assert.fail(`${site} is not a running cluster`);
  }

  printLogs(): void {
    for (const [site, { ground, pods }] of this.#clusters) {
      console.log(`--- the monitors of ${site}:\n${pods.lastOutput}`);
      ground.printLogs();
    }
    for (const { lastOutput } of this.#servers) console.log(`--- a monitor of tokyo:\n${lastOutput}`);
  }

  async close(): Promise<void> {
    const clusters = [...this.#clusters.values()];
    await Promise.all([this.stopServers(), ...clusters.map(({ pods }) => pods.stop())]);
    await Promise.all(clusters.map(({ ground }) => ground.close()));
    await Promise.all(this.#planes.map((plane) => plane.stop()));
    const servers = [...this.#links.map(({ balancer }) => balancer), ...this.#trafficOps.values(), this.cdn];
    await Promise.all(servers.map((server) => server.close()));
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }

  #trafficOpsOf(site: SiteName): SimulatedTrafficOps {
    return this.#trafficOps.get(site) ?? assert.fail(site);
  }
}
