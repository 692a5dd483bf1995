// Rules about connections that all our HTTP clients share. This file does not load undici.
import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import { messageOf } from '../log.ts';

/**
 * Time to try one address of a host before the next; the last address gets all the remaining time. It is enough
 * for any distance on earth, and a dead address still leaves more than half of a peer poll's 2 s.
 */
const ATTEMPT_TIMEOUT_MS = 800;

/**
 * Call this at startup. By default Node.js abandons an address after 250 ms and never retries it, so a distant
 * host whose second address is dead would be unreachable.
 */
export function allowFarAddresses(): void {
  setDefaultAutoSelectFamilyAttemptTimeout(ATTEMPT_TIMEOUT_MS);
}

/** Describes why a request failed. If several addresses were tried, it lists the reason for each. */
export function requestProblem(error: unknown): string {
  const tried = error instanceof Error && error.cause instanceof AggregateError ? error.cause : error;
  if (tried instanceof AggregateError && tried.errors.length > 0)
    return tried.errors.map(messageOf).join(', ');
  return messageOf(error);
}

/**
 * Returns true if the error, or its cause, means that the server closed or reset the connection. A server may do
 * that to a kept-alive connection just as it is reused, so a request without a response is then sent once more.
 */
export function isConnectionDropped(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const code = 'code' in error ? error.code : undefined;
  if (code === undefined) return isConnectionDropped(error.cause);
  return code === 'UND_ERR_SOCKET' || code === 'ECONNRESET' || code === 'EPIPE';
}
