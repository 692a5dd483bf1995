/** Finds out whether a snapshot changes how caches are polled. */
import { createHash } from 'node:crypto';
import type { CacheName } from '../../ids.ts';
import { finish, STEP_ITEMS, type Work } from '../../work.ts';
import { hasSameCaches, newNames } from '../cache-identity.ts';
import { withHttpsPorts } from '../cr-config.ts';
import { type CacheServer, type Profile, parseServerStatus, type Snapshot } from '../monitoring.ts';
import { headersKey } from '../poll-headers.ts';
import { newStatusOf, stopsPolls } from './shrink-guard.ts';

export type Documents = Pick<Snapshot, 'monitoring' | 'crConfig'>;

/** A snapshot that changes the polls of so many caches that a mistake in it would take the CDN down. */
export interface PollChanges {
  readonly inForce: Documents;
  readonly fresh: Documents;
  /** The caches whose polls change, each with its name in the snapshot in force. */
  readonly caches: ReadonlyMap<CacheName, CacheName>;
  /** The number of polled caches in both snapshots. */
  readonly polled: number;
}

/** Undefined leaves a setting out of the hash, so that a new, unset one keeps the hash of the last release. */
type Setting = string | undefined;

/** The parameters that decide how a cache is polled, each with its value. */
const PROFILE_SETTINGS: Readonly<Record<string, (profile: Profile) => Setting>> = {
  'health.polling.url': ({ pollingUrl, pollingAuthorization }) => `${pollingUrl} ${pollingAuthorization}`,
  'the headers of health.polling.url': ({ pollingHeaders }) => headersKey(pollingHeaders),
  'health.polling.format': ({ pollingFormat }) => pollingFormat,
  'health.polling.type': ({ pollingType }) => pollingType,
  'health.service.url': ({ service }) => `${service?.url} ${service?.authorization}`,
  'the headers of health.service.url': ({ service }) => headersKey(service?.headers),
  'health.service.host': ({ service }) => `${service?.host}`,
  'health.service.status': ({ service }) => service?.statuses?.join(),
  'health.service.body': ({ service }) => service?.body,
  'health.connection.timeout': ({ connectionTimeoutMs }) => `${connectionTimeoutMs}`,
};

/** The same for the fields of a server. */
const SERVER_SETTINGS: Readonly<Record<string, (server: CacheServer, documents: Documents) => Setting>> = {
  'the domain': ({ fqdn }) => fqdn,
  'the management address': ({ managementAddress }) => managementAddress,
  'the port': ({ name, port, httpsPort }, { crConfig }) =>
    `${port} ${httpsPort || crConfig.httpsPorts?.get(name)}`,
  'the interfaces': ({ interfaces }) => {
    let text = '';
    for (const { name, monitor, addresses } of interfaces) {
      text += ` ${name} ${monitor}`;
      for (const { address, serviceAddress } of addresses) if (serviceAddress) text += ` ${address}`;
    }
    return text;
  },
};

const SETTING_NAMES = [...Object.keys(PROFILE_SETTINGS), ...Object.keys(SERVER_SETTINGS)];
const SERVER_READERS = Object.values(SERVER_SETTINGS);

/** Thousands of caches share a profile. */
const profileValues = new WeakMap<Profile, readonly Setting[]>();

const profileSettingsOf = (profile: Profile): readonly Setting[] =>
  profileValues.getOrInsertComputed(profile, () =>
    Object.values(PROFILE_SETTINGS).map((read) => read(profile)),
  );

/** Returns the values in the order of `SETTING_NAMES`, or none if the cache or its profile is missing. */
function settingsOf(cache: CacheName, documents: Documents): readonly Setting[] {
  const server = documents.monitoring.caches.get(cache);
  const profile = server && documents.monitoring.profiles.get(server.profile);
  if (server === undefined || profile === undefined) return [];
  return profileSettingsOf(profile).concat(SERVER_READERS.map((read) => read(server, documents)));
}

/** A fast path for the usual case: an unchanged cache is the same object in both snapshots. */
function keepsSettings(
  server: CacheServer,
  inForce: Documents,
  { monitoring, crConfig }: Documents,
): boolean {
  const { name, profile } = server;
  const [old, now] = [inForce.monitoring.profiles.get(profile), monitoring.profiles.get(profile)];
  if (monitoring.caches.get(name) !== server || old === undefined || now === undefined) return false;
  const settings = profileSettingsOf(now);
  return (
    inForce.crConfig.httpsPorts?.get(name) === crConfig.httpsPorts?.get(name) &&
    profileSettingsOf(old).every((setting, index) => setting === settings[index])
  );
}

/** Returns the names of a cache's settings that differ between two snapshots. */
export function changedSettings(
  cache: CacheName,
  inForce: Documents,
  fresh: Documents,
  formerName = cache,
): string[] {
  const [before, after] = [settingsOf(formerName, inForce), settingsOf(cache, fresh)];
  const changed = SETTING_NAMES.filter((_, index) => before[index] !== after[index]);
  // The name may be a part of `health.service.host`.
  return formerName === cache ? changed : [...changed, 'the name'];
}

/**
 * Returns the changes of a snapshot, or null if they are too few to hold it back even if all are wrong. A cache
 * that was switched off while the snapshot was held back still counts, or that would let the snapshot through.
 */
export function pollChanges(inForce: Documents, fresh: Documents): PollChanges | null {
  if (inForce.monitoring === fresh.monitoring && inForce.crConfig === fresh.crConfig) return null;
  const renamed = newNames(inForce.monitoring.caches, fresh.monitoring.caches);
  const caches = new Map<CacheName, CacheName>();
  let polled = 0;
  for (const server of inForce.monitoring.caches.values()) {
    const name = renamed.get(server.name) ?? server.name;
    const status = parseServerStatus(newStatusOf({ name, status: server.status }, fresh));
    const wasOff = parseServerStatus(inForce.crConfig.caches.get(server.name) ?? '') === 'ADMIN_DOWN';
    const isPolled = status === 'REPORTED' || (status === 'ADMIN_DOWN' && !wasOff);
    if (!isPolled || !fresh.monitoring.caches.has(name)) continue;
    polled++;
    if (keepsSettings(server, inForce, fresh)) continue;
    if (changedSettings(name, inForce, fresh, server.name).length > 0) caches.set(name, server.name);
  }
  return stopsPolls(caches.size, polled) ? { inForce, fresh, caches, polled } : null;
}

/** Returns true if routers would see other caches, addresses or ports. */
export const changesCaches = (inForce: Documents, fresh: Documents): boolean =>
  !hasSameCaches(withHttpsPorts(inForce).caches, withHttpsPorts(fresh).caches);

const hashes = new WeakMap<
  Documents['monitoring'],
  Pick<Documents, 'crConfig'> & { readonly hash: string }
>();

/** Identifies how a snapshot's caches are polled. It does not depend on their statuses or their order. */
export const pollSettingsHash = (documents: Documents): string => finish(hashPollSettings(documents));

/** Computes `pollSettingsHash` in steps. Both keep the result. */
export function* hashPollSettings(documents: Documents): Work<string> {
  const { monitoring, crConfig } = documents;
  const known = hashes.get(monitoring);
  if (known?.crConfig === crConfig) return known.hash;
  const digest = createHash('sha256');
  for (const [index, cache] of [...monitoring.caches.keys()].sort().entries()) {
    if (index % STEP_ITEMS === 0) yield;
    const settings = settingsOf(cache, documents).filter((setting) => setting !== undefined);
    digest.update(`${cache}\0${settings.join('\0')}\n`);
  }
  const hash = digest.digest('hex').slice(0, 16);
  hashes.set(monitoring, { crConfig, hash });
  return hash;
}
