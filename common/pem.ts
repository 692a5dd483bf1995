import { X509Certificate } from 'node:crypto';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----/gs;

/** @throws Error if `pem` has no certificate or a broken one, which TLS in Node.js would silently ignore */
export function certificatesIn(pem: string): X509Certificate[] {
  const found = pem.match(CERTIFICATE) ?? [];
  if (found.length === 0) throw new Error('it contains no PEM certificate');
  return found.map((text) => new X509Certificate(text));
}

/** Returns true if a renewal of this certificate is listed beside it. */
export const isSuperseded = (one: X509Certificate, all: readonly X509Certificate[]): boolean =>
  all.some((other) => other.subject === one.subject && other.validToDate > one.validToDate);

/** @throws Error if a valid certificate would be replaced by one that has expired or is not valid yet */
export function checkReplacement<Certificate>(
  inUse: Certificate | null | undefined,
  next: Certificate | null | undefined,
  problemOf: (certificate: Certificate) => string | null,
): void {
  const problem = inUse && next && problemOf(inUse) === null ? problemOf(next) : null;
  if (problem !== null) throw new Error(problem);
}
