import { finish, type Work } from '../../common/work.ts';
import { readPeerBody } from '../parse/peer-answer.ts';
import { reasonOf } from '../parse/unreadable.ts';
import type { PolledPeer } from '../peers/peer-states.ts';
import type { FetchOutcome } from '../poll/exchange.ts';

/** poll → parse: what a poll of a peer, or of a group of peers, reports. Texts: reference 7.2. */
export const polledPeer = <Name extends string>(peer: Name, url: string, poll: PeerPoll): PolledPeer<Name> =>
  finish(polledPeerInSteps(peer, url, poll));

type PeerPoll = Omit<PolledPeer<string>, 'peer' | 'outcome'> & { readonly outcome: FetchOutcome };

export function* polledPeerInSteps<Name extends string>(
  peer: Name,
  url: string,
  { endMs, monotonicMs, outcome }: PeerPoll,
): Work<PolledPeer<Name>> {
  return { peer, endMs, monotonicMs, outcome: yield* read() };

  function* read(): Work<PolledPeer<Name>['outcome']> {
    const failed = (reason: string) =>
      ({ kind: 'error', reason: `id ${peer} url ${url} ${reason}` }) as const;
    if (outcome.kind === 'failure') {
      const { text, status } = outcome.failure;
      const error = failed(`fetch error: ${text}`);
      // A monitor that does not know its caches yet answers 503: reference 6.4.
      return status === 503 ? { ...error, isStarting: true } : error;
    }
    try {
      return { kind: 'answer', answer: yield* readPeerBody(outcome.body) };
    } catch (error) {
      return failed(`its answer cannot be read: ${reasonOf(error)}`);
    }
  }
}
