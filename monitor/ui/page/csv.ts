/** Exports tables as CSV files (RFC 4180). */

import { sinceOf } from './cache-table.ts';
import { type Cachegroup, knownCapacity } from './cachegroups.ts';
import { survivalOf, useOf, useOfCache } from './capacity.ts';
import { element } from './dom.ts';
import { visible } from './format.ts';
import { healthOf, stateOf } from './groups.ts';
import { routersText } from './groups-facts.ts';
import { cachesUp, conditionOfService } from './services-view.ts';
import type {
  Cache,
  CdnPoint,
  Change,
  DeliveryService,
  FailedCache,
  GroupMember,
  MonitorGroup,
} from './types.ts';

export type Cell = string | number | boolean | null | undefined;

/** The columns of a table, keyed by title. */
type Columns<T> = Readonly<Record<string, (item: T) => Cell>>;

function cellText(cell: Cell) {
  if (typeof cell !== 'string') return String(cell ?? '');
  // Spreadsheets run a cell as a formula if it starts with one of these characters, even after spaces. Some
  // also split cells at a semicolon or tab, regardless of quotes. An apostrophe prevents both.
  const text = visible(cell).replace(/(^|[;\t\r\n])(?=[\s"]*[=+\-@＝＋－＠])/g, "$1'");
  return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

export function csvText<T>(columns: Columns<T>, items: readonly T[]) {
  const rows = items.map((item) => Object.values(columns).map((cellOf) => cellOf(item)));
  return [Object.keys(columns), ...rows].map((row) => `${row.map(cellText).join(',')}\r\n`).join('');
}

/** Formats a UTC time for spreadsheets. */
const csvTime = (ms: number | null | undefined) =>
  ms == null ? '' : new Date(ms).toISOString().slice(0, 19).replace('T', ' ');

/**
 * @param name the name of the table
 * @param timeMs the time that its rows are from
 */
export function saveCsv(name: string, text: string, timeMs: number) {
  // Without the byte order mark, Excel does not read UTF-8.
  const url = URL.createObjectURL(new Blob(['\uFEFF', text], { type: 'text/csv;charset=utf-8' }));
  const time = csvTime(timeMs).replace(' ', '-').replaceAll(':', '');
  element('a', { href: url, download: `${name}-${time}.csv` }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}

export const cacheColumns = (pollerOf: (cachegroup: string) => string): Columns<Cache> => ({
  cache: ({ name }) => name,
  state: ({ condition, past }) => (past && condition === 'waiting' ? 'unknown' : condition),
  'since (UTC)': (cache) => csvTime(sinceOf(cache)?.timeMs),
  'or longer': (cache) => sinceOf(cache)?.isLonger ?? false,
  disputed: ({ isDisputed, past }) => (past ? null : isDisputed),
  cachegroup: ({ cachegroup }) => cachegroup,
  'polled by': ({ cachegroup }) => pollerOf(cachegroup),
  type: ({ type }) => type,
  status: ({ status }) => status,
  reason: ({ reason }) => reason,
  'load average': ({ loadAverage }) => loadAverage,
  kbps: ({ kbps }) => kbps,
  'capacity (kbps)': ({ capacityKbps, past }) => (past ? null : capacityKbps),
  connections: ({ connections }) => connections,
  IPv4: ({ ipv4 }) => ipv4,
  IPv6: ({ ipv6 }) => ipv6,
  'poll (ms)': ({ healthMs, past }) => (past ? null : healthMs),
  'kept by': ({ keptBy }) => keptBy,
  'held for': ({ heldFor }) => heldFor,
  'share of 5xx': ({ errorShare }) => errorShare,
  use: (cache) => csvShare(useOfCache(cache)),
  'response time (ms)': ({ responseMs }) => responseMs,
});

export const serviceColumns: Columns<DeliveryService> = {
  'delivery service': ({ xmlId }) => xmlId,
  state: conditionOfService,
  'since (UTC)': ({ since }) => csvTime(since?.timeMs),
  'or longer': ({ since }) => since?.isLonger,
  type: ({ type }) => type,
  caches: ({ caches }) => caches,
  'caches available': cachesUp,
  'caches down': ({ cachesDown }) => cachesDown.count,
  kbps: ({ kbps }) => kbps,
  'requests per second': ({ tps }) => tps,
  reason: ({ reason }) => reason,
  'cachegroups without a cache': ({ cachegroupsDown }) => cachegroupsDown.join(' '),
  'caches unconfirmed': ({ cachesUnconfirmed }) => cachesUnconfirmed,
};

const csvShare = (share: number | null) => (share === null ? null : Math.round(share * 1000) / 1000);

export const cachegroupColumns: Columns<Cachegroup> = {
  cachegroup: ({ name }) => name,
  caches: ({ caches }) => caches,
  'caches available': ({ available }) => available,
  'caches down': ({ down }) => down,
  'caches not measured': ({ unmeasured }) => unmeasured,
  kbps: ({ kbps }) => kbps,
  'available capacity (kbps)': knownCapacity,
  use: (load) => csvShare(useOf(load)),
  'survives losing its largest cache': (load) => survivalOf(load).answer,
  'use without its largest cache': (load) => csvShare(survivalOf(load).use),
  'polled by': ({ polledBy }) => polledBy,
  'caches unconfirmed': ({ unconfirmed }) => unconfirmed,
};

export const memberColumns: Columns<{ group: MonitorGroup; member: GroupMember }> = {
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
  routers: ({ member }) => routersText(member.facts),
  snapshot: ({ member: { facts } }) => (facts?.isCurrent ? facts.snapshot?.id : null),
  version: ({ member: { facts } }) => (facts?.isCurrent ? facts.version : null),
};

export const changeColumns: Columns<Change> = {
  'time (UTC)': ({ timeMs }) => csvTime(timeMs),
  kind: ({ subject }) => subject,
  name: ({ name }) => name,
  cachegroup: ({ cachegroup }) => cachegroup,
  change: ({ kind }) => kind,
  reason: ({ reason }) => reason,
  incident: ({ incident }) => incident,
  details: ({ details }) => details?.join(' | '),
  'seen by': ({ seenBy }) => seenBy,
};

export const outageColumns: Columns<FailedCache> = {
  cache: ({ name }) => name,
  cachegroup: ({ cachegroup }) => cachegroup,
  outages: ({ outages }) => outages,
  'down (s)': ({ downMs }) => Math.ceil(downMs / 1000),
  'unknown (s)': ({ unknownMs }) => Math.round(unknownMs / 1000),
  availability: ({ share }) => share,
  'last outage (UTC)': ({ lastOutage }) => csvTime(lastOutage?.timeMs),
  reason: ({ lastOutage }) => lastOutage?.reason,
};

export const trendColumns: Columns<CdnPoint> = {
  'time (UTC)': ({ timeMs }) => csvTime(timeMs),
  kbps: ({ kbps }) => kbps,
  'capacity (kbps)': ({ capacityKbps }) => capacityKbps,
  'caches available': ({ available }) => available,
  'caches down': ({ down }) => down,
  'available capacity (kbps)': ({ availableCapacityKbps }) => availableCapacityKbps,
  'caches not measured': ({ unmeasured }) => unmeasured,
  'usable capacity (kbps)': ({ usableKbps }) => usableKbps,
};
