import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { testFolder } from './folders.ts';
import { type CertificateOptions, issueCertificate, type KeyPair } from './issue-certificate.ts';

/** Certificates and a key in PEM. */
export interface CertificateChain {
  readonly root: string;
  readonly rootFile: string;
  readonly intermediate: string;
  readonly leaf: string;
  /** Options for a server that sends the leaf and the intermediate certificate. */
  readonly server: KeyPair;
  /** Issues a client certificate from the intermediate authority. */
  client(options?: ClientOptions): ClientPair;
}

/** The subject defaults to the user of the simulated Traffic Ops. */
export type ClientOptions = Partial<Pick<CertificateOptions, 'subject' | 'days' | 'usage'>>;

export interface ClientPair {
  /** The certificate, followed by the intermediate one. */
  readonly cert: string;
  readonly key: string;
  readonly serialNumber: string;
}

/**
 * Creates a root, an intermediate authority and a leaf.
 * @param names the leaf's alternative names, such as `IP:127.0.0.1,DNS:edge.test`
 */
export function makeChain(t: TestContext, names: string): CertificateChain {
  const root = issueCertificate({ subject: '/CN=root', isAuthority: true });
  const issuer = issueCertificate({ subject: '/CN=intermediate', isAuthority: true, issuer: root });
  const leaf = issueCertificate({ subject: '/CN=leaf', names, issuer });
  const folder = testFolder(t);
  const rootFile = join(folder, 'root.crt');
  writeFileSync(rootFile, root.cert);
  return {
    root: root.cert,
    rootFile,
    intermediate: issuer.cert,
    leaf: leaf.cert,
    server: { cert: leaf.cert + issuer.cert, key: leaf.key },
    client(options) {
      const { cert, key } = issueCertificate({
        subject: '/CN=tm/UID=monitor',
        usage: 'clientAuth',
        ...options,
        issuer,
      });
      return { cert: cert + issuer.cert, key, serialNumber: new X509Certificate(cert).serialNumber };
    },
  };
}
