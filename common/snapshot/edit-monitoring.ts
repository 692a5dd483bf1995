import type { CacheName } from '../ids.ts';
import { parseDocument } from '../json/document.ts';
import { Fields } from '../json/fields.ts';

/** Returns the monitoring config with these statuses replaced and everything else unchanged. */
export const replaceStatuses = (bytes: Buffer, statuses: ReadonlyMap<CacheName, string>): Buffer =>
  Buffer.from(JSON.stringify(withServerField(parseDocument(bytes), 'status', statuses)));

/** Returns the monitoring config with the profiles of an earlier one. `names` has the profile that each cache keeps. */
export function keepProfiles(bytes: Buffer, earlier: Buffer, names: ReadonlyMap<CacheName, string>): Buffer {
  const config = withServerField(parseDocument(bytes), 'profile', names);
  const all = [config, parseDocument(earlier)].flatMap((one) => new Fields(one, '').list('profiles'));
  const byName = new Map(all.map((profile) => [new Fields(profile, '').string('name'), profile]));
  return Buffer.from(JSON.stringify(withMember(config, 'profiles', [...byName.values()])));
}

function withServerField(config: unknown, key: string, values: ReadonlyMap<string, string>): object {
  const servers = new Fields(config, '').list('trafficServers').map((server) => {
    const value = values.get(new Fields(server, '').string('hostName'));
    return value === undefined ? server : withMember(server, key, value);
  });
  return withMember(config, 'trafficServers', servers);
}

/** Keys are case-insensitive, so it replaces every spelling. */
function withMember(object: unknown, key: string, value: unknown): object {
  const others = Object.entries(object ?? {}).filter(([one]) => one.toLowerCase() !== key.toLowerCase());
  return Object.fromEntries([...others, [key, value]]);
}
