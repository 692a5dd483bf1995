/** Decides which certificate authorities our clients trust. The rules are those of Go. */
import {
  createSecureContext,
  getCACertificates,
  type SecureContext,
  type SecureContextOptions,
} from 'node:tls';
import { getOrCreate } from '../maps.ts';

/** Returns the authorities of the operating system, of Node.js and of `NODE_EXTRA_CA_CERTS`. */
export const systemAuthorities = (): string[] => [
  ...new Set([...getCACertificates('default'), ...getCACertificates('system')]),
];

export type Trust = Pick<SecureContextOptions, 'ca' | 'cert' | 'key'>;

/** Keyed by the default authorities of Node.js, which a program can replace. */
const systemContexts = new WeakMap<object, SecureContext>();

/**
 * Returns a TLS context that trusts only `ca`, or the system's authorities if that is absent. Each certificate
 * is a trust anchor, including an intermediate one whose root is missing.
 */
export function trustContext({ ca, cert, key }: Trust = {}): SecureContext {
  const create = (): SecureContext =>
    createSecureContext({ ca: ca ?? systemAuthorities(), cert, key, allowPartialTrustChain: true });
  if (ca !== undefined || cert !== undefined) return create();
  // Parsing the system's authorities takes tens of milliseconds.
  const defaults = getCACertificates('default');
  return getOrCreate(systemContexts, defaults, create);
}
