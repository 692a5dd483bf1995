import { Slicer } from '../../common/slicer.ts';
import { finish, type Work } from '../../common/work.ts';
import { readPeerBody } from '../parse/peer-answer.ts';
import { reasonOf } from '../parse/unreadable.ts';
import type { PolledPeer } from '../peers/peer-states.ts';
import type { FetchOutcome } from '../poll/exchange.ts';

/** Peers and groups share one slicer, so that their answers take turns. */
const slicer = new Slicer();

/**
 * Processes the answers of other monitors in slices, because the CrStates of a large CDN has megabytes.
 * Results from the same monitor keep their order, and only the newest one is queued.
 */
export class PeerAnswers {
  readonly #onFault: (error: unknown) => void;
  /** The next result of each monitor whose result is being processed, or null if none is queued. */
  readonly #next = new Map<string, Work | null>();
  #isStopped = false;

  /** @param onFault gets internal errors, which must not stop the polls of the other monitors */
  constructor(onFault: (error: unknown) => void) {
    this.#onFault = onFault;
  }

  add(monitor: string, work: Work): void {
    const isBusy = this.#next.has(monitor);
    this.#next.set(monitor, work);
    if (!isBusy) void slicer.run(this.#processAll(monitor));
  }

  stop(): void {
    this.#isStopped = true;
  }

  *#processAll(monitor: string): Work {
    for (let work = this.#next.get(monitor); work; work = this.#next.get(monitor)) {
      this.#next.set(monitor, null);
      try {
        while (!this.#isStopped && work.next().done !== true) yield;
      } catch (error) {
        this.#onFault(error);
      }
    }
    this.#next.delete(monitor);
  }
}

/** Parses the poll of a peer or a group. The error texts are those of the Go monitor. */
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
      // A monitor answers 503 until it knows its caches.
      return status === 503 ? { ...error, isStarting: true } : error;
    }
    try {
      return { kind: 'answer', answer: yield* readPeerBody(outcome.body) };
    } catch (error) {
      return failed(`its answer cannot be read: ${reasonOf(error)}`);
    }
  }
}
