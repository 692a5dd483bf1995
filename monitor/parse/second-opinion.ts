import type { CacheName } from '../../common/ids.ts';
import type { Family } from '../../common/traffic-ops/cache-probes.ts';
import { PayloadFields, readJsonObject } from './payload.ts';

/** The route that makes a monitor poll a cache once and return the result. */
export const SIGHTING = '/api/second-opinion';

/** The result of one poll by a monitor of another group. */
export interface Sighting {
  /** True if the cache answered at all. */
  readonly isReached: boolean;
  readonly isHealthy: boolean;
  /** A human-readable reason if the cache is not healthy. */
  readonly reason: string;
}

/** Returns the path and query for one cache. `timeoutMs` limits the poll. */
export const sightingPath = (cache: CacheName, family: Family, timeoutMs: number): string =>
  `${SIGHTING}?cache=${encodeURIComponent(cache)}&family=${family}&timeoutMs=${timeoutMs}`;

/** @throws Unreadable */
export function readSighting(text: string): Sighting {
  const answer = new PayloadFields(readJsonObject(text));
  return {
    isReached: answer.boolean('isReached'),
    isHealthy: answer.boolean('isHealthy'),
    reason: answer.string('reason'),
  };
}
