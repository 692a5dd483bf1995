import { type CacheName, cacheName } from '../../../common/ids.ts';
import { isAhead } from '../../../common/traffic-ops/cr-config.ts';
import { parseServerStatus, type Snapshot } from '../../../common/traffic-ops/monitoring.ts';
import { isMassLoss } from '../../../common/traffic-ops/shrink-guard.ts';
import type { SnapshotStatuses } from './report-format.ts';

type Servers = Snapshot['monitoring']['caches'];

/** Gives the caches of this monitor's snapshot their statuses from the newest snapshot that any monitor has. */
export class NewestStatuses {
  #own: { readonly date: number; readonly servers: Servers } = { date: 0, servers: new Map() };
  #newer: SnapshotStatuses | null = null;
  #newerGroup = '';
  /** The statuses that differ from those in the own snapshot. */
  #changes = new Map<CacheName, string>();

  /** The date of the statuses in force, in seconds since 1970. */
  get date(): number {
    return this.#newer?.date ?? this.#own.date;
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
    const { crConfig, monitoring } = snapshot;
    this.#own = { date: crConfig.stats.date ?? 0, servers: monitoring.caches };
    if (this.#own.date >= this.date) this.#newer = null;
    this.#changes = changesOf(monitoring.caches, this.#newer);
    if (this.#changes.size === 0) return snapshot;
    const caches = new Map(monitoring.caches);
    for (const [name, status] of this.#changes) {
      const server = caches.get(name);
      if (server !== undefined) caches.set(name, { ...server, status });
    }
    return { ...snapshot, monitoring: { ...monitoring, caches } };
  }

  /** Takes another monitor's statuses if they are newer. Returns true if the snapshot must be applied again. */
  offer(offered: SnapshotStatuses, wallMs: number, group = ''): boolean {
    if (offered.date <= this.date || isAhead(offered.date, wallMs)) return false;
    const before = this.#changes;
    this.#newer = offered;
    this.#newerGroup = group;
    this.#changes = changesOf(this.#own.servers, offered);
    return (
      before.size !== this.#changes.size || [...before].some(([name, was]) => this.#changes.get(name) !== was)
    );
  }

  /** Returns the statuses in force for a monitor whose snapshot has this date, or null if it needs none. */
  newerThan(date: number, wallMs: number): SnapshotStatuses | null {
    if (this.date <= date || isAhead(this.date, wallMs)) return null;
    if (this.#newer !== null) return this.#newer;
    const groups = Map.groupBy(this.#own.servers.values(), ({ status }) => status);
    const statuses = [...groups].map(
      ([status, servers]) => [status, servers.map(({ name }) => name)] as const,
    );
    return { date: this.date, statuses };
  }
}

/** Snapshots omit OFFLINE caches. Many missing ones keep their status, as if the snapshot were held back. */
function changesOf(servers: Servers, newer: SnapshotStatuses | null): Map<CacheName, string> {
  const changes = new Map<CacheName, string>();
  if (newer === null) return changes;
  const statuses = new Map(
    newer.statuses.flatMap(([status, names]) => names.map((name) => [cacheName(name), status])),
  );
  const inUse = [...servers.values()].filter(({ status }) => parseServerStatus(status) !== 'OFFLINE');
  const statusOf = (name: CacheName): string => statuses.get(name) ?? 'OFFLINE';
  const lost = inUse.filter(({ name }) => parseServerStatus(statusOf(name)) === 'OFFLINE').length;
  const keepsLost = isMassLoss(lost, inUse.length);
  for (const { name, status } of servers.values()) {
    const isLost = parseServerStatus(statusOf(name)) === 'OFFLINE';
    if (statusOf(name) !== status && !(isLost && keepsLost)) changes.set(name, statusOf(name));
  }
  return changes;
}
