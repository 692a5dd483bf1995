/** See "In legacy mode" in docs/internals/own-network.md. */

import type { CachegroupName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import { isOverload } from '../health/overload.ts';
import { statusText } from '../health/status-text.ts';
import type { Verdict } from '../health/verdict.ts';
import type { PeerVerdict } from './peer-answer.ts';
import type { PeerState, PeerStates } from './peer-states.ts';
import type { PeerView } from './peer-view.ts';
import type { Opinions } from './voucher.ts';
import type { Witness } from './witness.ts';

const FAMILIES = ['ipv4', 'ipv6'] as const;

/** An HTTP error needs no proof of the uplink. */
const hasResponded = (opinion: PeerVerdict): boolean => statusText(opinion).includes('bad HTTP status');

/** Decides which peer verdicts count when this monitor's own polls fail. */
export class PeerTrust {
  readonly #peers: PeerStates<string>;
  readonly #witness: Witness;
  /** The cachegroups that each peer has reached. A firewall may explain what it says of any other. */
  readonly #reached = new Map<string, Set<CachegroupName>>();

  constructor(peers: PeerStates<string>, witness: Witness) {
    this.#peers = peers;
    this.#witness = witness;
  }

  /** Forgets the monitors that are no longer peers. */
  apply(): void {
    keepOnly(this.#reached, new Set(this.#peers.sorted.map(({ name }) => name)));
  }

  /** Returns the opinions that neither a firewall nor the peer's own network explains. */
  credible(view: PeerView): Opinions {
    const [{ name, server }, { downOn, doubtedPeers }, witness] = [view.monitored, view, this.#witness];
    view.downOn = null;
    if (doubtedPeers.length > 0) view.doubtedPeers = [];
    return this.#peers.available.flatMap(({ name: peer, answer }) => {
      const opinion = answer.caches.get(name);
      if (opinion === undefined) return [];
      const reached = this.#reached.getOrInsertComputed(peer, () => new Set());
      if (opinion.isAvailable || isOverload(opinion.cause)) {
        reached.add(server.cachegroup);
        return [[peer, opinion] as const];
      }
      // Monitors that name their CDN report only the failures that count, in both modes.
      if (answer.cdn === undefined || !reached.has(server.cachegroup)) return [];
      // After an outage, the peer needs time to find that the cache is back.
      const isOutage = doubtedPeers.includes(peer) && witness.isInDoubt;
      const sinceMs = isOutage ? witness.nowMs + witness.noticeMs : (downOn?.get(peer) ?? witness.nowMs);
      view.downOn = (view.downOn ?? new Map()).set(peer, sinceMs);
      const isDoubted =
        answer.uplink !== undefined &&
        witness.mayShareFault(peer, server.cachegroup, sinceMs) &&
        !hasResponded(opinion);
      if (isDoubted) view.doubtedPeers = [...view.doubtedPeers, peer];
      // A later answer to this monitor shows that only the peer's path is bad.
      return isDoubted || witness.hasAnswered(name, sinceMs) ? [] : [[peer, opinion] as const];
    });
  }

  /**
   * Returns the last opinion of peers that alone reached a cache. This monitor's own network may have lost them.
   *
   * @param own null if peers cannot keep the cache up
   */
  vouched(
    view: PeerView,
    own: Verdict | null,
    credible: Opinions,
    timeMs: number,
    askedMs?: number,
  ): readonly PeerVerdict[] {
    const [{ voucher }, { name }, witness] = [view, view.monitored, this.#witness];
    voucher.update(own, view.doubted.length > 0, credible, timeMs);
    view.isKnownToPeers ||= credible.length > 0;
    const mayKnowSoon = ({ lastSuccessMs, isAvailable, answer }: PeerState<string>): boolean =>
      lastSuccessMs === null || (isAvailable && answer.uplink !== undefined && !answer.caches.has(name));
    const isNew = !view.isKnownToPeers && this.#peers.sorted.some(mayKnowSoon);
    if (isNew && own?.isAvailable === false) {
      // The state from before the start may be that of a peer which is starting too, or catching up.
      const last = witness.remembered(name);
      return last?.isAvailable && !witness.hasWorked(name, Number.NEGATIVE_INFINITY)
        ? [{ ...last, lastPollMs: null }]
        : [];
    }
    const opinion = voucher.lostOpinion;
    if (opinion === null) return [];
    voucher.lostMs ??= askedMs ?? null;
    // A peer that has not had the time to notice the cache's death was only late.
    const hasOutlasted = (peer: string): boolean =>
      (this.#peers.get(peer)?.lastSuccessMs ?? Number.NEGATIVE_INFINITY) > voucher.fellMs + witness.noticeMs;
    const isFailing = FAMILIES.some((family) => witness.failureCounts(name, family) !== null);
    const { lostMs, peers } = voucher;
    if (isFailing && lostMs !== null && peers.some(hasOutlasted) && !witness.hasWorked(name, lostMs))
      return [opinion];
    voucher.end();
    return [];
  }
}
