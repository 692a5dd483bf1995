/**
 * Texts and queries for incidents. Pure.
 * @import { Change, ChangeKind, Incident, MonitorEvent, PageState, SubjectKind } from '../types.ts'
 */
import { count, eventReason, eventSign, shortReason, wordsIn } from './format.js';

/** @type {Record<ChangeKind, { sign: string, word: string, condition: string }>} */
export const changeWords = {
  down: { sign: '▼', word: 'down', condition: 'down' },
  'already-down': { sign: '▼', word: 'already down', condition: 'down' },
  up: { sign: '▲', word: 'up', condition: 'available' },
  out: { sign: '–', word: 'out of service', condition: 'out' },
  'path-lost': { sign: '!', word: 'path lost', condition: 'waiting' },
  disputed: { sign: '≠', word: 'disputed', condition: 'waiting' },
  agreed: { sign: '=', word: 'agreed', condition: 'out' },
};

/** @type {Record<SubjectKind, string>} */
const nouns = { cache: 'cache', service: 'delivery service', peer: 'peer', group: 'group' };

/** @param {readonly string[]} first @param {number} all */
const listOf = (first, all) =>
  first.join(', ') + (all > first.length ? ` and ${count(all - first.length)} more` : '');

/** The texts of the line of an incident. @param {Incident} incident */
export function incidentTexts({ subject, kind, count: all, cachegroups, first }) {
  const names = first.map(({ name }) => name);
  const reasons = new Set(first.map(({ reason }) => shortReason(reason)));
  const [reason = ''] = reasons;
  const { word } = changeWords[kind];
  const where = subject === 'cache' ? listOf(cachegroups.first, cachegroups.count) : nouns[subject];
  if (all === 1) {
    const what =
      reason === 'available' ? word : reason.startsWith(`${word} from `) ? reason : `${word}: ${reason}`;
    return { who: names.join(), where, what };
  }
  // Only the first changes are known here, so their reason may not be that of all.
  const why =
    reason === 'available' ? '' : ` · ${reasons.size > 1 || all > first.length ? 'first: ' : ''}${reason}`;
  return {
    who: `${count(all)} ${nouns[subject]}s`,
    where,
    what: `${word}: ${listOf(names.slice(0, 3), all)}${why}`,
  };
}

/** A change as an incident of its own. @param {Change} change @returns {Incident} */
export function incidentOf(change) {
  const { incident: id, subject, kind, timeMs, cachegroup } = change;
  const names = cachegroup === null ? [] : [cachegroup];
  const cachegroups = { count: names.length, first: names };
  return { id, subject, kind, timeMs, lastMs: timeMs, count: 1, cachegroups, first: [change] };
}

/** The parameters of `/api/incidents` and `/api/changes` for the filters of the view. @param {PageState} state */
export function queryOf({ only, eventCache, cachegroup, event }) {
  const given = { only, cache: eventCache.trim(), cachegroup, q: wordsIn(event).slice(0, 20).join(' ') };
  return new URLSearchParams(Object.entries(given).filter(([, value]) => value !== '')).toString();
}

/** @type {ReadonlyMap<string, SubjectKind>} */
const subjects = new Map([
  ['DELIVERYSERVICE', 'service'],
  ['PEER', 'peer'],
  ['DISTRIBUTED_PEER', 'group'],
]);

/** The events of this monitor's own event log that pass the filters, as changes.
 * @param {readonly MonitorEvent[]} events @param {PageState} state
 * @param {(cache: string) => string | null} cachegroupOf @returns {Change[]} */
export function loggedChanges(events, { eventCache, cachegroup, event: text }, cachegroupOf) {
  const words = wordsIn(text);
  return events
    .map((event) => {
      const subject = subjects.get(event.type) ?? 'cache';
      /** @type {ChangeKind} */
      const kind = !event.isAvailable ? 'down' : eventSign(event) === '!' ? 'path-lost' : 'up';
      return {
        timeMs: event.time * 1000,
        subject,
        name: event.name,
        cachegroup: subject === 'cache' ? cachegroupOf(event.name) : null,
        kind,
        reason: eventReason(event.description),
        incident: `${event.time}-${event.index}`,
      };
    })
    .filter((change) => {
      const searched = `${change.name} ${change.cachegroup ?? change.subject} ${change.kind} ${change.reason}`;
      return (
        [change.name, ''].includes(eventCache.trim()) &&
        [change.cachegroup, ''].includes(cachegroup) &&
        words.every((word) => searched.toLowerCase().includes(word))
      );
    });
}
