import { type CachegroupName, type GroupName, groupName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import { groupOfSite, siteOfGroup } from '../links/site-names.ts';
import { hasAnswerSince, type Place } from '../verdicts/deputies.ts';
import { NEVER, type Observer } from '../verdicts/observation.ts';
import { type Observers, pathKey } from '../verdicts/observers.ts';
import type { OwnNetwork } from '../verdicts/own-network.ts';
import type { MonitorRow, Report, ReportRequest } from './report-format.ts';

/** What verdicts need to know of the sites. */
export interface SitesConfig {
  readonly own: GroupName;
  /** The hash of the split, and this site's cachegroups in it. */
  readonly hash: string;
  readonly share: readonly CachegroupName[];
  readonly localGroups: readonly GroupName[];
  /** The cachegroups of each other site, keyed by `groupOfSite`. */
  readonly others: ReadonlyMap<GroupName, readonly CachegroupName[]>;
}

/** How another site splits the CDN. */
export interface SiteSplit {
  readonly hash: string;
  /** The cachegroups that it takes for its own, or null if it agrees with this monitor. */
  readonly share: ReadonlySet<string> | null;
}

/** Stands for this monitor's site, whose own name may also be that of a group. */
export const OWN_SITE = groupName('');

/** News of a site counts for this many peer intervals, which allows for a third site in between. */
const FRESH_INTERVALS = 5;

const FAMILIES = ['ipv4', 'ipv6'] as const;

/**
 * Translates requests and reports at the border of a site. Two clusters may use the same names for groups and
 * pods, so outside its site a monitor has the site as its group, and `GROUP/NAME` as its name. Without a
 * config, it passes everything on unchanged.
 */
export class OtherSites {
  #config: SitesConfig = { own: groupName(''), hash: '', share: [], localGroups: [], others: new Map() };
  readonly #splits = new Map<GroupName, SiteSplit & { readonly heardMs: number }>();
  readonly #everHeard = new Set<GroupName>();
  readonly #observers: Observers;
  readonly #network: OwnNetwork;
  #freshMs = 0;

  constructor(observers: Observers, network: OwnNetwork) {
    this.#observers = observers;
    this.#network = network;
  }

  apply(config: SitesConfig, peerIntervalMs: number): void {
    this.#config = config;
    this.#freshMs = FRESH_INTERVALS * peerIntervalMs;
    keepOnly(this.#splits, config.others);
  }

  has(group: string): boolean {
    return this.#config.others.has(groupName(group));
  }

  placeOf({ group, name }: Observer): Place {
    const { own, others } = this.#config;
    if (others.size === 0) return { area: group, group, name };
    const [area, fullName] = name.includes('/')
      ? [siteOfGroup(group), name]
      : [own, nameOutside({ group, name })];
    return { area, group: `${area}/${fullName.slice(0, fullName.lastIndexOf('/'))}`, name: fullName };
  }

  /** Returns how a site splits the CDN, or null if it has not responded to this monitor lately. */
  splitOf(group: GroupName, nowMs: number): SiteSplit | null {
    const split = this.#splits.get(group);
    if (split === undefined || nowMs - split.heardMs > this.#freshMs) return null;
    return split.hash === this.#config.hash ? { hash: split.hash, share: null } : split;
  }

  /**
   * Tells `OwnNetwork` which sites should be heard. One that has never been is not running yet, unless this
   * monitor cannot reach its caches either: then this site may be the one that is cut off.
   */
  tick(self: Observer): void {
    for (const { group } of this.#observers.heardSince(0)) if (this.has(group)) this.#everHeard.add(group);
    const reaches = (one: CachegroupName): boolean =>
      FAMILIES.some((family) => hasAnswerSince(self, pathKey(family, one), NEVER));
    const expected = [...this.#config.others].filter(
      ([group, share]) => this.#everHeard.has(group) || (share.length > 0 && !share.some(reaches)),
    );
    this.#network.sites = new Set(expected.map(([group]) => group));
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

  reportOut(report: Report, request: ReportRequest, self: Observer, nowMs: number): Report {
    const { own, hash, share, others } = this.#config;
    if (request.site === undefined) {
      const ages = [...others.keys()].map(
        (one) => [one, Math.round(nowMs - this.#network.lastAskedMs(one))] as const,
      );
      return ages.length === 0
        ? report
        : { ...report, askedBy: ages.filter(([, ms]) => Number.isFinite(ms)) };
    }
    const monitors = report.monitors.map(
      ([group, name, ...rest]): MonitorRow =>
        name.includes('/')
          ? [siteOfGroup(group), name, ...rest]
          : [own, nameOutside({ group, name }), ...rest],
    );
    const site = { name: own, split: hash, monitor: nameOutside(self) };
    return { ...report, monitors, site: request.site.split === hash ? site : { ...site, share } };
  }

  /** @param sentMs the start of the request */
  reportIn(group: GroupName, report: Report, sentMs: number): Report {
    const { own, localGroups } = this.#config;
    if (!this.has(group)) {
      for (const [site, ageMs] of report.askedBy ?? [])
        if (this.has(site)) this.#network.groupAsked(groupName(site), sentMs - ageMs);
      return report;
    }
    const { split: hash = '', share } = report.site ?? {};
    this.#splits.set(group, { hash, share: share === undefined ? null : new Set(share), heardMs: sentMs });
    const monitors = report.monitors.map(([site, name, ...rest]): MonitorRow => {
      if (site !== own) return [groupOfSite(site, localGroups), name, ...rest];
      const slash = name.lastIndexOf('/');
      return [name.slice(0, slash), name.slice(slash + 1), ...rest];
    });
    return { ...report, monitors };
  }
}

const nameOutside = ({ group, name }: { readonly group: string; readonly name: string }): string =>
  `${group}/${name}`;
