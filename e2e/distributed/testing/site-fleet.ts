import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { cachegroupName, monitorName } from '../../../common/ids.ts';
import type { SiteStatus } from '../../../common/sites/site-status.ts';
import { until } from '../../../common/testing/waiting.ts';
import { type MonitorChild, MonitorFolder } from '../../../monitor/testing/monitor-child.ts';
import { freePort } from '../../../monitor/testing/servers.ts';
import type { SimulatedCdn } from '../../../sim/simulated-cdn.ts';
import { SiteBalancer } from '../../../sim/sites/balancer.ts';
import {
  SiteAuthority,
  type SiteCertificate,
  writeSiteCertificate,
} from '../../../sim/sites/certificates.ts';
import type { SimulatedTrafficOps } from '../../../sim/traffic-ops.ts';
import { downAt } from './down-at.ts';

export interface SiteMonitor {
  /** Unique in the fleet, unlike the monitor's own name. */
  readonly name: string;
  readonly site: string;
  readonly folder: MonitorFolder;
  readonly sitePort: number;
  child: MonitorChild | null;
}

/** A number of plain servers, or the cachegroups of each group. A group has one monitor, as in a small cluster. */
export type SiteLayout = number | Readonly<Record<string, readonly string[]>>;

export interface SiteView {
  readonly site: SiteStatus;
  readonly groups: readonly { readonly name: string; readonly site?: true }[];
  readonly failovers: readonly unknown[];
  readonly caches: Readonly<Record<string, { readonly cachegroup: string; readonly direct: boolean }>>;
}

/** Real monitors in several sites, each site behind a load balancer. */
export class SiteFleet {
  readonly authority = new SiteAuthority();
  readonly monitors: SiteMonitor[] = [];
  readonly balancers = new Map<string, SiteBalancer>();
  readonly #t: TestContext;
  readonly #cdn: SimulatedCdn;

  constructor(t: TestContext, cdn: SimulatedCdn) {
    this.#t = t;
    this.#cdn = cdn;
  }

  /** Writes the files of a site's monitors, without starting or listing them. */
  async add(site: string, layout: SiteLayout, monitorCfg: object = {}): Promise<void> {
    const cdn = this.#cdn;
    const isPlain = typeof layout === 'number';
    const names = isPlain ? Array.from({ length: layout }, (_, at) => `${site}-${at}`) : Object.keys(layout);
    const added: SiteMonitor[] = [];
    for (const name of names) {
      const [folder, sitePort] = [await MonitorFolder.create(this.#t, cdn), await freePort()];
      added.push({ name: `${site} ${name}`, site, folder, sitePort, child: null });
    }
    const members = added.map(({ folder }, at) => ({
      name: monitorName(isPlain ? `${names[at]}` : `tm-${names[at]}-0`),
      host: '127.0.0.1',
      port: folder.port,
    }));
    const groups = Object.entries(layout).map(([name, cachegroups], at) => ({
      name,
      cachegroups,
      members: [members[at]],
    }));
    const certificate = this.authority.issue(site);
    for (const [at, { folder, sitePort }] of added.entries()) {
      const file = join(folder.path, 'assignment.json');
      const document = {
        version: 1,
        revision: 1,
        cdn: cdn.world.cdn,
        group: names[at],
        redundancy: 'All',
        groups,
      };
      writeFileSync(file, JSON.stringify(document));
      folder.write({
        ops: { cdnName: cdn.world.cdn },
        monitor: {
          ...(isPlain ? { distributed_polling: true } : { assignment_file: file }),
          ...{
            site,
            site_listener: `127.0.0.1:${sitePort}`,
            ...writeSiteCertificate(folder.path, certificate),
          },
          ...{ short_hostname_override: members[at]?.name, log_location_warning: 'stdout', ...monitorCfg },
        },
      });
    }
    if (isPlain) {
      const common = { cachegroup: cachegroupName(site), status: 'ONLINE' };
      const records = members.map(({ name, host, port }) => ({
        ...common,
        name,
        fqdn: host,
        ip: host,
        port,
      }));
      await cdn.relay({ monitors: [...cdn.world.monitors, ...records] });
    }
    const backends = () => added.map(({ sitePort }) => ({ host: '127.0.0.1', port: sitePort }));
    const balancer = await SiteBalancer.start({ backends, roundTripMs: 150 });
    this.#t.after(() => balancer.close());
    this.balancers.set(site, balancer);
    this.monitors.push(...added);
  }

  /** Takes a snapshot that lists these sites, and has these other parameters. */
  list(
    sites: readonly string[],
    more: object = {},
    trafficOps: SimulatedTrafficOps = this.#cdn.trafficOps,
  ): void {
    const { monitoring } = this.#cdn.world;
    const listed = sites.map((site) => [`distributed_polling.site.${site}`, this.balancers.get(site)?.url]);
    const config = { ...monitoring.config, ...Object.fromEntries(listed), ...more };
    trafficOps.replace({ ...this.#cdn.world, monitoring: { ...monitoring, config } });
  }

  of(...sites: readonly string[]): readonly SiteMonitor[] {
    return this.monitors.filter(({ site }) => sites.includes(site));
  }

  get running(): readonly SiteMonitor[] {
    return this.monitors.filter(({ child }) => child?.running);
  }

  /** Starts monitors, and waits until they serve. */
  async start(monitors: readonly SiteMonitor[]): Promise<void> {
    const serve = (monitor: SiteMonitor): Promise<void> => {
      monitor.child = monitor.folder.start(this.#t);
      return monitor.folder.untilOpen(monitor.child);
    };
    await Promise.all(monitors.map(serve));
  }

  async kill(monitors: readonly SiteMonitor[]): Promise<void> {
    for (const { child } of monitors) child?.signal('SIGKILL');
    await Promise.all(monitors.map(({ child }) => child?.ended));
  }

  install(site: string, certificate: SiteCertificate): void {
    for (const { folder } of this.of(site)) writeSiteCertificate(folder.path, certificate);
  }

  /** Waits until the running sites poll exactly these cachegroups. Meanwhile no monitor may report a cache down. */
  async untilPolled(expected: Readonly<Record<string, string>>): Promise<void> {
    await this.untilEqual(expected, async () => {
      const polled: Record<string, string> = {};
      for (const [site, monitors] of Map.groupBy(this.running, ({ site }) => site)) {
        const caches = (await Promise.all(monitors.map(viewOf))).flatMap((view) =>
          Object.values(view.caches),
        );
        polled[site] = [...new Set(caches.flatMap((one) => (one.direct ? [one.cachegroup] : [])))]
          .sort()
          .join(' ');
      }
      return polled;
    });
  }

  /** Waits until `read` returns the expected value. Meanwhile no monitor may report a cache down. */
  async untilEqual(expected: unknown, read: () => Promise<unknown>): Promise<void> {
    let last: unknown;
    await until(JSON.stringify(expected), async () => {
      for (const monitor of this.running) assert.deepEqual(await downAt(monitor.folder), [], monitor.name);
      last = await read();
      return JSON.stringify(last) === JSON.stringify(expected);
    }).catch((error: Error) => assert.fail(`${error.message}; last: ${JSON.stringify(last)}`));
  }
}

export const viewOf = async ({ folder }: SiteMonitor): Promise<SiteView> =>
  JSON.parse((await folder.get('/api/monitor-groups')).text);
