import { type CachegroupName, type CdnName, groupName, type MonitorName } from '../../common/ids.ts';
import type { MonitoringConfig } from '../../common/traffic-ops/monitoring.ts';
import type { PeerStates } from '../peers/peer-states.ts';
import type { GroupsView, MemberView } from './groups-view.ts';
import { COMPUTED_REVISION } from './snapshot-assignment.ts';

/** Who polls what in legacy mode: this monitor and its peers are one group that polls every cachegroup. */
export function legacyView(
  cdn: CdnName | null,
  config: MonitoringConfig | null,
  self: MonitorName,
  peers: PeerStates<MonitorName>,
  nowMs: number,
): GroupsView {
  const own = config?.monitors.get(self);
  const name = groupName(own?.cachegroup ?? '');
  const cachegroups = config === null ? [] : cachegroupsOf(config);
  const members: MemberView[] = [
    {
      name: self,
      host: own?.fqdn ?? '',
      port: own?.port ?? 0,
      self: true,
      live: true,
      lastSeenMs: nowMs,
    },
  ];
  for (const { name: peer, isAvailable, heardMs } of peers.sorted) {
    const monitor = config?.monitors.get(peer);
    members.push({
      name: peer,
      host: monitor?.fqdn ?? '',
      port: monitor?.port ?? 0,
      self: false,
      live: isAvailable,
      lastSeenMs: heardMs,
    });
  }
  return {
    cdn,
    mode: 'legacy',
    group: name,
    revision: COMPUTED_REVISION,
    source: 'snapshot',
    redundancy: 'All',
    refused: null,
    groups: [{ name, own: true, cachegroups, members, reachable: true, ageMs: 0 }],
    handovers: [],
    failovers: [],
  };
}

const known = new WeakMap<MonitoringConfig, readonly CachegroupName[]>();

/** Sorted. Found once for each config, because open pages request the view every second. */
function cachegroupsOf(config: MonitoringConfig): readonly CachegroupName[] {
  const names =
    known.get(config) ?? [...new Set([...config.caches.values()].map(({ cachegroup }) => cachegroup))].sort();
  known.set(config, names);
  return names;
}
