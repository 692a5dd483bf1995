import type { Work } from '../../work.ts';
import type { PollingProtocol } from '../polling-protocols.ts';
import { type Documents, hashPollSettings } from './poll-changes.ts';
import { findPollingProblems, isSame } from './shrink-guard.ts';

/**
 * Does the costly part of a snapshot's checks beforehand and in steps, so that polls continue. The checks find the
 * results.
 *
 * @param hasTrials true if new poll settings are tried
 */
export function* prepareChecks(
  inForce: Documents | undefined,
  fresh: Documents,
  protocol: PollingProtocol,
  hasTrials: boolean,
): Work {
  if (hasTrials) yield* hashPollSettings(fresh);
  if (inForce === undefined || isSame(inForce, fresh)) return;
  yield* findPollingProblems(inForce, protocol);
  yield* findPollingProblems(fresh, protocol);
}
