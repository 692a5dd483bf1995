/** The words for an incident: what changed and why, then whom it affects. */

import { count, listOf, plural } from './format.ts';
import { causeIn, causeText } from './reasons.ts';
import type { Change, ChangeKind, Explanation, Incident, SubjectKind } from './types.ts';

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

const LOSS_WORDS: Record<NonNullable<Explanation['loss']>, string> = {
  silent: 'lost',
  'not-ready': 'not ready',
  unreadable: 'unreadable',
  unusable: 'unusable',
};

/** Returns the word for a monitor or group whose verdicts are missing. Files from before 0.5.0 have no code. */
export const lossWord = (loss: Explanation['loss']): string => (loss && LOSS_WORDS[loss]) ?? 'unavailable';

/** A monitor knows only whether its requests succeed, not whether the other side runs. */
function wordOf({ subject, kind, cause }: Change) {
  if (subject === 'traffic-ops') return kind === 'up' ? 'working' : 'failing';
  if (subject === 'peer' || subject === 'group') return kind === 'up' ? 'reachable' : lossWord(cause?.loss);
  return changeWords[kind].word;
}

function sentence(change: Change, cause: string) {
  const { subject, kind } = change;
  const word = wordOf(change);
  if (cause === '') return word;
  if (subject === 'cache' && kind === 'up' && change.cause?.isProblem) return `up despite ${cause}`;
  if (subject === 'traffic-ops' && kind === 'up') return `${word} again, after being ${cause}`;
  return cause.startsWith(`${word} `) ? cause : `${word}: ${cause}`;
}

function whatOf(change: Change) {
  const [finding, source] = causeOf(change);
  return sentence(change, finding) + source;
}

/** An incident with a single change lists no causes. */
function causesOf({ causes, first }: Incident) {
  if (causes !== undefined) return causes;
  const known = [...Map.groupBy(first, whatOf).values()].flatMap((changes) => {
    const names = changes.map(({ name }) => name);
    return changes.slice(0, 1).map((one) => ({ count: names.length, names, cause: causeIn(one) }));
  });
  return { count: known.length, first: known };
}

type Causes = NonNullable<Incident['causes']>['first'];

/** Returns a text such as `apac is down: amer takes tokyo, sydney; emea takes mumbai`, for each reason. */
function movesText(causes: Causes, isSite: (group: string) => boolean): string[] {
  const moved = causes.flatMap(({ names }) => names);
  return [...Map.groupBy(causes, ({ cause }) => cause.move?.why)].map(([why, same]) => {
    // With a CDN file, groups have the names of cachegroups, and "tokyo is down" would blame the caches.
    const namesake = moved.find((name) => why?.startsWith(`${name} `));
    const noun = namesake === undefined ? '' : isSite(namesake) ? 'site ' : 'group ';
    const takers = [...Map.groupBy(same, ({ cause }) => cause.move?.to)].map(([to, shares]) => {
      const all = shares.reduce((sum, share) => sum + share.count, 0);
      const names = listOf(
        shares.flatMap((share) => share.names),
        all,
      );
      return `${to} takes ${why === undefined ? 'back ' : ''}${names}`;
    });
    return (why === undefined ? '' : `${noun}${why}: `) + takers.join('; ');
  });
}

/**
 * Returns the texts for an incident's line. Each cause is followed by those that have it.
 * @param isSite returns true if a group's name stands for a site
 */
export function incidentTexts(incident: Incident, isSite: (group: string) => boolean = () => false) {
  const { subject, kind, count: all, cachegroups, first } = incident;
  const [change] = first;
  const areSites = subject === 'group' && change !== undefined && first.every(({ name }) => isSite(name));
  const noun = areSites ? 'site' : nouns[subject];
  const where = subject === 'cache' ? listOf(cachegroups.first, cachegroups.count) : noun;
  if (change === undefined) return { who: plural(all, noun), where, what: changeWords[kind].word };
  if (subject === 'snapshot') return { who: 'Snapshot', where: `of ${change.name}`, what: whatOf(change) };
  if (all === 1) return { who: change.name, where, what: whatOf(change) };
  const causes = causesOf(incident);
  const parts = causes.first.map(({ count: sharing, names, cause }) => {
    const [text, list] = [whatOf({ ...change, cause }), listOf(names, sharing)];
    return sharing === all ? `${text} · ${list}` : `${text} (${list})`;
  });
  const rest = all - causes.first.reduce((sum, shared) => sum + shared.count, 0);
  const what = [
    // Cachegroups that move to different groups usually have one cause.
    ...(causes.count > 1 && subject !== 'cachegroup' ? [`${count(causes.count)} different causes`] : []),
    ...(causes.first.every(({ cause }) => cause.move) ? movesText(causes.first, isSite) : parts),
    ...(rest > 0 ? [`${count(rest)} more not listed`] : []),
  ];
  return { who: plural(all, noun), where, what: what.join(' · ') };
}

/** Wraps a single change as an incident. */
export function asIncident(change: Change): Incident {
  const { incident: id, subject, kind, timeMs, cachegroup } = change;
  const names = cachegroup === null ? [] : [cachegroup];
  const cachegroups = { count: names.length, first: names };
  return { id, subject, kind, timeMs, lastMs: timeMs, count: 1, omitted: 0, cachegroups, first: [change] };
}
