/**
 * A list of incidents, one line each, with its texts and queries. A line with several changes can be
 * expanded.
 * @import { Change, ChangeKind, Incident, MonitorEvent, PageState, SubjectKind } from '../types.ts'
 */
import { element, placeInOrder, replaceChanged, setAttribute } from './dom.js';
import { count, dateAndTime, eventReason, eventSign, listOf, shortReason, wordsIn } from './format.js';

/** @typedef {{ id: string, count: number, changes: readonly Change[] }} OpenIncident */

export class IncidentList {
  #list;
  #options;
  /**
   * Keyed by id. Each incident keeps its elements, so that it keeps the focus when newer ones arrive.
   * @type {Map<string, { node: HTMLElement, line: HTMLElement, members: HTMLElement, incident: Incident }>}
   */
  #items = new Map();
  /** @type {readonly Change[]} */
  #opened = [];

  /**
   * @param {HTMLElement} list
   * @param {object} options
   * @param {(ms: number) => string} options.timeText
   * @param {(change: Change) => void} options.onChange a click on a single change
   * @param {(incident: Incident) => void} options.onIncident a click on a line with several
   */
  constructor(list, options) {
    this.#list = list;
    this.#options = options;
  }

  /** @param {readonly Incident[]} incidents @param {OpenIncident | null} [open] */
  show(incidents, open = null) {
    const before = this.#items;
    this.#items = new Map();
    this.#opened = open?.changes ?? [];
    for (const incident of incidents) {
      const item = Object.assign(before.get(incident.id) ?? this.#makeItem(incident), { incident });
      this.#items.set(incident.id, item);
      const isOpen = incident.count > 1 && open?.id === incident.id;
      setAttribute(item.line, 'data-condition', changeWords[incident.kind].condition);
      if (incident.count > 1) setAttribute(item.line, 'aria-expanded', String(isOpen));
      replaceChanged(item.line, this.#cellsOf(incident));
      item.members.hidden = !isOpen;
      replaceChanged(item.members, isOpen ? this.#membersOf(open) : []);
    }
    placeInOrder(
      this.#list,
      [...this.#items.values()].map(({ node }) => node),
    );
  }

  /** @param {Incident} incident */
  #makeItem(incident) {
    const line = element('button', { type: 'button', class: 'event' });
    const members = element('ul', { class: 'incident-members', hidden: true });
    const item = { node: element('li', {}, line, members), line, members, incident };
    line.addEventListener('click', () => {
      const [only] = item.incident.first;
      if (item.incident.count > 1 || only === undefined) this.#options.onIncident(item.incident);
      else this.#options.onChange(only);
    });
    members.addEventListener('click', ({ target }) => {
      const index = target instanceof Element ? target.closest('button')?.dataset['index'] : undefined;
      const change = this.#opened[Number(index)];
      if (change !== undefined) this.#options.onChange(change);
    });
    return item;
  }

  /** @param {OpenIncident} open */
  #membersOf({ count: all, changes }) {
    const lines = changes.map((change, index) => {
      const { condition } = changeWords[change.kind];
      const attributes = { type: 'button', class: 'event', 'data-condition': condition, 'data-index': index };
      return element('li', {}, element('button', attributes, ...this.#cellsOf(asIncident(change))));
    });
    const rest = `${count(all - changes.length)} more are not shown. Narrow the filters, or save the CSV file.`;
    return all > changes.length ? [...lines, element('li', { class: 'quiet rest' }, rest)] : lines;
  }

  /** @param {Incident} incident */
  #cellsOf(incident) {
    const { who, where, what } = incidentTexts(incident);
    return [
      element('time', { title: dateAndTime(incident.timeMs) }, this.#options.timeText(incident.timeMs)),
      element('span', { class: 'event-sign', 'aria-hidden': 'true' }, changeWords[incident.kind].sign),
      element('b', {}, who),
      element('span', { class: 'event-type', title: where }, where),
      element('span', { class: 'event-what', title: what }, what),
    ];
  }
}

/** @type {Record<ChangeKind, { sign: string, word: string, condition: string }>} */
export const changeWords = {
  down: { sign: '▼', word: 'down', condition: 'down' },
  'already-down': { sign: '▼', word: 'already down', condition: 'down' },
  up: { sign: '▲', word: 'up', condition: 'available' },
  out: { sign: '–', word: 'out of service', condition: 'out' },
  'path-lost': { sign: '!', word: 'path lost', condition: 'waiting' },
  kept: { sign: '!', word: 'kept available', condition: 'waiting' },
  disputed: { sign: '≠', word: 'disputed', condition: 'waiting' },
  agreed: { sign: '=', word: 'agreed', condition: 'out' },
};

/** @type {Record<SubjectKind, string>} */
const nouns = { cache: 'cache', service: 'delivery service', peer: 'peer', group: 'group' };

const KEPT = /^kept available: /;

/** Returns the texts for an incident's line. @param {Incident} incident */
export function incidentTexts({ subject, kind, count: all, cachegroups, first }) {
  const names = first.map(({ name }) => name);
  const { word } = changeWords[kind];
  const reasons = new Set(first.map(({ reason }) => shortReason(reason).replace(KEPT, '')));
  const [reason = ''] = reasons;
  const where = subject === 'cache' ? listOf(cachegroups.first, cachegroups.count) : nouns[subject];
  if (all === 1) {
    const what =
      reason === 'available' ? word : reason.startsWith(`${word} from `) ? reason : `${word}: ${reason}`;
    return { who: names.join(), where, what };
  }
  // Only the first changes are known here, and the others may have different reasons.
  const why =
    reason === 'available' ? '' : ` · ${reasons.size > 1 || all > first.length ? 'first: ' : ''}${reason}`;
  return {
    who: `${count(all)} ${nouns[subject]}s`,
    where,
    what: `${word}: ${listOf(names.slice(0, 3), all)}${why}`,
  };
}

/** Wraps a single change as an incident. @param {Change} change @returns {Incident} */
export function asIncident(change) {
  const { incident: id, subject, kind, timeMs, cachegroup } = change;
  const names = cachegroup === null ? [] : [cachegroup];
  const cachegroups = { count: names.length, first: names };
  return { id, subject, kind, timeMs, lastMs: timeMs, count: 1, cachegroups, first: [change] };
}

/**
 * Returns the query for `/api/incidents` and `/api/changes` that matches the view's filters.
 * @param {PageState} state
 */
export function buildQuery({ only, eventCache, cachegroup, event }) {
  const given = { only, cache: eventCache.trim(), cachegroup, q: wordsIn(event).slice(0, 20).join(' ') };
  return new URLSearchParams(Object.entries(given).filter(([, value]) => value !== '')).toString();
}

/** @type {ReadonlyMap<string, SubjectKind>} */
const subjects = new Map([
  ['DELIVERYSERVICE', 'service'],
  ['PEER', 'peer'],
  ['DISTRIBUTED_PEER', 'group'],
]);

/** @param {MonitorEvent} event @returns {ChangeKind} */
function kindOf(event) {
  if (!event.isAvailable) return 'down';
  if (KEPT.test(eventReason(event.description))) return 'kept';
  return eventSign(event) === '!' ? 'path-lost' : 'up';
}

/**
 * Converts this monitor's own event log to changes and applies the filters.
 * @param {readonly MonitorEvent[]} events @param {PageState} state
 * @param {(cache: string) => string | null} cachegroupOf @returns {Change[]}
 */
export function loggedChanges(events, { eventCache, cachegroup, event: text }, cachegroupOf) {
  const words = wordsIn(text);
  return events
    .map((event) => {
      const subject = subjects.get(event.type) ?? 'cache';
      return {
        timeMs: event.time * 1000,
        subject,
        name: event.name,
        cachegroup: subject === 'cache' ? cachegroupOf(event.name) : null,
        kind: kindOf(event),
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
