import type { GroupName } from '../../../common/ids.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import type { Address } from './address.ts';
import { DEPUTIES, silentSinceMs } from './deputies.ts';
import { hasPoller } from './families.ts';
import type { Knowledge } from './knowledge.ts';
import { isAnswer, isSlow } from './observation.ts';
import type { WantedOpinion } from './opinion-queue.ts';
import { hasAnswerSince, isFailingOn } from './paths.ts';
import type { WantedProbe } from './probes.ts';
import type { Observer } from './roster-rows.ts';
import { HOP_MS, NEVER, threeReportsMs } from './timing.ts';

export interface WantedOpinions {
  /** The second opinions by this monitor. */
  readonly own: readonly WantedOpinion[];
  /** Failing addresses whose cachegroups this monitor should probe, to learn whether it could help. */
  readonly probes: readonly WantedProbe[];
  /** The groups whose second opinions a verdict waits for. Null stands for all. */
  readonly awaited: ReadonlySet<GroupName> | null;
  /** True if such a verdict is on a cache that this monitor polls. */
  readonly awaitsDeputies: boolean;
}

/** Returns the second opinions for this monitor's doubts. */
export function wantedOpinions(known: Knowledge, doubts: readonly Address[]): WantedOpinions {
  const { self, paths, deputies, config, nowMs } = known;
  const wanted: WantedOpinion[] = [];
  const probes: WantedProbe[] = [];
  const awaited = new Set<GroupName>();
  let [awaitsAll, awaitsDeputies] = [false, false];
  for (const address of doubts) {
    const { cache, doubtMs, deputiesSinceMs, deadlineMs, needsDeputies, own, path } = address;
    const sinceMs = Math.max(doubtMs ?? deputiesSinceMs, renewalMs(address, nowMs));
    const isNew = nowMs < deadlineMs;
    const isWaiting = address.isWaiting(nowMs);
    if (isWaiting) for (const { observer } of address.observations) awaited.add(observer.group);
    if (!needsDeputies) {
      // Another monitor finds the cache unhealthy, so this one's healthy answer needs renewing.
      if (own?.result === 'healthy') wanted.push({ address, sinceMs, isRepeated: false });
      continue;
    }
    const silentMs = silentSinceMs(address);
    if (isWaiting) for (const { group } of deputies.of(address)) awaited.add(group);
    const isOwnWait = isWaiting && own?.isScheduled === true;
    awaitsDeputies ||= isOwnWait;
    awaitsAll ||= isOwnWait && silentMs !== null;

    const tasks = tasksFor(known, address, silentMs);
    if (tasks.probes) probes.push({ address, sinceMs: deputies.firstSilenceMs(address) ?? NEVER });
    const isRepeated = paths.hasReached(self, path)
      ? !known.leavesToOthers(self, address)
      : !paths.hasLost(self, path);
    // The second failure of one cache decides more than the first of another.
    const isFutile = isFailingOn(self, path) && !(isNew && own?.result === 'failed' && !own.isConfirmed);

    // A dead cache is down only when both families have failed, so a new doubt covers both.
    for (const one of isNew ? cache.addresses : [address])
      if (tasks.polls) wanted.push({ address: one, sinceMs, isRepeated, isFutile });
  }
  return {
    own: wanted.filter((one) => one.address.family !== config.missingFamily && isUseful(one)),
    probes,
    awaited: awaitsAll ? null : awaited,
    awaitsDeputies,
  };
}

/**
 * Returns whether this monitor polls a failing address, and whether it probes its cachegroup.
 *
 * @param silentMs the result of `silentSinceMs`
 */
function tasksFor(
  known: Knowledge,
  address: Address,
  silentMs: number | null,
): Readonly<Record<'polls' | 'probes', boolean>> {
  const { self, deputies, pace, nowMs } = known;
  const { cache, path, deadlineMs } = address;
  const isNew = nowMs < deadlineMs;
  const awaitsProbe = silentMs !== null && !hasAnswerSince(self, path, silentMs);
  // A busy monitor lets its probe stand for the cachegroup, while the failures of the pollers may still decide.
  const mayDecide = isNew && hasPoller(address) && address.decision.row !== 'unknown';
  const isPutOff =
    address.isDownFor(self) ||
    (pace.isShortOfCpu && awaitsProbe && mayDecide && !isPolledLocally(cache.state));
  return {
    polls: !isPutOff && isDeputy(known, address),
    // A deputy with a failing path stops polling a cache that is down, so only a probe shows that the path is back.
    probes:
      silentMs === null
        ? isFailingOn(self, path) && deputies.of(address).includes(self)
        : awaitsProbe && (isNew || deputies.keepsProbing(self, address)),
  };
}

/** Pollers count too, with a rank of -1. If no second opinions arrive, the next monitors join in, one after the other. */
function isDeputy({ self, deputies, config, nowMs }: Knowledge, address: Address): boolean {
  const { cache, observations, deputiesSinceMs, opinionMs } = address;
  const candidates = deputies.candidates(address);
  const rank = candidates.indexOf(self);
  if (rank < DEPUTIES) return true;
  const hasAnswer = (monitor: Observer): boolean =>
    observations.some((one) => one.observer === monitor && isAnswer(one));
  if (hasAnswer(self)) return candidates.slice(0, rank).filter(hasAnswer).length < DEPUTIES;
  const idleMs = nowMs - Math.max(deputiesSinceMs, opinionMs + threeReportsMs(config));
  return rank < DEPUTIES + Math.floor(idleMs / (config.intervalMs + cache.timeoutMs));
}

/**
 * Returns the time from which this monitor's healthy answer is newer than all bad news, or minus infinity if it
 * has none. It adds a margin, because a distant reader sees the answer as older than it is.
 */
function renewalMs({ own, observations }: Address, nowMs: number): number {
  if (own?.result !== 'healthy') return NEVER;
  const times = observations.map(({ sinceMs }) => (sinceMs ?? NEVER) + HOP_MS);
  return Math.max(...times.filter((ms) => ms <= nowMs));
}

/** The schedule repeats the polls of this monitor's own caches, so these only need an early one. */
function isUseful({ address: { cache, family, own, observations }, sinceMs }: WantedOpinion): boolean {
  if (!cache.families.includes(family)) return false;
  if (!isPolledLocally(cache.state)) return true;
  // A slow answer decides once the wait is over, which may be before the first regular poll.
  return own === null ? observations.some(isSlow) : own.sinceMs === null && own.atMs < sinceMs;
}
