export type TrafficOpsErrorKind =
  /** The configured URL is invalid. */
  | 'config'
  /** No complete response: connection refused or reset, DNS failure, untrusted certificate, or timeout. */
  | 'network'
  /** The response exceeds the size limit. */
  | 'too-large'
  /** The response has an error status. */
  | 'status'
  /** Traffic Ops rejected the login. */
  | 'login'
  /** The status is a success, but the content is invalid. */
  | 'decode'
  /** Traffic Ops answered, but does not have what was requested. */
  | 'missing'
  /** Aborted by a shutdown or a configuration reload. */
  | 'aborted';

/** A failed request to Traffic Ops. The message has the method, URL, status and the server's own message. */
export class TrafficOpsError extends Error {
  override readonly name = 'TrafficOpsError';
  readonly kind: TrafficOpsErrorKind;
  /** The HTTP status, if there was a response. */
  readonly status: number | undefined;
  /** `ip:port` of Traffic Ops, empty if there was no connection. */
  readonly remoteAddress: string;

  constructor(
    kind: TrafficOpsErrorKind,
    message: string,
    details: { status?: number; remoteAddress?: string } = {},
  ) {
    super(message);
    this.kind = kind;
    this.status = details.status;
    this.remoteAddress = details.remoteAddress ?? '';
  }
}
