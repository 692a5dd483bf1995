import type { CacheName, GroupName } from '../../common/ids.ts';
import type { Family } from '../../common/traffic-ops/service-addresses.ts';
import { withSign } from '../parse/number-text.ts';
import type { ParseOutcome, Sample } from '../parse/sample.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import type { SecondOpinion } from './second-opinion.ts';
import type { Verdict } from './verdict.ts';
import type { Vitals } from './vitals.ts';

/** Health polls are small and frequent, stat polls bring all statistics. Each has its own base of rates. */
export type PollerName = 'health' | 'stat';

/** A poll that ended, its answer parsed. */
export interface ParsedPoll {
  readonly cache: CacheName;
  readonly poller: PollerName;
  readonly family: Family;
  /** When the answer was complete, or the poll had failed: ms since the epoch. */
  readonly endMs: number;
  /** The same moment by the steady clock, which nobody can set: rates are computed with it. */
  readonly monotonicMs: number;
  /** This monitor could not send it because it had too many files open (D153). */
  readonly isUnsent?: true;
  /** From the request to `endMs`, in ms. */
  readonly durationMs: number;
  readonly outcome: ParseOutcome;
  /** What monitors at other sites see of a cache that could not be reached; absent: they were not asked. */
  readonly second?: SecondOpinion;
  /** While others were asked, a newer poll has ended. That one stays the last poll of the cache. */
  readonly isOvertaken?: true;
}

/** What a verdict rests on. */
export type VerdictSource =
  /** A poll by this monitor. */
  | { readonly kind: 'poll' }
  /** The config alone: ONLINE caches, and those that cannot be polled. */
  | { readonly kind: 'config' }
  /** The verdict of another monitor, taken over as it is; `receivedMs` since the epoch. */
  | { readonly kind: 'received'; readonly from: string; readonly receivedMs: number };

/** What is known of one cache. A poll changes this and nothing else. */
export interface CacheState {
  subject: MonitoredCache;
  /** Whether this monitor has to poll it. Nobody polls ONLINE caches. Reference 7.5. */
  isDirect: boolean;
  /** null: nothing is known yet. */
  source: VerdictSource | null;
  /** null: not polled yet. */
  verdict: Verdict | null;
  /** The group that reaches the cache over each family while this monitor cannot; null: it is not needed. */
  upFrom: Readonly<Record<Family, GroupName | null>>;
  /** When the result behind the verdict came: ms since the epoch; null: none (never polled, or ONLINE). */
  lastPollMs: number | null;
  /** Which poller's result the verdict rests on; null: none. */
  judgedBy: PollerName | null;
  /** When the poll behind the verdict over each family began, in ms by the steady clock. */
  readonly judgedSince: Record<Family, number>;
  /** Whether the last health poll was ignored, because a stat poll knew more. */
  wasOutdated: boolean;
  health: PollerState;
  stat: PollerState;
  /** The threshold on a statistic of the payload that the last stat poll found violated (D35); null: none. */
  rawViolation: string | null;
  /** Fastest interface of the last good answer, in kbps. */
  capacityKbps: number;
  /** Client connections by the last good answer, 0 if it does not say. */
  connections: number;
  /** This monitor has polled it often enough for a verdict of its own: reference 6.4. */
  polled: boolean;
  /** There is a verdict to publish, from own polls or from other monitors: the gate waits for it. */
  isKnown: boolean;
}

/** What one of the two pollers has found. */
export interface PollerState {
  /** Of the last good answer; the base of the next rates. */
  vitals: Vitals | null;
  /** The newest poll. */
  last: PollSummary | null;
  /** ms between the ends of the two newest polls; 0 until there are two. */
  spanMs: number;
  /** ms that the last good poll took; 0 until there was one. */
  goodDurationMs: number;
  goodPolls: number;
  /** Failed polls since the last good one. */
  failures: number;
  /** Over which family the last good answer came; null: there was none. */
  answeredOver: Family | null;
  /**
   * Whether what the cache last said still holds. It does after a poll that failed over the other family: a
   * monitor without IPv6 learns nothing about a cache from polls over IPv6.
   */
  isAnswering: boolean;
}

export interface PollSummary {
  readonly endMs: number;
  readonly durationMs: number;
  /** null: a good answer. */
  readonly error: string | null;
  /** See `PolledCache`. */
  readonly isUnsent?: true;
}

export function newCacheState(subject: MonitoredCache): CacheState {
  return {
    subject,
    isDirect: false,
    source: null,
    verdict: null,
    upFrom: REACHED,
    lastPollMs: null,
    judgedBy: null,
    judgedSince: { ipv4: -Infinity, ipv6: -Infinity },
    wasOutdated: false,
    health: NEVER_POLLED,
    stat: NEVER_POLLED,
    rawViolation: null,
    capacityKbps: 0,
    connections: 0,
    polled: false,
    isKnown: false,
  };
}

/** For all caches that this monitor reaches itself, or that it does not poll. */
export const REACHED: CacheState['upFrom'] = Object.freeze({ ipv4: null, ipv6: null });

/** The state before the first poll. All caches that are not polled here share this object, to save memory. */
export const NEVER_POLLED: Readonly<PollerState> = Object.freeze({
  vitals: null,
  last: null,
  spanMs: 0,
  goodDurationMs: 0,
  goodPolls: 0,
  failures: 0,
  answeredOver: null,
  isAnswering: false,
});

/** The state of a poller as an object of its own, which may be changed. */
export function ownPollerState(state: CacheState, poller: PollerName): PollerState {
  const known = state[poller];
  if (known !== NEVER_POLLED) return known;
  const own = newPollerState();
  state[poller] = own;
  return own;
}

const newPollerState = (): PollerState => ({ ...NEVER_POLLED });

/** Latest time that RFC 3339 can write. */
const LATEST_MS = Date.UTC(9999, 11, 31, 23, 59, 59, 999);

/**
 * The time that a sample claims (reference 4.1), if it can be published; otherwise the end of the poll. 0
 * means none: Traffic Server reports it until it has read the clock (D149).
 */
export function resultTimeMs(sample: Sample, endMs: number): number {
  const claimed = sample.timestampMs;
  return claimed !== null && claimed > 0 && claimed <= LATEST_MS ? claimed : endMs;
}

/**
 * When the counters of a sample were read, for rates (D150).
 *
 * @param monotonicMs end of the poll, by the steady clock
 */
export const countersMsOf = (sample: Sample, monotonicMs: number): number =>
  sample.isLive === true ? monotonicMs : resultTimeMs(sample, monotonicMs);

/**
 * Current client connections, as ATS counts them. A string of digits counts too (D70), anything else is 0.
 * null: the answer does not say, as with health polls of astats.
 */
export function clientConnections(sample: Sample): number | null {
  const stat = sample.stats.get('proxy.process.http.current_client_connections');
  if (stat === undefined) return null;
  const value = typeof stat === 'string' && /^\d+$/.test(stat) ? Number(stat) : stat;
  const count = typeof value === 'number' ? Math.trunc(withSign(value)) : 0;
  // If a number does not fit into an int64, readers refuse the whole document with all its caches.
  return count > 0 && count < 2 ** 63 ? count : 0;
}

/**
 * kbps of the fastest interface: reference 4.7. null: not known yet, because a Traffic Server that has just
 * started reports 0 for all speeds and counters (D142).
 */
export function capacityKbpsOf({ interfaces }: Sample): number | null {
  let fastest = 0;
  let isRead = interfaces.size === 0;
  for (const { speedMbps, bytesOut } of interfaces.values()) {
    fastest = Math.max(fastest, speedMbps * 1000);
    isRead ||= speedMbps !== 0 || bytesOut !== 0n;
  }
  return isRead ? fastest : null;
}
