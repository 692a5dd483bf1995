/** Lists when cachegroups were full in the last week, above the table of cachegroups. */

import { FULL } from './capacity.ts';
import { element, replaceChanged, setText } from './dom.ts';
import { count, dayAndTime, duration, moment, percent, wordsIn } from './format.ts';
import { monitorNow, Reader } from './monitor-api.ts';
import { initialState, writeState } from './page-state.ts';
import { momentText } from './time-filter.ts';
import type { OutagesDocument, PageState } from './types.ts';

type Period = OutagesDocument['full']['first'][number];

/** More would push the table off a phone's screen. */
const FIRST_ROWS = 3;

export class FullPeriods {
  readonly #title = element('p', {});
  readonly #list = element('ul', {});
  readonly #more = element('button', { type: 'button' }, 'Show all');
  readonly node = element(
    'div',
    { id: 'cachegroups-full', class: 'lead last' },
    this.#title,
    this.#list,
    this.#more,
  );
  #state = initialState;
  #isExpanded = false;
  #document: OutagesDocument | null = null;
  readonly #reader = new Reader<OutagesDocument>({
    route: 'api/outages?range=7d',
    everyMs: 15_000,
    show: (document) => {
      this.#document = document;
      this.#draw();
    },
  });

  constructor() {
    this.#more.addEventListener('click', () => {
      this.#isExpanded = !this.#isExpanded;
      this.#draw();
    });
  }

  filter(state: PageState) {
    this.#state = state;
    this.#reader.follow(state.view === 'cachegroups');
    if (state.view === 'cachegroups') this.#draw();
  }

  #draw() {
    const { full, historyFromMs = null } = this.#document ?? {};
    this.node.hidden = full === undefined || historyFromMs === null;
    if (full === undefined || historyFromMs === null) return;
    const words = wordsIn(this.#state.cachegroupText);
    const found = full.first.filter(({ cachegroup }) =>
      words.every((word) => cachegroup.toLowerCase().includes(word)),
    );
    const scope =
      full.count > full.first.length
        ? `the latest ${count(full.first.length)} of ${count(full.count)}`
        : `the history starts ${dayAndTime(historyFromMs)} UTC`;
    setText(
      this.#title,
      `Periods at 80 % of capacity or more (${scope}):${found.length === 0 ? ' none on record.' : ''}`,
    );
    replaceChanged(this.#list, (this.#isExpanded ? found : found.slice(0, FIRST_ROWS)).map(itemOf));
    this.#more.hidden = found.length <= FIRST_ROWS;
    setText(this.#more, this.#isExpanded ? 'Show fewer' : `Show all ${count(found.length)}`);
  }
}

function itemOf({ cachegroup, fromMs, toMs, peakUse, peakMs }: Period) {
  const when =
    toMs === null
      ? `since ${moment(fromMs, monitorNow())}`
      : `from ${moment(fromMs, monitorNow())} for ${duration(toMs - fromMs)}`;
  // The URL has whole seconds, and the peak may be the first moment of the period.
  const href = writeState({ cachegroup, at: momentText(Math.ceil(peakMs / 1000) * 1000) });
  return element(
    'li',
    {},
    element('b', { class: 'use-text', 'data-level': peakUse >= FULL ? 'bad' : 'warn' }, cachegroup),
    ` ${when}, with a peak of `,
    element(
      'a',
      { href, title: 'Show its caches at that time' },
      `${percent(peakUse)} at ${moment(peakMs, fromMs)}`,
    ),
  );
}
