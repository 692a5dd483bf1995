import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import type { CacheState } from '../../health/cache-state.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import { defersToHealthPolls } from '../../health/poller-precedence.ts';
import { type CachePlan, missingFamily, type PollShares } from '../../pipeline/cache-plan.ts';
import { familiesOfHost } from '../../pipeline/host-families.ts';
import type { PollReview, ReviewResult } from '../../pipeline/poll-review.ts';
import type { ConnectionOptions } from '../../poll/cache-connection.ts';
import type { PollResult } from '../../poll/cache-poller.ts';
import { isNetworkFailure, isNoResponse } from '../../poll/fetch-failure.ts';
import { type PollTarget, planTargets } from '../../poll/poll-targets.ts';
import type { IsolationDetector } from './isolation-detector.ts';
import { ReferencePolls, sampleOf } from './reference-polls.ts';
import type { SecondOpinions } from './second-opinions.ts';

export interface FailureConfirmationOptions {
  readonly userAgent: string;
  readonly secureContext?: ConnectionOptions['secureContext'];
  readonly states: CacheStates;
  readonly isolation: IsolationDetector;
  readonly opinions: SecondOpinions;
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
}

/**
 * Keeps a network problem of this monitor from taking caches down. In distributed mode the peers are in the
 * same place and would agree, so a failed poll passes two checks before it counts: other caches must have
 * answered in the meantime, and other groups get the chance to poll the cache.
 */
export class FailureConfirmation implements PollReview {
  readonly #options: FailureConfirmationOptions;
  readonly #references: ReferencePolls;
  #missingFamily: Family | null = null;

  constructor(options: FailureConfirmationOptions) {
    this.#options = options;
    this.#references = new ReferencePolls({
      ...options,
      isAvailable: (cache) => options.states.get(cache)?.verdict?.isAvailable ?? false,
    });
  }

  get retriesRefusals(): boolean {
    return this.#options.isolation.isEnabled;
  }

  apply({ monitoring, settings }: CachePlan, { own, others }: PollShares, isPolling: () => boolean): void {
    this.#missingFamily = missingFamily(familiesOfHost());
    const online = planTargets(monitoring, settings.cachePollingProtocol, ['ONLINE']);
    const timeoutMs = shortestTimeoutMs(own.concat(others));
    const requested = own.filter(sendsRequests);
    this.#options.isolation.setCaches(new Set(requested.map(({ cache }) => cache)), timeoutMs);
    this.#references.apply({
      pools: [requested, sampleOf(others.concat(online.targets))],
      accept: settings.httpPollingFormat,
      maxBodyBytes: settings.maxBodyBytes,
      isPolling,
    });
  }

  review(poll: ParsedPoll, result: PollResult): ReviewResult {
    const { states, isolation, opinions } = this.#options;
    const { cache, family } = poll;
    const { outcome, stalledMs } = result;
    const failure = outcome.kind === 'failure' ? outcome.failure : null;
    const state = states.get(cache);
    const isReached = failure === null || !isNetworkFailure(failure);
    // A host without an address of this family reaches no cache over it. That is not a lost path.
    const isExpected = isReached || family === this.#missingFamily;
    const isUndecided = !isExpected && state !== undefined && needsOpinion(state, poll);
    if (result.probe.kind === 'http') {
      const durationMs = result.durationMs + stalledMs;
      const isSilent = failure !== null && isNoResponse(failure);
      const endMs = result.monotonicMs;
      if (!isolation.recordPoll({ cache, endMs, durationMs, stalledMs, isSilent, isUndecided }))
        return 'ignore';
    }
    if (isReached && failure?.class !== 'out_of_files' && poll.poller === 'health')
      opinions.cancel(cache, family);
    if (!isUndecided) return 'count';
    const { cachegroup } = state.monitored.server;
    const wasAvailable = state.verdict?.[`${family}Available`] !== false;
    return new Promise((resolve) => {
      opinions.request({ cache, cachegroup, family, wasAvailable }, (second) => {
        isolation.recordVerdict({ cache, stalledMs });
        resolve(second);
      });
    });
  }

  stop(): void {
    this.#references.stop();
  }
}

/** Returns true if this failed poll would decide the verdict. */
const needsOpinion = (state: CacheState, { poller, outcome }: ParsedPoll): boolean =>
  state.monitored.status === 'REPORTED' &&
  outcome.kind === 'error' &&
  !defersToHealthPolls(state, poller, outcome);

/** Returns false for caches with the polling type `noop`. */
const sendsRequests = ({ probes }: PollTarget): boolean => probes[0]?.kind === 'http';

/** Returns null if no target sends requests. */
function shortestTimeoutMs(targets: readonly PollTarget[]): number | null {
  let shortest: number | null = null;
  for (const target of targets) {
    if (sendsRequests(target)) shortest = Math.min(shortest ?? target.timeoutMs, target.timeoutMs);
  }
  return shortest;
}
