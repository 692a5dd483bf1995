import { type IncomingHttpHeaders, request } from 'node:http';
import { request as secureRequest } from 'node:https';
import { connect } from 'node:net';

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  readonly text: string;
}

export interface TestRequest {
  readonly port: number;
  /** Sent verbatim, without normalization. */
  readonly path?: string;
  readonly host?: string;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The CA to trust for HTTPS. If absent, any certificate is accepted. */
  readonly ca?: Buffer;
  readonly secure?: boolean;
  readonly timeoutMs?: number;
}

/** Sends one request over a new connection. Rejects as a client would. Does not follow redirects. */
export function ask(question: TestRequest): Promise<Answer> {
  const {
    port,
    path = '/',
    host = '127.0.0.1',
    method = 'GET',
    headers = {},
    ca,
    timeoutMs = 60_000,
  } = question;
  const signal = AbortSignal.timeout(timeoutMs);
  const plain = { host, port, path, method, headers, agent: false, signal } as const;
  return new Promise((resolve, reject) => {
    const trust = ca === undefined ? { rejectUnauthorized: false } : { ca, servername: 'monitor.cdn.test' };
    const outgoing = question.secure === true ? secureRequest({ ...plain, ...trust }) : request(plain);
    outgoing.on('error', reject);
    outgoing.on('response', (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('error', reject);
      response.on('end', () => {
        const body = Buffer.concat(chunks);
        const { statusCode: status = 0 } = response;
        resolve({ status, headers: response.headers, body, text: body.toString() });
      });
    });
    outgoing.end();
  });
}

/** Sends the text as it is, and returns what comes back until the server hangs up, or for `ms` at most. */
export function askRaw(port: number, text: string, ms = 1000): Promise<string> {
  return new Promise((resolve) => {
    let answer = '';
    const socket = connect({ host: '127.0.0.1', port });
    const timer = setTimeout(() => socket.destroy(), ms);
    socket.on('data', (chunk: Buffer) => {
      answer += chunk.toString('latin1');
    });
    // The answer is what has arrived until then.
    socket.on('error', () => {});
    socket.on('close', () => {
      clearTimeout(timer);
      resolve(answer);
    });
    socket.write(text, 'latin1');
  });
}
