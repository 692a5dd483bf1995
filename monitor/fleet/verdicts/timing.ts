import type { HealthProtocol } from '../../config/settings.ts';
import { MAX_FAR_TIMEOUTS } from '../../poll/poll-targets.ts';
import { TIME_TOLERANCE_MS } from './rule.ts';

/** The settings and intervals that verdicts between groups depend on. */
export interface VerdictRules {
  readonly protocol: HealthProtocol;
  readonly secondOpinionMs: number;
  readonly groupFailoverMs: number;
  /** The interval of health polls. */
  readonly intervalMs: number;
  /** The interval at which monitors poll each other. */
  readonly peerIntervalMs: number;
}

export const usesSecondOpinions = ({ protocol, secondOpinionMs }: VerdictRules): boolean =>
  protocol === 'optimistic' && secondOpinionMs > 0;

/**
 * Returns the age at which an observation expires. It must outlast a poll over each family, and three hops: to
 * another member, to a third group, and from there.
 *
 * @param stretch as in `EventLoopStalls`. A monitor that reads its news late must not take it for missing.
 */
export const freshMs = (rules: VerdictRules, families: number, timeoutMs: number, stretch: number): number =>
  families * rules.intervalMs + timeoutMs + 3 * rules.peerIntervalMs * stretch;

/** A monitor is cut off if no cache responds for longer than this. */
export const maxSilenceMs = (rules: Pick<VerdictRules, 'intervalMs' | 'peerIntervalMs'>): number =>
  2 * rules.intervalMs + rules.peerIntervalMs;

/** News of a failure travels to a checker and its answer travels back, each perhaps through a third group. */
const ROUND_TRIPS = 3;

/**
 * Returns the time that other monitors get to poll a cache. The wait begins when the owner's poll is overdue,
 * which is after half its timeout.
 *
 * @param probeMs the longest time that any of them needs for a poll on a new connection
 */
export const waitMs = (
  rules: VerdictRules,
  timeoutMs: number,
  roundTripMs: number,
  probeMs: number,
): number =>
  timeoutMs / 2 +
  rules.secondOpinionMs +
  ROUND_TRIPS * roundTripMs +
  Math.min(probeMs, MAX_FAR_TIMEOUTS * timeoutMs);

/** A verdict waits at most this long for deputies that are busy. */
export const MAX_WAIT_MS = 30_000;

/** Changes are sent for this long. Older ones have expired, or are in the whole reports. */
export const newsMs = ({ peerIntervalMs }: VerdictRules): number => 4 * peerIntervalMs;

/** A request may take this long, however short the peer interval is. */
const MIN_DELAY_MS = 2000;

/** Returns the time in which a group misses two reports, which may come through a third group. */
export const missedReportsMs = (
  { peerIntervalMs }: VerdictRules,
  roundTripMs: number,
  stretch: number,
): number =>
  peerIntervalMs +
  Math.max(peerIntervalMs, stretch * MIN_DELAY_MS) +
  Math.max(2 * roundTripMs, TIME_TOLERANCE_MS);

/** Returns how long a cache may go without its first report before others check it. */
export function firstReportMs({ groupFailoverMs, peerIntervalMs }: VerdictRules, stretch: number): number {
  // A monitor that starts short of CPU cannot tell a dead group from one that it has not heard yet.
  return Math.min(groupFailoverMs, 2 * peerIntervalMs) + groupFailoverMs * (stretch - 1);
}

/** A checker needs this many polls to measure a cache's load as well as its owner did. */
export const POLLS_TO_MEASURE_LOAD = 12;

/** A response to a poll that began this shortly before a cache fell silent still shows that the network works. */
export const networkToleranceMs = (timeoutMs: number): number => timeoutMs / 8;
