import { createHash } from 'node:crypto';
import type { MonitoringConfig, Profile } from '../monitoring.ts';
import type { Documents } from './poll-changes.ts';

const fileIds = new WeakMap<MonitoringConfig, string>();

/** Names a snapshot for other monitors: by its date, or for a CDN file, whose time means nothing, by its content. */
export const snapshotId = ({ monitoring, crConfig }: Documents): string =>
  monitoring.isFromFile
    ? fileIds.getOrInsertComputed(monitoring, () => `file-${contentHash(monitoring)}`)
    : String(crConfig.stats.date ?? 0);

/** Returns the date in a snapshot's ID. That of a CDN file is NaN, and so neither older nor newer than any other. */
export const dateOfId = (id: string): number => Number(id);

/** It leaves out passwords and the values of headers, because monitors serve it. */
function contentHash({ caches, monitors, cachegroups, profiles, parameters }: MonitoringConfig): string {
  const shown = Array.from(profiles.values(), withoutDefaults).map(
    ({ pollingAuthorization, pollingHeaders, parameterNames, service, ...profile }) => ({
      ...profile,
      thresholds: profile.thresholds.map((one) => JSON.stringify(one)).sort(),
      service: [service?.url, service?.host],
      statuses: service?.statuses,
      body: service?.body,
      pollingHeaders: pollingHeaders?.map(({ name }) => name),
      serviceHeaders: service?.headers?.map(({ name }) => name),
    }),
  );
  // A file without monitors gets an entry without an address for the one that reads it.
  const listed = monitors.values().filter(({ fqdn, ip, ip6 }) => fqdn + ip + ip6 !== '');
  const entries = [...caches.values(), ...listed, ...cachegroups, ...shown, ...parameters];
  const digest = createHash('sha256');
  for (const line of entries.map((one) => JSON.stringify(one)).sort()) digest.update(line);
  return digest.digest('hex').slice(0, 16);
}

/** Only what the file says counts, so that releases with other defaults give it the same ID. */
function withoutDefaults(profile: Profile) {
  const isGiven = (name: string): boolean => profile.parameterNames?.includes(name) ?? true;
  const protection = Object.entries(profile.protection ?? {}).filter(([name]) => isGiven(name));
  return {
    ...profile,
    historyCount: isGiven('history.count') ? profile.historyCount : 0,
    protection: protection.length > 0 ? Object.fromEntries(protection) : undefined,
  };
}
