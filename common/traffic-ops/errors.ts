/** The kind of failure. */
export type TrafficOpsErrorKind =
  /** The address cannot be used, e.g. it is no URL. */
  | 'config'
  /** No complete answer: refused, reset, not resolved, not trusted, too slow. */
  | 'network'
  /** The answer exceeds the limit. */
  | 'too-large'
  /** An answer with a status that is an error. */
  | 'status'
  /** Traffic Ops did not let this user in. */
  | 'login'
  /** The status is success, but the content makes no sense. */
  | 'decode'
  /** Traffic Ops answered, but does not have what was requested. */
  | 'missing'
  /** Aborted because the program stops or has a new configuration. */
  | 'aborted';

/** A request to Traffic Ops failed. The message names method, URL, status and what Traffic Ops said. */
export class TrafficOpsError extends Error {
  override readonly name = 'TrafficOpsError';
  readonly kind: TrafficOpsErrorKind;
  /** HTTP status, when there was an answer. */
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
