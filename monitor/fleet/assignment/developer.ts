import type { AssignmentDocument, GroupMember } from '../../../common/assignment/document.ts';
import {
  type CachegroupName,
  type CacheName,
  groupName,
  type MonitorName,
  monitorName,
} from '../../../common/ids.ts';
import {
  type MonitoringConfig,
  parseServerStatus,
  type Snapshot,
} from '../../../common/snapshot/monitoring.ts';
import { nameFinder } from '../../../common/typed-names.ts';
import type { MonitorSettings } from '../../config/settings.ts';
import { COMPUTED_REVISION, type ComputedAssignment } from './from-snapshot.ts';

/** The group names that a developer's monitor shows in routes and events. */
const RUNNING = groupName('running-monitors');
const OWN = groupName('developer');

export interface DeveloperAssignment extends ComputedAssignment {
  /** The chosen caches. The other caches of their cachegroups are not polled. */
  readonly onlyCaches: ReadonlySet<CacheName>;
}

/**
 * Returns the assignment of a developer's monitor, which is not in Traffic Ops and polls only the chosen
 * caches. All running monitors together count as one group that polls the whole CDN.
 */
export function developerAssignment(
  { cdn, monitoring }: Pick<Snapshot, 'cdn' | 'monitoring'>,
  self: MonitorName,
  settings: Pick<MonitorSettings, 'developerCaches' | 'developerMonitor'>,
): DeveloperAssignment {
  const { chosen, unknown } = chosenCaches(settings.developerCaches, monitoring);
  const members = runningMonitors(monitoring, self, settings);
  const warnings: string[] = [];
  if (unknown.length > 0)
    warnings.push(
      `developer_caches names caches that CDN "${cdn}" does not have: ${unknown.map((name) => `"${name}"`).join(', ')}; they are ignored, ${chosen.size} others are polled; correct the name and send SIGHUP`,
    );
  if (members.length === 0)
    warnings.push(
      `CDN "${cdn}" has no other ONLINE Traffic Monitor in Traffic Ops, so the caches that are not in developer_caches stay unknown, and most routes answer 503; set developer_monitor to the address of a running monitor and send SIGHUP`,
    );
  const document: AssignmentDocument = {
    version: 1,
    revision: COMPUTED_REVISION,
    cdn,
    group: OWN,
    redundancy: 'All',
    groups: [
      { name: RUNNING, cachegroups: cachegroupsOf(monitoring, [...monitoring.caches.keys()]), members },
      {
        name: OWN,
        cachegroups: cachegroupsOf(monitoring, [...chosen]),
        members: [{ name: self, host: '', port: 0 }],
      },
    ],
    handovers: [],
    failovers: [],
  };
  return { document, onlyCaches: chosen, warnings };
}

/** Resolves names of caches and cachegroups to caches. */
function chosenCaches(
  names: readonly string[],
  { caches }: MonitoringConfig,
): { readonly chosen: ReadonlySet<CacheName>; readonly unknown: readonly string[] } {
  const findCache = nameFinder(caches.keys());
  const findCachegroup = nameFinder([...caches.values()].map(({ cachegroup }) => cachegroup));
  const chosen = new Set<CacheName>();
  const unknown: string[] = [];
  for (const typed of names) {
    const cache = findCache(typed);
    const cachegroup = findCachegroup(typed);
    if (cache !== null) chosen.add(cache);
    else if (cachegroup === null) unknown.push(typed);
    else {
      const members = [...caches.values()].filter((server) => server.cachegroup === cachegroup);
      for (const { name } of members) chosen.add(name);
    }
  }
  return { chosen, unknown };
}

/** Returns the monitors to poll for all other caches. Each knows the whole CDN, in either mode. */
function runningMonitors(
  { monitors }: MonitoringConfig,
  self: MonitorName,
  { developerMonitor }: Pick<MonitorSettings, 'developerMonitor'>,
): readonly GroupMember[] {
  if (developerMonitor !== null) {
    const { host, port } = developerMonitor;
    return [{ name: monitorName(`${host}:${port}`), host, port }];
  }
  return [...monitors.values()]
    .filter(({ name, status }) => name !== self && parseServerStatus(status) === 'ONLINE')
    .map(({ name, fqdn, port }) => ({ name, host: fqdn, port }));
}

const cachegroupsOf = (
  { caches }: MonitoringConfig,
  names: readonly CacheName[],
): readonly CachegroupName[] => [...new Set(names.flatMap((name) => caches.get(name)?.cachegroup ?? []))];
