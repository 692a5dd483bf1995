import type { CacheName } from '../../common/ids.ts';
import type { CacheType } from '../../common/snapshot/monitoring.ts';
import type { PeerState } from '../peers/peer-states.ts';
import { commonDate } from './http/json-text.ts';
import { badRequest, json, type Reply } from './http/reply.ts';
import { type Query, queryText } from './http/url.ts';
import { passes, peerFilter } from './statistics/stat-filters.ts';

/** The input of `/publish/PeerStates`. */
export interface PeerStatesSource {
  /** Peers, or groups of monitors, sorted by name. */
  readonly peers: readonly PeerState<string>[];
  /** Returns undefined if the cache is not in the config. */
  readonly typeOf: (cache: CacheName) => CacheType | undefined;
  readonly nowMs: number;
}

/**
 * Serves `/publish/PeerStates` and `/publish/DistributedPeerStates`.
 *
 * @param argument the path segment after the route, which names one more peer
 */
export function peerStates(
  query: Query,
  argument: string,
  { peers, typeOf, nowMs }: PeerStatesSource,
): Reply {
  const filter = peerFilter(query, argument);
  if ('problem' in filter) return badRequest(filter.problem);
  const selected = peers.filter(({ name }) => filter.peers?.has(name) ?? true);
  const head = `{"pp":${JSON.stringify(queryText(query))},"date":"${commonDate(nowMs)}","peers":{`;
  const isRequested = (name: CacheName): boolean =>
    passes(filter.caches, name) && (filter.type === null || typeOf(name) === filter.type);
  const pieces = documentPieces(head, selected, isRequested);
  const isSmall = selected.reduce((sum, { answer }) => sum + answer.caches.size, 0) <= MAX_INLINE_VERDICTS;
  return json(isSmall ? [...pieces].join('') : { pieces });
}

/** Larger documents are subject to the limits for large responses. */
const MAX_INLINE_VERDICTS = 256;

/** Writes one piece per peer, because the whole document grows with peers times caches. */
function* documentPieces(
  head: string,
  peers: readonly PeerState<string>[],
  isRequested: (cache: CacheName) => boolean,
): Generator<string> {
  yield head;
  for (const [index, { name: peer, answer }] of peers.entries()) {
    const members: string[] = [];
    for (const [name, { isAvailable, ipv4Available, ipv6Available }] of answer.caches) {
      if (!isRequested(name)) continue;
      const verdict = `"value":${isAvailable},"ipv4Available":${ipv4Available},"ipv6Available":${ipv6Available}`;
      members.push(`${JSON.stringify(name)}:[{${verdict}}]`);
    }
    yield `${index === 0 ? '' : ','}${JSON.stringify(peer)}:{${members.join(',')}}`;
  }
  yield '}}';
}
