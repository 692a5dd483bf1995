/** Finds out the snapshot of a Go monitor, from the routes that it has. */
import { cachegroupName, cacheName } from '../../../common/ids.ts';
import { Fields } from '../../../common/json/fields.ts';
import type {
  ChangedCaches,
  SnapshotState,
  StateRequest,
  TrialState,
} from '../../api/snapshot-state-route.ts';
import { Unreadable } from '../../parse/unreadable.ts';

/** @param get requests a route of the monitor, and parses the JSON */
export async function fetchOlderState(
  monitor: string,
  { since }: StateRequest,
  get: (route: string) => Promise<unknown>,
): Promise<SnapshotState> {
  const history = await get('/api/crconfig-history');
  const entries = new Fields({ history }, '').objects('history');
  const isAccepted = (entry: Fields): boolean => entry.raw('error') == null && dateOf(entry) > 0;
  const served = entries.findLast(isAccepted);
  if (served === undefined) throw new Unreadable('it has accepted no snapshot');
  return {
    version: 1,
    monitor,
    id: String(dateOf(served)),
    changedDate: dateOf(served),
    isMoving: false,
    cdn: served.object('stats').string('CDN_name'),
    trial: trialOf(monitor, entries.at(-1) ?? served),
    caches: since === undefined ? undefined : cachesOf(new Fields(await get('/api/monitor-config'), '')),
  };
}

const dateOf = (entry: Fields): number => entry.object('stats').integer('date');

/** It tries no snapshot, so none fails. */
function trialOf(monitor: string, entry: Fields): TrialState {
  const result = { monitor, ageMs: 0, cachegroups: [], changesCaches: false, failure: null };
  return { id: String(dateOf(entry)), isOpen: false, results: [result] };
}

function cachesOf(config: Fields): ChangedCaches {
  const servers = config.entries('TrafficServer');
  return {
    names: servers.map(([name]) => cacheName(name)),
    servers: servers.map(([, server]) => server),
    cachegroups: config.entries('CacheGroup').map(([name, cachegroup]) => {
      const place = new Fields(cachegroup, name).object('coordinates');
      return [cachegroupName(name), place.number('latitude'), place.number('longitude')];
    }),
  };
}
