import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import type { WantedCheck } from './checks.ts';
import { NEVER } from './observation.ts';
import type { Address } from './observed-cache.ts';
import { TIME_TOLERANCE_MS } from './rule.ts';
import { usesSecondOpinions, type VerdictRules } from './timing.ts';

export interface WantedChecks {
  /** The checks by this monitor, and those to ask older groups for. */
  readonly own: readonly WantedCheck[];
  readonly older: readonly WantedCheck[];
  /** True while a verdict waits for the polls of other monitors. */
  readonly isWaiting: boolean;
}

/** Returns the checks for this monitor's doubts, together with those that other monitors have requested. */
export function wantedChecks(
  doubts: Iterable<Address>,
  requested: readonly WantedCheck[],
  rules: VerdictRules & { readonly missingFamily: Family | null },
  nowMs: number,
): WantedChecks {
  const wanted = [...requested];
  const older: WantedCheck[] = [];
  let isWaiting = requested.some(({ sinceMs }) => nowMs - sinceMs < rules.peerIntervalMs);
  for (const address of doubts) {
    const { cache, doubtMs, checksSinceMs, deadlineMs, needsChecks, own } = address;
    const sinceMs = Math.max(doubtMs ?? checksSinceMs, renewalMs(address, nowMs));
    const isNew = nowMs < deadlineMs;
    isWaiting ||= isNew;
    if (!needsChecks) {
      // Another monitor finds the cache unhealthy, so this one's healthy answer needs renewing.
      if (own?.result === 'healthy') wanted.push({ address, sinceMs, isRepeated: false });
      continue;
    }
    // A dead cache is down only when both families have failed, so a new doubt covers both.
    for (const one of isNew ? cache.addresses : [address]) {
      wanted.push({ address: one, sinceMs, isRepeated: one === address });
      const isRepeated = one === address && own?.isScheduled === true;
      if (usesSecondOpinions(rules) && (isNew || isRepeated))
        older.push({ address: one, sinceMs, isRepeated });
    }
  }
  return {
    own: wanted.filter((check) => check.address.family !== rules.missingFamily && isUseful(check)),
    older,
    isWaiting,
  };
}

/**
 * Returns the time from which this monitor's healthy answer is newer than all bad news, or minus infinity if it
 * has none. It adds a margin, because a distant reader sees the answer as older than it is.
 */
function renewalMs({ own, observations }: Address, nowMs: number): number {
  if (own?.result !== 'healthy') return NEVER;
  const times = observations.map(({ sinceMs }) => (sinceMs ?? NEVER) + TIME_TOLERANCE_MS);
  return Math.max(...times.filter((ms) => ms <= nowMs));
}

/** The schedule repeats the polls of this monitor's own caches, so these only need an early one. */
function isUseful({ address: { cache, family, own }, sinceMs }: WantedCheck): boolean {
  if (!cache.families.includes(family)) return false;
  return !isPolledLocally(cache.state) || (own?.sinceMs === null && own.atMs < sinceMs);
}
