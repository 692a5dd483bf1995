/** Finds out when a server's certificate will no longer verify. Node.js does not show the chain that it verified. */
import type { X509Certificate } from 'node:crypto';
import type { SecureContext, TLSSocket } from 'node:tls';
import { trustedIssuersOf } from '../../common/http/trust.ts';

/** The search takes quadratic time, so later certificates of a server are ignored. */
const MAX_SENT = 16;

const endMsOf = ({ validToDate }: X509Certificate): number => validToDate.getTime();

/**
 * Returns the earliest end, in ms since the epoch, in the longest-lasting chain from the server's certificate to a
 * trusted authority. Like OpenSSL, it prefers a trusted issuer to one that the server sends, so a cross-signed
 * or spare certificate counts only if verification needs it.
 *
 * Call it once per full handshake: Node.js hands out the certificates only once.
 */
export function chainEndMs(socket: TLSSocket, context: SecureContext): number | undefined {
  const [own, ...others] = sentCertificates(socket);
  if (own === undefined) return undefined;
  const unused = new Set(others);
  const chains = [{ last: own, endMs: endMsOf(own) }];
  for (let chain = chains.pop(); chain !== undefined; chain = chains.pop()) {
    const { last, endMs } = chain;
    const trusted = trustedIssuersOf(last, context);
    if (trusted.length > 0) return Math.min(endMs, Math.max(...trusted.map(endMsOf)));
    for (const issuer of unused) {
      if (!last.checkIssued(issuer)) continue;
      unused.delete(issuer);
      chains.push({ last: issuer, endMs: Math.min(endMs, endMsOf(issuer)) });
    }
    chains.sort((a, b) => a.endMs - b.endMs);
  }
  // The server's certificate is itself the trusted one.
  return endMsOf(own);
}

/** Here `issuerCertificate` is simply the next one that was sent. */
function sentCertificates(socket: TLSSocket): X509Certificate[] {
  const sent: X509Certificate[] = [];
  for (let one = socket.getPeerX509Certificate(); one && sent.length < MAX_SENT; one = one.issuerCertificate)
    sent.push(one);
  return sent;
}
