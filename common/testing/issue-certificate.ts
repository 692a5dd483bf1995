/** Issues certificates within the process, so that the quick tests need no `openssl`. */
import {
  createHash,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  sign,
  X509Certificate,
} from 'node:crypto';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';

/** A certificate and its key, in PEM. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateOptions {
  /** Such as `/CN=tm/UID=monitor`. */
  readonly subject: string;
  /** Without one, the certificate is self-signed. */
  readonly issuer?: KeyPair;
  readonly isAuthority?: boolean;
  /** The alternative names, such as `IP:127.0.0.1,DNS:edge.test`. */
  readonly names?: string;
  readonly usage?: 'clientAuth' | 'serverAuth';
  /** -1 gives a certificate that has expired. */
  readonly days?: number;
  /** An existing key in PEM, to renew or cross-sign its certificate. */
  readonly key?: string;
}

const ECDSA_WITH_SHA256 = new x509.AlgorithmIdentifier({ algorithm: '1.2.840.10045.4.3.2' });
const ATTRIBUTES: Readonly<Record<string, string>> = { CN: '2.5.4.3', UID: '0.9.2342.19200300.100.1.1' };
const USAGES = { clientAuth: x509.id_kp_clientAuth, serverAuth: x509.id_kp_serverAuth };

/** Creates a P-256 key, and a certificate for it that is valid from now on. */
export function issueCertificate(options: CertificateOptions): KeyPair {
  const { subject, issuer, days = 30, key = newKey() } = options;
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'der' });
  const own = {
    subject: parseSubject(subject),
    subjectPublicKeyInfo: AsnConvert.parse(publicKey, x509.SubjectPublicKeyInfo),
  };
  const signer =
    issuer === undefined
      ? own
      : AsnConvert.parse(new X509Certificate(issuer.cert).raw, x509.Certificate).tbsCertificate;
  const tbsCertificate = new x509.TBSCertificate({
    ...own,
    version: x509.Version.v3,
    // The first byte keeps the number positive.
    serialNumber: Uint8Array.of(0x40, ...randomBytes(15)).buffer,
    signature: ECDSA_WITH_SHA256,
    issuer: signer.subject,
    validity: new x509.Validity({
      notBefore: new Date(),
      notAfter: new Date(Date.now() + days * 86_400_000),
    }),
    extensions: new x509.Extensions([
      ...keyIdentifiers(own.subjectPublicKeyInfo, signer.subjectPublicKeyInfo),
      ...extensionsOf(options),
    ]),
  });
  const signature = sign('sha256', Buffer.from(AsnConvert.serialize(tbsCertificate)), issuer?.key ?? key);
  const certificate = new x509.Certificate({
    tbsCertificate,
    signatureAlgorithm: ECDSA_WITH_SHA256,
    signatureValue: Uint8Array.from(signature).buffer,
  });
  return { cert: new X509Certificate(Buffer.from(AsnConvert.serialize(certificate))).toString(), key };
}

const newKey = (): string =>
  generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { type: 'spki', format: 'der' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  }).privateKey;

function parseSubject(subject: string): x509.Name {
  const parts = [...subject.matchAll(/\/(\w+)=([^/]*)/g)].map(([, name = '', utf8String = '']) => {
    const type = ATTRIBUTES[name];
    if (type === undefined) throw new Error(`unknown attribute ${name} in the subject ${subject}`);
    const value = new x509.AttributeValue({ utf8String });
    return new x509.RelativeDistinguishedName([new x509.AttributeTypeAndValue({ type, value })]);
  });
  return new x509.Name(parts);
}

const extension = (extnID: string, value: object): x509.Extension =>
  new x509.Extension({ extnID, extnValue: new OctetString(AsnConvert.serialize(value)) });

/** These let TLS choose between authorities that have the same name. */
function keyIdentifiers(own: x509.SubjectPublicKeyInfo, signer: x509.SubjectPublicKeyInfo): x509.Extension[] {
  const idOf = ({ subjectPublicKey }: x509.SubjectPublicKeyInfo): x509.KeyIdentifier =>
    new x509.KeyIdentifier(createHash('sha256').update(Buffer.from(subjectPublicKey)).digest());
  return [
    extension(x509.id_ce_subjectKeyIdentifier, idOf(own)),
    extension(
      x509.id_ce_authorityKeyIdentifier,
      new x509.AuthorityKeyIdentifier({ keyIdentifier: idOf(signer) }),
    ),
  ];
}

function* extensionsOf({ isAuthority = false, names, usage }: CertificateOptions): Generator<x509.Extension> {
  yield extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: isAuthority }));
  if (usage !== undefined)
    yield extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([USAGES[usage]]));
  if (names === undefined) return;
  const parsed = [...names.matchAll(/(IP|DNS):([^,]+)/g)].map(
    ([, kind, name = '']) => new x509.GeneralName(kind === 'IP' ? { iPAddress: name } : { dNSName: name }),
  );
  yield extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(parsed));
}
