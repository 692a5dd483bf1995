import type { Family, PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import type { CacheState } from './cache-state.ts';
import type { PollCause } from './cause.ts';
import { isUpOver } from './family-events.ts';
import { findingsOf } from './findings.ts';
import { isPolledOver } from './monitored-cache.ts';
import { DOWN } from './verdict.ts';

/** Returns true if a cache's first rate is too high, while its other IP family is up by the first poll, which had none. */
export function isUpWithoutRate(
  { polls, monitored, own }: CacheState,
  family: Family,
  cause: PollCause,
  protocol: PollingProtocol,
): boolean {
  const other = family === 'ipv4' ? 'ipv6' : 'ipv4';
  return (
    polls.health.goodPolls === 2 &&
    findingsOf(cause).needs === 'rates' &&
    isPolledOver(monitored, other, protocol) &&
    isUpOver(own ?? DOWN, other)
  );
}
