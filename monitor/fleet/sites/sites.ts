import type { AssignedGroup, Failover } from '../../../common/assignment/document.ts';
import type { Log } from '../../../common/log.ts';
import { hostsOfSite } from '../../../common/sites/listed-sites.ts';
import { siteOfGroup } from '../../../common/sites/site-names.ts';
import type { OtherSite, SiteStatus } from '../../../common/sites/site-status.ts';
import { monotonicNow } from '../../../common/time.ts';
import type { GroupsView } from '../../peers/groups-view.ts';
import type { Takeovers } from '../ownership/takeovers.ts';
import type { GroupPeering } from '../peering/group-peering.ts';
import { type OtherSites, OWN_SITE } from '../reports/other-sites.ts';
import type { CertificateFiles } from './certificate-files.ts';
import { siteLogLines } from './site-log.ts';
import type { SitePlan } from './site-plan.ts';

export interface SitesOptions {
  readonly siteFiles: Pick<CertificateFiles, 'current'>;
  readonly groups: GroupPeering;
  readonly news: OtherSites;
  readonly takeovers: Takeovers;
  readonly log: Log;
}

/** Shows the state of the other sites, and the takeovers between them. See docs/concepts/sites.md. */
export class Sites {
  readonly #options: SitesOptions;
  #plan: SitePlan | null = null;
  #logged: SiteStatus | null = null;

  constructor(options: SitesOptions) {
    this.#options = options;
  }

  apply(plan: SitePlan): void {
    this.#plan = plan;
  }

  /** Returns null until there is a plan. `nowMs` is in ms since the epoch. */
  status(nowMs: number): SiteStatus | null {
    if (this.#plan === null) return null;
    const { split, document } = this.#plan;
    return {
      name: split.own,
      listed: split.isListed,
      split: split.hash,
      certificate: this.#options.siteFiles.current.status(nowMs, hostsOfSite(split.sites, split.own)),
      takenOver: this.#failovers.flatMap(({ cachegroup, standIn }) =>
        standIn === OWN_SITE ? cachegroup : [],
      ),
      others: document.groups.filter(({ isSite }) => isSite).map((group) => this.#statusOf(group)),
    };
  }

  /** Adds the status, and the takeovers as failovers. */
  addTo(view: GroupsView, nowMs: number): GroupsView {
    const site = this.status(nowMs);
    if (site === null) return view;
    return {
      ...view,
      failovers: [
        ...view.failovers,
        ...this.#failovers.map((one) => (one.standIn === OWN_SITE ? { ...one, standIn: site.name } : one)),
      ],
      site,
    };
  }

  /** The cachegroups of other sites that a third site or this one has taken over. */
  get #failovers(): readonly Failover[] {
    const { takeovers, news } = this.#options;
    return [...takeovers.current].flatMap(([cachegroup, { standIn }]) => {
      const [home = OWN_SITE] = this.#plan?.takeover.placements.get(cachegroup)?.homes ?? [];
      return home === OWN_SITE ? [] : { cachegroup, home, standIn: news.has(standIn) ? standIn : OWN_SITE };
    });
  }

  logChanges(nowMs: number): void {
    const status = this.status(nowMs);
    if (status === null) return;
    for (const [level, text] of siteLogLines(this.#logged, status)) this.#options.log[level](text);
    this.#logged = status;
  }

  #statusOf({ name: group, members }: AssignedGroup): OtherSite {
    const { groups, news } = this.#options;
    const urls = members.map(({ name }) => name);
    const known = { name: siteOfGroup(group), urls, silent: this.#options.takeovers.silent.has(group) };
    const { isAvailable = false, lastMs = null } = groups.states.get(group) ?? {};
    if (isAvailable)
      return {
        ...known,
        state: 'reachable',
        error: null,
        split: news.splitOf(group, monotonicNow())?.hash ?? null,
      };
    // After a change of its URLs, the last failure is that of an old one.
    const isAsked = lastMs !== null && urls.some((url) => groups.member(url).contact !== undefined);
    if (!isAsked) return { ...known, state: 'unknown', error: null, split: null };
    const failures = urls.flatMap((url) => groups.member(url).failure ?? []);
    const { failure, isCertificate } = failures.find((one) => one.isCertificate) ?? failures[0] ?? {};
    const error = failure?.text ?? 'its last answer is too old';
    return { ...known, state: isCertificate ? 'certificate' : 'unreachable', error, split: null };
  }
}
