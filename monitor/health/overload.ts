/**
 * Tells caches that are merely overloaded from those that are down. A cache whose service URL passes without a
 * usable payload is unmeasured. It may be overloaded, so it counts as such, but is never held.
 */

import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { Cause, Findings, PollCause } from './cause.ts';
import { explain } from './explain.ts';
import { problem } from './explanation.ts';
import { isUpOver } from './family-events.ts';
import { described, findingsOf } from './findings.ts';
import { errorsText, type Hold, holdText } from './hold.ts';
import { reasonText, statusText } from './status-text.ts';
import type { HealthRules, Verdict } from './verdict.ts';

type Addresses = Pick<HealthRules, 'hasIpv4' | 'hasIpv6'>;

/** The state of a cache over one IP family. A higher level is better. */
export const [FAILED, OVERLOADED, PASSED] = [0, 1, 2] as const;
export type Level = typeof FAILED | typeof OVERLOADED | typeof PASSED;

/** Returns true if the service URL passes without a usable payload. */
export const isUnmeasured = (cause: Cause): boolean => findingsOf(cause).overload === 'unmeasured';

/** Returns true if a cache answers, and fails only because of thresholds, `maxBandwidth`, their hold or its exporter. */
export const isOverload = (cause: Cause): boolean => findingsOf(cause).overload !== undefined;

/**
 * Returns a verdict in which the overloaded families are up, or `verdict` itself if there are none. Go monitors
 * name no families, so their overload counts for IPv4 if the cache has both.
 */
export function despiteOverload<Some extends Verdict>(verdict: Some, { hasIpv4, hasIpv6 }: Addresses): Some {
  if (!isOverload(verdict.cause)) return verdict;
  const named = findingsOf(verdict.cause).overloadedOn ?? [hasIpv4 ? 'ipv4' : 'ipv6'];
  const ipv4Available = verdict.ipv4Available || (hasIpv4 && named.includes('ipv4'));
  const ipv6Available = verdict.ipv6Available || (hasIpv6 && named.includes('ipv6'));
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
 * Gives a verdict an overload as its cause, and lists the overloaded families. Polls alternate between the
 * families, so without this a cache that fails over one would look dead after every other poll. Only then does
 * the text name the family, and differ from that of the Go monitor.
 *
 * @param usable the families that are up or overloaded
 */
export function withOverload(verdict: Verdict, overload: Cause, usable: Families, cache: Addresses): Verdict {
  if (!cache.hasIpv4 || !cache.hasIpv6) return { ...verdict, cause: overload };
  const overloadedOn = (['ipv4', 'ipv6'] as const).filter(
    (family) => usable[`${family}Available`] && !isUpOver(verdict, family),
  );
  const findings = { ...findingsOf(overload), overloadedOn };
  const serves = (family: Family): boolean => overloadedOn.includes(family) || isUpOver(verdict, family);
  const note = serves('ipv4') && serves('ipv6') ? '' : familiesText(findings);
  const renamed = (text: string) => text.replace(FAMILY_NOTE, '') + note;
  const [text, inner] = [renamed(statusText({ cause: overload })), explain(overload)];
  return { ...verdict, cause: described(text, findings, { ...inner, summary: renamed(inner.summary) }) };
}

/** Returns the cause of a held cache. `found` is null if its poll has passed. */
export function heldCause(hold: Hold, found: PollCause | null, nowMs: number): Cause {
  const [{ errors }, held] = [hold, holdText(hold, nowMs)];
  // An ejection comes first in any case, so that a failing IP family does not hide it.
  const withHold = (reason: string | null): string =>
    (errors === null ? [reason, held] : [errorsText(errors), held, reason])
      .filter((part) => part !== null)
      .join('; ');
  const { overload = 'held', needs } = findingsOf(found ?? undefined);
  return described(
    `REPORTED - ${withHold(found && reasonText(found))}`,
    errors === null ? { overload, needs, hold } : { hold },
    problem(withHold(found && explain(found).summary)),
  );
}

const FAMILY_NOTE = /; (?:overloaded|serving) on IPv[46](?: and IPv6)?/g;

/** Returns a text such as `; overloaded on IPv4`. */
function familiesText({ overload, overloadedOn = [] }: Findings): string {
  const names = overloadedOn.map((family) => (family === 'ipv4' ? 'IPv4' : 'IPv6')).join(' and ');
  return names && `; ${overload === 'unmeasured' ? 'serving' : 'overloaded'} on ${names}`;
}
