/**
 * A list of incidents, one line each. A line with several changes can be opened.
 * @import { Change, Incident } from '../types.ts'
 */
import { element, placeInOrder, replaceChanged, setAttribute } from './dom.js';
import { count, dateAndTime } from './format.js';
import { changeWords, incidentOf, incidentTexts } from './incidents.js';

/** @typedef {{ id: string, count: number, changes: readonly Change[] }} OpenIncident */

export class IncidentList {
  #list;
  #options;
  /**
   * By id. Each incident keeps its elements, so that it keeps the focus when newer ones arrive.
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
      return element('li', {}, element('button', attributes, ...this.#cellsOf(incidentOf(change))));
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
