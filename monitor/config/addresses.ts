/** Parses the addresses in `traffic_monitor.cfg`. Each rule completes the message "must be …". */
import { listenAddress } from '../../common/listen-address.ts';
import { withoutCredentials } from '../../common/url-credentials.ts';

/** The address of another monitor, or of statsd. */
export interface HostPort {
  /** A name or an IP address, without brackets. */
  readonly host: string;
  readonly port: number;
}

export const MONITOR_RULE =
  'empty, or the address of a monitor, e.g. "tm-1.example.net", "localhost:8080" or "http://[::1]:8080"';

/** Returns undefined for an invalid address. The default port is 80. */
export function monitorAddress(text: string): HostPort | undefined {
  const url = URL.parse(text.includes('://') ? text : `http://${text}`);
  const port = Number(url?.port || 80);
  if (url?.protocol !== 'http:' || port === 0) return undefined;
  return Object.freeze({ host: url.hostname.replace(/^\[|\]$/g, ''), port });
}

export const STATSD_RULE =
  '"host:port" or "[IPv6 address]:port" with a port from 1 to 65535, e.g. "127.0.0.1:8125"';

/** Returns undefined for an invalid address. */
export function statsdAddress(text: string): HostPort | undefined {
  const address = listenAddress(text);
  if (address?.host === undefined || address.port === 0) return undefined;
  return Object.freeze({ host: address.host, port: address.port });
}

export const WEB_ADDRESS_RULE =
  'an http or https URL without user name, password, "?" or "#", such as "https://alertmanager.example.net"';

/** Returns the URL of a web UI without a trailing slash, null if it is empty, or undefined if it is invalid. */
export function webAddress(text: string): string | null | undefined {
  if (text.trim() === '') return null;
  // The URL is often copied from a browser, where Alertmanager appends the current view.
  const url = URL.parse(text.trim().replace(/#\/[a-z]*$/, ''));
  if (url === null || !['http:', 'https:'].includes(url.protocol)) return undefined;
  if (`${url.username}${url.password}${url.search}${url.hash}` !== '') return undefined;
  // A password that starts with a slash passes as a path.
  const shown = URL.parse(withoutCredentials(text));
  return shown && `${shown.origin}${shown.pathname.replace(/\/+$/, '')}`;
}
