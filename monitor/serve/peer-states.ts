import type { CacheName } from '../../common/ids.ts';
import type { CacheType } from '../../common/traffic-ops/monitoring.ts';
import type { PeerState } from '../peers/peer-states.ts';
import { commonDate } from './http/json-text.ts';
import { Members, TextPieces } from './http/pieces.ts';
import { badRequest, json, type Reply } from './http/reply.ts';
import { type Query, queryText } from './http/url.ts';
import { type PeerFilter, passes, peerFilter } from './statistics/stat-filters.ts';

/** What `/publish/PeerStates` is made from. */
export interface PeerStatesSource {
  /** Peers, or groups of monitors, sorted by name. */
  readonly peers: readonly PeerState<string>[];
  /** undefined: the cache is not in the config. */
  readonly typeOf: (cache: CacheName) => CacheType | undefined;
  readonly nowMs: number;
}

/**
 * `/publish/PeerStates` and `/publish/DistributedPeerStates`: reference 9.11.
 *
 * @param argument the part of the path after the route: one more peer
 */
export function peerStates(
  query: Query,
  argument: string,
  { peers, typeOf, nowMs }: PeerStatesSource,
): Reply {
  const filter = peerFilter(query, argument);
  if ('problem' in filter) return badRequest(filter.problem);
  const asked = peers.filter(({ name }) => filter.peers?.has(name) ?? true);
  const head = `{"pp":${JSON.stringify(queryText(query))},"date":"${commonDate(nowMs)}","peers":{`;
  const pieces = piecesOf(head, asked, filter, typeOf);
  const isSmall = asked.reduce((sum, { answer }) => sum + answer.caches.size, 0) <= OPINIONS_A_PIECE;
  return json(isSmall ? [...pieces].join('') : { pieces });
}

const OPINIONS_A_PIECE = 256;

function* piecesOf(
  head: string,
  peers: readonly PeerState<string>[],
  { caches, type }: PeerFilter,
  typeOf: PeerStatesSource['typeOf'],
): Generator<string> {
  const text = new TextPieces();
  text.add(head);
  let seen = 0;
  for (const [index, { name: peer, answer }] of peers.entries()) {
    text.add(`${index === 0 ? '' : ','}${JSON.stringify(peer)}:{`);
    const members = new Members(text);
    for (const [name, { isAvailable, ipv4Available, ipv6Available }] of answer.caches) {
      if (passes(caches, name) && (type === null || typeOf(name) === type))
        members.add(name, JSON.stringify([{ value: isAvailable, ipv4Available, ipv6Available }]));
      if (++seen % OPINIONS_A_PIECE === 0) yield text.isFull ? text.take() : '';
    }
    text.add('}');
  }
  yield `${text.take()}}}`;
}
