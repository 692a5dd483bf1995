import { REQUEST_KEYS, SNAPSHOT_STATE_ROUTE } from '../snapshot-sync/state-format.ts';
import type { Route } from './http/app.ts';
import { json, textError } from './http/reply.ts';
import type { Served } from './served.ts';

const MAX_VALUE_LENGTH = 100;

/** Serves `/api/snapshot-state`: which snapshot this monitor follows, and which it tries (docs/snapshots.md). */
export const snapshotStateRoute = ({ snapshots }: Pick<Served, 'snapshots'>): Route => ({
  path: SNAPSHOT_STATE_ROUTE,
  isUngated: true,
  answer: ({ query }) => {
    const values = REQUEST_KEYS.map((key) => [key, query.get(key)?.[0]] as const);
    const [tooLong] = values.find(([, value = '']) => value.length > MAX_VALUE_LENGTH) ?? [];
    if (tooLong !== undefined)
      return textError(400, `the parameter ${tooLong} has more than ${MAX_VALUE_LENGTH} characters`);
    const state = snapshots.state(Object.fromEntries(values));
    return state === null
      ? textError(503, 'this monitor has no snapshot or no assignment yet')
      : json(JSON.stringify(state));
  },
});
