import type { CacheName } from '../../common/ids.ts';
import type { CacheType } from '../../common/traffic-ops/monitoring.ts';
import type { PeerState } from '../peers/peer-states.ts';
import { commonDate } from './http/json-text.ts';
import { Members, TextPieces } from './http/pieces.ts';
import { badRequest, json, type Reply } from './http/reply.ts';
import { type Query, queryText } from './http/url.ts';
import { type PeerFilter, passes, peerFilter } from './statistics/stat-filters.ts';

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
  const pieces = piecesOf(head, selected, filter, typeOf);
  const isSmall = selected.reduce((sum, { answer }) => sum + answer.caches.size, 0) <= VERDICTS_PER_PIECE;
  return json(isSmall ? [...pieces].join('') : { pieces });
}

const VERDICTS_PER_PIECE = 256;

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
      if (++seen % VERDICTS_PER_PIECE === 0) yield text.isFull ? text.flush() : '';
    }
    text.add('}');
  }
  yield `${text.flush()}}}`;
}
