import { type GroupName, groupName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import { groupOfSite, siteOfGroup } from '../../../common/sites/site-names.ts';
import type { KnownToOthers } from '../verdicts/knowledge.ts';
import { nameOutside, type SitesConfig } from '../verdicts/places.ts';
import type { Observer } from '../verdicts/roster-rows.ts';
import { siteNewsMs } from '../verdicts/timing.ts';
import type { MonitorRow, Report, ReportRequest } from './report-format.ts';

/** How another site splits the CDN. */
export interface SiteSplit {
  readonly hash: string;
  /** The cachegroups that it takes for its own, or null if it agrees with this monitor. */
  readonly share: ReadonlySet<string> | null;
}

/** Stands for this monitor's site, whose own name may also be that of a group. */
export const OWN_SITE = groupName('');

/**
 * Translates requests and reports at the border of a site. Two clusters may use the same names for groups and
 * pods, so outside its site a monitor has the site as its group, and `GROUP/NAME` as its name. Without
 * sites, it passes everything on unchanged.
 */
export class OtherSites {
  readonly #known: Pick<KnownToOthers, 'config'>;
  readonly #splits = new Map<GroupName, SiteSplit & { readonly heardMs: number }>();

  constructor(known: Pick<KnownToOthers, 'config'>) {
    this.#known = known;
  }

  get #config(): SitesConfig {
    return this.#known.config.sites;
  }

  has(group: string): boolean {
    return this.#config.others.has(groupName(group));
  }

  /** Returns how a site splits the CDN, or null if it has not responded to this monitor lately. */
  splitOf(group: GroupName, nowMs: number): SiteSplit | null {
    const split = this.#splits.get(group);
    if (split === undefined || nowMs - split.heardMs > siteNewsMs(this.#known.config)) return null;
    return split.hash === this.#config.hash ? { hash: split.hash, share: null } : split;
  }

  /** Returns the other groups whose observations go into a whole report. Another site gets all of this site's. */
  groupsFor({ relay, site }: ReportRequest): readonly string[] {
    return site === undefined ? relay : [...relay, ...this.#config.localGroups];
  }

  /** @param cursorOf the monitor that the request's cursor is from */
  requestOut(group: GroupName, request: ReportRequest, cursorOf: string): ReportRequest {
    if (!this.has(group)) return request;
    const { own, hash } = this.#config;
    const relay = request.relay.filter((one) => this.has(one)).map(siteOfGroup);
    const monitor = nameOutside({ group: request.group, name: request.monitor });
    return { ...request, group: own, monitor, relay, site: { split: hash, cursorOf } };
  }

  /** Behind a load balancer, the previous answer may have come from another monitor, with another clock. */
  requestIn(request: ReportRequest, self: Observer): ReportRequest {
    const { localGroups } = this.#config;
    if (request.site === undefined) return request;
    return {
      ...request,
      group: groupOfSite(request.group, localGroups),
      relay: request.relay.map((site) => groupOfSite(site, localGroups)),
      cursor: request.site.cursorOf === nameOutside(self) ? request.cursor : 0,
    };
  }

  reportOut(report: Report, request: ReportRequest, self: Observer): Report {
    const { own, hash, share } = this.#config;
    if (request.site === undefined) return report;
    const monitors = report.monitors.map(
      ([group, name, ...rest]): MonitorRow =>
        name.includes('/')
          ? [siteOfGroup(group), name, ...rest]
          : [own, nameOutside({ group, name }), ...rest],
    );
    const site = { name: own, split: hash, monitor: nameOutside(self) };
    // The groups of this site mean nothing to another.
    const outside = (one: string) => (one === OWN_SITE ? own : this.has(one) ? siteOfGroup(one) : []);
    return {
      ...withUnreached(report, outside),
      monitors,
      ...(report.uplink && { uplink: { name: report.uplink.name } }),
      site: request.site.split === hash ? site : { ...site, share },
    };
  }

  /** Notes how another site splits the CDN, and returns its report with the names of this one. */
  receive(group: GroupName, report: Report, sentMs: number): Report {
    const { own, localGroups } = this.#config;
    if (!this.has(group)) return report;
    keepOnly(this.#splits, this.#config.others);
    const { split: hash = '', share } = report.site ?? {};
    this.#splits.set(group, { hash, share: share === undefined ? null : new Set(share), heardMs: sentMs });
    const monitors = report.monitors.map(([site, name, ...rest]): MonitorRow => {
      if (site !== own) return [groupOfSite(site, localGroups), name, ...rest];
      const slash = name.lastIndexOf('/');
      return [name.slice(0, slash), name.slice(slash + 1), ...rest];
    });
    const inside = (site: string) => (site === own ? OWN_SITE : groupOfSite(site, localGroups));
    return { ...withUnreached(report, inside), monitors };
  }
}

function withUnreached(report: Report, rename: (group: string) => string | readonly string[]): Report {
  const unreached = report.unreached?.map((groups) => groups?.flatMap(rename) ?? null);
  return unreached === undefined ? report : { ...report, unreached };
}
