/** Fits the results of other monitors to this one's snapshot. */
import type { CacheName } from '../../common/ids.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import type { PeerAnswer } from './peer-answer.ts';

/** Returns this monitor's name for a cache of another, or null if that one polls another address or port. */
export type NameHere = (name: CacheName) => CacheName | null;

export interface OtherSnapshots {
  /** The `snapshotId` whose caches this monitor follows. */
  readonly id: string;
  /**
   * Returns null if all results of a monitor apply as they are, which is the usual case.
   *
   * @param id the `snapshotId` that came with the results, if any
   */
  namesOf(monitor: string, id?: string): NameHere | null;
}

export function withNamesHere(answer: PeerAnswer, nameHere: NameHere | null): PeerAnswer {
  if (nameHere === null) return answer;
  const caches = [...answer.caches].flatMap(([name, opinion]) => {
    const ownName = nameHere(name);
    return ownName === null ? [] : [[ownName, opinion] as const];
  });
  return { ...answer, caches: new Map(caches) };
}

/** Returns a snapshot with the statuses that other monitors have reported. */
export function withOtherStatuses(snapshot: Snapshot, statuses: ReadonlyMap<CacheName, string>): Snapshot {
  if (statuses.size === 0) return snapshot;
  const caches = new Map(snapshot.monitoring.caches);
  for (const [name, status] of statuses) {
    const server = caches.get(name);
    if (server !== undefined) caches.set(name, { ...server, status });
  }
  return { ...snapshot, monitoring: { ...snapshot.monitoring, caches } };
}
