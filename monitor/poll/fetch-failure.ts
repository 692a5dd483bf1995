import { requestProblem } from '../../common/http/connections.ts';
import { codeOf, messageOf } from '../../common/log.ts';

/** The reasons for a failed poll, as the metrics label them. */
export const FAILURE_CLASSES = [
  'timeout',
  'refused',
  'reset',
  'unreachable',
  'out_of_files',
  'no_socket',
  'no_route',
  'dns',
  'tls',
  'protocol',
  'status',
  'too_large',
  'truncated',
  'encoding',
  'content',
] as const;

export type FailureClass = (typeof FAILURE_CLASSES)[number];

/** Ends a request that has timed out. */
export class DeadlineError extends Error {
  override readonly name = 'DeadlineError';
  readonly code = 'DEADLINE';
}

/** Ends a request whose response is larger than `max_body_bytes`. */
export class BodyLimitError extends Error {
  override readonly name = 'BodyLimitError';
  readonly code = 'BODY_LIMIT';
}

/** An error of the poll client. It uses undici's error codes, so that both clients get the same texts. */
export class ResponseError extends Error {
  override readonly name = 'ResponseError';
  readonly code: string;

  constructor(kind: keyof typeof RESPONSE_CODES, message: string = kind) {
    super(message);
    this.code = RESPONSE_CODES[kind];
  }
}

const RESPONSE_CODES = {
  closed: 'UND_ERR_SOCKET',
  truncated: 'UND_ERR_RES_CONTENT_LENGTH_MISMATCH',
  malformed: 'HPE_INVALID',
  'head too large': 'UND_ERR_HEADERS_OVERFLOW',
  'unpacked too large': 'ERR_BUFFER_TOO_LARGE',
  evicted: 'EVICTED',
} as const;

export interface FetchFailure {
  readonly class: FailureClass;
  /** The text after `fetch error: ` in the published status. */
  readonly text: string;
  /** The HTTP status, if the response headers arrived. */
  readonly status?: number;
  /** Set if the monitor had no memory for the response. The failure then says little about the cache. */
  readonly isEvicted?: true;
  /** For a TLS error: whose certificate the other side does not accept. */
  readonly untrusted?: 'server' | 'client';
  /** The service URL or the cache's own port, if that is what failed. */
  readonly url?: string;
  /** True if only that failed, while the cache sent its payload. */
  readonly hasPayload?: boolean;
  /** Set if only the payload failed, while the service URL passed. */
  readonly isServing?: true;
}

/**
 * Returns true if the cache sent no response, or timed out. A refusal is not a response: a firewall may send
 * it.
 */
export const isNoResponse = ({ class: failureClass, status }: FetchFailure): boolean =>
  failureClass === 'timeout' || status === undefined;

/** Returns true if a host or a firewall has refused the connection, or has ended it. */
export const isRefusal = ({ class: failureClass }: FetchFailure): boolean =>
  failureClass === 'refused' || failureClass === 'reset';

const NETWORK_FAILURES: ReadonlySet<FailureClass> = new Set([
  'timeout',
  'refused',
  'reset',
  'unreachable',
  'no_socket',
  'no_route',
  'dns',
]);

/** Returns true if the cause may be the network between this monitor and the cache. */
export const isNetworkFailure = ({ class: failureClass }: FetchFailure): boolean =>
  NETWORK_FAILURES.has(failureClass);

/** The classes of requests that never leave this host, each with what to do. */
export const HOST_PROBLEMS: Readonly<Partial<Record<FailureClass, string>>> = {
  out_of_files:
    'this process, or its host, has too many files open; raise its limit of open files (ulimit -n, LimitNOFILE)',
  no_socket:
    'it has no free source ports, no address or no memory for a connection; check its addresses, net.ipv4.ip_local_port_range and its other clients',
  no_route: 'it has no route to them, or forbids it; check its routes and its firewall',
};

/** The phase in which a request failed. */
export type FetchPhase = 'before-headers' | 'body';

/** @param detail added in brackets, unless it is empty */
export const badStatus = (status: number, detail = ''): FetchFailure => ({
  class: 'status',
  text: `bad HTTP status: ${status}${detail === '' ? '' : ` (${detail})`}`,
  status,
});

/** @param encoding names what kept the body from being searched, or is null */
export const missingText = (status: number, encoding: string | null): FetchFailure => ({
  class: 'content',
  text:
    encoding === null
      ? `the body of status ${status} lacks the text of health.service.body`
      : `the body of status ${status} has ${encoding}, so it cannot be searched for health.service.body; serve it uncompressed and in UTF-8`,
  status,
});

/** Describes a failure in the Go monitor's words, where Go has an equivalent error. */
export function fetchFailure(error: Error, url: string, phase: FetchPhase): FetchFailure {
  const { class: failureClass, cause } = causeOf(error, phase);
  const text = phase === 'body' ? `reading body: ${cause}` : `Get "${url}": ${cause}`;
  const code = codeOf(error);
  const untrusted = UNTRUSTED_SERVER.test(code) ? 'server' : UNTRUSTED_CLIENT.test(code) ? 'client' : null;
  return {
    class: failureClass,
    text,
    ...(code === 'EVICTED' && { isEvicted: true }),
    ...(untrusted && { untrusted }),
  };
}

const UNTRUSTED_SERVER = /SELF_SIGNED_CERT|^UNABLE_TO_(GET_ISSUER_CERT|VERIFY_LEAF)|^CERT_UNTRUSTED/;
const UNTRUSTED_CLIENT = /_ALERT_(\w*CERTIFICATE|UNKNOWN_CA)/;

const dialErrors: Readonly<Record<string, readonly [FailureClass, string]>> = {
  ECONNREFUSED: ['refused', 'connect: connection refused'],
  EHOSTUNREACH: ['unreachable', 'connect: no route to host'],
  ENETUNREACH: ['unreachable', 'connect: network is unreachable'],
  // Routers and firewalls can reject packets explicitly.
  EACCES: ['unreachable', 'connect: permission denied'],
  EPERM: ['unreachable', 'connect: operation not permitted'],
  EHOSTDOWN: ['unreachable', 'connect: host is down'],
  ENETDOWN: ['unreachable', 'connect: network is down'],
  // Linux reports a route of the type `blackhole` like this.
  EINVAL: ['unreachable', 'connect: invalid argument'],
  ENONET: ['unreachable', 'connect: machine is not on the network'],
  EADDRNOTAVAIL: ['no_socket', 'connect: cannot assign requested address'],
  EADDRINUSE: ['no_socket', 'connect: address already in use'],
  EAFNOSUPPORT: ['no_socket', 'socket: address family not supported by protocol'],
  EAGAIN: ['no_socket', 'connect: resource temporarily unavailable'],
  ENOBUFS: ['no_socket', 'connect: no buffer space available'],
  ENOMEM: ['no_socket', 'connect: cannot allocate memory'],
  EMFILE: ['out_of_files', 'socket: too many open files'],
  ENFILE: ['out_of_files', 'socket: too many open files in system'],
  ETIMEDOUT: ['timeout', 'connect: connection timed out'],
};

function causeOf(error: Error, phase: FetchPhase): { class: FailureClass; cause: string } {
  const code = codeOf(error);
  // Several addresses were tried, and one of them timed out.
  if (error instanceof AggregateError && error.errors.some((each) => codeOf(each) === 'ETIMEDOUT'))
    return { class: 'timeout', cause: `dial tcp: ${requestProblem(error)}` };
  const dial = dialErrors[code];
  if (dial !== undefined) {
    // Node.js names the local address only if `connect` itself has failed, and not for a router's reply.
    const isLocal = dial[0] === 'unreachable' && error.message.includes(' - Local (');
    return { class: isLocal ? 'no_route' : dial[0], cause: `dial tcp${addressOf(error)}: ${dial[1]}` };
  }
  switch (code) {
    case 'DEADLINE':
      return {
        class: 'timeout',
        cause:
          phase === 'body'
            ? 'context deadline exceeded (Client.Timeout or context cancellation while reading body)'
            : 'context deadline exceeded (Client.Timeout exceeded while awaiting headers)',
      };
    case 'EVICTED':
      return {
        class: 'too_large',
        cause: 'too many large answers are in memory, and this one is the largest',
      };
    case 'BODY_LIMIT':
      return { class: 'too_large', cause: error.message };
    case 'ECONNRESET':
    case 'EPIPE':
      return { class: 'reset', cause: 'read: connection reset by peer' };
    case 'UND_ERR_SOCKET':
      return { class: 'reset', cause: phase === 'body' ? 'unexpected EOF' : 'EOF' };
    case 'UND_ERR_RES_CONTENT_LENGTH_MISMATCH':
      return { class: 'truncated', cause: 'unexpected EOF' };
    case 'UND_ERR_HEADERS_OVERFLOW':
      return { class: 'protocol', cause: 'net/http: server response headers exceeded 16384 bytes; aborted' };
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return { class: 'dns', cause: `dial tcp: ${error.message}` };
    case 'ERR_BUFFER_TOO_LARGE':
      return { class: 'too_large', cause: 'the decompressed body is larger than max_body_bytes' };
    default:
      return { class: classOf(code), cause: describeError(error, code) };
  }
}

function classOf(code: string): FailureClass {
  if (code.startsWith('HPE_')) return 'protocol';
  if (code.startsWith('Z_')) return 'encoding';
  if (/CERT|TLS|SSL|SIGNATURE|VERIFY/.test(code)) return 'tls';
  return 'protocol';
}

function describeError(error: Error, code: string): string {
  const message = messageOf(error).trim() || code;
  // Not every error of the HTTP parser has a code.
  if (code.startsWith('HPE_') || error.name === 'HTTPParserError') {
    return `net/http: HTTP/1.x transport connection broken: malformed HTTP response (${message})`;
  }
  // OpenSSL's message has a thread's address and a source file, and so differs for every failure.
  return code.startsWith('ERR_SSL_') && 'reason' in error ? `tls: ${error.reason}` : message;
}

function addressOf(error: Error): string {
  if (!('address' in error) || typeof error.address !== 'string') return '';
  const port = 'port' in error && typeof error.port === 'number' ? `:${error.port}` : '';
  return ` ${error.address.includes(':') ? `[${error.address}]` : error.address}${port}`;
}
