import type { Family } from '../../common/traffic-ops/service-addresses.ts';
import { POLLING_PROTOCOLS, type PollingProtocol } from '../config/polling-protocol.ts';
import { type CacheState, NEVER_POLLED, REACHED, type VerdictSource } from './cache-state.ts';
import { onlineVerdict, type PollEvaluation } from './verdict.ts';

export const BY_CONFIG: VerdictSource = { kind: 'config' };

/** The config alone decides on an ONLINE cache. */
export function setOnline(state: CacheState): void {
  state.verdict = onlineVerdict(state.subject);
  forgetPolls(state);
  state.source = BY_CONFIG;
  // If it becomes REPORTED again, this verdict stays until the next poll: the gate need not wait.
  state.polled = true;
  state.isKnown = true;
}

/** When others take over a cache, its measurements are forgotten. Its verdict stays until the next one. */
export function setDirect(state: CacheState, isPolledHere: boolean): void {
  const isDirect = isPolledHere && state.subject.status !== 'ONLINE';
  if (state.isDirect && !isDirect) {
    const { lastPollMs } = state;
    forgetPolls(state);
    state.lastPollMs = lastPollMs;
    state.polled = false;
  }
  state.isDirect = isDirect;
}

/**
 * Takes over which group reaches a cache that this monitor cannot reach.
 *
 * @returns whether the path to the cache was lost or restored
 */
export function setUpFrom(state: CacheState, family: Family, finding: PollEvaluation): boolean {
  const upFrom = finding.kind === 'error' ? (finding.second?.upFrom ?? null) : null;
  const before = state.upFrom[family];
  if (upFrom !== before) state.upFrom = { ...state.upFrom, [family]: upFrom };
  return (upFrom === null) !== (before === null);
}

/** Without polls over a family, nothing else would tell that its path is restored. */
export function forgetUnpolledPaths(state: CacheState, protocol: PollingProtocol): void {
  const { hasIpv4, hasIpv6 } = state.subject;
  const { only } = POLLING_PROTOCOLS[protocol];
  const { ipv4, ipv6 } = state.upFrom;
  state.upFrom = {
    ipv4: hasIpv4 && only !== 'ipv6' ? ipv4 : null,
    ipv6: hasIpv6 && only !== 'ipv4' ? ipv6 : null,
  };
}

/** After this, the next good poll counts as the first one. */
export function forgetRates(state: CacheState): void {
  for (const own of [state.health, state.stat]) {
    if (own === NEVER_POLLED) continue;
    own.vitals = null;
    own.goodPolls = 0;
  }
}

export function forgetPolls(state: CacheState): void {
  forgetRates(state);
  for (const own of [state.health, state.stat]) if (own !== NEVER_POLLED) own.last = null;
  state.rawViolation = null;
  state.upFrom = REACHED;
  state.judgedBy = null;
  state.capacityKbps = 0;
  state.lastPollMs = null;
}
