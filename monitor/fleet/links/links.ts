import { isDeepStrictEqual } from 'node:util';
import type { AssignedGroup } from '../../../common/assignment/document.ts';
import type { GroupName, MonitorName } from '../../../common/ids.ts';
import { LastingMinimum } from '../../../common/lasting-minimum.ts';
import { stableHash } from '../../../common/strings.ts';
import { monotonicNow } from '../../../common/time.ts';
import { OBSERVATIONS_ROUTE } from '../../api/paths.ts';
import type { SitePem } from './certificate.ts';
import { MemberRotation } from './member-rotation.ts';
import { MissingRoutes } from './missing-routes.ts';
import { MonitorClient } from './monitor-client.ts';
import { monitorUrl } from './peer-targets.ts';

export interface Member {
  readonly name: MonitorName;
  /** Its base URL, without a trailing slash. */
  readonly url: string;
}

/** The way to another group or site, or to one other member of this monitor's group. */
export class Link {
  /** Unique among the links. */
  readonly name: string;
  readonly group: GroupName;
  readonly kind: 'member' | 'group' | 'site';
  readonly members: readonly Member[];
  /** The polls for verdicts turn it, and so find out for all other requests who responds. */
  readonly rotation: MemberRotation;
  /** A large report takes long to write, so this has the times of all requests. */
  readonly distance = new LastingMinimum();

  /** @param seed makes monitors start with different members */
  constructor(group: GroupName, kind: Link['kind'], members: readonly Member[], seed: string) {
    this.name = kind === 'member' ? `member ${members[0]?.name}` : group;
    this.group = group;
    this.kind = kind;
    this.members = members;
    this.rotation = new MemberRotation(
      members.map(({ name }) => name),
      stableHash(`${seed} groups ${group}`),
    );
  }

  /** All members: first the one that has responded last, and the failing ones at the end. */
  get inTurn(): readonly Member[] {
    return this.rotation.inTurn.flatMap((name) => this.members.filter((one) => one.name === name));
  }

  /** Those of `inTurn` that have responded to their last poll, or have had none yet. */
  get answering(): readonly Member[] {
    return this.inTurn.filter(({ name }) => this.rotation.isAnswering(name));
  }
}

export interface LinksOptions {
  readonly self: MonitorName;
  readonly userAgent: string;
  /** Returns this site's current certificate; absent without the key `site`. */
  readonly sitePem?: (() => SitePem) | undefined;
  /** A monotonic clock; for tests. */
  readonly now?: () => number;
}

/** What all requests to other monitors share: the client, the choice of a member, and the routes that each one lacks. */
export class Links {
  readonly client: MonitorClient;
  readonly missing: MissingRoutes;
  readonly #self: MonitorName;
  #all: readonly Link[] = [];

  constructor({ self, userAgent, sitePem, now = monotonicNow }: LinksOptions) {
    this.#self = self;
    this.missing = new MissingRoutes(now);
    this.client = new MonitorClient(userAgent, sitePem, this.missing, (url, ms) => this.distanceTo(url, ms));
  }

  /** Links to these groups from now on. A link stays the same object while its members are the same. */
  apply(groups: readonly AssignedGroup[], own?: GroupName): void {
    const self = this.#self;
    const links = groups.flatMap(({ name: group, members, isSite }) => {
      const reachable = members.flatMap(({ name, host, port }) => {
        const url = isSite ? name.replace(/\/$/, '') : monitorUrl(host, port);
        return url === null || (group === own && name === self) ? [] : { name, url };
      });
      if (group === own) return reachable.map((member) => new Link(group, 'member', [member], self));
      return reachable.length === 0 ? [] : new Link(group, isSite ? 'site' : 'group', reachable, self);
    });
    const known = new Map(this.#all.map((link) => [link.name, link]));
    this.#all = links.map((link) => {
      const old = known.get(link.name);
      return old?.group === link.group && isDeepStrictEqual(old.members, link.members) ? old : link;
    });
  }

  get all(): readonly Link[] {
    return this.#all;
  }

  /** Returns the base URL of another monitor, or null if it is not in the CDN. */
  urlOf(monitor: MonitorName): string | null {
    for (const { members } of this.#all)
      for (const { name, url } of members) if (name === monitor) return url;
    return null;
  }

  /** Notes the time until a monitor's response. Returns the least such time of its link. */
  distanceTo(url: string, durationMs: number): number {
    const link = this.#all.find(({ members }) => members.some((one) => url.startsWith(`${one.url}/`)));
    link?.distance.add(monotonicNow(), durationMs);
    return link?.distance.value ?? durationMs;
  }

  /** Returns true unless a monitor is known to have only verdicts. */
  sendsReports(monitor: MonitorName): boolean {
    return !this.missing.has(this.urlOf(monitor) ?? '', OBSERVATIONS_ROUTE);
  }

  /** Returns true if a monitor has responded to its last poll, or has had none yet. */
  isAnswering(monitor: MonitorName): boolean {
    return this.#all.some(({ rotation }) => rotation.isAnswering(monitor));
  }
}
