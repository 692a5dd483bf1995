import { isDeepStrictEqual } from 'node:util';
import type { AssignedGroup } from '../../../common/assignment/document.ts';
import { type GroupName, groupName, type MonitorName } from '../../../common/ids.ts';
import { stableHash } from '../../../common/strings.ts';
import { monotonicNow } from '../../../common/time.ts';
import { OBSERVATIONS_ROUTE } from '../../api/paths.ts';
import type { MonitorLogs } from '../../log/logs.ts';
import type { SitePem } from './certificate.ts';
import { type FailuresOf, MemberRotation } from './member-rotation.ts';
import { MissingRoutes } from './missing-routes.ts';
import { MonitorClient } from './monitor-client.ts';
import { OtherCdns } from './other-cdns.ts';
import { monitorUrl, type PeerTarget } from './peer-targets.ts';

export interface Member {
  readonly name: MonitorName;
  /** Its base URL, without a trailing slash. */
  readonly url: string;
}

/** The way to another group or site, to one other member of this monitor's group, or to a peer in legacy mode. */
export class Link {
  /** Unique among the links. */
  readonly name: string;
  /** For a peer, it is the peer's name. */
  readonly group: GroupName;
  readonly kind: 'peer' | 'member' | 'group' | 'site';
  readonly members: readonly Member[];
  /** The polls for verdicts turn it. */
  readonly rotation: MemberRotation;
  /** The groups whose news the last request for a report has asked it to pass on. */
  relay: readonly GroupName[] = [];

  constructor(
    group: GroupName,
    kind: Link['kind'],
    members: readonly Member[],
    { self, failuresOf = () => 0 }: LinksOptions,
  ) {
    this.name = kind === 'member' ? `member ${members[0]?.name}` : group;
    this.group = group;
    this.kind = kind;
    this.members = members;
    this.rotation = new MemberRotation(
      members.map(({ name }) => name),
      // Monitors start with different members.
      stableHash(`${self} groups ${group}`),
      failuresOf,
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
  readonly logs?: MonitorLogs;
  /** This site's certificate; null without the key `site`. */
  readonly siteFiles?: { readonly current: { readonly pem: SitePem } } | null;
  /** Absent in legacy mode, where each link has one member. */
  readonly failuresOf?: FailuresOf;
  /** Gets the time until each response of another group. */
  readonly onTimed?: (group: GroupName, durationMs: number) => void;
  /** A monotonic clock; for tests. */
  readonly now?: () => number;
}

/** What all requests to other monitors share: the client, the choice of a member, and the routes that each one lacks. */
export class Links {
  readonly client: MonitorClient;
  readonly missing: MissingRoutes;
  readonly cdns: OtherCdns;
  readonly #options: LinksOptions;
  #all: readonly Link[] = [];

  constructor(options: LinksOptions) {
    const { userAgent, siteFiles, onTimed, now = monotonicNow } = options;
    const sitePem = siteFiles ? () => siteFiles.current.pem : undefined;
    this.#options = options;
    this.cdns = new OtherCdns(options.logs?.for('config'));
    this.missing = new MissingRoutes(now);
    this.client = new MonitorClient(userAgent, sitePem, this.missing, (url, durationMs) => {
      const link = this.#all.find(({ members }) => members.some((one) => url.startsWith(`${one.url}/`)));
      if (link !== undefined) onTimed?.(link.group, durationMs);
    });
  }

  /** Links to these groups from now on. A link stays the same object while its members are the same. */
  apply(groups: readonly AssignedGroup[], own?: GroupName): void {
    const options = this.#options;
    const links = groups.flatMap(({ name: group, members, isSite }) => {
      const reachable = members.flatMap(({ name, host, port }) => {
        const url = isSite ? name.replace(/\/$/, '') : monitorUrl(host, port);
        return url === null || (group === own && name === options.self) ? [] : { name, url };
      });
      if (group === own) return reachable.map((member) => new Link(group, 'member', [member], options));
      return reachable.length === 0 ? [] : new Link(group, isSite ? 'site' : 'group', reachable, options);
    });
    this.#replace(links);
  }

  /** The same for the peers of legacy mode. */
  applyPeers(peers: readonly PeerTarget[]): void {
    this.#replace(
      peers.map(({ peer, url }) => new Link(groupName(peer), 'peer', [{ name: peer, url }], this.#options)),
    );
  }

  stop(): Promise<void> {
    return this.client.close();
  }

  #replace(links: readonly Link[]): void {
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

  /** Returns true unless a monitor is known to have only verdicts. */
  sendsReports(monitor: MonitorName): boolean {
    return !this.missing.has(this.urlOf(monitor) ?? '', OBSERVATIONS_ROUTE);
  }
}
