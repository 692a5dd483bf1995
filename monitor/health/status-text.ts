/** Writes the status texts of the wire format. They are the Go monitor's. */
import type { Comparator } from '../../common/snapshot/monitoring.ts';
import {
  type Cause,
  HEALTHY,
  type InterfaceProblem,
  NO_CAUSE,
  type PollCause,
  type ServerFinding,
} from './cause.ts';
import { twoDecimals } from './go-numbers.ts';
import type { Violation } from './thresholds.ts';

export const AVAILABLE = 'REPORTED - available';

/** Starts the reason of a cache that serves clients but cannot be measured. A minimum keeps such a cache. */
export const UNMEASURED = 'service URL passes, but no usable payload: ';

/** Returns the published status, e.g. `REPORTED - loadavg too high (30.50 > 25.00)`. It is empty without a verdict. */
export const statusText = (verdict: { readonly cause: Cause } | null | undefined): string =>
  causeText(verdict?.cause ?? NO_CAUSE);

function causeText(cause: Cause): string {
  if (cause === HEALTHY) return AVAILABLE;
  if (cause.kind === 'none') return '';
  if (cause.kind === 'described') return cause.text;
  if (cause.kind !== 'overruled') return `${statusWord(cause)} - ${reasonText(cause)}`;
  // A Go monitor may give no reason, or report a healthy cache as down after its first poll.
  const hasReason = cause.cause !== NO_CAUSE && cause.cause !== HEALTHY;
  const text = hasReason ? causeText(cause.cause) : 'REPORTED - unavailable';
  return cause.by === null ? text : `${text}; reported by ${cause.by}`;
}

function statusWord(finding: ServerFinding): string {
  if (finding.kind === 'online') return 'ONLINE';
  if (finding.kind === 'profile-missing') return 'ERROR';
  if (finding.kind !== 'out-of-service') return 'REPORTED';
  return finding.status === 'invalid' ? 'INVALIDCACHESTATUS' : finding.status;
}

const INTERFACE_TEXTS: Readonly<Record<InterfaceProblem['kind'], string>> = {
  missing: 'not found in polled data',
  'max-bandwidth': 'maximum bandwidth exceeded',
};

/** Returns the status without its first word, e.g. `loadavg too high (30.50 > 25.00)`. */
export const reasonText = (cause: PollCause): string =>
  [findingText(cause), ...cause.interfaces.map(({ name, kind }) => `${name}: ${INTERFACE_TEXTS[kind]}`)].join(
    '; ',
  );

function findingText(finding: ServerFinding): string {
  switch (finding.kind) {
    case 'passed':
    case 'online':
      return 'available';
    case 'profile-missing':
      return 'server profile missing in Traffic Ops monitor config';
    case 'out-of-service':
      return `${finding.isAnswering ? 'available' : 'unavailable'}${finding.status === 'invalid' ? '; invalid status' : ''}`;
    case 'poll-failed':
      return finding.second === null ? finding.reason : `${finding.second.text}: ${finding.reason}`;
    case 'not-available':
      return 'system.notAvailable == true';
    case 'threshold':
      return violationText(finding.violation);
  }
}

/** The odd signs for `>=` and `<=` are the Go monitor's too. */
const COMPARATORS: Readonly<Record<Comparator, { readonly text: string; readonly sign: string }>> = {
  '=': { text: 'not equal', sign: '!=' },
  '>': { text: 'too low', sign: '<' },
  '<': { text: 'too high', sign: '>' },
  '>=': { text: 'too low', sign: '<=' },
  '<=': { text: 'too high', sign: '>=' },
};

/** Returns a text such as `loadavg too high (30.50 > 25.00)`. */
export function violationText({ stat, comparator, value: limit, actual }: Violation): string {
  const { text, sign } = COMPARATORS[comparator];
  return `${stat} ${text} (${twoDecimals(actual)} ${sign} ${twoDecimals(limit)})`;
}
