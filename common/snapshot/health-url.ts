import type { CacheServer } from './monitoring.ts';
import type { Family } from './polling-protocols.ts';
import type { ServiceAddresses } from './service-addresses.ts';

const placeholders = /\$\{hostname\}|\$\{interface_name\}/g;
const authority = /^(https?):\/\/(\[[^\]]*\]|[^/?#:]*)(:\d*)?([/?#].*)?$/i;

/** Makes `health.polling.url` select the system statistics. `system` is not added twice (D22). */
export const healthTemplate = (pollingUrl: string): string =>
  pollingUrl.replace(/application=(?:plugin\.remap|system)?/g, 'application=system');

/** Returns an address or a host name as it stands in a URL. */
export const urlHost = (address: string): string => (address.includes(':') ? `[${address}]` : address);

/**
 * Builds a cache's URL from a template of its profile. `${hostname}` becomes `address`, or else the service address
 * in that family, which the cache must have. The server's port is added if the URL has none.
 */
export function cacheUrl(
  template: string,
  server: CacheServer,
  addresses: ServiceAddresses,
  family: Family,
  address = `${addresses[family]}`,
): string {
  const host = urlHost(address);
  const url = template.replace(placeholders, (placeholder) =>
    placeholder === '${hostname}' ? host : addresses.interfaceName,
  );
  return withPort(url, server);
}

function withPort(url: string, server: CacheServer): string {
  const parts = authority.exec(url);
  if (parts === null) return url;
  const [, scheme = '', host = '', port, rest = ''] = parts;
  const configured = scheme.toLowerCase() === 'https' ? server.httpsPort : server.port;
  if (port !== undefined || configured === 0) return url;
  return `${scheme}://${host}:${configured}${rest}`;
}
