/** The words for an incident: what changed and why, then whom it affects. */

import { count, listOf } from './format.ts';
import { causeIn, causeText } from './reasons.ts';
import type { Change, ChangeKind, Incident, SubjectKind } from './types.ts';

export const changeWords: Record<ChangeKind, { sign: string; word: string; condition: string }> = {
  down: { sign: '▼', word: 'down', condition: 'down' },
  'already-down': { sign: '▼', word: 'already down', condition: 'down' },
  up: { sign: '▲', word: 'up', condition: 'available' },
  out: { sign: '–', word: 'out of service', condition: 'out' },
  'path-lost': { sign: '!', word: 'path lost', condition: 'waiting' },
  kept: { sign: '!', word: 'kept available', condition: 'waiting' },
  disputed: { sign: '≠', word: 'disputed', condition: 'waiting' },
  agreed: { sign: '=', word: 'agreed', condition: 'out' },
  applied: { sign: '◆', word: 'applied', condition: 'out' },
  held: { sign: '◆', word: 'held back', condition: 'waiting' },
  refused: { sign: '◆', word: 'refused', condition: 'down' },
  withdrawn: { sign: '◇', word: 'withdrawn', condition: 'out' },
  handover: { sign: '→', word: 'handover', condition: 'out' },
  failover: { sign: '→', word: 'failover', condition: 'waiting' },
  failback: { sign: '←', word: 'failback', condition: 'available' },
  started: { sign: '●', word: 'started', condition: 'out' },
  stopped: { sign: '○', word: 'stopped', condition: 'out' },
  'no-verdicts': { sign: '?', word: 'no verdicts', condition: 'down' },
  resumed: { sign: '▲', word: 'resumed', condition: 'available' },
};

const nouns: Record<SubjectKind, string> = {
  cache: 'cache',
  service: 'delivery service',
  peer: 'peer',
  group: 'group',
  snapshot: 'snapshot',
  'traffic-ops': 'API',
  cachegroup: 'cachegroup',
  monitor: 'monitor',
};

/** Returns true if the changes of this subject explain those of the others. */
export const isCause = (subject: SubjectKind) =>
  ['snapshot', 'traffic-ops', 'cachegroup', 'monitor'].includes(subject);

/** Another monitor may have seen these changes differently. */
const dependsOnViewpoint = ({ subject, kind }: Change) =>
  ['peer', 'group', 'traffic-ops'].includes(subject) || kind === 'disputed' || kind === 'agreed';

/** Returns the reason without what the kind of change already says, and who saw it. Either may be empty. */
function causeOf(change: Change): readonly [finding: string, source: string] {
  const { seenBy } = change;
  const cause = causeText(causeIn(change), { keptLabel: '' });
  const text = cause === 'available' ? '' : cause;
  if (seenBy === undefined || !dependsOnViewpoint(change)) return [text, ''];
  return [text.replace(/\bthis monitor\b/, () => seenBy), `, seen by ${seenBy}`];
}

/** A monitor knows only whether its requests succeed, not whether the other side runs. */
const linkWords: Partial<Record<SubjectKind, Partial<Record<ChangeKind, string>>>> = {
  peer: { up: 'reachable', down: 'lost' },
  group: { up: 'reachable', down: 'lost' },
  'traffic-ops': { up: 'working', down: 'failing' },
};

function sentence(change: Change, cause: string) {
  const { subject, kind } = change;
  const word = linkWords[subject]?.[kind] ?? changeWords[kind].word;
  if (cause === '') return word;
  if (subject === 'cache' && kind === 'up' && change.cause?.isProblem) return `up despite ${cause}`;
  if (subject === 'traffic-ops' && kind === 'up') return `${word} again, after being ${cause}`;
  return cause.startsWith(`${word} `) ? cause : `${word}: ${cause}`;
}

/**
 * Returns the texts for an incident's line.
 * @param isSite returns true if a group's name stands for a site
 */
export function incidentTexts(
  { subject, kind, count: all, cachegroups, first }: Incident,
  isSite: (group: string) => boolean = () => false,
) {
  const [change] = first;
  const areSites = subject === 'group' && change !== undefined && first.every(({ name }) => isSite(name));
  const noun = areSites ? 'site' : nouns[subject];
  const several = `${count(all)} ${noun}${all === 1 ? '' : 's'}`;
  const where = subject === 'cache' ? listOf(cachegroups.first, cachegroups.count) : noun;
  if (change === undefined) return { who: several, where, what: changeWords[kind].word };
  const [finding, source] = causeOf(change);
  const cause = finding + source;
  const what = sentence(change, finding) + source;
  if (subject === 'snapshot') return { who: 'Snapshot', where: `of ${change.name}`, what };
  if (all === 1) return { who: change.name, where, what };
  const names = first.slice(0, 3).map(({ name }) => name);
  // Only the first changes are known here, and the others may have different reasons.
  const isShared =
    cause === '' || (all === first.length && first.every((each) => causeOf(each).join('') === cause));
  const others = names.length > 1 ? listOf(names.slice(1), all - 1) : `${count(all - 1)} more`;
  return {
    who: several,
    where,
    what: isShared ? `${what} · ${listOf(names, all)}` : `${what} (${change.name}) · also ${others}`,
  };
}

/** Wraps a single change as an incident. */
export function asIncident(change: Change): Incident {
  const { incident: id, subject, kind, timeMs, cachegroup } = change;
  const names = cachegroup === null ? [] : [cachegroup];
  const cachegroups = { count: names.length, first: names };
  return { id, subject, kind, timeMs, lastMs: timeMs, count: 1, omitted: 0, cachegroups, first: [change] };
}
