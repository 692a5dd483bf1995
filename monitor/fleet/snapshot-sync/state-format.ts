/** The wire format of `/api/snapshot-state`. Ages are in whole ms. Readers ignore additional members. */

import { read } from '../../api/reader.ts';
import type { TypeOf } from '../../api/shapes.ts';
import { PARAMETERS, snapshotState } from '../../api/snapshot-state-route.ts';

export const SNAPSHOT_STATE_ROUTE = '/api/snapshot-state';

export const REQUEST_KEYS = Object.keys(PARAMETERS);
export type StateRequest = { readonly [Key in keyof typeof PARAMETERS]?: string | undefined };

export type SnapshotState = TypeOf<typeof snapshotState>;
export type TrialState = NonNullable<SnapshotState['trial']>;
export type MonitorResult = Omit<TrialState['results'][number], 'ageMs'>;
export type FileInUse = NonNullable<SnapshotState['files']>[number];
export type ChangedCaches = NonNullable<SnapshotState['caches']>;

/** @throws Unreadable */
export const readSnapshotState = (value: unknown): SnapshotState => read(snapshotState, value);
