import type { CacheName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { type RemotePollResult, secondOpinion } from '../../api/monitor-routes.ts';
import { readCopy } from '../../api/reader.ts';
import { readJsonObject } from '../../parse/json-value.ts';
import { Unreadable } from '../../parse/unreadable.ts';

/** The route that makes a monitor poll a cache once and return the result. */
export const SECOND_OPINION_ROUTE = '/api/second-opinion';

export type { RemotePollResult };

/** Returns the path and query for one cache. `timeoutMs` limits the poll. */
export const secondOpinionPath = (cache: CacheName, family: Family, timeoutMs: number): string =>
  `${SECOND_OPINION_ROUTE}?cache=${encodeURIComponent(cache)}&family=${family}&timeoutMs=${timeoutMs}`;

/** @throws Unreadable */
export function readRemotePollResult(text: string): RemotePollResult {
  const object = readJsonObject(text);
  if (!('isReached' in object)) throw new Unreadable('the response is no second opinion');
  return readCopy(secondOpinion, object);
}
