import { finish, oneStep, type Work } from '../../common/work.ts';
import type { ParsedPoll, PollerName } from '../health/cache-state.ts';
import { formatNamed, unknownFormatReason } from '../parse/formats.ts';
import type { ParseOutcome } from '../parse/sample.ts';
import type { ShapeMemory } from '../parse/shape-memory.ts';
import type { PollResult } from '../poll/cache-poller.ts';
import type { PollFailure } from '../poll/poll-counters.ts';

/**
 * poll → parse: what a finished poll tells the health protocol. Texts: reference 3.4.
 *
 * @param shapes what the caches' payloads looked like before
 */
export const polledCache = (result: PollResult, poller: PollerName, shapes: ShapeMemory): ParsedPoll =>
  polledWith(result, poller, finish(parsed(result, shapes)));

export function* polledCacheInSteps(
  result: PollResult,
  poller: PollerName,
  shapes: ShapeMemory,
): Work<ParsedPoll> {
  return polledWith(result, poller, yield* parsed(result, shapes));
}

/** The same with an outcome that is known already. */
export function polledWith(
  { target, probe, endMs, monotonicMs, durationMs, stalledMs, outcome }: PollResult,
  poller: PollerName,
  parsedOutcome: ParseOutcome,
): ParsedPoll {
  // If this process was held up, the answer is older than the moment at which it was read, and rates have to
  // count that time. But the answer is not older than its request.
  const sentMs = outcome.kind === 'answer' ? outcome.sentMs : undefined;
  const ageMs = sentMs === undefined ? stalledMs : Math.min(stalledMs, monotonicMs - sentMs);
  return {
    cache: target.cache,
    poller,
    family: probe.family,
    endMs: Math.round(endMs - ageMs),
    monotonicMs: monotonicMs - ageMs,
    durationMs,
    outcome: parsedOutcome,
  };
}

function parsed({ target, probe, outcome }: PollResult, shapes: ShapeMemory): Work<ParseOutcome> {
  const { cache } = target;
  if (outcome.kind === 'failure') {
    const url = probe.kind === 'http' ? probe.url : '';
    return failed(`id ${cache} url ${url} fetch error: ${outcome.failure.text}`);
  }
  const format = formatNamed(target.format);
  if (format === undefined) return failed(unknownFormatReason(target.format));
  return format.parseInSteps({ cache, body: outcome.body, contentType: outcome.contentType, shapes });
}

const failed = (reason: string): Work<ParseOutcome> => oneStep(() => ({ kind: 'error', reason }));

/** Why a poll failed, for metrics: depends on where it failed, not on the text. null: it did not. */
export function failureOf({ outcome }: PollResult, polled: ParsedPoll): PollFailure | null {
  if (outcome.kind === 'failure') return outcome.failure.class;
  return polled.outcome.kind === 'error' ? 'parse' : null;
}
