import type { CacheServer } from './monitoring.ts';
import type { Family } from './polling-protocols.ts';
import type { ServiceAddresses } from './service-addresses.ts';

const placeholders = /\$\{hostname\}|\$\{interface_name\}|application=(?:plugin\.remap|system)?/g;
const authority = /^(https?):\/\/(\[[^\]]*\]|[^/?#:]*)(:\d*)?([/?#].*)?$/i;

/**
 * Builds the health poll URL from the profile's `health.polling.url`, or returns null if the cache has no
 * address in that family. `${hostname}` becomes the service address. `application=` becomes
 * `application=system`, which selects the system statistics; it is not added twice (D22). The server's port
 * is added if the URL has none.
 */
export function healthUrl(
  template: string,
  server: CacheServer,
  addresses: ServiceAddresses,
  family: Family,
): string | null {
  const address = addresses[family];
  if (address === null) return null;
  const host = family === 'ipv4' ? address : `[${address}]`;
  const url = template.replace(placeholders, (placeholder) => {
    if (placeholder === '${hostname}') return host;
    if (placeholder === '${interface_name}') return addresses.interfaceName;
    return 'application=system';
  });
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
