/** The caches that have failed most, below the times in which nobody could tell. Clicking one opens its details. */

import { dayBar, dayLegend } from './day-bar.ts';
import type { Day } from './day-texts.ts';
import { Days } from './days.ts';
import { byId, element, followRowLinks, replaceChanged, setAttribute, setText } from './dom.ts';
import { count, dayAndTime, duration, moment, plural, shareText } from './format.ts';
import { monitorNow, Reader } from './monitor-api.ts';
import { initialState, writeState } from './page-state.ts';
import { causeIn, causeText } from './reasons.ts';
import type { FailedCache, OutagesDocument, PageState } from './types.ts';
import { drawUnknownTime } from './unknown-time.ts';

/** The monitor sends this many of the worst in each order, so further rows would have gaps. */
const ROWS = 100;

export class OutagesView {
  /** The rows in the table. */
  picked: readonly FailedCache[] = [];
  #state = initialState;
  #document: OutagesDocument | null = null;
  readonly #reader = new Reader<OutagesDocument>({
    route: () => `api/outages?range=${this.#state.outageRange}`,
    everyMs: 5000,
    show: (document) => {
      this.#document = document;
      this.#draw();
    },
  });
  readonly #days = new Days(
    () => (this.#state.view === 'outages' ? this.picked.map(({ name }) => name) : []),
    () => this.#draw(),
  );
  readonly #unknown = byId('outages-unknown');
  readonly #legend = dayLegend();

  constructor() {
    followRowLinks(byId('outages-rows'));
    byId('outages-empty').before(this.#legend);
  }

  filter(state: PageState) {
    const isOtherRange = state.outageRange !== this.#state.outageRange;
    this.#state = state;
    if (isOtherRange) this.#document = null;
    this.#reader.follow(state.view === 'outages', isOtherRange);
    if (state.view === 'outages') this.#draw();
  }

  #draw() {
    const [state, document] = [this.#state, this.#document];
    const key = state.outageSort === 'downtime' ? 'downMs' : 'outages';
    // Among caches with equal values, the monitor's order stays.
    this.picked = (document?.caches ?? []).toSorted((a, b) => b[key] - a[key]).slice(0, ROWS);
    for (const sort of ['outages', 'downtime'])
      setAttribute(
        byId(`outages-by-${sort}`),
        'aria-sort',
        sort === state.outageSort ? 'descending' : 'none',
      );
    replaceChanged(
      byId('outages-rows'),
      this.picked.map((cache) => rowOf(cache, this.#days.of(cache.name), state)),
    );
    const all = document?.count ?? 0;
    setText(byId('outages-count'), all > ROWS ? `the worst ${ROWS} of ${count(all)}` : plural(all, 'cache'));
    byId('outages-empty').hidden = all > 0;
    this.#legend.hidden = all === 0;
    const unknown = document ? drawUnknownTime(document, state, monitorNow()) : [];
    replaceChanged(this.#unknown, unknown);
    this.#unknown.hidden = unknown.length === 0;
    const none =
      unknown.length === 0 ? 'No outage is recorded in this time.' : 'No cache is known to have been down.';
    setText(byId('outages-empty'), document === null ? 'Loading…' : none);
    const fromMs = document?.historyFromMs ?? null;
    setText(byId('outages-start'), fromMs === null ? '' : `The history starts ${dayAndTime(fromMs)} UTC.`);
  }
}

function rowOf(cache: FailedCache, day: Day | null, state: PageState) {
  const { name, cachegroup, outages, downMs, lastOutage } = cache;
  const last = lastOutage && `${moment(lastOutage.timeMs, monitorNow())} · ${causeText(causeIn(lastOutage))}`;
  /** A phone has no column titles, so its cells have labels. */
  const label = (text: string) => element('span', { class: 'small-only' }, text);
  return element(
    'tr',
    {},
    element('th', { scope: 'row' }, element('a', { href: writeState({ ...state, cache: name }) }, name)),
    element('td', { class: 'wide' }, cachegroup),
    element('td', { class: 'c-day' }, day === null ? '' : dayBar(day)),
    element('td', { class: 'num' }, count(outages), label(outages === 1 ? ' outage' : ' outages')),
    element('td', { class: 'num' }, label('down for '), duration(downMs)),
    element('td', { class: 'num' }, shareText(cache), label(' available')),
    element('td', { class: 'why' }, last ?? ''),
  );
}
