import type { CachegroupName } from '../ids.ts';
import { type MonitoringConfig, parseServerStatus } from '../snapshot/monitoring.ts';
import type { CachegroupPlace } from './closest.ts';

/** Returns the cachegroups that have caches to monitor, with their coordinates. */
export function cachegroupPlaces({ caches, cachegroups }: MonitoringConfig): CachegroupPlace[] {
  const names = new Set<CachegroupName>();
  for (const { status, cachegroup } of caches.values()) {
    const known = parseServerStatus(status);
    if (known !== 'OFFLINE' && known !== 'invalid') names.add(cachegroup);
  }
  return [...names].map((name) => ({ name, coordinates: cachegroups.get(name) ?? null }));
}

/**
 * Returns the cachegroups that an assignment document can list. As in Go, a cache without a cachegroup is in
 * one with an empty name. Monitors would reject a document with that name, but they do poll unlisted
 * cachegroups.
 */
export function namedCachegroupPlaces(config: MonitoringConfig): CachegroupPlace[] {
  return cachegroupPlaces(config).filter(({ name }) => name !== '');
}
