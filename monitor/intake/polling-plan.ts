import type { CacheName } from '../../common/ids.ts';
import type { MonitoringConfig } from '../../common/traffic-ops/monitoring.ts';
import { filtered, setOf, type Work } from '../../common/work.ts';
import type { PollingProtocol } from '../config/polling-protocol.ts';
import type { CacheStates } from '../health/cache-states.ts';
import { isSameMachine, type MonitoredCache } from '../health/monitored-cache.ts';
import { type PollTarget, planTargetsInSteps } from '../poll/poll-targets.ts';
import { someOf } from './witness-asking.ts';

/** What this monitor polls, under one snapshot and one distribution of the caches among the monitors. */
export interface PollingPlan {
  /** Only of caches that are polled here: in a large CDN, all others would take most of the memory. */
  readonly targets: readonly PollTarget[];
  /** A few caches that others poll, or that nobody polls: possible witnesses. */
  readonly witnesses: readonly PollTarget[];
  /** Of any poll over the network in this CDN; null: there is none. */
  readonly shortestTimeoutMs: number | null;
}

export const NO_PLAN: PollingPlan = { targets: [], witnesses: [], shortestTimeoutMs: null };

/** @returns the plan, and the caches that others poll, without those that are ONLINE or cannot be polled */
export function* planPolling(
  monitoring: MonitoringConfig,
  protocol: PollingProtocol,
  elsewhere: ReadonlySet<CacheName>,
): Work<{ readonly plan: PollingPlan; readonly polledElsewhere: ReadonlySet<CacheName> }> {
  const { targets } = yield* planTargetsInSteps(monitoring, protocol);
  const online = (yield* planTargetsInSteps(monitoring, protocol, ['ONLINE'])).targets;
  const others = yield* filtered(targets, ({ cache }) => elsewhere.has(cache));
  let shortestTimeoutMs: number | null = null;
  for (const target of targets) {
    if (isAsked(target))
      shortestTimeoutMs = Math.min(shortestTimeoutMs ?? target.timeoutMs, target.timeoutMs);
    yield;
  }
  const plan = {
    targets: yield* filtered(targets, ({ cache }) => !elsewhere.has(cache)),
    witnesses: someOf(others.concat(online)),
    shortestTimeoutMs,
  };
  return { plan, polledElsewhere: yield* setOf(others, ({ cache }) => cache) };
}

/** Noop polls send no request. */
export const isAsked = ({ probes }: PollTarget): boolean => probes[0]?.kind === 'http';

/** The caches of a new snapshot that are other machines than in the states. */
export function* replacedCaches(
  subjects: readonly MonitoredCache[],
  states: CacheStates,
): Work<readonly CacheName[]> {
  const replaced: CacheName[] = [];
  for (const subject of subjects) {
    const before = states.get(subject.name)?.subject;
    if (before !== undefined && !isSameMachine(before, subject)) replaced.push(subject.name);
    yield;
  }
  return replaced;
}
