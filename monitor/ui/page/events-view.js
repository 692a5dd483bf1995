/**
 * What changed in the CDN, newest first: beside the caches, and as a view of its own.
 * @import { Change, Incident, MonitorEvent, PageState } from '../types.ts'
 * @import { OpenIncident } from './incident-list.js'
 */
import { monitorNow } from './clock.js';
import { byId, setText } from './dom.js';
import { count, dayAndTime, moment } from './format.js';
import { IncidentList } from './incident-list.js';
import { incidentOf, loggedChanges, queryOf } from './incidents.js';
import { initialState } from './page-state.js';
import { Reader, read } from './reader.js';

/** How many lines are shown: beside the caches, in the view at first, and of an opened incident. */
const LINES = { beside: 30, view: 200, opened: 500 };

/** A page that stays open for days must not grow. */
const KEPT = 2000;

/** Joins known and new events, newest first. After a restart, or if another monitor answers at the same
 * address, the new events are all that it has. They replace the known ones since the first of them.
 * @template {{ time: number }} T @param {readonly T[]} known newest first @param {readonly T[]} news oldest first
 * @param {boolean} isOtherProcess */
export function joined(known, news, isOtherProcess) {
  const beganAt = (isOtherProcess ? news[0]?.time : undefined) ?? Number.POSITIVE_INFINITY;
  return [...news.toReversed(), ...known.filter(({ time }) => time < beganAt)];
}

/** @typedef {Incident & { time: number }} TimedIncident */

/** The monitor's incidents, and the older ones that the page still has from before a restart of the monitor.
 * @param {readonly TimedIncident[]} known @param {readonly Incident[]} answered @param {number} limit */
function withEarlier(known, answered, limit) {
  const ids = new Set(answered.map(({ id }) => id));
  const news = answered.map((incident) => ({ ...incident, time: incident.timeMs })).reverse();
  return joined(
    known.filter(({ id }) => !ids.has(id)),
    news,
    true,
  ).slice(0, limit);
}

export class EventsView {
  #state = initialState;
  #limit = LINES.view;
  /** This monitor's own event log, newest first. @type {MonitorEvent[]} */
  #log = [];
  /** @type {TimedIncident[]} */
  #latest = [];
  /** Those that pass the filters; null: the monitor has not answered yet. @type {TimedIncident[] | null} */
  #found = null;
  #foundCount = 0;
  /** @type {OpenIncident | null} */
  #open = null;
  #lists;
  #readers;
  #cachegroupOf;

  /**
   * @param {object} options
   * @param {(change: Change) => void} options.onOpen
   * @param {(change: Partial<PageState>) => void} options.navigate
   * @param {(cache: string) => string | null} options.cachegroupOf
   */
  constructor({ onOpen, navigate, cachegroupOf }) {
    this.#cachegroupOf = cachegroupOf;
    const unfiltered = { only: initialState.only, event: '', eventCache: '', cachegroup: '' };
    this.#lists = {
      beside: new IncidentList(byId('events-beside'), {
        timeText: (ms) => moment(ms, monitorNow()),
        onChange: onOpen,
        onIncident: ({ id }) => navigate({ ...unfiltered, view: 'events', incident: id }),
      }),
      view: new IncidentList(byId('events-all'), {
        timeText: dayAndTime,
        onChange: onOpen,
        onIncident: ({ id }) => navigate({ incident: id === this.#state.incident ? '' : id }),
      }),
    };
    this.#readers = this.#makeReaders();
    byId('events-older').addEventListener('click', () => {
      this.#limit = Math.min(KEPT, this.#limit + LINES.view);
      this.filter(this.#state);
      this.refresh();
    });
  }

  start() {
    this.#readers.beside.start();
  }

  /** @param {PageState} state */
  filter(state) {
    const isOtherQuery = queryOf(state) !== queryOf(this.#state);
    const isOtherIncident = isOtherQuery || state.incident !== this.#state.incident;
    this.#state = state;
    if (isOtherQuery) [this.#found, this.#limit] = [null, LINES.view];
    if (isOtherIncident) this.#open = null;
    const isAsked = state.view === 'events' && state.only !== 'log';
    this.#readers.view.follow(isAsked, isOtherQuery);
    this.#readers.opened.follow(isAsked && state.incident !== '', isOtherIncident);
    this.#draw();
  }

  /** Takes in events of this monitor's own log.
   * @param {readonly MonitorEvent[]} events oldest first @param {boolean} isOtherProcess than before */
  add(events, isOtherProcess) {
    this.#log = joined(this.#log, events, isOtherProcess).slice(0, KEPT);
    if (this.#state.only === 'log') this.#draw();
  }

  /** Reads again now. */
  refresh() {
    for (const reader of Object.values(this.#readers)) reader.hurry();
  }

  /** All single changes that pass the filters. @returns {Promise<readonly Change[]>} */
  async changes() {
    if (this.#state.only === 'log') return loggedChanges(this.#log, this.#state, this.#cachegroupOf);
    return (await read(`api/changes?${queryOf(this.#state)}`)).document.changes;
  }

  #makeReaders() {
    return {
      beside: new Reader({
        route: 'api/incidents',
        everyMs: 5000,
        show: ({ incidents }) => {
          this.#latest = withEarlier(this.#latest, incidents, LINES.beside);
          this.#lists.beside.show(this.#latest);
          byId('beside-empty').hidden = this.#latest.length > 0;
        },
      }),
      view: new Reader({
        route: () => `api/incidents?limit=${this.#limit}&${queryOf(this.#state)}`,
        everyMs: 3000,
        show: ({ count: all, incidents }) => {
          this.#found = withEarlier(this.#found ?? [], incidents, this.#limit);
          this.#foundCount = Math.max(all, this.#found.length);
          this.#draw();
        },
      }),
      opened: new Reader({
        route: () =>
          `api/changes?limit=${LINES.opened}&incident=${encodeURIComponent(this.#state.incident)}&${queryOf(this.#state)}`,
        everyMs: 3000,
        show: ({ count: all, changes }) => {
          this.#open =
            all === 0 ? null : { id: this.#state.incident, count: all, changes: changes.toReversed() };
          this.#draw();
        },
      }),
    };
  }

  /** Does nothing while the view is not open. */
  #draw() {
    const state = this.#state;
    if (state.view !== 'events') return;
    const logged = state.only === 'log' ? loggedChanges(this.#log, state, this.#cachegroupOf) : null;
    const shown = logged?.slice(0, this.#limit).map(incidentOf) ?? this.#found;
    const all = logged?.length ?? this.#foundCount;
    // Until the monitor answers, or if it no longer has them, an opened incident shows its first changes.
    const chosen = shown?.find(({ id }) => id === state.incident);
    const first = chosen === undefined ? null : { id: chosen.id, count: chosen.count, changes: chosen.first };
    this.#lists.view.show(shown ?? [], this.#open ?? first);
    setText(byId('events-count'), shown === null ? '' : `${count(shown.length)} of ${count(all)}`);
    byId('events-older').hidden = shown === null || shown.length >= Math.min(all, KEPT);
    const empty = byId('events-empty');
    empty.hidden = shown !== null && shown.length > 0;
    const none =
      queryOf(state) === '' ? 'Nothing has changed since this monitor started.' : 'No event matches.';
    setText(empty, shown === null ? 'Asking the monitor…' : none);
  }
}
