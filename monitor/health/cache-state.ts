/** The state of a cache, as readers see it. Only `TrackedCache` writes it. */

import type { GroupName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { Undecided } from './damping.ts';
import { reachedFrom } from './findings.ts';
import type { Hold } from './hold.ts';
import type { PollResults } from './local-polls.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import type { Verdict } from './verdict.ts';

export interface CacheState {
  /** The cache's config. */
  readonly monitored: MonitoredCache;
  readonly phase: Phase;
  /** The local verdict, which peers and the event log get, or null if there is none yet. */
  readonly verdict: Verdict | null;
  /** In distributed mode, what this monitor's own polls alone say of a REPORTED cache. Otherwise null. */
  readonly firstHand: Verdict | null;
  /** In distributed mode, what the polls of all monitors say of a REPORTED cache. Otherwise null. */
  readonly decided: Verdict | null;
  /** The origin of the verdict, or null if there is none yet. */
  readonly source: VerdictSource | null;
  /** The time of the poll behind the verdict, in ms since the epoch, or null if never polled or ONLINE. */
  readonly lastPollMs: number | null;
  /** The group that reaches the cache while this monitor cannot, per family. Normally null. */
  readonly upFrom: Readonly<Record<Family, GroupName | null>>;
  /** The end of the last own poll that counted for the verdict, on the monotonic clock. */
  readonly decisiveMs: number;
  /** The families with a new address or port, over which the verdict is still that of the old one. */
  readonly unproven: readonly Family[];
  /** Empty unless this monitor polls the cache. */
  readonly polls: PollResults;
  /** The share of 5xx from 0 to 1, as measured here or by the monitor that polls it. Null if it is unknown. */
  readonly errorShare: number | null;
  /** The latest hold, which may have ended. */
  readonly hold: Hold | null;
  /** Set while it takes more polls in a row to change the verdict. */
  readonly undecided: Undecided | null;
  /** Returns true if `health.fall` lets the next poll over a family fail without consequences. */
  toleratesFailure(family: Family): boolean;
}

export type VerdictSource =
  /** A health poll by this monitor. */
  | { readonly kind: 'poll' }
  /** The config alone, for caches that are ONLINE or cannot be polled. */
  | { readonly kind: 'config' }
  /** Another monitor's verdict. `receivedMs` is in ms since the epoch. */
  | { readonly kind: 'received'; readonly from: string | null; readonly receivedMs: number };

/** Who decides on a cache, and whether there is a verdict to serve yet. */
export type Phase =
  /** Another monitor polls it, and has not reported it yet. Every cache begins here. */
  | 'unreported'
  /** Another monitor polls it, and its reports count. */
  | 'remote'
  /** This monitor polls it, but has too few polls for a verdict to serve. */
  | 'starting'
  /** Like `starting`, but an earlier verdict is served meanwhile, and reports still count. */
  | 'taking-over'
  /** This monitor's polls decide. */
  | 'local'
  /** This monitor should poll it, but its config does not allow that. It is down. */
  | 'unpollable'
  /** Its status is ONLINE: it is up, and no monitor polls it. */
  | 'online';

/** The first two come from a config or a handover. The config also sets `unpollable` and `online` directly. */
export type PhaseEvent = 'poll-here' | 'poll-elsewhere' | 'enough-polls' | 'report';

/** An event that a phase does not list has no effect in it. */
const TRANSITIONS: Readonly<Record<Phase, Partial<Record<PhaseEvent, Phase>>>> = {
  unreported: { 'poll-here': 'starting', report: 'remote' },
  remote: { 'poll-here': 'taking-over' },
  starting: { 'poll-elsewhere': 'unreported', 'enough-polls': 'local', report: 'taking-over' },
  'taking-over': { 'poll-elsewhere': 'remote', 'enough-polls': 'local' },
  local: { 'poll-elsewhere': 'remote' },
  // The verdict from the config stays until the next poll, so the readiness gate need not wait.
  unpollable: { 'poll-here': 'local', 'poll-elsewhere': 'remote' },
  online: { 'poll-here': 'local', 'poll-elsewhere': 'remote' },
};

export const nextPhase = (phase: Phase, event: PhaseEvent): Phase => TRANSITIONS[phase][event] ?? phase;

type InPhase = Pick<CacheState, 'phase'>;

/** Returns true if this monitor polls the cache, but has too few polls for a verdict of its own. */
export const needsMorePolls = ({ phase }: InPhase): boolean =>
  phase === 'starting' || phase === 'taking-over';

/** Returns true if this monitor is responsible for the cache, and has polled it often enough. */
export const hasOwnVerdict = ({ phase }: InPhase): boolean => phase === 'local' || phase === 'unpollable';

/** Returns true if this monitor is responsible for the cache. */
export const isPolledLocally = (state: InPhase): boolean => hasOwnVerdict(state) || needsMorePolls(state);

/** Returns true once there is a verdict to serve. The readiness gate waits for this. */
export const isKnown = ({ phase, verdict }: Pick<CacheState, 'phase' | 'verdict'>): boolean =>
  phase === 'unpollable' || (verdict !== null && phase !== 'unreported' && phase !== 'starting');

/** Returns the poller behind the verdict, or null if it does not come from a local poll. */
export const judgedBy = ({ source }: CacheState): 'health' | null =>
  source?.kind === 'poll' ? 'health' : null;

/**
 * Returns the group that reaches a cache while the monitors that poll it cannot, or null if there is none.
 * Such a cache stays in use, but a network path needs fixing.
 */
export const upFromOf = ({ upFrom, verdict }: CacheState): string | null =>
  upFrom.ipv4 ?? upFrom.ipv6 ?? (verdict && reachedFrom(verdict.cause));
