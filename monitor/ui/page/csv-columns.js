/**
 * The columns of each table in a CSV file. Pure.
 * @import { Cache, CdnPoint, Change, DeliveryService, GroupMember, MonitorGroup } from '../types.ts'
 * @import { Columns } from './csv.js'
 */
import { csvTime } from './csv.js';
import { healthOf, stateOf } from './groups.js';
import { conditionOfService } from './service-table.js';

/** @param {(cachegroup: string) => string} pollerOf @returns {Columns<Cache>} */
export const cacheColumns = (pollerOf) => ({
  cache: ({ name }) => name,
  state: ({ condition }) => condition,
  'since (UTC)': ({ sinceMs }) => csvTime(sinceMs),
  'or longer': ({ isLonger }) => isLonger,
  disputed: ({ isDisputed }) => isDisputed,
  cachegroup: ({ cachegroup }) => cachegroup,
  'polled by': ({ cachegroup }) => pollerOf(cachegroup),
  type: ({ type }) => type,
  status: ({ status }) => status,
  reason: ({ reason }) => reason,
  'load average': ({ loadAverage }) => loadAverage,
  kbps: ({ kbps }) => kbps,
  'capacity (kbps)': ({ capacityKbps }) => capacityKbps,
  connections: ({ connections }) => connections,
  IPv4: ({ ipv4 }) => ipv4,
  IPv6: ({ ipv6 }) => ipv6,
  'poll (ms)': ({ healthMs }) => healthMs,
});

/** @type {Columns<DeliveryService>} */
export const serviceColumns = {
  'delivery service': ({ xmlId }) => xmlId,
  state: conditionOfService,
  'since (UTC)': ({ since }) => csvTime(since?.timeMs),
  'or longer': ({ since }) => since?.isLonger,
  type: ({ type }) => type,
  caches: ({ caches }) => caches,
  'caches available': ({ cachesAvailable }) => cachesAvailable,
  'caches down': ({ cachesDown }) => cachesDown.count,
  kbps: ({ kbps }) => kbps,
  'requests per second': ({ tps }) => tps,
  reason: ({ reason }) => reason,
  'cachegroups without a cache': ({ cachegroupsDown }) => cachegroupsDown.join(' '),
};

/** @type {Columns<{ group: MonitorGroup, member: GroupMember }>} */
export const memberColumns = {
  monitor: ({ member }) => member.name,
  state: ({ group, member }) => stateOf(member, group.own),
  'since (UTC)': ({ member }) => csvTime(member.since?.timeMs),
  'or longer': ({ member }) => member.since?.isLonger,
  error: ({ member }) => member.error,
  host: ({ member }) => member.host,
  port: ({ member }) => member.port,
  group: ({ group }) => group.name,
  'group state': ({ group }) => healthOf(group),
  'group since (UTC)': ({ group }) => csvTime(group.since?.timeMs),
};

/** @type {Columns<Change>} */
export const changeColumns = {
  'time (UTC)': ({ timeMs }) => csvTime(timeMs),
  kind: ({ subject }) => subject,
  name: ({ name }) => name,
  cachegroup: ({ cachegroup }) => cachegroup,
  change: ({ kind }) => kind,
  reason: ({ reason }) => reason,
  incident: ({ incident }) => incident,
};

/** @type {Columns<CdnPoint>} */
export const trendColumns = {
  'time (UTC)': ({ timeMs }) => csvTime(timeMs),
  kbps: ({ kbps }) => kbps,
  'capacity (kbps)': ({ capacityKbps }) => capacityKbps,
  'caches available': ({ available }) => available,
  'caches down': ({ down }) => down,
};
