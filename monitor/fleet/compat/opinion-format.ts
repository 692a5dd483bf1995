import type { CacheName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { readJsonObject } from '../../parse/json-value.ts';
import { PayloadFields } from '../../parse/payload-fields.ts';
import { Unreadable } from '../../parse/unreadable.ts';

/** The route that makes a monitor poll a cache once and return the result. */
export const SECOND_OPINION_ROUTE = '/api/second-opinion';

/** The result of one poll by a monitor of another group. */
export interface RemotePollResult {
  /** True if the cache answered at all. */
  readonly isReached: boolean;
  readonly isHealthy: boolean;
  /** A human-readable reason if the cache is not healthy. */
  readonly reason: string;
}

/** Returns the path and query for one cache. `timeoutMs` limits the poll. */
export const secondOpinionPath = (cache: CacheName, family: Family, timeoutMs: number): string =>
  `${SECOND_OPINION_ROUTE}?cache=${encodeURIComponent(cache)}&family=${family}&timeoutMs=${timeoutMs}`;

/** @throws Unreadable */
export function readRemotePollResult(text: string): RemotePollResult {
  const object = readJsonObject(text);
  if (!('isReached' in object)) throw new Unreadable('the response is no second opinion');
  const answer = new PayloadFields(object);
  return {
    isReached: answer.boolean('isReached'),
    isHealthy: answer.boolean('isHealthy'),
    reason: answer.string('reason'),
  };
}
