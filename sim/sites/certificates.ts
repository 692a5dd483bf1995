import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A site's certificate, its key and the authorities that it trusts, in PEM. */
export interface SiteCertificate {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

export const hasOpenssl = (): boolean => spawnSync('openssl', ['version']).status === 0;

/** A certificate authority for sites. It needs `openssl`. */
export class SiteAuthority {
  readonly cert: string;
  readonly #key: string;

  constructor(name = 'sites') {
    const extensions = 'basicConstraints=critical,CA:TRUE';
    ({ cert: this.cert, key: this.#key } = sign(name, extensions, 3650, null));
  }

  /**
   * @param names the alternative names, such as `IP:127.0.0.1,DNS:london.test`
   * @param days -1 gives a certificate that has expired; a fraction gives one that expires within a day
   * @param more further extensions, one per line
   */
  issue(site: string, { names = 'IP:127.0.0.1', days = 90, more = '' } = {}): SiteCertificate {
    const extensions = `subjectAltName=${names}\nextendedKeyUsage=serverAuth,clientAuth\n${more}`;
    return { ...sign(site, extensions, days, { cert: this.cert, key: this.#key }), ca: this.cert };
  }
}

/** Writes the files under cert-manager's names, and returns the keys of `traffic_monitor.cfg` for them. */
export function writeSiteCertificate(folder: string, { cert, key, ca }: SiteCertificate) {
  mkdirSync(folder, { recursive: true });
  const write = (name: string, pem: string): string => {
    const file = join(folder, name);
    writeFileSync(`${file}.new`, pem, { mode: 0o600 });
    renameSync(`${file}.new`, file);
    return file;
  };
  return {
    site_ca_file: write('ca.crt', ca),
    site_cert_file: write('tls.crt', cert),
    site_key_file: write('tls.key', key),
  };
}

type Pair = Omit<SiteCertificate, 'ca'>;

/** Only `openssl ca` takes an end date, and it needs these settings. */
const CA_CONFIG = `[ca]
default_ca = own
[own]
certificate = ca.crt
private_key = ca.key
database = index
serial = serial
rand_serial = yes
new_certs_dir = .
default_md = sha256
policy = names
[names]
commonName = supplied
`;

function sign(name: string, extensions: string, days: number, issuer: Pair | null): Pair {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'site-certificate-'));
  const cwd = temporary.path;
  const openssl = (command: string, ...more: string[]): void =>
    void execFileSync('openssl', [...command.split(' '), ...more], { cwd, stdio: 'pipe' });
  const files = {
    extensions,
    config: CA_CONFIG,
    index: '',
    'ca.crt': issuer?.cert ?? '',
    'ca.key': issuer?.key ?? '',
  };
  for (const [file, text] of Object.entries(files)) writeFileSync(join(cwd, file), text);
  openssl('ecparam -name prime256v1 -genkey -noout -out key');
  openssl('req -new -key key -out request -subj', `/CN=${name}`);
  const signer = issuer === null ? '-signkey key' : '-CA ca.crt -CAkey ca.key -CAcreateserial';
  const end = new Date(Date.now() + days * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, '');
  const command = Number.isInteger(days)
    ? `x509 -req -sha256 -days ${days} ${signer}`
    : `ca -batch -notext -config config -enddate ${end}`;
  openssl(`${command} -in request -extfile extensions -out cert`);
  return { cert: readFileSync(join(cwd, 'cert'), 'utf8'), key: readFileSync(join(cwd, 'key'), 'utf8') };
}
