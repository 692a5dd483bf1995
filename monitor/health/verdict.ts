/** Decides whether a cache is up or down after a poll, and why. Start at `judge`. */

import type { NetworkInterface, ServerStatus, Threshold } from '../../common/snapshot/monitoring.ts';
import { isTimeStat } from '../../common/snapshot/parameters.ts';
import {
  type Family,
  onlyFamily,
  POLLING_PROTOCOLS,
  type PollingProtocol,
} from '../../common/snapshot/polling-protocols.ts';
import {
  type Cause,
  HEALTHY,
  type InterfaceProblem,
  NO_CAUSE,
  type PollCause,
  type PollError,
  type SecondOpinion,
  type ServerFinding,
} from './cause.ts';
import { findingsOf, reachedFrom } from './findings.ts';
import { existingNote, statusText, UNMEASURED } from './status-text.ts';
import { firstViolation, type PollTimes, type Violation } from './thresholds.ts';
import { interfaceVitals, type Vitals } from './vitals.ts';

/** The availability of a cache, with its reason. */
export interface Verdict {
  readonly isAvailable: boolean;
  readonly ipv4Available: boolean;
  readonly ipv6Available: boolean;
  readonly cause: Cause;
}

/** The part of a cache's config that its verdict depends on. */
export interface HealthRules {
  readonly status: ServerStatus;
  /** The profile's URL template, or null if the monitoring config lacks the profile. */
  readonly pollingUrl: string | null;
  /** Set if a poll has vitals only when its service URL has passed too. */
  readonly hasServiceUrl?: true;
  /** Thresholds on computed stats, which every poll provides. */
  readonly computedThresholds: readonly Threshold[];
  readonly monitoredInterfaces: readonly NetworkInterface[];
  readonly hasIpv4: boolean;
  readonly hasIpv6: boolean;
}

/** The findings of one poll. */
export type PollEvaluation =
  | (PollTimes & {
      readonly kind: 'vitals';
      readonly vitals: Vitals;
      /** The cache asked not to be used. */
      readonly notAvailable: boolean;
      /** The violated threshold on a payload statistic, or null if there is none. */
      readonly rawViolation: Violation | null;
    })
  /** The poll failed, or its response could not be parsed. */
  | ({ readonly kind: 'error'; readonly second?: SecondOpinion } & PollError);

/** The verdict on a cache that has not been polled yet. */
export const DOWN: Verdict = {
  isAvailable: false,
  ipv4Available: false,
  ipv6Available: false,
  cause: NO_CAUSE,
};

/**
 * Returns the verdict on a cache after a poll over one IP family. The poll passes if `checkPoll` finds no
 * fault, and the cache is up if it is up over any polled family.
 *
 * The other family keeps its `previous` result, or is down if it has none or the cache is out of service. A
 * family that is never polled is down or copies the polled one, depending on `protocol`. The first poll counts
 * like any other (D33), because the readiness gate keeps routers away until the caches are known.
 */
export function judge(
  cache: HealthRules,
  family: Family,
  evaluation: PollEvaluation,
  previous: Verdict | null,
  protocol: PollingProtocol,
): Verdict {
  const cause = checkPoll(cache, evaluation);
  return verdictAfter(cache, family, isGood(cause), cause, previous, protocol);
}

/** The second half of `judge`: sets the flags after a poll that has passed or not. */
export function verdictAfter(
  cache: HealthRules,
  family: Family,
  ok: boolean,
  cause: Cause,
  previous: Verdict | null,
  protocol: PollingProtocol,
): Verdict {
  const last = cache.status === 'REPORTED' || cache.status === 'ONLINE' ? previous : null;
  const [only, { appliesToBoth }] = [onlyFamily(protocol, cache), POLLING_PROTOCOLS[protocol]];
  const other = (before: boolean | undefined) => (appliesToBoth ? ok : only === null && (before ?? false));
  const ipv4Available = family === 'ipv4' ? ok : cache.hasIpv4 && other(last?.ipv4Available);
  const ipv6Available = family === 'ipv6' ? ok : cache.hasIpv6 && other(last?.ipv6Available);
  return sharedVerdict({
    isAvailable: isUpOverAnyFamily(cache, only, ipv4Available, ipv6Available),
    ipv4Available,
    ipv6Available,
    cause,
  });
}

/** Returns a verdict that is down over the families in which a cache has moved, and has not answered since. */
export function unansweredOver(
  families: readonly Family[],
  cache: HealthRules,
  verdict: Verdict,
  protocol: PollingProtocol,
): Verdict {
  const error = { kind: 'error', reason: 'its new address or port has not answered yet' } as const;
  return families.reduce((before, family) => judge(cache, family, error, before, protocol), verdict);
}

/** Returns true if a poll found no problem with the cache. */
export const passesAllChecks = (cache: HealthRules, evaluation: PollEvaluation): boolean =>
  isGood(checkPoll(cache, evaluation));

/** Returns what a poll found, for the cache as a whole and for each monitored interface. */
export function checkPoll(cache: HealthRules, evaluation: PollEvaluation): PollCause {
  const finding = checkServer(cache, evaluation);
  const interfaces = checkInterfaces(cache, evaluation);
  const isServing = cache.hasServiceUrl && (finding.kind === 'passed' || finding.kind === 'threshold');
  if (isServing && interfaces.some(({ kind }) => kind === 'missing')) {
    const names = interfaces.flatMap(({ name, kind }) => (kind === 'missing' ? [name] : [])).join(', ');
    return {
      kind: 'poll-failed',
      reason: `${UNMEASURED}it lacks interface ${names}${existingNote(interfaces)}`,
      isServing: true,
      second: null,
      interfaces,
    };
  }
  return finding.kind === 'passed' && interfaces.length === 0 ? HEALTHY : { ...finding, interfaces };
}

/** A failed poll is good enough if another group reaches the cache. */
export const isGood = (cause: PollCause): boolean =>
  cause.interfaces.length === 0 &&
  (cause.kind === 'passed' || cause.kind === 'online' || reachedFrom(cause) !== null);

/** The first rule that matches decides. */
function checkServer(cache: HealthRules, evaluation: PollEvaluation): ServerFinding {
  const { status } = cache;
  if (status === 'ONLINE') return { kind: 'online' };
  if (cache.pollingUrl === null) return { kind: 'profile-missing' };
  if (status !== 'REPORTED')
    return { kind: 'out-of-service', status, isAnswering: evaluation.kind === 'vitals' };
  if (evaluation.kind === 'error')
    return { ...evaluation, kind: 'poll-failed', second: evaluation.second ?? null };
  if (evaluation.notAvailable) return { kind: 'not-available' };
  const violation = firstViolation(cache.computedThresholds, evaluation) ?? evaluation.rawViolation;
  if (violation === null) return HEALTHY;
  const others = cache.computedThresholds.filter(({ stat }) => !isTimeStat(stat));
  const isOnlySlow = (firstViolation(others, evaluation) ?? evaluation.rawViolation) === null;
  return { kind: 'threshold', violation, ...(isOnlySlow && { isOnlySlow }) };
}

function checkInterfaces(cache: HealthRules, evaluation: PollEvaluation): readonly InterfaceProblem[] {
  let problems = HEALTHY.interfaces;
  if (evaluation.kind === 'error' && (evaluation.second?.upFrom ?? null) !== null) return problems;
  for (const { name, maxBandwidth } of cache.monitoredInterfaces) {
    const found = evaluation.kind === 'vitals' ? interfaceVitals(evaluation.vitals, name) : undefined;
    const existing = evaluation.kind === 'vitals' ? evaluation.vitals.existing : undefined;
    if (found === undefined)
      problems = [...problems, { name, kind: 'missing', ...(existing && { existing }) }];
    else if (maxBandwidth !== null && found.kbpsOut > maxBandwidth)
      problems = [...problems, { name, kind: 'max-bandwidth' }];
  }
  return problems;
}

/** @param only the one family that is polled, or null if both are */
function isUpOverAnyFamily(cache: HealthRules, only: Family | null, ipv4: boolean, ipv6: boolean): boolean {
  if (only !== null) return only === 'ipv4' ? ipv4 : ipv6;
  if (!cache.hasIpv4) return ipv6;
  if (!cache.hasIpv6) return ipv4;
  return ipv4 || ipv6;
}

/** Returns the verdict on an ONLINE cache, which is never polled and always up. */
export function onlineVerdict(cache: HealthRules): Verdict {
  return { isAvailable: true, ipv4Available: cache.hasIpv4, ipv6Available: cache.hasIpv6, cause: NO_CAUSE };
}

/**
 * Overrides another monitor's verdict on a cache that Traffic Ops has taken out of service. If that monitor
 * still reports the cache as up, the cause is the one a local poll would give: `ADMIN_DOWN - available`.
 */
export const outOfService = ({ status }: HealthRules, received: Verdict): Verdict => ({
  ...DOWN,
  cause: received.isAvailable
    ? { kind: 'out-of-service', status, isAnswering: true, interfaces: [] }
    : received.cause,
});

/** Returns true if both verdicts are published alike. */
export const sameVerdict = (a: Verdict, b: Verdict): boolean =>
  a.isAvailable === b.isAvailable &&
  a.ipv4Available === b.ipv4Available &&
  a.ipv6Available === b.ipv6Available &&
  (a.cause === b.cause || (statusText(a) === statusText(b) && overloadedOn(a) === overloadedOn(b)));

/** The status text does not always name these families. */
const overloadedOn = ({ cause }: Verdict): string | undefined => findingsOf(cause).overloadedOn?.join();

/** Returns true if one family just went down and the cache is only up through an earlier poll of the other. */
export const hasLostFamily = (before: Verdict | null, now: Verdict | null): boolean =>
  before !== null &&
  now?.isAvailable === true &&
  ((before.ipv4Available && !now.ipv4Available) || (before.ipv6Available && !now.ipv6Available));

const healthyVerdicts = new Map<number, Verdict>();

/** Interns the verdicts on healthy caches, to save memory. Any other verdict is returned unchanged. */
export function sharedVerdict(verdict: Verdict): Verdict {
  const { isAvailable, ipv4Available, ipv6Available, cause } = verdict;
  if (cause !== HEALTHY) return verdict;
  const flags = (isAvailable ? 4 : 0) + (ipv4Available ? 2 : 0) + (ipv6Available ? 1 : 0);
  let known = healthyVerdicts.get(flags);
  if (known === undefined) {
    known = Object.freeze({ isAvailable, ipv4Available, ipv6Available, cause });
    healthyVerdicts.set(flags, known);
  }
  return known;
}

/** Returns the old object if it is published alike. */
export const keptVerdict = (old: Verdict | null, verdict: Verdict): Verdict =>
  old !== null && sameVerdict(old, verdict) ? old : verdict;
