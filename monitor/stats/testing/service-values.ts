import { counters } from '../../api/shared-schemas.ts';
import type { DsStatistics } from '../ds-statistics.ts';
import type { ServicePart } from '../service-statistics.ts';

/** Returns the state of all delivery services as plain values. */
export function everything(statistics: DsStatistics): unknown {
  const part = ({ sums, availableCaches, countedCaches }: ServicePart) => ({
    counts: counters.map((_, index) => sums.count(index)),
    rates: [0, 1, 2, 3, 4].map((index) => sums.rate(index)),
    availableCaches,
    countedCaches,
  });
  return statistics.sorted.map((id) => {
    const service = statistics.get(id);
    if (service === undefined) return null;
    const { configuredCaches, reportingCaches, isAvailable, error } = service;
    return {
      id,
      configuredCaches,
      reportingCaches,
      isAvailable,
      error,
      total: part(service.total),
      groups: service.groups.sorted.map(([name, one]) => [name, part(one)]),
      types: service.types.sorted.map(([name, one]) => [name, part(one)]),
    };
  });
}
