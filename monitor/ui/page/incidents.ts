/**
 * A list of incidents, one line each, and its queries. A line with several changes or with details can be
 * expanded.
 */

import { element, placeInOrder, replaceChanged, setAttribute } from './dom.ts';
import { count, dateAndTime, wordsIn } from './format.ts';
import { asIncident, changeWords, incidentTexts, isCause } from './incident-texts.ts';
import { causeIn, causeText, reachedBy } from './reasons.ts';
import type { Change, ChangeKind, Incident, MonitorEvent, PageState, SubjectKind } from './types.ts';

export { asIncident };

interface IncidentListOptions {
  readonly timeText: (ms: number) => string;
  readonly isSite: (group: string) => boolean;
  /** A click on a single change. */
  readonly onChange: (change: Change) => void;
  /** A click on a line that can be expanded. */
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
      const isOpen = isExpandable(incident) && open?.id === incident.id;
      setAttribute(item.line, 'data-condition', changeWords[incident.kind].condition);
      setAttribute(item.line, 'data-cause', String(isCause(incident.subject)));
      setAttribute(item.line, 'data-mixed', String((incident.causes?.count ?? 1) > 1));
      if (isExpandable(incident)) setAttribute(item.line, 'aria-expanded', String(isOpen));
      replaceChanged(item.line, this.#cellsOf(incident));
      item.members.hidden = !isOpen;
      replaceChanged(item.members, isOpen ? this.#membersOf(incident, open) : []);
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
      if (isExpandable(item.incident) || only === undefined) this.#options.onIncident(item.incident);
      else this.#options.onChange(only);
    });
    members.addEventListener('click', ({ target }) => {
      const index = target instanceof Element ? target.closest('button')?.dataset['index'] : undefined;
      const change = this.#opened[Number(index)];
      if (change !== undefined) this.#options.onChange(change);
    });
    return item;
  }

  #membersOf({ count: all, omitted = 0 }: Incident, { count: kept, changes }: OpenIncident) {
    const lines = changes.flatMap((change, index) => {
      const { condition } = changeWords[change.kind];
      const attributes = { type: 'button', class: 'event', 'data-condition': condition, 'data-index': index };
      const details = (change.details ?? []).map((line) => element('li', { class: 'detail' }, line));
      if (all > 1)
        return [
          element('li', {}, element('button', attributes, ...this.#cellsOf(asIncident(change)))),
          ...details,
        ];
      const link = element(
        'button',
        { type: 'button', 'data-index': index },
        LINKS[change.subject] ?? 'Show',
      );
      const origin = `Recorded by ${change.seenBy ?? 'this monitor'} at ${dateAndTime(change.timeMs)} `;
      return [...details, element('li', { class: 'quiet rest' }, origin, link)];
    });
    const hidden = Math.min(kept, all - omitted) - changes.length;
    const remarks = [
      hidden > 0 && `${count(hidden)} more are not shown. Narrow the filters, or save the CSV file.`,
      omitted > 0 && `The history has only the number of ${count(omitted)} more, not their names.`,
    ].filter((text) => text !== false);
    return [...lines, ...remarks.map((text) => element('li', { class: 'quiet rest' }, text))];
  }

  #cellsOf(incident: Incident) {
    const { who, where, what } = incidentTexts(incident, this.#options.isSite);
    return [
      element('time', { title: dateAndTime(incident.timeMs) }, this.#options.timeText(incident.timeMs)),
      element('span', { class: 'event-sign', 'aria-hidden': 'true' }, changeWords[incident.kind].sign),
      element('b', {}, who),
      element(
        'span',
        { class: 'event-type', title: where, 'data-place': incident.subject === 'cache' },
        where,
      ),
      element('span', { class: 'event-what', title: what }, what),
    ];
  }
}

const isExpandable = ({ count: all, first }: Incident) => all > 1 || (first[0]?.details?.length ?? 0) > 0;

/** The labels of the button below the details of a change. */
const LINKS: Partial<Record<SubjectKind, string>> = {
  snapshot: 'Show events around it',
  'traffic-ops': 'Show events around it',
};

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

function kindOf({ isAvailable, cause }: MonitorEvent): ChangeKind {
  if (!isAvailable) return 'down';
  if (cause?.keptBecause) return 'kept';
  return cause && reachedBy(cause) ? 'path-lost' : 'up';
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
        reason: event.reason ?? event.description,
        cause: event.cause,
        incident: `${event.time}-${event.index}`,
      };
    })
    .filter((change) => {
      const searched = `${change.name} ${change.cachegroup ?? change.subject} ${change.kind} ${change.reason} ${causeText(causeIn(change))}`;
      return (
        [change.name, ''].includes(eventCache.trim()) &&
        [change.cachegroup, ''].includes(cachegroup) &&
        words.every((word) => searched.toLowerCase().includes(word))
      );
    });
}
