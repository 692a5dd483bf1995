/** Decides which tiles, tabs and filters a CDN has no use for. */

import type { MonitorGroups, Overview } from './types.ts';

/** What the page knows of the CDN. Null until the monitor has responded. */
export interface CdnFacts {
  readonly overview: Overview | null;
  readonly groups: MonitorGroups | null;
  readonly services: number;
  /** The number of different cache types. */
  readonly types: number;
  /** The number of disputed caches in the table. */
  readonly disputed: number;
}

/** Returns the ids of the parts that can be unused, each with whether it is shown. */
export function shownParts({
  overview,
  groups,
  services,
  types,
  disputed,
}: CdnFacts): Record<string, boolean> {
  const isDistributed = groups?.mode === 'distributed';
  const hasPeers = isDistributed || (groups?.groups[0]?.members.length ?? 0) > 1;
  const hasDisputes = hasPeers || disputed > 0;
  const hasServices = services > 0;
  return {
    'tile-bandwidth': overview === null || hasTraffic(overview),
    'tile-services': hasServices || overview?.snapshot === null,
    'tab-services': hasServices,
    'tile-disputed': hasDisputes,
    'show-disputed': hasDisputes,
    'tile-groups': isDistributed,
    'tab-groups': hasPeers,
    'tab-reach': isDistributed,
    // With Traffic Ops, a CDN without routers has a problem.
    'tile-routers': !overview?.cdnFile || overview.routers?.ageMs != null,
    'filter-type': types > 1,
  };
}

/** Returns false for liveness checks: caches are available, but none reports any traffic or capacity. */
function hasTraffic({ usage, caches }: Overview) {
  if (caches.available === 0 || caches.unpolled > 0) return true;
  return usage.kbps > 0 || usage.capacityKbps > 0;
}
