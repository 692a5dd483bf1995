/** What a test says about a `ScriptedFleet`. */

import type { CachegroupName, CacheName } from '../../../../common/ids.ts';
import type { CacheServer, Profile } from '../../../../common/snapshot/monitoring.ts';
import type { Family } from '../../../../common/snapshot/polling-protocols.ts';
import type { MonitorSettings } from '../../../config/settings.ts';
import type { ParsedPoll } from '../../../health/parsed-poll.ts';
import type { Response } from '../../../health/response.ts';
import type { PlanInput } from '../../../planning/plan.ts';
import { sample } from '../../../testing/configs.ts';

export interface FleetOptions {
  /** The members of each group, and the number of caches in each of its cachegroups. */
  readonly groups?: Readonly<
    Record<string, { members: number; cachegroups: Readonly<Record<string, number>> }>
  >;
  /** The IP families in which the caches have addresses. */
  readonly families?: readonly Family[];
  readonly profile?: Partial<Profile>;
  /** Changes to single caches, keyed by name. */
  readonly servers?: Readonly<Record<string, Partial<CacheServer>>>;
  readonly settings?: Partial<MonitorSettings>;
  /** Changes to the plans of single monitors, keyed by name. */
  readonly monitors?: Readonly<
    Record<string, { settings?: Partial<MonitorSettings> } & Partial<Pick<PlanInput, 'hostFamilies'>>>
  >;
}

export interface Reply extends Pick<ParsedPoll, 'outcome'> {
  readonly response: Response;
  /** The time that the cache takes, on top of the round trip. */
  readonly delayMs?: number;
}

const answer = (changes = {}): Reply => ({
  response: 'some',
  outcome: { kind: 'sample', sample: sample(changes) },
});
const failure = (response: Response, reason: string, more = {}): Reply => ({
  response,
  outcome: { kind: 'error', reason, ...more },
});

export const REPLIES = {
  healthy: answer(),
  /** The default profile allows a load of 25. */
  overloaded: answer({ loadAverages: [60, 60, 60] }),
  withdrawn: answer({ notAvailable: true }),
  erroring: failure('some', 'bad HTTP status: 503'),
  forbidden: failure('some', 'bad HTTP status: 403', { isDenied: true }),
  refusing: failure('refused', 'connection refused'),
  silent: failure('none', 'timed out'),
} as const;

export interface Request {
  readonly monitor: string;
  readonly group: string;
  readonly cache: CacheName;
  readonly cachegroup: CachegroupName;
  readonly family: Family;
  readonly kind: 'scheduled' | 'opinion' | 'probe';
  readonly sentMs: number;
}

/** The fleet, as one of its monitors sees it. Places have the names of the groups. */
export interface Script {
  readonly nowMs: number;
  readonly requests: Request[];
  after(ms: number, action: () => void): void;
  replyTo(request: Request): Reply | keyof typeof REPLIES;
  roundTripMs(place: string, other: string): number;
  placeOf(cachegroup: string): string;
}
