/** Finds the IP families in which this host can send to the caches. */

import { createSocket } from 'node:dgram';
import { isIP } from 'node:net';
import { codeOf } from '../../common/log.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { findServiceAddresses } from '../../common/snapshot/service-addresses.ts';
import type { MonitorSettings } from '../config/settings.ts';
import { missingFamily } from './cache-plan.ts';

export const BOTH_FAMILIES: ReadonlySet<Family> = new Set(['ipv4', 'ipv6']);

/** An address of each of this many cachegroups stands for its family. */
const SAMPLE = 20;

/** Any other error, such as too many open files, says nothing about the family. */
const CANNOT_SEND = /^(EADDRNOTAVAIL|EAFNOSUPPORT|ENETUNREACH|EHOSTUNREACH|ENETDOWN|EACCES|EINVAL)$/;

/** Resolves to null if that is unknown. Connecting a UDP socket only looks up a route and a source address. */
async function canSendTo(address: string): Promise<boolean | null> {
  const { promise, resolve } = Promise.withResolvers<unknown>();
  await using socket = createSocket(isIP(address) === 4 ? 'udp4' : 'udp6').once('error', resolve);
  socket.connect(9, address, (error?: Error) => resolve(error));
  const error = await promise;
  return error === undefined ? true : CANNOT_SEND.test(codeOf(error)) ? false : null;
}

/** Returns up to `SAMPLE` addresses of each family. */
export function sampleAddresses({ caches }: MonitoringConfig): Readonly<Record<Family, readonly string[]>> {
  const found = { ipv4: new Map<string, string>(), ipv6: new Map<string, string>() };
  for (const server of caches.values()) {
    const wanted = [...BOTH_FAMILIES].filter(
      (one) => found[one].size < SAMPLE && !found[one].has(server.cachegroup),
    );
    if (wanted.length === 0 || server.status !== 'REPORTED') continue;
    const addresses = findServiceAddresses(server);
    for (const family of wanted)
      if (isIP(addresses[family] ?? '') > 0) found[family].set(server.cachegroup, addresses[family] ?? '');
  }
  return { ipv4: [...found.ipv4.values()], ipv6: [...found.ipv6.values()] };
}

/**
 * Returns the families in which this host can send to any of these addresses, or has none to send to.
 *
 * @param before the last result. It stays if no family is left, or the host cannot tell.
 */
export async function familiesOfHost(
  addresses: ReturnType<typeof sampleAddresses>,
  before = BOTH_FAMILIES,
  canSend = canSendTo,
): Promise<ReadonlySet<Family>> {
  const working = new Set<Family>();
  for (const family of BOTH_FAMILIES) {
    for (const address of addresses[family]) {
      const result = await canSend(address);
      if (result === null) return before;
      if (result) working.add(family);
      if (result) break;
    }
  }
  if (working.size === 0) return before;
  return new Set([...BOTH_FAMILIES].filter((one) => working.has(one) || addresses[one].length === 0));
}

/** Unless `cache_polling_protocol` is set, a family in which this host cannot send follows the other. */
export function forHost(settings: MonitorSettings, host: ReadonlySet<Family>): MonitorSettings {
  const lacks = missingFamily(host);
  if (lacks === null || settings.statesPollingProtocol) return settings;
  return { ...settings, cachePollingProtocol: lacks === 'ipv6' ? 'ipv4forboth' : 'ipv6forboth' };
}
