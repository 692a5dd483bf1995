import type { Status } from './objects.ts';

/**
 * The API server rejected a request. The message has the request, the HTTP status and the server's message.
 */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  /** The HTTP status, or the code of an error event in a watch. */
  readonly code: number;
  /** The Status reason, such as `NotFound` or `Expired`. Empty if the response was not a Status. */
  readonly reason: string;
  /** The delay that the server requests, or null if it gives none. */
  readonly retryAfterMs: number | null;

  constructor(
    request: string,
    status: Partial<Status> & { readonly code: number },
    retryAfterMs: number | null,
  ) {
    const { code, reason = '', message = '' } = status;
    // A failed webhook call names its local port, which changes each time. The same problem would be logged
    // again and again.
    const stableMessage = message.replaceAll(/:\d+->/g, '->');
    super([`${request}: ${code}`, reason, stableMessage].filter((part) => part !== '').join(' '));
    this.code = code;
    this.reason = reason;
    this.retryAfterMs = retryAfterMs;
  }
}

/**
 * There was no complete response: refused, reset, DNS or TLS failure, timeout, or too large. The server may
 * or may not have carried out the request.
 */
export class UnreachableError extends Error {
  override readonly name = 'UnreachableError';

  constructor(request: string, reason: string, cause?: unknown) {
    super(`${request}: ${reason}`, { cause });
  }
}

/** The status is a success, but the body is invalid: the server is broken, or is not an API server. */
export class UnreadableError extends Error {
  override readonly name = 'UnreadableError';
}

/** The caller aborted the request. */
export class AbandonedError extends Error {
  override readonly name = 'AbandonedError';

  constructor(request: string) {
    super(`${request}: given up`);
  }
}

const hasStatus = (error: unknown, code: number, reason?: string): boolean =>
  error instanceof ApiError && error.code === code && (reason === undefined || error.reason === reason);

export const isNotFound = (error: unknown): boolean => hasStatus(error, 404);
export const isForbidden = (error: unknown): boolean => hasStatus(error, 403);
/** The object has changed since it was read. */
export const isConflict = (error: unknown): boolean =>
  hasStatus(error, 409) && !hasStatus(error, 409, 'AlreadyExists');
export const isAlreadyExists = (error: unknown): boolean => hasStatus(error, 409, 'AlreadyExists');
export const isBadRequest = (error: unknown): boolean => hasStatus(error, 400);
/** A webhook does not support dry runs, so only the real request can show whether it is allowed. */
export const isDryRunUnsupported = (error: unknown): boolean =>
  isBadRequest(error) && /does not support dry run/.test((error as ApiError).message);
/** The spec fails validation, or changes an immutable field. */
export const isInvalid = (error: unknown): boolean => hasStatus(error, 422);
/** The resource version or continue token is too old: list again. */
export const isExpired = (error: unknown): boolean => hasStatus(error, 410);

/** For `catch`: returns null if the object does not exist, and throws any other error. */
export function nullIfNotFound(error: unknown): null {
  if (isNotFound(error)) return null;
  throw error;
}
