import { counters } from '../../api/shared-schemas.ts';
import type { DsStatistics } from '../../stats/ds-statistics.ts';
import type { ServicePart, ServiceStatistics } from '../../stats/service-statistics.ts';
import { commonDate } from '../http/json-text.ts';
import { Members, TextPieces } from '../http/pieces.ts';
import { badRequest, json, type Reply } from '../http/reply.ts';
import { type Query, queryText } from '../http/url.ts';
import { type NameFilter, passes, type ServiceFilter, serviceFilter } from './stat-filters.ts';

/** Serves `/publish/DsStats`, with the delivery services that have caches or traffic. */
export function dsStats(query: Query, argument: string, statistics: DsStatistics, nowMs: number): Reply {
  const filter = serviceFilter(query, argument);
  if ('problem' in filter) return badRequest(filter.problem);
  return json({ pieces: piecesOf(query, filter, statistics, nowMs) });
}

function* piecesOf(
  query: Query,
  filter: ServiceFilter,
  statistics: DsStatistics,
  nowMs: number,
): Generator<string> {
  const text = new TextPieces();
  text.add('{"deliveryService":{');
  let separator = '';
  for (const id of statistics.sorted) {
    const service = statistics.get(id);
    if (service === undefined || !isRequested(service, filter)) continue;
    text.add(`${separator}${JSON.stringify(id)}:{`);
    separator = ',';
    const members = new Members(text);
    for (const [name, value] of yield* published(service, filter.stats)) {
      members.add(name, `[{"time":${statistics.computedMs},"value":${value}}]`);
      if (text.isFull) yield text.flush();
    }
    text.add('}');
    // Yield even without text: searching many values takes time, and other requests must not wait.
    yield text.isFull ? text.flush() : '';
  }
  text.add(`},"pp":${JSON.stringify(queryText(query))},"date":"${commonDate(nowMs)}"}`);
  yield text.flush();
}

function isRequested(service: ServiceStatistics, { names, type }: ServiceFilter): boolean {
  if (service.configuredCaches === 0 && service.total.isEmpty) return false;
  const { xmlId, type: ofService } = service.config;
  return (names === null || names.has(xmlId)) && (type === null || type === ofService);
}

/**
 * Returns the published names, sorted, with their values as JSON. Filters match names without prefixes, as in
 * Go. Yields empty pieces meanwhile.
 */
function* published(
  service: ServiceStatistics,
  filter: NameFilter,
): Generator<string, [name: string, value: string][]> {
  const found: [string, string][] = [];
  const add = (prefix: string, name: string, value: () => string): void => {
    if (passes(filter, name)) found.push([prefix + name, value()]);
  };
  const text = (value: unknown) => (): string => JSON.stringify(String(value));
  add('', 'caches-available', text(service.total.availableCaches));
  add('', 'caches-configured', text(service.configuredCaches));
  add('', 'caches-reporting', text(service.reportingCaches));
  // Always an array. The Go monitor writes null for a delivery service that is not in its states.
  add('', 'disabledLocations', () => '[]');
  add('', 'error-string', text(service.error));
  add('', 'isAvailable', text(service.isAvailable));
  add('', 'isHealthy', text(service.isAvailable));
  add('', 'status', () => '""');
  const parts: (readonly [prefix: string, part: ServicePart])[] = [['total.', service.total]];
  for (const [group, part] of service.groups.sorted) parts.push([`location.${group}.`, part]);
  for (const [type, part] of service.types.sorted) parts.push([`type.${type}.`, part]);
  for (const [position, [prefix, { sums, isAvailable }]] of parts.entries()) {
    // A delivery service may have thousands of cachegroups.
    if (position % 64 === 63) yield '';
    counters.forEach((name, index) => {
      add(prefix, name, () => `"${sums.count(index)}"`);
    });
    add(prefix, 'kbps', () => `"${Math.trunc(sums.kbps)}"`);
    for (const statusClass of [2, 3, 4, 5]) {
      add(prefix, `tps_${statusClass}xx`, () => `"${sums.tps(statusClass).toFixed(6)}"`);
    }
    add(prefix, 'tps_total', () => `"${sums.tpsTotal.toFixed(6)}"`);
    add(`location.${prefix}`, 'error-string', () => '""');
    add(`location.${prefix}`, 'isAvailable', text(isAvailable));
  }
  return found.sort(([a], [b]) => (a < b ? -1 : 1));
}
