/** Polls caches until each has a verdict. It keeps no statistics, so it needs little memory beside a monitor. */

import type { CacheName } from '../../../common/ids.ts';
import type { CacheState } from '../../health/cache-state.ts';
import { CacheStates } from '../../health/cache-states.ts';
import type { ParsedPoll, PollerName } from '../../health/parsed-poll.ts';
import { hasBandwidthLimit } from '../../health/rough-rates.ts';
import { ShapeMemory } from '../../parse/shape-memory.ts';
import type { CachePlan } from '../../pipeline/cache-plan.ts';
import { parsePoll } from '../../pipeline/parse-poll.ts';
import { REPEAT_MS, StepChecks } from '../../pipeline/step-checks.ts';
import type { ConnectionOptions } from '../../poll/cache-connection.ts';
import { CachePoller } from '../../poll/cache-poller.ts';
import { GzipGuard } from '../../poll/gzip-guard.ts';
import { type PollTarget, statTarget } from '../../poll/poll-targets.ts';

export interface TrialOptions {
  readonly plan: CachePlan;
  readonly targets: readonly PollTarget[];
  readonly userAgent: string;
  readonly secureContext: ConnectionOptions['secureContext'];
  /** Called after each poll has been recorded in `state`. */
  readonly onPoll: (poll: ParsedPoll, state: CacheState) => void;
}

/** Polls are spread evenly over an interval, which grows to keep this rate. */
const MAX_POLLS_PER_SECOND: Readonly<Record<PollerName, number>> = { health: 1000, stat: 200 };

/** A longer interval in Traffic Ops would only make the check slow. */
const MAX_INTERVAL_MS = 2000;

/** The second poll over a family reuses its connection, so `queryTime` is that of a running monitor. */
const POLLS_PER_FAMILY = 2;

/** Counters that are refreshed every 5 s without a timestamp need about 30 s for a precise rate. */
const MAX_RATE_WAIT_MS = 40_000;

/** Returns the time between two polls of one cache. */
export const trialIntervalMs = (poller: PollerName, configuredMs: number, caches: number): number =>
  Math.max(Math.min(configuredMs, MAX_INTERVAL_MS), (caches * 1000) / MAX_POLLS_PER_SECOND[poller]);

/** Sends stat polls first: a violated threshold of the payload then counts in the verdict of every health poll. */
export async function pollUntilJudged(options: TrialOptions): Promise<CacheStates> {
  const { plan, targets, userAgent, secureContext, onPoll } = options;
  const { health, settings, parameters } = plan;
  const states = new CacheStates();
  // `health.fall` and `health.rise` would hide the result of the latest poll.
  const monitoredCaches = health.monitoredCaches.map(({ protection: _, ...cache }) => cache);
  states.apply({ ...health, monitoredCaches });
  const shapes = new ShapeMemory();
  const gzip = new GzipGuard();
  const stepChecks = new StepChecks();

  async function pollAll(name: PollerName, all: readonly PollTarget[], isEnough: IsEnough): Promise<void> {
    if (all.length === 0) return;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const pending = new Map<CacheName, number>(all.map(({ cache }) => [cache, 0]));
    const configuredMs = name === 'stat' ? parameters.statIntervalMs : parameters.healthIntervalMs;
    const intervalMs = trialIntervalMs(name, configuredMs, all.length);
    const poller = new CachePoller({
      userAgent,
      seed: `check ${name}`,
      maxEarlyPolls: 5,
      gzip,
      secureContext,
      onResult: (result) => {
        const { cache, probes } = result.target;
        const [state, polls] = [states.get(cache), pending.get(cache)];
        if (state === undefined || polls === undefined) return;
        try {
          const parsed = parsePoll(result, name, shapes);
          gzip.record(result, parsed.outcome.kind === 'sample');
          const poll = stepChecks.review(state, parsed, intervalMs);
          if (poll === null) return poller.follow(cache, { afterMs: REPEAT_MS, family: parsed.family });
          states.record(poll);
          onPoll(poll, state);
          pending.set(cache, polls + 1);
          if (!isEnough(state, (polls + 1) / probes.length)) return;
          pending.delete(cache);
          poller.drop(cache);
          if (pending.size === 0) resolve();
        } catch (error) {
          reject(error);
        }
      },
    });
    poller.apply(all, {
      accept: settings.httpPollingFormat,
      maxBodyBytes: settings.maxBodyBytes,
      intervalMs,
      keepAlive: name === 'health' && parameters.healthKeepAlive,
    });
    await promise.finally(() => poller.stop());
  }

  if (settings.statPolling)
    await pollAll(
      'stat',
      targets.map(statTarget),
      ({ polls }, rounds) => polls.stat.goodPolls > 0 || rounds >= 2,
    );
  const endMs = performance.now() + MAX_RATE_WAIT_MS;
  await pollAll(
    'health',
    targets,
    (state, rounds) => rounds >= POLLS_PER_FAMILY && (!lacksRate(state) || performance.now() > endMs),
  );
  return states;
}

/** @param rounds the polls so far, divided by the cache's IP families */
type IsEnough = (state: CacheState, rounds: number) => boolean;

/** Returns true if the verdict on a cache depends on its bandwidth, which is not measured precisely yet. */
export function lacksRate({ monitored, polls: { health } }: CacheState): boolean {
  if (!health.isAnswering || health.vitals === null || !hasBandwidthLimit(monitored)) return false;
  const { traffic, interfaces } = health.vitals;
  const hasRate = traffic.bytesPerSecond > 0 || traffic.isIdle(0);
  return interfaces.length > 0 && !(hasRate && traffic.isSettled);
}
