import { createPrivateKey, type X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { timeText } from '../../../common/message-text.ts';
import { certificatesIn } from '../../../common/pem.ts';
import type { CertificateStatus } from '../../../common/sites/site-status.ts';

/** The content of a site's three files. */
export interface SitePem {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** The extended key usages of a TLS server and of a client. */
const USAGES = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'];

/** A site's certificate with its key, and the authorities that the site trusts. */
export class SiteCertificate {
  readonly pem: SitePem;
  /** From the site's own certificate up to the trusted authority, or as far as the files lead. */
  readonly #chain: readonly X509Certificate[];
  readonly #isTrusted: boolean;

  /** @throws Error naming the key of a file that TLS cannot use */
  constructor(pem: SitePem) {
    const own = parse('site_cert_file', () => certificatesIn(pem.cert));
    const authorities = parse('site_ca_file', () => certificatesIn(pem.ca));
    const key = parse('site_key_file', () => createPrivateKey(pem.key));
    if (!own[0]?.checkPrivateKey(key)) throw new Error('site_key_file is not the key of site_cert_file');
    const [cert, ca] = [own.join(''), authorities.map(trustedPem).join('')];
    this.pem = { cert, ca, key: key.export({ type: 'pkcs8', format: 'pem' }).toString() };
    // A renewed authority may be listed beside the old one with the same key.
    const latestFirst = authorities.toSorted((a, b) => expiryMs(b) - expiryMs(a));
    const issuerOf = (one: X509Certificate): X509Certificate | undefined =>
      latestFirst.find((issuer) => one.issuer === issuer.subject && one.verify(issuer.publicKey));
    const last = own.findIndex((one) => issuerOf(one) !== undefined);
    const signed = own.slice(0, last + 1);
    this.#isTrusted = last >= 0;
    this.#chain = last < 0 ? own : [...signed, ...signed.slice(-1).flatMap((one) => issuerOf(one) ?? [])];
  }

  /**
   * @param nowMs ms since the epoch
   * @param hosts those of the site's URLs. One is enough, because each monitor may have a certificate of its own.
   */
  status(nowMs: number, hosts: readonly string[] = []): CertificateStatus {
    const expires = timeText(Math.min(...this.#chain.map(expiryMs)));
    const isForNone = hosts.length > 0 && this.missingHosts(hosts).length === hosts.length;
    return { expires, problem: this.#problem(nowMs) ?? (isForNone ? hostsProblem(hosts) : null) };
  }

  /** Returns the hosts that the certificate does not name. */
  missingHosts(hosts: readonly string[]): string[] {
    const [own] = this.#chain;
    const isNamed = (host: string): boolean =>
      (isIP(host) === 0 ? own?.checkHost(host.replace(/\.$/, '')) : own?.checkIP(host)) !== undefined;
    return hosts.filter((host) => !isNamed(host));
  }

  #problem(nowMs: number): string | null {
    for (const [index, one] of this.#chain.entries()) {
      const what = index === 0 ? 'it' : `its CA ${oneLine(one.subject)}`;
      const startMs = one.validFromDate.getTime();
      if (nowMs > expiryMs(one)) return `${what} expired on ${timeText(expiryMs(one))}`;
      if (nowMs < startMs) return `${what} is not valid before ${timeText(startMs)}`;
    }
    const [{ issuer = '', keyUsage = USAGES } = {}] = this.#chain;
    if (!this.#isTrusted) return `it is untrusted: its CA ${oneLine(issuer)} is not in site_ca_file`;
    const isForBoth = USAGES.every((usage) => keyUsage.includes(usage));
    return isForBoth ? null : 'it must have the usages "server auth" and "client auth"';
  }
}

/** The problem of a certificate that lacks these hosts of its site's URLs. */
export const hostsProblem = (hosts: readonly string[]): string =>
  `its alternative names lack ${hosts.join(' and ')}, which the site's URL has`;

/** OpenSSL's auxiliary trust settings, in DER: trusted for both of `USAGES`. */
const TRUST = Buffer.from('3016301406082b0601050507030106082b06010505070302', 'hex');

/** Makes even an intermediate CA a trust anchor. A server in Node.js ignores `allowPartialTrustChain`. */
function trustedPem({ raw }: X509Certificate): string {
  const lines = Buffer.concat([raw, TRUST])
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}

function parse<T>(key: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Error(`${key} is not valid, unencrypted PEM (${(error as Error).message})`);
  }
}

const expiryMs = ({ validToDate }: X509Certificate): number => validToDate.getTime();

/** Quotes the subject or the issuer of a certificate. */
export const oneLine = (name = ''): string => JSON.stringify(name.replaceAll('\n', ', ').slice(0, 200));

const UNTRUSTED = 'is untrusted: no CA in site_ca_file has signed it';

const PROBLEMS: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'has expired, or its CA has',
  CERT_NOT_YET_VALID: 'is not valid yet',
  INVALID_PURPOSE: 'lacks the usage "server auth" or "client auth"',
  ERR_TLS_CERT_ALTNAME_INVALID: "is not for the host in the site's URL",
  CERT_SIGNATURE_FAILURE: UNTRUSTED,
  CERT_UNTRUSTED: UNTRUSTED,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNTRUSTED,
  INVALID_CA: UNTRUSTED,
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED,
};

/** Completes "the certificate …" for an error code of TLS. Returns null if the code is not about a certificate. */
export const certificateProblem = (code: string): string | null =>
  PROBLEMS[code] ?? (code.includes('CERT') ? `is invalid (${code})` : null);
