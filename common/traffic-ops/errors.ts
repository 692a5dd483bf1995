import { TOO_LARGE_PAUSE_MS } from './backoff.ts';

export type TrafficOpsErrorKind =
  /** The configured URL is invalid. */
  | 'config'
  /** No complete response: connection refused or reset, DNS failure, untrusted certificate, or timeout. */
  | 'network'
  /** The server refused the client certificate in the TLS handshake, or requires one. */
  | 'certificate'
  /** The response exceeds the size limit. */
  | 'too-large'
  /** The response has an error status. */
  | 'status'
  /** Traffic Ops rejected the login. */
  | 'login'
  /** Traffic Ops accepted a login with a client certificate, but not its session. */
  | 'session'
  /** The status is a success, but the content is invalid. */
  | 'decode'
  /** Traffic Ops answered, but does not have what was requested. */
  | 'missing'
  /** Aborted by a shutdown or a configuration reload. */
  | 'aborted';

interface Details {
  /** The method and the URL, with which the message then begins. */
  readonly request?: string;
  readonly status?: number | undefined;
  readonly remoteAddress?: string;
  readonly retryAfterMs?: number;
  readonly isBadSnapshot?: boolean;
}

/** A failed request to Traffic Ops. The message has the method, URL, status and the server's own message. */
export class TrafficOpsError extends Error {
  override readonly name = 'TrafficOpsError';
  readonly kind: TrafficOpsErrorKind;
  /** The message without the request. */
  readonly reason: string;
  /** The HTTP status, if there was a response. */
  readonly status: number | undefined;
  /** `ip:port` of Traffic Ops, empty if there was no connection. */
  readonly remoteAddress: string;
  /** The pause that the response asks for, or 0. */
  readonly retryAfterMs: number;
  /** True if Traffic Ops works, but a document of its snapshot is invalid or too large. */
  readonly isBadSnapshot: boolean;

  constructor(kind: TrafficOpsErrorKind, reason: string, details: Details = {}) {
    super(details.request === undefined ? reason : `${details.request}: ${reason}`);
    this.kind = kind;
    this.reason = reason;
    this.status = details.status;
    this.remoteAddress = details.remoteAddress ?? '';
    this.retryAfterMs = details.retryAfterMs ?? 0;
    this.isBadSnapshot = details.isBadSnapshot ?? kind === 'too-large';
  }
}

/** Returns the pause that Traffic Ops has asked for with this error, or 0. */
export const retryAfterOf = (error: unknown): number =>
  error instanceof TrafficOpsError ? error.retryAfterMs : 0;

/** Returns true if Traffic Ops or its proxy refuses the password, the client certificate or the session. */
export function refusesCredentials(error: unknown): error is TrafficOpsError {
  if (!(error instanceof TrafficOpsError)) return false;
  const { kind, status } = error;
  return kind === 'certificate' || status === 401 || (kind === 'login' && (status === 400 || status === 403));
}

/** Returns true if Traffic Ops responded, even if the response is unusable. */
export function hasResponded(error: unknown): boolean {
  return !(error instanceof TrafficOpsError) || ['decode', 'missing', 'too-large'].includes(error.kind);
}

/** Returns the minimum time between a failed poll and the next one, or 0 if the usual interval applies. */
export const pauseAfter = (error: unknown): number =>
  error instanceof TrafficOpsError && error.kind === 'too-large' ? TOO_LARGE_PAUSE_MS : retryAfterOf(error);
