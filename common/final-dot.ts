/** A final dot tells the resolver to skip its search domains. For everything else, the name is the same without it. */
import { isIP } from 'node:net';

/** Returns a name in the form for comparisons: in lower case, and without a final dot. */
export const bareName = (name: string): string => name.toLowerCase().replace(/\.$/, '');

/**
 * Returns the `servername` option of TLS for a host. RFC 6066 allows neither an address nor a final dot, and
 * servers written in Go refuse the dot.
 * @param host an IPv6 address may be in brackets
 */
export function tlsNameOption(host: string): { readonly servername?: string } {
  const servername = host.replace(/\.$/, '');
  return host.startsWith('[') || isIP(servername) !== 0 ? {} : { servername };
}
