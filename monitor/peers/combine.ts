import type { HealthProtocol } from '../config/settings.ts';
import { AVAILABLE, DOWN, sameVerdict, type Verdict } from '../health/verdict.ts';
import type { PeerOpinion } from '../parse/peer-answer.ts';

/** The name of the peer that gave this opinion; null: it is not known. */
type ReporterOf = (opinion: PeerOpinion) => string | null;

/**
 * One verdict from the local one and what the available peers say of the same cache. Optimistic (reference
 * 7.3): up if anybody sees it up, over each family that anybody sees it up over. Pessimistic: up only if all
 * who see it see it up. Peers that do not know the cache do not count. The text is the local one (D50), unless
 * a peer takes the cache down: then it is that of the peer.
 *
 * @param local null: not polled yet
 * @param reporterOf finds the name of the peer that gave an opinion, for the text; asked only about the peer
 *   that takes the cache down
 * @returns `local` itself if the peers change nothing
 */
export function combine(
  local: Verdict | null,
  opinions: readonly PeerOpinion[],
  protocol: HealthProtocol,
  reporterOf: ReporterOf = () => null,
): Verdict | null {
  if (opinions.length === 0) return local;
  const known = local ?? DOWN;
  const combined =
    protocol === 'optimistic' ? optimistic(known, opinions) : pessimistic(known, opinions, reporterOf);
  return sameVerdict(known, combined) ? local : combined;
}

/** Whether some of these monitors see the cache available, and others do not. */
export function isDisputed(local: Verdict | null, opinions: readonly PeerOpinion[]): boolean {
  const first = local ?? opinions[0];
  return opinions.some(({ isAvailable }) => isAvailable !== first?.isAvailable);
}

function optimistic(local: Verdict, opinions: readonly PeerOpinion[]): Verdict {
  if (!opinions.some(({ isAvailable }) => isAvailable)) return local;
  return {
    isAvailable: true,
    ipv4Available: local.ipv4Available || opinions.some(({ ipv4Available }) => ipv4Available),
    ipv6Available: local.ipv6Available || opinions.some(({ ipv6Available }) => ipv6Available),
    status: local.status,
  };
}

function pessimistic(local: Verdict, opinions: readonly PeerOpinion[], reporterOf: ReporterOf): Verdict {
  const against = local.isAvailable ? opinions.find(({ isAvailable }) => !isAvailable) : undefined;
  return {
    isAvailable: local.isAvailable && against === undefined,
    ipv4Available: local.ipv4Available && opinions.every(({ ipv4Available }) => ipv4Available),
    ipv6Available: local.ipv6Available && opinions.every(({ ipv6Available }) => ipv6Available),
    status: against === undefined ? local.status : reasonOf(against.status, reporterOf(against)),
  };
}

/**
 * Why a peer sees a cache down, e.g. `REPORTED - loadavg too high (30.50 > 25.00); reported by tm-2`. Go
 * monitors may give no reason, or report a healthy cache as down after its first poll.
 */
function reasonOf(status: string, reporter: string | null): string {
  const reason = status === '' || status === AVAILABLE ? 'REPORTED - unavailable' : status;
  return reporter === null ? reason : `${reason}; reported by ${reporter}`;
}
