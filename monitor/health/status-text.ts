/** Writes the status texts of the wire format. They are the Go monitor's. */
import type { Comparator } from '../../common/snapshot/monitoring.ts';
import {
  type Cause,
  HEALTHY,
  type InterfaceProblem,
  NO_CAUSE,
  type PollCause,
  type SecondOpinion,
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
  const text = hasReason(cause.cause) ? causeText(cause.cause) : 'REPORTED - unavailable';
  return cause.by === null ? text : `${text}; reported by ${cause.by}`;
}

/** A Go monitor may give no reason, or report a healthy cache as down after its first poll. */
export const hasReason = (cause: Cause): boolean => cause !== NO_CAUSE && cause !== HEALTHY;

export function statusWord(finding: ServerFinding): string {
  if (finding.kind === 'online') return 'ONLINE';
  if (finding.kind === 'profile-missing') return 'ERROR';
  if (finding.kind !== 'out-of-service') return 'REPORTED';
  return finding.status === 'invalid' ? 'INVALIDCACHESTATUS' : finding.status;
}

export const INTERFACE_TEXTS: Readonly<Record<InterfaceProblem['kind'], string>> = {
  missing: 'not found in polled data',
  'max-bandwidth': 'maximum bandwidth exceeded',
};

export const interfaceText = ({ name, kind }: InterfaceProblem): string =>
  `${name}: ${INTERFACE_TEXTS[kind]}`;

/** Names the interfaces that a cache has, if it lacks a monitored one. The Go monitor's texts leave them out. */
export function existingNote(problems: readonly InterfaceProblem[]): string {
  const existing = problems.find((one) => one.existing !== undefined)?.existing;
  return existing === undefined ? '' : ` (the cache reports ${existing})`;
}

/** Returns the status for logs. It has `existingNote`, which the reason of a failed poll includes already. */
export function statusWithAdvice(verdict: { readonly cause: Cause } | null): string {
  const { cause = NO_CAUSE } = verdict ?? {};
  const lacksNote = 'interfaces' in cause && cause.kind !== 'poll-failed';
  return causeText(cause) + (lacksNote ? existingNote(cause.interfaces) : '');
}

/** Returns the status without its first word, e.g. `loadavg too high (30.50 > 25.00)`. */
export const reasonText = (cause: PollCause): string =>
  [findingText(cause), ...cause.interfaces.map(interfaceText)].join('; ');

export function findingText(finding: ServerFinding): string {
  switch (finding.kind) {
    case 'passed':
    case 'online':
      return 'available';
    case 'profile-missing':
      return 'server profile missing in Traffic Ops monitor config';
    case 'out-of-service':
      return `${finding.isAnswering ? 'available' : 'unavailable'}${finding.status === 'invalid' ? '; invalid status' : ''}`;
    case 'poll-failed':
      return finding.second === null ? finding.reason : `${opinionText(finding.second)}: ${finding.reason}`;
    case 'not-available':
      return 'system.notAvailable == true';
    case 'threshold':
      return violationText(finding.violation);
  }
}

export const WAS_OVERLOADED = 'overloaded when it last answered';

/** Returns a text such as `down from emea, up from amer`. */
function opinionText({ failing, answer, upFrom, wasOverloaded }: SecondOpinion): string {
  const down = `down from ${failing.join(', ')}`;
  if (answer === undefined) return wasOverloaded ? `${WAS_OVERLOADED}; ${down}` : down;
  if (upFrom !== null) return `${down}, up from ${answer.by}`;
  return `${down}, unhealthy from ${answer.by} (${statusText(answer).replace(/^\w+ - /, '')})`;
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
