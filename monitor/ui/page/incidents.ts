/**
 * A list of incidents, one line each, with its texts and queries. A line with several changes can be
 * expanded.
 */
import type { Change, ChangeKind, Incident, MonitorEvent, PageState, SubjectKind } from '../types.ts';
import { element, placeInOrder, replaceChanged, setAttribute } from './dom.ts';
import { count, dateAndTime, eventReason, eventSign, listOf, shortReason, wordsIn } from './format.ts';

interface IncidentListOptions {
  readonly timeText: (ms: number) => string;
  /** A click on a single change. */
  readonly onChange: (change: Change) => void;
  /** A click on a line with several. */
  readonly onIncident: (incident: Incident) => void;
}

export interface OpenIncident {
  readonly id: string;
  readonly count: number;
  readonly changes: readonly Change[];
}

export class IncidentList {
  readonly #list;
  readonly #options;
  /** Keyed by id. Each incident keeps its elements, so that it keeps the focus when newer ones arrive. */
  #items = new Map<
    string,
    { node: HTMLElement; line: HTMLElement; members: HTMLElement; incident: Incident }
  >();
  #opened: readonly Change[] = [];

  constructor(list: HTMLElement, options: IncidentListOptions) {
    this.#list = list;
    this.#options = options;
  }

  show(incidents: readonly Incident[], open: OpenIncident | null = null) {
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

  #makeItem(incident: Incident) {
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

  #membersOf({ count: all, changes }: OpenIncident) {
    const lines = changes.map((change, index) => {
      const { condition } = changeWords[change.kind];
      const attributes = { type: 'button', class: 'event', 'data-condition': condition, 'data-index': index };
      return element('li', {}, element('button', attributes, ...this.#cellsOf(asIncident(change))));
    });
    const rest = `${count(all - changes.length)} more are not shown. Narrow the filters, or save the CSV file.`;
    return all > changes.length ? [...lines, element('li', { class: 'quiet rest' }, rest)] : lines;
  }

  #cellsOf(incident: Incident) {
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

export const changeWords: Record<ChangeKind, { sign: string; word: string; condition: string }> = {
  down: { sign: '▼', word: 'down', condition: 'down' },
  'already-down': { sign: '▼', word: 'already down', condition: 'down' },
  up: { sign: '▲', word: 'up', condition: 'available' },
  out: { sign: '–', word: 'out of service', condition: 'out' },
  'path-lost': { sign: '!', word: 'path lost', condition: 'waiting' },
  kept: { sign: '!', word: 'kept available', condition: 'waiting' },
  disputed: { sign: '≠', word: 'disputed', condition: 'waiting' },
  agreed: { sign: '=', word: 'agreed', condition: 'out' },
};

const nouns: Record<SubjectKind, string> = {
  cache: 'cache',
  service: 'delivery service',
  peer: 'peer',
  group: 'group',
};

const KEPT = /^kept available: /;

/** Returns the texts for an incident's line. */
export function incidentTexts({ subject, kind, count: all, cachegroups, first }: Incident) {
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

/** Wraps a single change as an incident. */
export function asIncident(change: Change): Incident {
  const { incident: id, subject, kind, timeMs, cachegroup } = change;
  const names = cachegroup === null ? [] : [cachegroup];
  const cachegroups = { count: names.length, first: names };
  return { id, subject, kind, timeMs, lastMs: timeMs, count: 1, cachegroups, first: [change] };
}

/** Returns the query for `/api/incidents` and `/api/changes` that matches the view's filters. */
export function buildQuery({ only, eventCache, cachegroup, event }: PageState) {
  const given = { only, cache: eventCache.trim(), cachegroup, q: wordsIn(event).slice(0, 20).join(' ') };
  return new URLSearchParams(Object.entries(given).filter(([, value]) => value !== '')).toString();
}

const subjects: ReadonlyMap<string, SubjectKind> = new Map([
  ['DELIVERYSERVICE', 'service'],
  ['PEER', 'peer'],
  ['DISTRIBUTED_PEER', 'group'],
]);

function kindOf(event: MonitorEvent): ChangeKind {
  if (!event.isAvailable) return 'down';
  if (KEPT.test(eventReason(event.description))) return 'kept';
  return eventSign(event) === '!' ? 'path-lost' : 'up';
}

/** Converts this monitor's own event log to changes and applies the filters. */
export function loggedChanges(
  events: readonly MonitorEvent[],
  { eventCache, cachegroup, event: text }: PageState,
  cachegroupOf: (cache: string) => string | null,
): Change[] {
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
