import type { Loss } from '../../health/explanation.ts';
import { reasonOf } from '../../parse/unreadable.ts';
import { readPeerAnswer } from '../../peers/peer-answer.ts';
import type { PolledPeer } from '../../peers/peer-states.ts';
import type { FetchFailure } from '../../poll/fetch-failure.ts';
import type { FetchOutcome } from '../../poll/fetch-outcome.ts';
import type { OtherCdns } from '../links/other-cdns.ts';

/** A failure has a `loss` if its request knows more than the status. */
type Outcome = FetchOutcome & { readonly loss?: Loss | undefined };

type PeerPoll = Omit<PolledPeer<string>, 'peer' | 'outcome'> & { readonly outcome: Outcome };

/** Parses the poll of a peer or a group. The error texts are those of the Go monitor. */
export function parsePeerPoll<Name extends string>(
  peer: Name,
  url: string,
  { endMs, monotonicMs, outcome }: PeerPoll,
  cdns?: OtherCdns,
): PolledPeer<Name> {
  const request = `id ${peer} url ${url}`;
  const parsed = parseOutcome(request, outcome, endMs);
  if (parsed.kind === 'answer' && parsed.answer.cdn !== undefined) cdns?.note(peer, url, parsed.answer.cdn);
  const problem = parsed.kind === 'answer' && cdns?.problemAt(url);
  return {
    ...{ peer, endMs, monotonicMs },
    outcome: problem ? { kind: 'error', reason: `${request} ${problem}`, loss: 'unusable' } : parsed,
  };
}

function parseOutcome(request: string, outcome: Outcome, endMs: number): PolledPeer<string>['outcome'] {
  if (outcome.kind === 'failure') {
    const { text, status } = outcome.failure;
    const loss = outcome.loss ?? lossOf(outcome.failure);
    const error = { kind: 'error', reason: `${request} fetch error: ${text}`, loss } as const;
    // A monitor answers 503 until it knows its caches.
    return status === 503 ? { ...error, isStarting: true } : error;
  }
  try {
    return { kind: 'answer', answer: readPeerAnswer(outcome.body, endMs) };
  } catch (error) {
    return {
      kind: 'error',
      reason: `${request} its answer cannot be read: ${reasonOf(error)}`,
      loss: 'unreadable',
    };
  }
}

function lossOf({ class: failureClass, status }: FetchFailure): Loss {
  if (failureClass === 'status') return status === 503 ? 'not-ready' : 'unusable';
  return failureClass === 'too_large' || failureClass === 'encoding' ? 'unreadable' : 'silent';
}
