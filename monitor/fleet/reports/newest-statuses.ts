import { type CacheName, cacheName } from '../../../common/ids.ts';
import { isAhead } from '../../../common/snapshot/cr-config.ts';
import { isMassLoss } from '../../../common/snapshot/guards/shrink-guard.ts';
import { type CacheServer, parseServerStatus, type Snapshot } from '../../../common/snapshot/monitoring.ts';
import { withOtherStatuses } from '../../peers/other-statuses.ts';
import type { Report, ReportRequest, SnapshotStatuses } from './report-format.ts';

type Servers = Snapshot['monitoring']['caches'];

type Dates = Pick<ReportRequest, 'snapshotDate' | 'heldBackDate'>;
type News = Pick<Report, 'snapshot' | 'heldBack'>;

/**
 * Gives the caches of this monitor's snapshot their statuses from the newest snapshot that any monitor has. A CDN
 * file takes no part, because its time does not show which copy is newer.
 */
export class NewestStatuses {
  #own: { readonly date: number; readonly servers: Servers } = { date: 0, servers: new Map() };
  #newer: SnapshotStatuses | null = null;
  #newerGroup = '';
  #isFile = false;
  /** The newest snapshot that any monitor holds back. It counts on top of the others, while it is newer. */
  #heldBack: SnapshotStatuses = { date: 0, statuses: [] };
  /** The statuses that differ from those in the own snapshot. */
  #changes = new Map<CacheName, string>();

  /** The date of the statuses in force, in seconds since 1970. */
  get date(): number {
    return this.#newer?.date ?? this.#own.date;
  }

  /** The dates for a request to another monitor. */
  get dates(): Dates {
    return {
      snapshotDate: this.#isFile ? Number.MAX_SAFE_INTEGER : this.date,
      heldBackDate: this.#heldBack.date,
    };
  }

  /** The newer snapshot whose statuses are in force and the group that reported it, or null if there is none. */
  get origin(): { readonly dateMs: number; readonly group: string } | null {
    return this.#newer && { dateMs: this.#newer.date * 1000, group: this.#newerGroup };
  }

  /** The number of caches whose status comes from another monitor. */
  get size(): number {
    return this.#changes.size;
  }

  /** Takes this monitor's latest snapshot, and returns it with the newest statuses. */
  apply(snapshot: Snapshot): Snapshot {
    const { crConfig, monitoring, heldBack } = snapshot;
    this.#own = { date: crConfig.stats.date ?? 0, servers: monitoring.caches };
    this.#isFile = monitoring.isFromFile === true;
    if (this.#isFile || this.#own.date >= this.date) this.#newer = null;
    if (this.#isFile) return snapshot;
    if (heldBack !== undefined && heldBack.date >= this.#heldBack.date)
      this.#heldBack = statusesOf(
        heldBack.date,
        heldBack.caches.flatMap((name) => monitoring.caches.get(name) ?? []),
      );
    this.#updateChanges();
    return withOtherStatuses(snapshot, this.#changes);
  }

  /** Takes another monitor's statuses if they are newer. Returns true if the snapshot must be applied again. */
  offer({ snapshot, heldBack }: News, wallMs: number, group = ''): boolean {
    if (this.#isFile) return false;
    const before = this.#changes;
    if (snapshot !== undefined && isNewer(snapshot.date, this.date, wallMs)) {
      this.#newer = snapshot;
      this.#newerGroup = group;
      this.#updateChanges();
    }
    if (heldBack !== undefined && isNewer(heldBack.date, this.#heldBack.date, wallMs)) {
      this.#heldBack = heldBack;
      this.#updateChanges();
    }
    if (before === this.#changes) return false;
    return (
      before.size !== this.#changes.size || [...before].some(([name, was]) => this.#changes.get(name) !== was)
    );
  }

  /** Returns the statuses in force that another monitor lacks. */
  newsFor({ snapshotDate, heldBackDate = Number.POSITIVE_INFINITY }: Dates, wallMs: number): News {
    if (this.#isFile) return {};
    const knownDate = Math.max(snapshotDate, heldBackDate, this.date);
    return {
      ...(isNewer(this.date, snapshotDate, wallMs) && {
        snapshot: this.#newer ?? statusesOf(this.date, this.#own.servers.values()),
      }),
      ...(isNewer(this.#heldBack.date, knownDate, wallMs) && { heldBack: this.#heldBack }),
    };
  }

  #updateChanges(): void {
    const { servers } = this.#own;
    this.#changes = changesOf(servers, this.#newer);
    for (const [status, names] of this.#heldBack.date > this.date ? this.#heldBack.statuses : []) {
      for (const name of names.map(cacheName)) {
        if ((servers.get(name)?.status ?? status) === status) this.#changes.delete(name);
        else this.#changes.set(name, status);
      }
    }
  }
}

const isNewer = (date: number, than: number, wallMs: number): boolean =>
  date > than && !isAhead(date, wallMs);

function statusesOf(date: number, servers: Iterable<CacheServer>): SnapshotStatuses {
  const groups = Map.groupBy(servers, ({ status }) => status);
  return { date, statuses: [...groups].map(([status, some]) => [status, some.map(({ name }) => name)]) };
}

/**
 * Snapshots omit OFFLINE caches. If many are missing, or they may only have new names, they keep their status until
 * this monitor has the caches of that snapshot.
 */
function changesOf(servers: Servers, newer: SnapshotStatuses | null): Map<CacheName, string> {
  const changes = new Map<CacheName, string>();
  if (newer === null) return changes;
  const statuses = new Map(
    newer.statuses.flatMap(([status, names]) => names.map((name) => [cacheName(name), status])),
  );
  const inUse = [...servers.values()].filter(({ status }) => parseServerStatus(status) !== 'OFFLINE');
  const statusOf = (name: CacheName): string => statuses.get(name) ?? 'OFFLINE';
  const lost = inUse.filter(({ name }) => parseServerStatus(statusOf(name)) === 'OFFLINE').length;
  const keepsLost = isMassLoss(lost, inUse.length) || [...statuses.keys()].some((name) => !servers.has(name));
  for (const { name, status } of servers.values()) {
    const isLost = parseServerStatus(statusOf(name)) === 'OFFLINE';
    if (statusOf(name) !== status && !(isLost && keepsLost)) changes.set(name, statusOf(name));
  }
  return changes;
}
