/**
 * Rewords the monitor's status texts for people: the cause first, then who saw it. The texts themselves are a
 * protocol between monitors; see health/status-text.ts and distributed/verdicts/published-verdict.ts.
 */

/** What one group or monitor found when it polled a cache. */
export interface Sighting {
  readonly by: string;
  /** Null if the cache was healthy. */
  readonly problem: string | null;
}

export interface Reason {
  readonly text: string;
  /** Empty unless the status text names groups or monitors. */
  readonly sightings: readonly Sighting[];
}

const STATUS = /^([A-Z_]+) - /;
const PROTECTION = /^(kept available: [^;]+|no longer kept available); /;
const UNMEASURED = 'service URL passes, but no usable payload: ';
const NOTE =
  /; (?:last known state, (?:the cache does not answer|no answer from) ([^;]+)|reported by [^;]+|(?:overloaded|serving) on [^;]+)$/;
const SECOND_OPINION =
  /^(?:([a-z ]+ when it last answered); )?down from ([^:]+?)(?:, up from ([^:]+)|, unhealthy from ([^:]+?) \((.+?)\))?: (.*)$/s;

/** Applied in this order. The cache's name and URL are shown next to the reason or in its details. */
const REWORDINGS: readonly (readonly [RegExp, string])[] = [
  [/^id \S+ url \S+ (?:fetch error: )?/, ''],
  [/^health\.service\.url: ([^;]*)/, '$1 at health.service.url'],
  [/^(?:Get "[^"]*": )?(?:dial tcp ?\S*: )?(?:connect: |read: |socket: )?/, ''],
  [/^net\/http: (?:HTTP\/1\.x transport connection broken: )?/, ''],
  [/^context deadline exceeded \(Client\.Timeout exceeded[^)]*\)/, 'timeout waiting for a response'],
  [/^reading body: context deadline exceeded \([^)]*\)/, 'timeout reading the response'],
  // "Peer" means another monitor everywhere else.
  [/^connection reset by peer/, 'connection reset'],
  [/^EOF\b/, 'connection closed (EOF)'],
  // The server passed, but an interface takes the cache down.
  [/^available; ([^;:]+): (not found in polled data|maximum bandwidth exceeded)/, '$2: interface $1'],
  // After a failed poll all interfaces are missing, which adds no information.
  [/(?=; )(?<!^not found in polled data.*)(?:; \S+: not found in polled data)+$/, ''],
];

/** Words that stay true whether or not the cache answers, for statuses that decide by themselves. */
function statusText(status: string, finding: string) {
  const answers = finding.startsWith('available') ? 'it answers polls' : 'it does not answer polls';
  const name = status === 'INVALIDCACHESTATUS' ? 'an invalid status' : status;
  if (status === 'ONLINE') return 'set to ONLINE, so it counts as available without polls';
  return `set to ${name}; ${status === 'ADMIN_DOWN' ? answers : 'it is not polled'}`;
}

/** Accepts any text. What it does not recognize stays as it is. */
export function readReason(status: string): Reason {
  const [prefix = '', word = 'REPORTED'] = STATUS.exec(status) ?? [];
  const text = status.slice(prefix.length);
  if (word !== 'REPORTED' && /^(?:un)?available/.test(text))
    return { text: statusText(word, text), sightings: [] };

  const protection = PROTECTION.exec(text);
  if (protection !== null) {
    const inner = readReason(text.slice(protection[0].length));
    return { ...inner, text: `${inner.text}; ${protection[1]}` };
  }
  const note = NOTE.exec(text);
  if (note !== null) {
    const [ending, silent] = note;
    const inner = readReason(text.slice(0, note.index));
    if (silent === undefined) return { ...inner, text: inner.text + ending };
    return {
      text: `the cache does not answer, seen by ${silent}; last known state: ${inner.text}`,
      sightings: sightingsOf(silent, 'no answer'),
    };
  }
  if (text.startsWith(UNMEASURED))
    return {
      text: `no usable payload: ${causeFirst(text.slice(UNMEASURED.length))}; the service URL passes`,
      sightings: [],
    };
  const opinion = SECOND_OPINION.exec(text);
  if (opinion !== null) return secondOpinion(opinion);
  return { text: REWORDINGS.reduce((result, [from, to]) => result.replace(from, to), text), sightings: [] };
}

/** `REPORTED - down from emea, amer: id … connection refused` → `connection refused, seen by emea, amer`. */
export const causeFirst = (status: string) => readReason(status).text;

function secondOpinion([
  ,
  earlier,
  failing = '',
  reaching,
  judging,
  finding = '',
  error = '',
]: string[]): Reason {
  const failure = causeFirst(error);
  const text = `${failure}, seen by ${failing}`;
  const sightings = sightingsOf(failing, failure);
  if (reaching !== undefined)
    return {
      text: `${text}; ${reaching} reaches it`,
      sightings: [...sightings, ...sightingsOf(reaching, null)],
    };
  if (judging === undefined) return { text: earlier === undefined ? text : `${text}; ${earlier}`, sightings };
  // The finding of the group that has an answer is what takes the cache down.
  const problem = causeFirst(finding);
  return {
    text: `${problem}, seen by ${judging}; ${text}`,
    sightings: [...sightings, ...sightingsOf(judging, problem)],
  };
}

const sightingsOf = (names: string, problem: string | null) =>
  names.split(', ').map((by) => ({ by, problem }));

/** Extracts the status text from an event: `Protocol (IPv4) REPORTED - x (health) ` → `REPORTED - x`. */
export const eventStatus = (description: string) =>
  /^Protocol \(IPv[46]\) (.*?) ?(?:\((?:health|stat)\) ?)?$/s.exec(description)?.[1] ?? description;

/** Ends a sentence whose last part is an error, which may have its own period. */
export const withPeriod = (text: string) => (/[.!?]$/.test(text) ? text : `${text}.`);
