/** The CDN's events, newest first: in the sidebar and in the Events view. */
import type { Change, Incident, MonitorEvent, PageState } from '../types.ts';
import { byId, setText } from './dom.ts';
import { count, dayAndTime, moment } from './format.ts';
import type { OpenIncident } from './incidents.ts';
import { asIncident, buildQuery, IncidentList, loggedChanges } from './incidents.ts';
import { monitorNow, Reader, read } from './monitor-api.ts';
import { initialState } from './page-state.ts';

/** The number of lines in the sidebar, initially in the view, and in an expanded incident. */
const LINES = { beside: 30, view: 200, opened: 500 };

/** Limits memory use in a page that stays open for days. */
const MAX_EVENTS = 2000;

/**
 * Merges known and new events, newest first. After a restart, or if another monitor responds at the same
 * address, the new events are its whole log, and replace the known ones from their start time on.
 * @param known newest first
 * @param incoming oldest first
 */
export function joined<T extends { time: number }>(
  known: readonly T[],
  incoming: readonly T[],
  isOtherProcess: boolean,
) {
  const beganAt = (isOtherProcess ? incoming[0]?.time : undefined) ?? Number.POSITIVE_INFINITY;
  return [...incoming.toReversed(), ...known.filter(({ time }) => time < beganAt)];
}

type TimedIncident = Incident & { time: number };

/** Returns the monitor's incidents plus the older ones that the page kept from before a monitor restart. */
function withEarlier(known: readonly TimedIncident[], fetched: readonly Incident[], limit: number) {
  const ids = new Set(fetched.map(({ id }) => id));
  const incoming = fetched.map((incident) => ({ ...incident, time: incident.timeMs })).reverse();
  return joined(
    known.filter(({ id }) => !ids.has(id)),
    incoming,
    true,
  ).slice(0, limit);
}

interface EventsViewOptions {
  readonly onOpen: (change: Change) => void;
  readonly navigate: (change: Partial<PageState>) => void;
  readonly cachegroupOf: (cache: string) => string | null;
}

export class EventsView {
  #state = initialState;
  #limit = LINES.view;
  /** This monitor's own event log, newest first. */
  #log: MonitorEvent[] = [];
  #latest: TimedIncident[] = [];
  /** The incidents that pass the filters, or null until the monitor responds. */
  #found: TimedIncident[] | null = null;
  #foundCount = 0;
  #open: OpenIncident | null = null;
  readonly #lists;
  readonly #readers;
  readonly #cachegroupOf;

  constructor({ onOpen, navigate, cachegroupOf }: EventsViewOptions) {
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
      this.#limit = Math.min(MAX_EVENTS, this.#limit + LINES.view);
      this.filter(this.#state);
      this.refresh();
    });
  }

  start() {
    this.#readers.beside.start();
  }

  filter(state: PageState) {
    const isOtherQuery = buildQuery(state) !== buildQuery(this.#state);
    const isOtherIncident = isOtherQuery || state.incident !== this.#state.incident;
    this.#state = state;
    if (isOtherQuery) [this.#found, this.#limit] = [null, LINES.view];
    if (isOtherIncident) this.#open = null;
    const isNeeded = state.view === 'events' && state.only !== 'log';
    this.#readers.view.follow(isNeeded, isOtherQuery);
    this.#readers.opened.follow(isNeeded && state.incident !== '', isOtherIncident);
    this.#draw();
  }

  /**
   * Adds events from this monitor's own log.
   * @param events oldest first
   */
  add(events: readonly MonitorEvent[], isOtherProcess: boolean) {
    this.#log = joined(this.#log, events, isOtherProcess).slice(0, MAX_EVENTS);
    if (this.#state.only === 'log') this.#draw();
  }

  /** Fetches the events again now. */
  refresh() {
    for (const reader of Object.values(this.#readers)) reader.refreshIfRunning();
  }

  /** Returns all individual changes that pass the filters. */
  async changes(): Promise<readonly Change[]> {
    if (this.#state.only === 'log') return loggedChanges(this.#log, this.#state, this.#cachegroupOf);
    return (await read<{ changes: Change[] }>(`api/changes?${buildQuery(this.#state)}`)).document.changes;
  }

  #makeReaders() {
    return {
      beside: new Reader<{ incidents: Incident[] }>({
        route: 'api/incidents',
        everyMs: 5000,
        show: ({ incidents }) => {
          this.#latest = withEarlier(this.#latest, incidents, LINES.beside);
          this.#lists.beside.show(this.#latest);
          byId('beside-empty').hidden = this.#latest.length > 0;
        },
      }),
      view: new Reader<{ count: number; incidents: Incident[] }>({
        route: () => `api/incidents?limit=${this.#limit}&${buildQuery(this.#state)}`,
        everyMs: 3000,
        show: ({ count: all, incidents }) => {
          this.#found = withEarlier(this.#found ?? [], incidents, this.#limit);
          this.#foundCount = Math.max(all, this.#found.length);
          this.#draw();
        },
      }),
      opened: new Reader<{ count: number; changes: Change[] }>({
        route: () =>
          `api/changes?limit=${LINES.opened}&incident=${encodeURIComponent(this.#state.incident)}&${buildQuery(this.#state)}`,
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
    const shown = logged?.slice(0, this.#limit).map(asIncident) ?? this.#found;
    const all = logged?.length ?? this.#foundCount;
    // An expanded incident shows its first changes until the monitor responds, or if it has dropped the rest.
    const chosen = shown?.find(({ id }) => id === state.incident);
    const first = chosen === undefined ? null : { id: chosen.id, count: chosen.count, changes: chosen.first };
    this.#lists.view.show(shown ?? [], this.#open ?? first);
    setText(byId('events-count'), shown === null ? '' : `${count(shown.length)} of ${count(all)}`);
    byId('events-older').hidden = shown === null || shown.length >= Math.min(all, MAX_EVENTS);
    const empty = byId('events-empty');
    empty.hidden = shown !== null && shown.length > 0;
    const none =
      buildQuery(state) === '' ? 'Nothing has changed since this monitor started.' : 'No event matches.';
    setText(empty, shown === null ? 'Loading…' : none);
  }
}
