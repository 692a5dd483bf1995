/**
 * Tells caches that are merely overloaded from those that are down. The status text carries the difference, so
 * it reaches all monitors, and the texts of Go monitors count too. A cache whose service URL passes without a usable
 * payload is unmeasured. It may be overloaded, so it counts as such, but is never held.
 */
import type { Family } from '../../common/traffic-ops/polling-protocols.ts';
import { type Cause, HEALTHY } from './cause.ts';
import { isUpOver } from './family-events.ts';
import { parseStatusText, statusText, UNMEASURED } from './status-text.ts';
import type { HealthRules, Verdict } from './verdict.ts';

type Addresses = Pick<HealthRules, 'hasIpv4' | 'hasIpv6'>;

/** The state of a cache over one IP family. A higher level is better. */
export const [FAILED, OVERLOADED, PASSED] = [0, 1, 2] as const;
export type Level = typeof FAILED | typeof OVERLOADED | typeof PASSED;

/** The labels of a Prometheus series may have spaces. */
const THRESHOLD = String.raw`(?:[\w:]+ ?\{[^{}]*\}|\S+) (?:too high|too low|not equal) \([^()]*\)`;
const FULL_INTERFACE = '; [^;:]+: maximum bandwidth exceeded';
const HOLD = 'held until [^;()]*overload[^;()]*';
const FINDING = `(?:${THRESHOLD}|available${FULL_INTERFACE}|${HOLD})(?:${FULL_INTERFACE})*(?:; ${HOLD})?`;
const NOTES = '(?:$|; overloaded on |; last known state|; reported by )';
const SECOND_OPINION = String.raw`down from [^:;()]+, unhealthy from [^:;()]+ \(${FINDING}(?:\)|; overloaded on )`;

/** It is anchored, because the error of a failed poll may quote the cache's response. */
const OVERLOAD = new RegExp(
  `^REPORTED - (?:${FINDING}${NOTES}|${SECOND_OPINION}|overloaded when it last answered;)`,
);

const NO_PAYLOAD = new RegExp(
  String.raw`^(?:REPORTED - )?(?:down from (?![^:]*, up from )[^:;()]+(?:: |\())?${UNMEASURED}`,
);

const FAMILIES = /; (?:overloaded|serving) on (IPv4 and IPv6|IPv4|IPv6)/;
const ALL_FAMILIES = new RegExp(FAMILIES, 'g');

/** Returns true if a status, or the error of a poll, says that the service URL passes without a usable payload. */
export const isUnmeasured = (cause: Cause): boolean =>
  cause !== HEALTHY && NO_PAYLOAD.test(statusText({ cause }));

/** Returns true if a cache answers, and fails only because of thresholds, `maxBandwidth`, their hold or its exporter. */
export function isOverload(cause: Cause): boolean {
  if (cause === HEALTHY) return false;
  const text = statusText({ cause });
  return OVERLOAD.test(text) || NO_PAYLOAD.test(text);
}

/**
 * Returns a verdict in which the overloaded families are up, or `verdict` itself if there are none. Go monitors
 * name no families, so their overload counts for IPv4 if the cache has both.
 */
export function despiteOverload<Some extends Verdict>(verdict: Some, { hasIpv4, hasIpv6 }: Addresses): Some {
  if (!isOverload(verdict.cause)) return verdict;
  const named = FAMILIES.exec(statusText(verdict))?.[1] ?? (hasIpv4 ? 'IPv4' : 'IPv6');
  const ipv4Available = verdict.ipv4Available || (hasIpv4 && named.includes('IPv4'));
  const ipv6Available = verdict.ipv6Available || (hasIpv6 && named.includes('IPv6'));
  if (hasSameFamilies(verdict, { ipv4Available, ipv6Available })) return verdict;
  return { ...verdict, isAvailable: true, ipv4Available, ipv6Available };
}

export function levelOver(verdict: Verdict | null, family: Family, cache: Addresses): Level {
  if (verdict === null) return FAILED;
  if (isUpOver(verdict, family)) return PASSED;
  return isUpOver(despiteOverload(verdict, cache), family) ? OVERLOADED : FAILED;
}

type Families = Pick<Verdict, 'ipv4Available' | 'ipv6Available'>;

export const hasSameFamilies = (a: Families, b: Families): boolean =>
  a.ipv4Available === b.ipv4Available && a.ipv6Available === b.ipv6Available;

/**
 * Gives a verdict an overload as its cause, and names the overloaded families. Polls alternate between the
 * families, so without this a cache that fails over one would look dead after every other poll.
 *
 * @param usable the families that are up or overloaded
 */
export function withOverload(verdict: Verdict, overload: Cause, usable: Families, cache: Addresses): Verdict {
  if (!cache.hasIpv4 || !cache.hasIpv6) return { ...verdict, cause: overload };
  const names = [
    ...(usable.ipv4Available && !verdict.ipv4Available ? ['IPv4'] : []),
    ...(usable.ipv6Available && !verdict.ipv6Available ? ['IPv6'] : []),
  ];
  const text = statusText({ cause: overload }).replace(ALL_FAMILIES, '');
  const state = isUnmeasured(overload) ? 'serving' : 'overloaded';
  return { ...verdict, cause: parseStatusText(`${text}; ${state} on ${names.join(' and ')}`) };
}
