/** The client certificate for the login to Traffic Ops. The rules are those of Traffic Ops 8. */
import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { messageOf } from '../log.ts';
import { timeText } from '../message-text.ts';
import { certificatesIn } from '../pem.ts';

export interface ClientCertificate {
  /** The certificate, followed by any intermediate ones, in PEM. */
  readonly cert: string;
  /** PEM. It must never be shown. */
  readonly key: string;
  /** The UID in the subject, which Traffic Ops takes as the user name. */
  readonly user: string;
  /** ms since the epoch. */
  readonly validFromMs: number;
  readonly expiresMs: number;
}

export type KeyPair = Pick<ClientCertificate, 'cert' | 'key'> & { readonly own: X509Certificate };

/** A file, or a key of a Secret. */
export interface PemSource {
  /** Identifies it in messages. */
  readonly name: string;
  readonly text: string;
}

/** The extended key usages "client auth" and "any". */
const CLIENT_USAGES = ['1.3.6.1.5.5.7.3.2', '2.5.29.37.0'];

/** @throws Error if TLS or Traffic Ops could not use them. See `parseKeyPair`. */
export function parseClientCertificate(cert: PemSource, key: PemSource): ClientCertificate {
  const { own, ...pem } = parseKeyPair(cert, key);
  const user = userOf(own, cert.name);
  return { ...pem, user, validFromMs: own.validFromDate.getTime(), expiresMs: own.validToDate.getTime() };
}

/**
 * Parses a client's certificate and its key, which may be in the same text in any order. It ignores the dates: see
 * `validityProblem`.
 *
 * @throws Error if TLS could not use them. The message never quotes the texts.
 */
export function parseKeyPair(cert: PemSource, key: PemSource): KeyPair {
  const chain = chainIn(cert);
  const privateKey = keyIn(key);
  const own = chain.find((one) => one.checkPrivateKey(privateKey));
  if (own === undefined)
    throw new Error(`the key in ${key.name} does not match the certificate in ${cert.name}: renew both`);
  const { keyUsage = CLIENT_USAGES } = own;
  if (!keyUsage.some((usage) => CLIENT_USAGES.includes(usage)))
    throw new Error(`the certificate in ${cert.name} lacks the usage "client auth": issue one that has it`);
  const pem = {
    cert: [own, ...chain.filter((one) => one !== own)].join(''),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
  try {
    createSecureContext(pem);
  } catch (error) {
    throw new Error(`TLS cannot use the certificate in ${cert.name} (${messageOf(error)}): issue a new one`);
  }
  return { ...pem, own };
}

function chainIn({ name, text }: PemSource): X509Certificate[] {
  try {
    return certificatesIn(text);
  } catch {
    throw new Error(`${name} has no valid certificate: save the whole certificate there, in PEM`);
  }
}

function keyIn({ name, text }: PemSource): KeyObject {
  if (/BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED/.test(text))
    throw new Error(`the key in ${name} is encrypted: remove its passphrase with "openssl pkey"`);
  try {
    return createPrivateKey(text);
  } catch {
    throw new Error(`${name} has no valid private key: save the whole key there, in PEM`);
  }
}

function userOf(certificate: X509Certificate, name: string): string {
  const uid = certificate.toLegacyObject().subject?.['UID'] ?? '';
  if (typeof uid === 'string' && uid !== '') return uid;
  const found = uid === '' ? 'no UID' : 'several UIDs';
  throw new Error(
    `the certificate in ${name} has ${found} in its subject: issue one with UID=<the Traffic Ops user>`,
  );
}

const described = ({ user }: ClientCertificate): string =>
  `the client certificate of user ${JSON.stringify(user)}`;

/** Names the user and the expiry date, for logs. */
export const certificateSummary = (certificate: ClientCertificate): string =>
  `${described(certificate)}, valid until ${timeText(certificate.expiresMs)}`;

/** Returns why the certificate is not valid at this time and what to do. Null if it is, or if there is none. */
export function validityProblem(
  certificate: ClientCertificate | undefined,
  nowMs = Date.now(),
): string | null {
  if (certificate === undefined) return null;
  const { validFromMs, expiresMs } = certificate;
  if (nowMs > expiresMs) return `${described(certificate)} expired on ${timeText(expiresMs)}: renew it`;
  if (nowMs >= validFromMs) return null;
  return `${described(certificate)} is not valid before ${timeText(validFromMs)}: check the clocks of this machine and of the CA`;
}

/**
 * Explains a refused login. Traffic Ops gives no reason: it ignores a bad certificate, and then complains about
 * the password.
 *
 * @param wasRequested whether the server asked for a certificate in the TLS handshake
 */
export function refusalReason(certificate: ClientCertificate, wasRequested: boolean, nowMs: number): string {
  if (!wasRequested)
    return 'the server did not ask for the client certificate: in cdn.conf of Traffic Ops 8 or later, set traffic_ops_golang.tls_config.ClientAuth to 1, and let any load balancer pass TLS through';
  return (
    validityProblem(certificate, nowMs) ??
    `Traffic Ops refused ${described(certificate)}: check that this user exists and has a role, that the root CA is in root_certificates_directory of cdn.conf, and that the certificate is followed by its intermediate CAs`
  );
}
