/** Turns a finished poll into a parsed one. */

import { usesNetwork } from '../../common/snapshot/cache-probes.ts';
import { finish, oneStep, type Work } from '../../common/work.ts';
import type { PollError } from '../health/cause.ts';
import type { ParsedPoll, PollerName } from '../health/parsed-poll.ts';
import type { Response } from '../health/response.ts';
import { UNMEASURED } from '../health/status-text.ts';
import { formatNamed, unknownFormatReason } from '../parse/formats.ts';
import type { ParseOutcome } from '../parse/sample.ts';
import type { ShapeMemory } from '../parse/shape-memory.ts';
import type { PollResult } from '../poll/cache-poller.ts';
import { HOST_PROBLEMS, isNetworkFailure, isNoResponse } from '../poll/fetch-failure.ts';

/** Parses a finished poll without a pause. `shapes` holds the layouts of earlier payloads. */
export const parsePoll = (result: PollResult, poller: PollerName, shapes: ShapeMemory): ParsedPoll =>
  toParsedPoll(result, poller, finish(parseResult(result, poller, shapes)));

/** Parses the body in the format of the cache's profile. The error texts are those of the Go monitor. */
export function parseResult(
  { target, probe, outcome }: PollResult,
  poller: PollerName,
  shapes: ShapeMemory,
): Work<ParseOutcome> {
  const { cache } = target;
  if (outcome.kind === 'failure') {
    const url = outcome.failure.url ?? (probe.kind === 'http' ? probe.url : '');
    const { text, untrusted } = outcome.failure;
    return failed(
      `id ${cache} url ${url} fetch error: ${text}${untrusted ? ` (${TLS_ADVICE[untrusted]})` : ''}`,
    );
  }
  const format = formatNamed(target.format);
  if (format === undefined) return failed(unknownFormatReason(target.format));
  const { body, contentType } = outcome;
  const payload = { cache, body, contentType, shapes, isHealthPoll: poller === 'health' };
  return format.read?.(payload) ?? oneStep(() => format.parse(payload));
}

const TLS_ADVICE = {
  server: 'add its CA to cache_polling_ca_file, and let it send any intermediate certificates',
  client: 'set cache_polling_cert_file to a certificate that it accepts',
} as const;

const failed = (reason: string): Work<ParseOutcome> => oneStep(() => ({ kind: 'error', reason }));

/** Combines the times of a poll with its parsed body. */
export function toParsedPoll(
  { target, probe, endMs, monotonicMs, durationMs, stalledMs, outcome, followsClose }: PollResult,
  poller: PollerName,
  parsed: ParseOutcome,
): ParsedPoll {
  const answer = outcome.kind === 'answer' ? outcome : undefined;
  const { sentMs, service } = answer ?? {};
  // If the event loop stalled, the answer arrived before it was read, and rates need the earlier time. It
  // cannot have arrived before the request was sent.
  const ageMs = sentMs === undefined ? stalledMs : Math.min(stalledMs, monotonicMs - sentMs);
  return {
    cache: target.cache,
    poller,
    family: probe.family,
    endMs: Math.round(endMs - ageMs),
    monotonicMs: monotonicMs - ageMs,
    durationMs,
    followsClose,
    dateMs: answer?.dateMs,
    pathMs: answer?.pathMs,
    serviceMs: service?.durationMs,
    serviceTimeMs: service && Math.max(0, Math.trunc(service.durationMs - service.pathMs)),
    certificateEndMs: answer?.certificateEndMs,
    handshakeMs: outcome.handshakeMs,
    isTooLarge: parsed.kind === 'error' ? parsed.isTooLarge : undefined,
    outcome: parsed.kind === 'error' ? { kind: 'error', ...errorOf(parsed.reason, probe, outcome) } : parsed,
  };
}

function errorOf(reason: string, probe: PollResult['probe'], outcome: PollResult['outcome']): PollError {
  const failure = outcome.kind === 'failure' ? outcome.failure : null;
  const isServing = failure === null ? probe.service !== undefined : failure.isServing;
  const isTooSlow = failure?.class === 'timeout' && failure.status !== undefined;
  const isDenied = Math.floor((failure?.status ?? 0) / 100) === 4;
  return {
    ...(isServing ? { reason: UNMEASURED + reason, isServing } : { reason }),
    ...(isTooSlow && { isTooSlow }),
    ...(isDenied && { isDenied }),
  };
}

/** Returns what came back over the network. */
export function responseOf({ probe, outcome }: PollResult): Response {
  if (!usesNetwork(probe)) return 'unsent';
  if (outcome.kind === 'answer' || !isNoResponse(outcome.failure)) return 'some';
  if (outcome.failure.class in HOST_PROBLEMS)
    return outcome.failure.class === 'no_route' ? 'no-route' : 'no-socket';
  if (outcome.failure.hasPayload || outcome.failure.isServing) return 'partial';
  if (outcome.failure.class === 'refused') return 'refused';
  return outcome.failure.class === 'reset' || !isNetworkFailure(outcome.failure) ? 'broken' : 'none';
}
