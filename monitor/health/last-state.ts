import type { Cause } from './cause.ts';
import { explain } from './explain.ts';
import { lastKnown } from './explanation.ts';
import { described, findingsOf } from './findings.ts';
import { statusText } from './status-text.ts';
import type { Verdict } from './verdict.ts';

/** Returns the cause of a verdict that stays, although the cache does not answer these groups or monitors. */
export const lastStateCause = (last: Verdict, failing: readonly string[]): Cause =>
  described(
    `${statusText(last)}; last known state, the cache does not answer ${failing.join(', ')}`,
    { ...findingsOf(last.cause), isLastState: true },
    lastKnown(explain(last.cause), failing),
  );
