import type { GroupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import type { Knowledge } from '../reports/report-reader.ts';
import type { WantedCheck } from './checks.ts';
import { DEPUTIES, hasAnswerSince, isFailingOn, isSettledFor, silentSinceMs } from './deputies.ts';
import { hasPoller } from './families.ts';
import { isAnswer, NEVER, type Observer } from './observation.ts';
import type { Address } from './observed-cache.ts';
import type { Sample } from './probes.ts';
import { TIME_TOLERANCE_MS } from './rule.ts';
import { usesSecondOpinions, type VerdictRules } from './timing.ts';

export interface WantedChecks {
  /** The checks by this monitor, and those to ask older groups for. */
  readonly own: readonly WantedCheck[];
  readonly older: readonly WantedCheck[];
  /** Failing addresses whose cachegroups this monitor should probe, to learn whether it could help. */
  readonly samples: readonly Sample[];
  /** The groups whose checks a verdict waits for. Null stands for all. */
  readonly awaited: ReadonlySet<GroupName> | null;
}

/** Returns the checks for this monitor's doubts, together with those that other monitors have requested. */
export function wantedChecks(
  knowledge: Knowledge,
  doubts: readonly Address[],
  requested: readonly WantedCheck[],
  rules: VerdictRules & { readonly missingFamily: Family | null; readonly isShortOfCpu: boolean },
  nowMs: number,
): WantedChecks {
  const { self, observers, caches } = knowledge;
  const wanted = [...requested];
  const older: WantedCheck[] = [];
  const samples: Sample[] = [];
  const awaited = new Set<GroupName>();
  let awaitsAll = requested.some(({ sinceMs }) => nowMs - sinceMs < rules.peerIntervalMs);
  for (const address of doubts) {
    const { cache, doubtMs, checksSinceMs, deadlineMs, needsChecks, own, path } = address;
    const sinceMs = Math.max(doubtMs ?? checksSinceMs, renewalMs(address, nowMs));
    const isNew = nowMs < deadlineMs;
    const isWaiting = address.isWaiting(nowMs);
    if (isWaiting) for (const { observer } of address.observations) awaited.add(observer.group);
    if (!needsChecks) {
      // Another monitor finds the cache unhealthy, so this one's healthy answer needs renewing.
      if (own?.result === 'healthy') wanted.push({ address, sinceMs, isRepeated: false });
      continue;
    }
    const silentMs = silentSinceMs(address);
    if (isWaiting) for (const { group } of caches.deputies.of(address)) awaited.add(group);
    awaitsAll ||= isWaiting && silentMs !== null && own?.isScheduled === true;

    const { isDeputy, isSampler } = roleOf(knowledge, address, silentMs, rules, nowMs);
    if (isSampler) samples.push({ address, sinceMs: caches.deputies.firstSilenceMs(address) ?? NEVER });
    const isRepeated = !observers.hasLost(self, path);
    // The second failure of one cache decides more than the first of another.
    const isFutile = isFailingOn(self, path) && !(isNew && own?.result === 'failed' && !own.isConfirmed);

    // A dead cache is down only when both families have failed, so a new doubt covers both.
    for (const one of isNew ? cache.addresses : [address]) {
      if (isDeputy)
        wanted.push({ address: one, sinceMs, isRepeated: isRepeated && one === address, isFutile });
      const isOwn = one === address && own?.isScheduled === true;
      if (usesSecondOpinions(rules) && (isNew || isOwn))
        older.push({ address: one, sinceMs, isRepeated: isOwn });
    }
  }
  return {
    own: wanted.filter((check) => check.address.family !== rules.missingFamily && isUseful(check)),
    older,
    samples,
    awaited: awaitsAll ? null : awaited,
  };
}

/**
 * Returns whether this monitor checks a failing address, and whether it probes its cachegroup.
 *
 * @param silentMs the result of `silentSinceMs`
 */
function roleOf(
  knowledge: Knowledge,
  address: Address,
  silentMs: number | null,
  rules: VerdictRules & { readonly isShortOfCpu: boolean },
  nowMs: number,
): Readonly<Record<'isDeputy' | 'isSampler', boolean>> {
  const { self, caches } = knowledge;
  const { cache, path, deadlineMs } = address;
  const isNew = nowMs < deadlineMs;
  const awaitsSample = silentMs !== null && !hasAnswerSince(self, path, silentMs);
  const isPutOff =
    isSettledFor(self, address) ||
    (rules.isShortOfCpu && isNew && awaitsSample && hasPoller(address) && !isPolledLocally(cache.state));
  return {
    isDeputy: !isPutOff && mustCheck(knowledge, address, rules, nowMs),
    isSampler:
      silentMs === null
        ? isFailingOn(self, path) && caches.deputies.of(address).includes(self)
        : awaitsSample && (isNew || caches.deputies.keepsSampling(self, address)),
  };
}

/** Returns true for a deputy. If no checks arrive, the next monitors join in, one after the other. */
function mustCheck(
  { self, caches }: Knowledge,
  address: Address,
  rules: VerdictRules,
  nowMs: number,
): boolean {
  const { cache, observations, checksSinceMs, checkedMs } = address;
  if (isPolledLocally(cache.state)) return true;
  const candidates = caches.deputies.candidates(address);
  const rank = candidates.indexOf(self);
  if (rank < DEPUTIES) return true;
  const hasAnswer = (monitor: Observer): boolean =>
    observations.some((one) => one.observer === monitor && isAnswer(one));
  if (hasAnswer(self)) return candidates.slice(0, rank).filter(hasAnswer).length < DEPUTIES;
  const idleMs = nowMs - Math.max(checksSinceMs, checkedMs + 3 * rules.peerIntervalMs);
  return rank < DEPUTIES + Math.floor(idleMs / (rules.intervalMs + cache.timeoutMs));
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
