import type { Verdict } from '../health/verdict.ts';
import type { PeerVerdict } from './peer-answer.ts';

/** What each peer says of one cache. */
export type Opinions = readonly (readonly [peer: string, opinion: PeerVerdict])[];

const NO_PEERS: readonly string[] = [];

/** Follows the peers that keep a cache up, over one IP family or both, while it fails this monitor's polls. */
export class Voucher {
  /** Those that have had it up, and have not taken that back. */
  peers = NO_PEERS;
  /** When this monitor or one of them has last seen the cache fail, in ms since the epoch. */
  fellMs = Number.NEGATIVE_INFINITY;
  /** Once none of them reports it: the monotonic time from which this monitor's network must have worked to end it. */
  lostMs: number | null = null;
  #opinion: PeerVerdict | null = null;
  #isReported = false;
  #ownFamilies = 0;

  /** Their last opinion, or null if there is none or one of them still reports it. */
  get lostOpinion(): PeerVerdict | null {
    return this.#isReported ? null : this.#opinion;
  }

  /**
   * @param own null if peers cannot keep the cache up
   * @param isKept true if that is a last state, which may have come from a peer
   */
  update(own: Verdict | null, isKept: boolean, opinions: Opinions, timeMs: number): void {
    if (own === null) return void this.end();
    const adds = ({ ipv4Available, ipv6Available }: Verdict): boolean =>
      (ipv4Available && !own.ipv4Available) || (ipv6Available && !own.ipv6Available);
    const vouching = opinions.filter(([, opinion]) => adds(opinion));
    const families = Number(own.ipv4Available) + Number(own.ipv6Available);
    const reporting = this.peers.filter((name) => opinions.some(([peer]) => peer === name));
    // A peer also stops vouching if the own verdict has caught up with it.
    const last = this.#opinion;
    const isTakenBack =
      last !== null && adds(last) && reporting.some((name) => !vouching.some(([peer]) => peer === name));
    if (families < this.#ownFamilies || isTakenBack) this.fellMs = timeMs;
    this.#ownFamilies = isKept ? Math.min(families, this.#ownFamilies) : families;
    this.#opinion = vouching[0]?.[1] ?? this.#opinion;
    if (this.#opinion === null || !adds(this.#opinion)) return void this.end();
    this.peers = [
      ...this.peers.filter((name) => !reporting.includes(name)),
      ...vouching.map(([peer]) => peer),
    ];
    this.#isReported = vouching.length > 0;
    if (this.#isReported) this.lostMs = null;
  }

  end(): void {
    [this.peers, this.lostMs, this.#opinion] = [NO_PEERS, null, null];
  }
}
