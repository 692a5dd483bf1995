import { duplexPair } from 'node:stream';
import { connect, createServer } from 'node:tls';
import { messageOf } from '../../../common/log.ts';
import { certificateProblem, type SitePem } from './certificate.ts';

/**
 * Lets a site with these files connect to itself, in memory. That finds whatever TLS would refuse between two sites
 * with the same CAs, such as a weak key, a wrong key usage, or an issuer that may not sign.
 *
 * @returns the problem, or null if both sides accept the certificate
 */
export async function handshakeProblem(pem: SitePem): Promise<string | null> {
  const [clientSide, serverSide] = duplexPair();
  const { promise, resolve } = Promise.withResolvers<string | null>();
  const refuse = (error: unknown): void => {
    const code = error instanceof Error ? (error as NodeJS.ErrnoException).code : error;
    resolve(`it ${certificateProblem(String(code)) ?? `fails in a TLS handshake (${messageOf(error)})`}`);
  };
  try {
    createServer({ ...pem, requestCert: true, rejectUnauthorized: false })
      .on('secureConnection', (socket) => {
        socket.on('error', refuse);
        if (socket.authorized) resolve(null);
        else refuse(socket.authorizationError);
      })
      .on('tlsClientError', refuse)
      .emit('connection', serverSide);
    // The hosts are checked separately, because the files do not name the site's URLs.
    connect({ ...pem, socket: clientSide, checkServerIdentity: () => undefined }).on('error', refuse);
  } catch (error) {
    refuse(error);
  }
  return promise.finally(() => {
    clientSide.destroy();
    serverSide.destroy();
  });
}
