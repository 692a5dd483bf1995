/** Collects what `status` shows without a cache. `--json` prints the report, so its members are public. */
import type { Routers } from '../../history/router-activity.ts';
import type { CacheTableDocument, MonitorGroups, Overview } from '../../ui/page/types.ts';
import type { StatusOptions } from './arguments.ts';
import {
  type CachegroupUse,
  type CacheStatus,
  FLAGS,
  type Flag,
  isUnconfirmed,
  readCaches,
  readFullCachegroups,
  STATES,
  type State,
} from './cache-rows.ts';
import { CommandError, EXIT } from './exit-codes.ts';
import type { StatusClient } from './status-client.ts';
import { suggest } from './suggestions.ts';

/** The monitor that answers. */
export interface MonitorStatus {
  readonly name: string;
  readonly cdn: string;
  readonly url: string;
  /** The time on its clock, in ms since the epoch. */
  readonly nowMs: number;
  /** The reason why routers get no states from it, or null if they do. */
  readonly notReady: string | null;
  /** Problems that may make its answers outdated. */
  readonly warnings: readonly string[];
  readonly routers: Routers;
}

export interface CdnReport {
  readonly monitor: MonitorStatus;
  /** Counts the selected cachegroups, including the caches that are not listed. `up` lacks the unconfirmed ones. */
  readonly counts: Readonly<Record<'all' | 'up' | State | Flag, number>>;
  readonly caches: readonly CacheStatus[];
  /** The selected cachegroups that are at least nearly full, the fullest first. */
  readonly fullCachegroups: readonly CachegroupUse[];
}

/** Reads the state of the monitor itself, and its view of the other monitors. */
export async function readMonitor(
  client: StatusClient,
): Promise<{ monitor: MonitorStatus; groups: MonitorGroups }> {
  const overview = await client.read<Overview>('api/overview', 'refusal');
  const groups = await client.read<MonitorGroups>('api/monitor-groups?brief', 'groups');
  const { monitor: name, cdn, nowMs, refusal, routers, trafficOpsError, snapshot } = overview;
  const notReady = refusal?.reason ?? null;
  const silent = groups.groups.filter(({ reachable }) => !reachable).map((group) => group.name);
  const warnings = [
    ...(trafficOpsError
      ? [
          `${overview.cdnFile ? '' : 'Traffic Ops: '}${trafficOpsError}${snapshot === null ? '' : '; the last good snapshot stays in force'}`,
        ]
      : []),
    ...(overview.failedPolls
      ? [
          `all polls of ${name} fail: ${overview.failedPolls}; ${overview.othersFailing.length ? `no cache works for ${overview.othersFailing.join(', ')} either` : 'either these caches are all down, or it cannot reach them'}`,
        ]
      : []),
    ...(overview.uplinkProblem && notReady === null ? [overview.uplinkProblem] : []),
    ...overview.nameProblems,
    ...(silent.length > 0 ? [`these monitor groups do not answer: ${silent.join(', ')}`] : []),
  ];
  return { monitor: { name, cdn, url: client.shownUrl, nowMs, notReady, warnings, routers }, groups };
}

/** Reads the table of caches. */
export const readTable = async (client: StatusClient): Promise<readonly CacheStatus[]> =>
  readCaches(await client.read<CacheTableDocument>('api/caches', 'rows'));

/** @throws {CommandError} if the monitor does not answer, or a cachegroup does not exist */
export async function readCdnReport(
  client: StatusClient,
  { cachegroups, states }: Pick<StatusOptions, 'cachegroups' | 'states'>,
): Promise<CdnReport> {
  const { monitor } = await readMonitor(client);
  // A filter gets a current table. The shared one may be seconds older than the monitor's readiness.
  const table = await client.read<CacheTableDocument>('api/caches?state=available,down,unknown', 'rows');
  const all = readCaches(table);
  const chosen =
    all.length === 0 && monitor.notReady !== null ? all : inCachegroups(all, cachegroups, monitor.cdn);
  const selected = new Set(chosen.map(({ cachegroup }) => cachegroup));
  return {
    monitor,
    ...listCaches(chosen, states),
    fullCachegroups: readFullCachegroups(table).filter(({ name }) => selected.has(name)),
  };
}

/** Counts the caches, and lists those with one of the states or flags, failures first. */
export function listCaches(
  all: readonly CacheStatus[],
  states: readonly string[],
): Pick<CdnReport, 'counts' | 'caches'> {
  const labelsOf = ({ state, flags }: CacheStatus): readonly string[] => [state, ...flags];
  const counts = Object.fromEntries(
    [...STATES, ...FLAGS].map((label) => [
      label,
      all.filter((cache) => labelsOf(cache).includes(label)).length,
    ]),
  ) as Record<State | Flag, number>;
  const listed = all.filter((cache) =>
    labelsOf(cache).some((label) => (states.length === 0 ? label !== 'available' : states.includes(label))),
  );
  return {
    counts: { all: all.length, up: counts.available - all.filter(isUnconfirmed).length, ...counts },
    caches: listed.toSorted((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state)),
  };
}

/** @throws {CommandError} if a cachegroup does not exist */
export function inCachegroups(
  caches: readonly CacheStatus[],
  names: readonly string[],
  cdn: string,
): readonly CacheStatus[] {
  if (names.length === 0) return caches;
  const known = [...new Set(caches.map(({ cachegroup }) => cachegroup))];
  const missing = names.find((name) => !known.some((one) => one.toLowerCase() === name.toLowerCase()));
  if (missing !== undefined)
    throw new CommandError(
      EXIT.usage,
      `CDN ${cdn} has no caches in a cachegroup "${missing}"; ${suggest(missing, known, '--all lists the caches with their cachegroups')}`,
    );
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  return caches.filter(({ cachegroup }) => wanted.has(cachegroup.toLowerCase()));
}
