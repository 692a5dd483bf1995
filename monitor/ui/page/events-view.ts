/** The CDN's events, newest first: in the sidebar and in the Events view. */

import { byId, setAttribute, setText } from './dom.ts';
import { count, dayAndTime, moment } from './format.ts';
import type { OpenIncident } from './incidents.ts';
import { asIncident, buildQuery, IncidentList, loggedChanges } from './incidents.ts';
import { monitorNow, Reader, read } from './monitor-api.ts';
import { initialState } from './page-state.ts';
import {
  allTimes,
  coverageOf,
  type Gap,
  gapsText,
  isReversed,
  overlaps,
  rangeOf,
  rangeQuery,
} from './time-filter.ts';
import type { Change, Incident, IncidentsDocument, MonitorEvent, PageState } from './types.ts';

export const noEventFilters = { only: '', event: '', eventCache: '', cachegroup: '', ...allTimes } as const;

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

/** Unlike the query, this stays the same while a quick range moves with the clock. */
const filterKey = (state: PageState) => [buildQuery(state), state.period, state.from, state.to].join(' ');

interface EventsViewOptions {
  readonly onOpen: (change: Change) => void;
  readonly navigate: (change: Partial<PageState>) => void;
  readonly cachegroupOf: (cache: string) => string | null;
  readonly isSite: (group: string) => boolean;
}

export class EventsView {
  #state = initialState;
  #limit = LINES.view;
  /** This monitor's own event log, newest first. */
  #log: MonitorEvent[] = [];
  #latest: TimedIncident[] = [];
  /** The past moment at which the sidebar ends, or null for the present. */
  #untilMs: number | null = null;
  /** The incidents that pass the filters, or null until the monitor responds. */
  #found: TimedIncident[] | null = null;
  #foundCount = 0;
  /** Undefined until a monitor has reported it. */
  #historyFromMs: number | null | undefined;
  #gaps: readonly Gap[] = [];
  #open: OpenIncident | null = null;
  readonly #lists;
  readonly #readers;
  readonly #cachegroupOf;

  constructor({ onOpen, navigate, cachegroupOf, isSite }: EventsViewOptions) {
    this.#cachegroupOf = cachegroupOf;
    this.#lists = {
      beside: new IncidentList(byId('events-beside'), {
        timeText: (ms) => moment(ms, monitorNow()),
        isSite,
        onChange: onOpen,
        onIncident: ({ id }) => navigate({ ...noEventFilters, view: 'events', incident: id }),
      }),
      view: new IncidentList(byId('events-all'), {
        timeText: dayAndTime,
        isSite,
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

  /** @param untilMs the past moment at which the sidebar ends, or null for the present */
  showUntil(untilMs: number | null) {
    [this.#untilMs, this.#latest] = [untilMs, []];
    setText(byId('beside-title'), untilMs === null ? 'Events' : 'Events until then');
    this.#lists.beside.show([]);
    byId('beside-empty').hidden = true;
    this.#readers.beside.follow(true, true);
  }

  filter(state: PageState) {
    const isOtherQuery = filterKey(state) !== filterKey(this.#state);
    const isOtherIncident = isOtherQuery || state.incident !== this.#state.incident;
    this.#state = state;
    if (isOtherQuery) [this.#found, this.#limit] = [null, LINES.view];
    if (isOtherIncident) this.#open = null;
    const isNeeded = state.view === 'events' && state.only !== 'log' && !isReversed(this.#range);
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
    if (this.#state.only === 'log' || isReversed(this.#range)) return this.#logged();
    return (await read<{ changes: Change[] }>(`api/changes?${this.#query}`)).document.changes;
  }

  get #range() {
    return rangeOf(this.#state, monitorNow());
  }

  get #query() {
    return `${buildQuery(this.#state)}${rangeQuery(this.#range)}`.replace(/^&/, '');
  }

  #logged() {
    const range = this.#range;
    const inRange = this.#log.filter(({ time }) => overlaps(range, time * 1000));
    return loggedChanges(inRange, this.#state, this.#cachegroupOf);
  }

  #makeReaders() {
    return {
      beside: new Reader<IncidentsDocument>({
        route: () => (this.#untilMs === null ? 'api/incidents' : `api/incidents?to=${this.#untilMs}`),
        everyMs: 5000,
        show: ({ incidents, historyFromMs }) => {
          this.#latest = withEarlier(this.#latest, incidents, LINES.beside);
          this.#lists.beside.show(this.#latest);
          byId('beside-empty').hidden = this.#latest.length > 0;
          setText(byId('beside-empty'), this.#untilMs === null ? calmText(historyFromMs) : 'None recorded.');
        },
      }),
      view: new Reader<IncidentsDocument>({
        route: () => `api/incidents?limit=${this.#limit}&${this.#query}`,
        everyMs: 3000,
        show: ({ count: all, incidents, historyFromMs, historyGaps = [] }) => {
          const range = this.#range;
          this.#found = withEarlier(this.#found ?? [], incidents, this.#limit).filter(({ timeMs, lastMs }) =>
            overlaps(range, timeMs, lastMs),
          );
          this.#foundCount = Math.max(all, this.#found.length);
          this.#historyFromMs = historyFromMs;
          this.#gaps = historyGaps;
          this.#draw();
        },
      }),
      opened: new Reader<{ count: number; changes: Change[] }>({
        route: () =>
          `api/changes?limit=${LINES.opened}&incident=${encodeURIComponent(this.#state.incident)}&${this.#query}`,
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
    const logged = state.only === 'log' || isReversed(this.#range) ? this.#logged() : null;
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
      filterKey(state) === filterKey(initialState) ? calmText(this.#historyFromMs) : 'No event matches.';
    const text = isReversed(this.#range) ? '"From" is later than "To". Correct one of them.' : none;
    setText(empty, shown === null ? 'Loading…' : text);
    this.#drawCoverage();
  }

  #drawCoverage() {
    const oldest = this.#log.at(-1);
    const [source, startMs] =
      this.#state.only === 'log'
        ? ["This monitor's own log", oldest === undefined ? null : oldest.time * 1000]
        : ['The history', this.#historyFromMs];
    const { text, isShort } = coverageOf(source, startMs ?? null, this.#range, monitorNow());
    const line = byId('events-history');
    line.hidden = startMs === undefined;
    const gaps = this.#state.only === 'log' ? '' : gapsText(this.#gaps, this.#range);
    setText(line, `${gaps} ${text}`.trim());
    setAttribute(line, 'data-short', String(isShort || gaps !== ''));
  }
}

const calmText = (historyFromMs: number | null | undefined) =>
  historyFromMs == null ? 'No events yet.' : `No events recorded since ${dayAndTime(historyFromMs)} UTC.`;
