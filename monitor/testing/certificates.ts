import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { makeChain } from '../../common/testing/certificate-chain.ts';

export interface Certificates {
  readonly ca: Buffer;
  readonly certFile: string;
  readonly keyFile: string;
  readonly cert: Buffer;
  readonly key: Buffer;
}

/** Creates a CA and a certificate for this name. */
export function makeCertificates(t: TestContext, name: string): Certificates {
  const chain = makeChain(t, `DNS:${name}`);
  const { cert, key } = chain.server;
  const certFile = join(dirname(chain.rootFile), 'cert.pem');
  const keyFile = join(dirname(chain.rootFile), 'key.pem');
  writeFileSync(certFile, cert);
  writeFileSync(keyFile, key);
  return { ca: Buffer.from(chain.root), certFile, keyFile, cert: Buffer.from(cert), key: Buffer.from(key) };
}
