/** The configuration of a simulated monitor, as an administrator would write it. */
import { type AssignmentDocument, encodeAssignment } from '../../common/assignment/document.ts';
import { groupName } from '../../common/ids.ts';
import { parseMonitorSettings } from '../../monitor/config/monitor-settings.ts';
import { parseOpsSettings } from '../../monitor/config/ops-settings.ts';
import type { Settings } from '../../monitor/config/settings.ts';
import { SITE_CERT, SITE_KEY } from './site-certificate.ts';
import { addressOf, CDN, PORTS, type Rules, type WorldMonitor } from './world.ts';

export const ASSIGNMENT_FILE = '/etc/assignment.json';

/** The files that never change, keyed by path. */
export const FIXED_FILES: Readonly<Record<string, string>> = {
  '/etc/site.crt': SITE_CERT,
  '/etc/site.key': SITE_KEY,
  '/ui/index.html': '',
  '/ui/script.js': '',
  '/ui/style.css': '',
};

/** Returns the content of both cfg files. */
export function settingsOf(rules: Rules, { name, group, mode }: WorldMonitor): Settings {
  const isDistributed = mode === 'distributed' || (mode === 'go' && !rules.isGoInLegacyMode);
  const site = {
    site: group,
    site_failover_ms: rules.siteFailoverMs ?? rules.groupFailoverMs,
    site_cert_file: '/etc/site.crt',
    site_key_file: '/etc/site.key',
    site_ca_file: '/etc/site.crt',
  };
  const monitor = {
    short_hostname_override: name,
    static_file_dir: '/ui',
    stat_polling: rules.hasStatPolls,
    cache_polling_protocol: rules.pollingProtocols[group],
    peer_optimistic_quorum_min: rules.quorum,
    health_protocol: rules.protocol,
    second_opinion_ms: mode === 'go' ? 0 : rules.secondOpinionMs,
    group_failover_ms: mode === 'go' ? 0 : rules.groupFailoverMs,
    ...(rules.unguarded.includes(name) && { snapshot_shrink_hold_ms: 0 }),
    uplink: rules.uplinks[group],
    ...(isDistributed && { assignment_file: ASSIGNMENT_FILE }),
    ...(isDistributed && rules.groupsPerSite > 0 && site),
  };
  const url = `http://${addressOf('trafficOps')}`;
  const ops = {
    url,
    username: 'monitor',
    password: 'simulated',
    cdnName: CDN,
    httpListener: `:${PORTS.http}`,
  };
  return {
    monitor: parseMonitorSettings(JSON.stringify(monitor), 'traffic_monitor.cfg'),
    ops: parseOpsSettings(JSON.stringify(ops), 'traffic_ops.cfg'),
  };
}

/** Returns a monitor's assignment file. With sites it has only the own site's groups, named alike in all sites. */
export function assignmentOf(
  { groupsPerSite }: Rules,
  monitor: WorldMonitor,
  document: AssignmentDocument,
): string {
  const site = document.groups.find(({ name }) => name === monitor.group);
  if (groupsPerSite === 0 || site === undefined)
    return encodeAssignment({ ...document, group: monitor.group });
  const count = Math.min(groupsPerSite, site.members.length);
  const groups = Array.from({ length: count }, (_, index) => ({
    name: groupName(`group-${index}`),
    cachegroups: site.cachegroups.filter((_, at) => at % count === index),
    members: site.members.filter((_, at) => at % count === index),
  }));
  const own = site.members.findIndex(({ name }) => name === monitor.name) % count;
  return encodeAssignment({ ...document, group: groupName(`group-${own}`), groups });
}
