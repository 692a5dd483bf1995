/** Explains causes to people, and passes them between monitors. */
import { withBitRates } from './bandwidth-text.ts';
import { type Cause, type Findings, NO_CAUSE, type PollCause } from './cause.ts';
import { type Explanation, problem, seenBy, setTo, withNote } from './explanation.ts';
import { described, findingsOf } from './findings.ts';
import { explainText, shortError } from './parse-status-text.ts';
import {
  existingNote,
  findingText,
  hasReason,
  INTERFACE_TEXTS,
  interfaceText,
  statusText,
  statusWord,
  WAS_OVERLOADED,
} from './status-text.ts';

/** Reads a text only if the cause has nothing else. */
export function explain(cause = NO_CAUSE): Explanation {
  switch (cause.kind) {
    case 'none':
      return { summary: '' };
    case 'described':
      return cause.explanation ?? explainText(cause.text);
    case 'overruled': {
      const inner = hasReason(cause.cause) ? explain(cause.cause) : problem('unavailable');
      return cause.by === null ? inner : withNote(inner, `reported by ${cause.by}`);
    }
    case 'online':
    case 'out-of-service':
      return setTo(statusWord(cause), 'isAnswering' in cause && cause.isAnswering);
    case 'poll-failed':
      return explainFailure(cause);
    default:
      return explainAnswer(cause);
  }
}

/** After a failed poll all interfaces are missing, which adds no information. */
function explainFailure({ reason, second }: PollCause & { kind: 'poll-failed' }): Explanation {
  if (second === null) return problem(shortError(reason));
  const { failing, answer, upFrom, wasOverloaded } = second;
  const sighting = answer && {
    by: answer.by,
    problem: upFrom === null ? explain(answer.cause).summary : null,
  };
  const seen = seenBy(failing, shortError(reason), sighting);
  return wasOverloaded ? withNote(seen, WAS_OVERLOADED) : seen;
}

function explainAnswer(cause: PollCause): Explanation {
  const full = cause.interfaces.filter(({ kind }) => kind === 'max-bandwidth');
  if (cause.kind !== 'passed')
    return problem([withBitRates(findingText(cause)), ...full.map(interfaceText)].join('; '));
  const [first, ...others] = cause.interfaces;
  if (first === undefined) return { summary: 'available' };
  const finding = `${INTERFACE_TEXTS[first.kind]}: interface ${first.name}`;
  return problem([finding, ...others.map(interfaceText)].join('; ') + existingNote(cause.interfaces));
}

/** Appends a note to the text and the explanation of a cause. */
export const noted = (cause: Cause, note: string): Cause =>
  described(`${statusText({ cause })}; ${note}`, findingsOf(cause), withNote(explain(cause), note));

/** What monitors send beside a status text. */
export type SentFindings = Findings & { readonly cause?: Explanation | undefined };

export const sentFindings = (cause: Cause): SentFindings => ({ ...findingsOf(cause), cause: explain(cause) });

export const receivedCause = (text: string, { cause, ...findings }: SentFindings): Cause =>
  described(text, findings, cause);
