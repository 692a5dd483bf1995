/** Looks up the name of one machine. */
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { bareName } from '../../../common/final-dot.ts';
import { isUnknownName, resolveName } from '../../../common/http/system-resolver.ts';
import { messageOf } from '../../../common/log.ts';
import { monotonicNow } from '../../../common/time.ts';
import { IP_FAMILIES, type IpFamily, ofFamily } from './addresses.ts';

export interface Answer {
  /** In the resolver's order. */
  readonly addresses: readonly string[];
  /** True if the name has resolved as written, without a search domain. */
  readonly isAbsolute: boolean;
  /** True if these are only the loopback addresses that /etc/hosts gives to the server's own name. */
  readonly isLocal: boolean;
  /** Set if the lookup has failed for an IP family that is in use. */
  readonly failure?: { readonly family: IpFamily; readonly error: string };
}

export interface NameSystem {
  /** @param family 0 for both */
  resolve(name: string, family: IpFamily | 0): Promise<readonly string[]>;
  /** Returns the addresses of a bare name in /etc/hosts. */
  listed(name: string): Promise<readonly string[]>;
  hostname(): string;
}

/** @throws Error of the resolver */
export async function lookUp(
  name: string,
  before: { readonly isAbsolute: boolean; readonly inUse: readonly string[] },
  system: NameSystem,
): Promise<Answer> {
  const listed = await system.listed(bareName(name));
  const local = listed.filter((address) => isLineOfOwnName(name, address, system.hostname()));
  if (listed.length > local.length && !name.endsWith('.'))
    return { addresses: await system.resolve(name, 0), isAbsolute: name.includes('.'), isLocal: false };

  // With a final dot, the resolver skips its search domains and /etc/hosts.
  const absolute = name.endsWith('.') ? name : `${name}.`;
  const maySearch = !before.isAbsolute && name !== absolute;
  let asked = maySearch && !name.includes('.') ? name : absolute;
  const addresses = await system.resolve(asked, 0).catch((error: unknown) => {
    if (!maySearch || asked === name) throw error;
    asked = name;
    return system.resolve(name, 0);
  });
  if (addresses.every((address) => local.includes(address)))
    return { addresses, isAbsolute: false, isLocal: true };

  const answer = { addresses, isAbsolute: asked === absolute, isLocal: false };
  const family = IP_FAMILIES.find(
    (one) => ofFamily(before.inUse, one).length > 0 && ofFamily(addresses, one).length === 0,
  );
  if (family === undefined) return answer;
  // The resolver hides the failure of one family. Only a lookup of that family tells it from a removed record.
  return system.resolve(asked, family).then(
    (more) => ({ ...answer, addresses: [...addresses, ...more] }),
    (error: unknown) =>
      isUnknownName(error)
        ? answer
        : { ...answer, failure: { family, error: `${messageOf(error)} (IPv${family})` } },
  );
}

/** Debian gives a server's own name the address 127.0.1.1. Other systems add it to the lines of localhost. */
const isLineOfOwnName = (name: string, address: string, own: string): boolean =>
  address === '127.0.1.1' ||
  (['127.0.0.1', '::1'].includes(address) && firstLabel(name) === firstLabel(own) && name !== 'localhost');

const firstLabel = (name: string): string | undefined => bareName(name).split('.')[0];

/** Returns the addresses in a hosts file, keyed by bare name. */
export function parseHosts(text: string): ReadonlyMap<string, readonly string[]> {
  const hosts = new Map<string, string[]>();
  for (const line of text.split('\n')) {
    const [address = '', ...names] = line.replace(/#.*/s, '').trim().split(/\s+/);
    if (isIP(address) !== 0)
      for (const name of names) hosts.getOrInsertComputed(bareName(name), () => []).push(address);
  }
  return hosts;
}

const HOSTS_REREAD_MS = 1000;

/** Returns the resolver and the hosts file of this machine. */
export function systemNames(): NameSystem {
  let hosts: { readonly readMs: number; readonly names: Promise<ReturnType<typeof parseHosts>> } | undefined;
  return {
    hostname,
    // Without hints, all monitors get the same addresses, whichever IP families their hosts have.
    resolve: async (name, family) => [
      ...new Set((await resolveName(name, { hints: 0, family })).map(({ address }) => address)),
    ],
    async listed(name) {
      const readMs = monotonicNow();
      // The resolver cannot use an unreadable file either.
      if (hosts === undefined || readMs - hosts.readMs > HOSTS_REREAD_MS)
        hosts = { readMs, names: readFile('/etc/hosts', 'utf8').then(parseHosts, () => new Map()) };
      return (await hosts.names).get(name) ?? [];
    },
  };
}
