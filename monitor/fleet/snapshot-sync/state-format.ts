/** The wire format of `/api/snapshot-state`. Ages are in whole ms. Readers ignore additional members. */
import type { CachegroupName, CacheName } from '../../../common/ids.ts';
import { age, checked, flag, integer, listOf, object, optional, orNull, row, text } from '../links/shapes.ts';
import type { SampleFailure } from './trial-polls.ts';

export const SNAPSHOT_STATE_ROUTE = '/api/snapshot-state';

/**
 * The query, in which everything is optional:
 * - `id`: the snapshot of the monitor that asks.
 * - `trial`: the snapshot that it tries.
 * - `news`: changes whenever it has news. The monitor that answers then asks the others early.
 * - `since`: asks for `caches`, as they have changed since this date.
 * - `copy`: asks for the `endpoints` of this CDN file.
 */
export const REQUEST_KEYS = ['id', 'trial', 'news', 'since', 'copy'] as const;
export type StateRequest = { readonly [Key in (typeof REQUEST_KEYS)[number]]?: string | undefined };

export interface SnapshotState {
  readonly version: 1;
  readonly cdn: string;
  /** The sender's name, after that of its site. */
  readonly monitor: string;
  /** The `snapshotId` whose caches it follows. Some monitor serves that snapshot. */
  readonly id: string;
  /** The date of the last snapshot that added, removed, renamed or moved a cache. 0 with a CDN file. */
  readonly changedDate: number;
  /** True while some of its verdicts are still those of an old address or port. */
  readonly isMoving: boolean;
  readonly trial?: TrialState | undefined;
  /** The CDN files in use that differ from the request's. */
  readonly files?: readonly FileInUse[] | undefined;
  readonly caches?: ChangedCaches | undefined;
  readonly endpoints?: readonly (readonly [cache: CacheName, endpoint: string])[] | undefined;
}

export interface TrialState {
  readonly id: string;
  /** False once the sender has accepted a snapshot. */
  readonly isOpen: boolean;
  /** Those of all monitors that it has heard of. Empty unless the request has the same `trial`. */
  readonly results: readonly (MonitorResult & { readonly ageMs: number })[];
}

export interface MonitorResult {
  readonly monitor: string;
  /** The cachegroups that need no other monitor's trial. */
  readonly cachegroups: readonly CachegroupName[];
  /** True if it has tried new addresses, ports or names too, and not only profiles. */
  readonly changesCaches: boolean;
  readonly failure: SampleFailure | null;
}

export interface FileInUse {
  readonly id: string;
  /** One of the monitors that use it, and the age of the news of that. */
  readonly monitor: string;
  readonly ageMs: number;
  /** The caches that an edit has set to ADMIN_DOWN while that monitor ran. */
  readonly drains: readonly CacheName[];
}

export interface ChangedCaches {
  /** All caches. */
  readonly names: readonly CacheName[];
  /** The new and the moved ones, as in `/api/monitor-config`. */
  readonly servers: Iterable<unknown>;
  readonly cachegroups: readonly (readonly [name: CachegroupName, latitude: number, longitude: number])[];
}

const result = object({
  ...{ monitor: text, ageMs: age, cachegroups: listOf(text), changesCaches: flag },
  failure: orNull(object({ lost: age, reason: text, cache: text })),
});

/** @throws Unreadable */
export const readSnapshotState = (value: unknown): SnapshotState =>
  checked(Object(value), {
    ...{ cdn: text, monitor: text, id: text, changedDate: integer, isMoving: flag },
    trial: optional(object({ id: text, isOpen: flag, results: listOf(result) })),
    files: optional(listOf(object({ id: text, monitor: text, ageMs: age, drains: listOf(text) }))),
    caches: optional(
      object({
        names: listOf(text),
        servers: Array.isArray,
        cachegroups: listOf(row(text, Number.isFinite, Number.isFinite)),
      }),
    ),
    endpoints: optional(listOf(row(text, text))),
  });
