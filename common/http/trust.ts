/** Decides which certificate authorities our clients trust. The rules are those of Go. */
import type { X509Certificate } from 'node:crypto';
import {
  createSecureContext,
  getCACertificates,
  type SecureContext,
  type SecureContextOptions,
} from 'node:tls';
import { certificatesIn } from '../pem.ts';

/** Returns the authorities of the operating system, of Node.js and of `NODE_EXTRA_CA_CERTS`. */
export const systemAuthorities = (): string[] => [
  ...new Set([...getCACertificates('default'), ...getCACertificates('system')]),
];

export type Trust = Pick<SecureContextOptions, 'ca' | 'cert' | 'key'>;

/** Keyed by the default authorities of Node.js, which a program can replace. */
const systemContexts = new WeakMap<object, SecureContext>();

/** The authorities of each context: as given, and by subject once they have been needed. */
const givenAuthorities = new WeakMap<SecureContext, NonNullable<Trust['ca']>>();
const parsedAuthorities = new WeakMap<SecureContext, ReadonlyMap<string, readonly X509Certificate[]>>();

/**
 * Returns a TLS context that trusts only `ca`, or the system's authorities if that is absent. Each certificate
 * is a trust anchor, including an intermediate one whose root is missing.
 */
export function trustContext({ ca, cert, key }: Trust = {}): SecureContext {
  const create = (): SecureContext => {
    const authorities = ca ?? systemAuthorities();
    const context = createSecureContext({ ca: authorities, cert, key, allowPartialTrustChain: true });
    givenAuthorities.set(context, authorities);
    return context;
  };
  if (ca !== undefined || cert !== undefined) return create();
  // Parsing the system's authorities takes tens of milliseconds.
  const defaults = getCACertificates('default');
  return systemContexts.getOrInsertComputed(defaults, create);
}

/** Returns those authorities of a context from `trustContext` that have issued this certificate. */
export function trustedIssuersOf(certificate: X509Certificate, context: SecureContext): X509Certificate[] {
  const bySubject = parsedAuthorities.getOrInsertComputed(context, () =>
    Map.groupBy([givenAuthorities.get(context) ?? []].flat().flatMap(readable), ({ subject }) => subject),
  );
  return (bySubject.get(certificate.issuer) ?? []).filter((issuer) => certificate.checkIssued(issuer));
}

function readable(pem: string | Buffer): X509Certificate[] {
  try {
    return certificatesIn(String(pem));
  } catch {
    // TLS ignores a broken certificate too.
    return [];
  }
}
