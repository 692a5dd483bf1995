import { execFileSync, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';

/** Certificates and a key in PEM. */
export interface CertificateChain {
  readonly root: string;
  readonly rootFile: string;
  readonly intermediate: string;
  readonly leaf: string;
  /** Options for a server that sends the leaf and the intermediate certificate. */
  readonly server: { readonly cert: string; readonly key: string };
  /** Issues a client certificate from the intermediate authority. */
  client(options?: ClientOptions): ClientPair;
}

export interface ClientOptions {
  /** Defaults to the user of the simulated Traffic Ops. */
  readonly subject?: string;
  /** -1 gives a certificate that has expired. */
  readonly days?: number;
  readonly usage?: string;
}

export interface ClientPair {
  /** The certificate, followed by the intermediate one. */
  readonly cert: string;
  readonly key: string;
  readonly serialNumber: string;
}

const NEW_KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout'];

/**
 * Creates a root, an intermediate authority and a leaf. Skips the test and returns null if openssl is missing.
 * @param names the leaf's alternative names, such as `IP:127.0.0.1,DNS:edge.test`
 */
export function makeChain(t: TestContext, names: string): CertificateChain | null {
  if (spawnSync('openssl', ['version']).status !== 0) {
    t.skip('openssl is missing: apt-get install openssl');
    return null;
  }
  const cwd = mkdtempSync(join(tmpdir(), 'chain-'));
  t.after(() => rmSync(cwd, { recursive: true, force: true }));
  const openssl = (args: readonly string[], input = ''): string =>
    execFileSync('openssl', args, { cwd, input, stdio: 'pipe', encoding: 'utf8' });
  const read = (file: string): string => readFileSync(join(cwd, file), 'utf8');
  const issue = (name: string, issuer: string | null, extension: string): string => {
    const signer = issuer === null ? [] : ['-CA', `${issuer}.crt`, '-CAkey', `${issuer}.key`];
    const subject = ['-subj', `/CN=${name}`, '-addext', extension, '-out', `${name}.crt`];
    openssl(['req', '-x509', ...NEW_KEY, `${name}.key`, ...signer, ...subject]);
    return read(`${name}.crt`);
  };
  const root = issue('root', null, 'basicConstraints=critical,CA:TRUE');
  const intermediate = issue('intermediate', 'root', 'basicConstraints=critical,CA:TRUE');
  const leaf = issue('leaf', 'intermediate', `subjectAltName=${names}`);
  const server = { cert: leaf + intermediate, key: read('leaf.key') };
  const client = ({ subject = '/CN=tm/UID=monitor', days = 30, usage = 'clientAuth' } = {}): ClientPair => {
    const extension = `extendedKeyUsage=${usage}`;
    const request = openssl([
      'req',
      '-new',
      ...NEW_KEY,
      'client.key',
      '-subj',
      subject,
      '-addext',
      extension,
    ]);
    const signer = ['-CA', 'intermediate.crt', '-CAkey', 'intermediate.key', '-copy_extensions', 'copy'];
    const cert = openssl(['x509', '-req', ...signer, '-days', String(days)], request);
    const { serialNumber } = new X509Certificate(cert);
    return { cert: cert + intermediate, key: read('client.key'), serialNumber };
  };
  return { root, rootFile: join(cwd, 'root.crt'), intermediate, leaf, server, client };
}
