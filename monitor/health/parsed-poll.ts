import type { CacheName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { ParseOutcome } from '../parse/sample.ts';
import type { PollError } from './cause.ts';
import type { Steps } from './reading.ts';

/** Health polls are small and frequent; only they decide. Stat polls fetch all statistics, and have their own rates. */
export type PollerName = 'health' | 'stat';

/** A finished poll with its parsed response. */
export interface ParsedPoll {
  readonly cache: CacheName;
  readonly poller: PollerName;
  readonly family: Family;
  /** The time at which the response was complete or the poll failed, in ms since the epoch. */
  readonly endMs: number;
  /** The same moment on the monotonic clock, for rates. */
  readonly monotonicMs: number;
  /** The poll failed on this monitor's side, for example because of too many open files (D153). */
  readonly isUnsent?: true;
  /** The payload exceeds a limit of the parser. */
  readonly isTooLarge?: true | undefined;
  readonly durationMs: number;
  /** True if the cache has closed a connection, and was polled early for that. */
  readonly followsClose?: boolean | undefined;
  /** Set if the cache's interface counters move in steps, or may do so. */
  readonly steps?: Steps | undefined;
  /** The `Date` header in ms since the epoch, if the response has one. */
  readonly dateMs?: number | undefined;
  readonly outcome: Extract<ParseOutcome, { kind: 'sample' }> | ({ readonly kind: 'error' } & PollError);
  /** The part of the duration that the path to a far cache has cost. */
  readonly pathMs?: number | undefined;
  /** The duration of the request to the service URL, if that has passed. It is not a part of `durationMs`. */
  readonly serviceMs?: number | undefined;
  /** The same without the time of the path, in whole ms. */
  readonly serviceTimeMs?: number | undefined;
  /** The end of the certificate, in ms since the epoch, if a URL is https. */
  readonly certificateEndMs?: number | undefined;
  /** The time until a new connection was accepted or refused. */
  readonly handshakeMs?: number | undefined;
}

/** Returns the time until both URLs of a poll had answered. This is the duration that people see. */
export const wholeMs = (durationMs: number, serviceMs = 0): number => Math.max(durationMs, serviceMs);
