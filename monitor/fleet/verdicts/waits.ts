/** Decides which caches need deputies, and how long a verdict waits for them. */

import type { Address } from './address.ts';
import { DEPUTIES, haveMostDeputiesFailed, silentSinceMs } from './deputies.ts';
import { hasPoller } from './families.ts';
import type { Knowledge } from './knowledge.ts';
import { isSlow, type Observation } from './observation.ts';
import { hasAnswerSince, isFailingOn } from './paths.ts';
import type { Observer } from './roster-rows.ts';
import { type Facts, hasReliablePoll, isConclusive, isOvertaken } from './rule.ts';
import { MAX_WAIT_MS, NEVER, SLOW_TICK_MS, waitMs } from './timing.ts';

/** Starts or ends the wait for other monitors, and decides whether deputies have to poll the cache. */
export function updateDoubt(known: Knowledge, address: Address, facts: Facts): void {
  const { config, nowMs } = known;
  const { observations, status } = facts;
  const standing = observations.filter((one) => isConclusive(one, facts) && !isOvertaken(one, facts));
  // A second opinion cannot see an overload, so it must not keep the old answer of a dead monitor in force.
  const hasScheduled = standing.some(
    ({ isScheduled, isVerdict, observer }) => isScheduled && (!isVerdict || facts.isOwner(observer)),
  );
  const isHealthy = (one: Observation): boolean =>
    one.result === 'healthy' && (one.isScheduled || !hasScheduled);
  const isInDoubt =
    status === 'REPORTED' &&
    !standing.some(isHealthy) &&
    (standing.length === 0 ? observations.length > 0 : observations.some(isHealthy));
  const { row, by } = address.decision;
  // Prolonging a wait that has ended would bring the overtaken answer back.
  const isDecided = row === 'down' || (by?.result === 'unhealthy' && (standing.length > 0 || isSlow(by)));
  if (!isInDoubt) address.endDoubt();
  else if (address.doubtMs === null) address.startDoubt(waitFor(known, address), nowMs);
  else if (!isDecided) adjustWait(known, address, address.doubtMs);
  const isPolled = hasPoller(address);
  if (isPolled) address.markReported();
  // Pollers that cannot confirm their failures say no more than silent ones.
  const lacksProof =
    config.groupFailoverMs > 0 &&
    (address.needsDeputies || nowMs - (address.doubtMs ?? nowMs) >= address.cache.timeoutMs) &&
    !hasReliablePoll(facts);
  const pollersFail = isPolled
    ? (facts.usesSecondOpinions || lacksProof) && !hasScheduled
    : reviewReports(known, address);
  address.setNeedsDeputies(status === 'REPORTED' && pollersFail, nowMs);
}

/** Returns true if a cache has had no poller for too long. Otherwise it sets a review for that time. */
function reviewReports(known: Knowledge, address: Address): boolean {
  const { roster, config, pace, usualPace, nowMs } = known;
  if (config.groupFailoverMs === 0) return false;
  // Its polls have expired or its pollers are silent, which says nothing after a pause of this process.
  let usualMs = roster.trustsSilenceMs;
  let endMs = usualMs;
  if (address.expectedMs !== null) {
    const starts = known.ownersOf(address.cache.cachegroup).map((one) => roster.group(one).startingMs);
    const sinceMs = Math.max(address.expectedMs, ...starts);
    // A shortage of CPU that begins later must not stop the second opinions.
    const { firstReportMs } = address.needsDeputies ? usualPace : pace;
    [usualMs, endMs] = [sinceMs + usualPace.firstReportMs, sinceMs + firstReportMs];
  } else if (address.needsDeputies) return true;
  if (nowMs < endMs) address.reviewAt(usualMs, endMs, nowMs);
  return nowMs >= endMs;
}

function waitFor(known: Knowledge, address: Address, delayMs = known.newsDelayMs): number {
  const probeMs = Math.max(
    0,
    ...known.roster.heard().map(({ paths }) => paths.get(address.path)?.probeMs ?? 0),
  );
  return waitMs(known.config, address.cache.timeoutMs, known.roster.roundTripMs + delayMs, probeMs);
}

/**
 * Prolongs a wait while news is slow, or a deputy that reaches the cachegroup may not have got to its poll yet.
 * The last deputy gets only the usual time, or one busy monitor would delay every verdict.
 */
function adjustWait(known: Knowledge, address: Address, sinceMs: number): void {
  const { deputies, newsDelayMs, nowMs } = known;
  const { observations, path, deadlineMs } = address;
  if (haveMostDeputiesFailed(address) || haveMostProbesFailed(known, address)) {
    address.moveDeadline(Math.min(deadlineMs, sinceMs + waitFor(known, address, 0)));
    return;
  }
  // A deputy's earlier shortage of CPU must not shorten the usual wait.
  if (nowMs < deadlineMs) return;
  const pending = deputies
    .of(address)
    .filter((one) => !isFailingOn(one, path) && !observations.some(({ observer }) => observer === one));
  const busyMs = Math.max(newsDelayMs > 0 ? sinceMs : NEVER, ...pending.map((one) => one.busyMs));
  const untilMs = Math.min(busyMs + waitFor(known, address), sinceMs + MAX_WAIT_MS);
  // Small steps let the wait end soon after its reason.
  if (untilMs > nowMs) address.moveDeadline(Math.min(untilMs, nowMs + SLOW_TICK_MS));
}

/** Returns true if a whole cachegroup fails its pollers and a few others that normally reach it, and answers none. */
function haveMostProbesFailed({ deputies, paths }: Knowledge, address: Address): boolean {
  const { path } = address;
  const silentMs = silentSinceMs(address);
  if (silentMs === null) return false;
  const others = deputies.candidates(address);
  const failed = others.filter((one) => isFailingOn(one, path) && paths.normallyReaches(one, path));
  return failed.length >= DEPUTIES - 1 && !others.some((one) => hasAnswerSince(one, path, silentMs));
}

/** As `awaited` in `Facts`. */
export function awaitedMonitors(known: Knowledge, address: Address): readonly Observer[] {
  const [deputies, candidates] = [known.deputies.of(address), known.deputies.candidates(address)];
  const isSilent = silentSinceMs(address) !== null;
  return known.roster.heard().filter((one) => {
    if (!one.sharesPaths) return false;
    if (!candidates.includes(one)) return true;
    if (!isSilent) return deputies.includes(one);
    // A busy deputy lets its probe stand for the whole cachegroup.
    return !isFailingOn(one, address.path) || (deputies.includes(one) && one.busyMs < (address.doubtMs ?? 0));
  });
}
