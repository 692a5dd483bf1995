import type { Connection } from './session.ts';

const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])$/;

/**
 * Returns a warning, with the setting to change, if others on the network could read the Traffic Ops password
 * or send false data. Returns null if the connection is safe; a proxy on the same host counts as safe.
 */
export function connectionRisk({ url, insecure }: Pick<Connection, 'url' | 'insecure'>): string | null {
  const { protocol, hostname, host } = URL.parse(url) ?? { protocol: '', hostname: '', host: '' };
  if (LOOPBACK.test(hostname)) return null;
  if (protocol === 'http:')
    return `the connection to Traffic Ops at ${host} is not encrypted: others on the network can read the password and send a false snapshot; use an https URL in "url"`;
  if (protocol === 'https:' && insecure)
    return `the certificate of Traffic Ops at ${host} is not verified: another server can take its place, get the password and send a false snapshot; set "insecure" to false, and trust the authority of the certificate instead`;
  return null;
}
