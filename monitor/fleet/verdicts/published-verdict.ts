/** Turns the rule's decisions into the verdict and the status text that routers get. */

import type { GroupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { type Cause, type Findings, HEALTHY, NO_CAUSE, type SecondOpinion } from '../../health/cause.ts';
import { isProtected } from '../../health/damping.ts';
import { explain, noted } from '../../health/explain.ts';
import { described, findingsOf, isEjection } from '../../health/findings.ts';
import { lastStateCause } from '../../health/last-state.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import { isOverload, levelOver, OVERLOADED, withOverload } from '../../health/overload.ts';
import { statusText } from '../../health/status-text.ts';
import { checkPoll, DOWN, sharedVerdict, type Verdict } from '../../health/verdict.ts';
import type { Address } from './address.ts';
import { isAnswer, isServing, isSlow, type Observation } from './observation.ts';

/** The result for one address. */
export interface AddressVerdict {
  readonly address: Address;
  readonly by: Observation;
  readonly verdict: Verdict;
  /** The group that reaches the cache while the monitors that poll it do not, or null. */
  readonly upFrom: GroupName | null;
}

/** Returns null if there is nothing to publish yet. */
export function addressVerdict(address: Address, usesSecondOpinions: boolean): AddressVerdict | null {
  const { decision, observations, cache } = address;
  const { row, by } = decision;
  if (by === null) return null;
  const plain = { address, by, verdict: by.verdict, upFrom: null };
  const { monitored } = cache.state;
  // `GroupView` derives the text of a cache that is out of service from whether it is available.
  if (row === 'status' && !by.isUndated)
    return { ...plain, verdict: { ...unreachedVerdict(monitored), isAvailable: isAnswer(by) } };
  // An older monitor's text and a last state are final, and must not be quoted as a second opinion.
  if (row === 'status' || row === 'waiting') return plain;
  if (row !== 'down' && observations.every(isAnswer)) return row === 'other' ? withSlowPaths(plain) : plain;
  const failures = observations.filter((one) => !isAnswer(one));
  const findings = findingsOf(by.verdict.cause);
  const withCause = (cause: Cause): AddressVerdict => ({ ...plain, verdict: { ...by.verdict, cause } });
  const withFailure = (failure: Observation, second: SecondOpinion | null, more?: Findings) => {
    const cause = checkPoll(monitored, {
      kind: 'error',
      reason: failure.error ?? statusText(failure.verdict),
      ...(second && { second }),
    });
    return withCause(described(statusText({ cause }), { ...findings, ...more }, explain(cause)));
  };
  if (row === 'unknown') return withCause(lastStateCause(by.verdict, groupsOf(failures)));
  if (!isAnswer(by)) {
    if (by.isVerdict) return plain;
    const first = failures.find((one) => one.isScheduled && isServing(one) === isServing(by)) ?? by;
    return withFailure(first, downFrom(failures, usesSecondOpinions));
  }
  const { lostPaths, own } = address;
  // The failure of one member is no news while another member of the owner answers.
  const isNews = row !== 'owner' || lostPaths.some(({ observer }) => observer === own?.observer);
  if (lostPaths[0] === undefined || !isNews) return plain;
  const second = answeredElsewhere(by, lostPaths, address);
  return {
    ...withFailure(lostPaths[0], second, { upFrom: second.upFrom ?? undefined }),
    upFrom: second.upFrom,
  };
}

/** Names the groups whose polls are slow, if a second opinion keeps the cache up. */
function withSlowPaths(part: AddressVerdict): AddressVerdict {
  const { address, by, verdict } = part;
  const slow = address.observations.filter((one) => one.isScheduled && isSlow(one));
  if (slow.length === 0 || by.result !== 'healthy') return part;
  const cause = noted(verdict.cause, `slow only from ${groupsOf(slow).join(', ')}`);
  return { ...part, verdict: { ...verdict, cause } };
}

/** Returns the verdict on a cache that is out of service and answers no monitor. */
export const unreachedVerdict = (cache: MonitoredCache): Verdict => ({
  ...DOWN,
  cause: checkPoll(cache, { kind: 'error', reason: '' }),
});

function answeredElsewhere(by: Observation, failed: readonly Observation[], address: Address): SecondOpinion {
  const { group, name } = by.observer;
  const isSameGroup = failed.some(({ observer }) => observer.group === group);
  const failing = namesOf(failed.map(({ observer }) => (isSameGroup && observer.name) || observer.group));
  const answer = { by: (isSameGroup && name) || group, cause: by.verdict.cause };
  if (by.result === 'healthy') return { upFrom: group, failing, answer };
  if (by.isScheduled && !address.observations.includes(by))
    return { upFrom: null, failing: groupsOf(failed), wasOverloaded: true };
  return { upFrom: null, failing, answer };
}

/** Names the groups, the pollers first. Without a second opinion, the text is the Go monitor's. */
function downFrom(failures: readonly Observation[], usesSecondOpinions: boolean): SecondOpinion | null {
  const sorted = (isScheduled: boolean): GroupName[] =>
    failures.flatMap((one) => (one.isScheduled === isScheduled ? [one.observer.group] : [])).sort();
  const groups = [...new Set([...sorted(true), ...sorted(false)])];
  return groups.length > 1 && usesSecondOpinions ? { upFrom: null, failing: groups } : null;
}

const namesOf = (names: readonly string[]): string[] => [...new Set(names)].sort();
const groupsOf = (observations: readonly Observation[]): string[] =>
  namesOf(observations.map(({ observer }) => observer.group));

/** Returns the verdict on a cache: up if it is up over any family, with the text of the latest poll. */
export function cacheVerdict(parts: readonly AddressVerdict[]): {
  latest: AddressVerdict | null;
  verdict: Verdict;
} {
  const [one, other] = parts;
  if (one === undefined) return { latest: null, verdict: DOWN };
  if (other === undefined) return { latest: one, verdict: one.verdict };
  const [ipv4, ipv6] = one.address.family === 'ipv4' ? [one, other] : [other, one];
  const [ipv4Available, ipv6Available] = [ipv4.by.result === 'healthy', ipv6.by.result === 'healthy'];
  const latest = one.by.atMs >= other.by.atMs ? one : other;
  const isOut = latest.address.decision.row === 'status';
  const isAvailable = isOut
    ? one.verdict.isAvailable || other.verdict.isAvailable
    : ipv4Available || ipv6Available;
  const verdict = sharedVerdict({ isAvailable, ipv4Available, ipv6Available, cause: latest.verdict.cause });
  const { monitored } = latest.address.cache.state;
  const newestFirst = [latest, latest === one ? other : one];
  return {
    latest,
    verdict: isProtected(monitored) ? withProtection(verdict, newestFirst, monitored) : verdict,
  };
}

/** Puts an overload or an ejection over either family into the cause, where the protections find it. */
function withProtection(verdict: Verdict, parts: readonly AddressVerdict[], cache: MonitoredCache): Verdict {
  const overloaded = parts.filter(
    ({ by, address }) => levelOver(by.verdict, address.family, cache) === OVERLOADED,
  );
  const has = (family: Family): boolean => overloaded.some(({ address }) => address.family === family);
  const usable = { ipv4Available: has('ipv4'), ipv6Available: has('ipv6') };
  if (overloaded[0] !== undefined) return withOverload(verdict, overloaded[0].verdict.cause, usable, cache);
  // A poll over one family may still name an overload of the other that has ended since.
  if (isOverload(verdict.cause)) return { ...verdict, cause: verdict.isAvailable ? HEALTHY : NO_CAUSE };
  const ejected = verdict.isAvailable ? undefined : parts.find((part) => isEjection(part.verdict.cause));
  return ejected === undefined ? verdict : { ...verdict, cause: ejected.verdict.cause };
}
