/** The table of cachegroups. Clicking one lists its caches. */

import {
  type Cachegroup,
  cachegroupsOf,
  knownCapacity,
  pickCachegroups,
  stateOfCachegroup,
} from './cachegroups.ts';
import { levelOf, loadOf, sendingOf, survivalOf, tierOf, useOf } from './capacity.ts';
import { andUnconfirmed, remarksOn, survivalText, usePercent, useText } from './capacity-texts.ts';
import { byId, element, followRowLinks, meter, replaceChanged, setAttribute, setText } from './dom.ts';
import { bitRate, count, plural } from './format.ts';
import { FullPeriods } from './full-periods.ts';
import { cachegroupSortKeys, initialState, linkToFullest } from './page-state.ts';
import type { Cache, CachegroupSortKey, PageState } from './types.ts';

/** The number of rows at first, and of those that "Show more" adds. */
const ROWS = 200;

interface CachegroupsViewOptions {
  /** Returns null until the monitor has responded. */
  readonly caches: () => readonly Cache[] | null;
  readonly pollerOf: (cachegroup: string) => string;
  readonly onSort: (key: CachegroupSortKey) => void;
}

export class CachegroupsView {
  /** The cachegroups that pass the search, sorted. */
  picked: readonly Cachegroup[] = [];
  #state = initialState;
  #limit = ROWS;
  #heads = cachegroupSortKeys.map((key) => ({ key, head: byId(`cachegroups-by-${key}`) }));
  readonly #fullPeriods = new FullPeriods();
  readonly #options;

  constructor(options: CachegroupsViewOptions) {
    this.#options = options;
    for (const { key, head } of this.#heads) head.addEventListener('click', () => options.onSort(key));
    byId('tiers').before(this.#fullPeriods.node);
    followRowLinks(byId('cachegroups-rows'));
    byId('cachegroups-more').addEventListener('click', () => {
      this.#limit += ROWS;
      this.draw();
    });
  }

  filter(state: PageState) {
    if (state.view !== 'cachegroups') this.#limit = ROWS;
    this.#state = state;
    this.#fullPeriods.filter(state);
    this.draw();
  }

  /** Does nothing while the view is not open. */
  draw() {
    const state = this.#state;
    const caches = state.view === 'cachegroups' ? this.#options.caches() : null;
    if (caches === null) return;
    const order = state.cachegroupDescending ? 'descending' : 'ascending';
    for (const { key, head } of this.#heads)
      setAttribute(head, 'aria-sort', key === state.cachegroupSort ? order : 'none');
    const all = cachegroupsOf(caches, this.#options.pollerOf);
    this.picked = pickCachegroups(all, state);
    const { length } = this.picked;
    replaceChanged(byId('cachegroups-rows'), this.picked.slice(0, this.#limit).map(rowOf));
    replaceChanged(byId('tiers'), tierLines(caches));
    setText(
      byId('cachegroups-count'),
      length < all.length ? `${count(length)} of ${count(all.length)}` : plural(length, 'cachegroup'),
    );
    byId('cachegroups-more').hidden = length <= this.#limit;
    setText(byId('cachegroups-more'), `Show more (${count(length - this.#limit)} left)`);
    byId('cachegroups-empty').hidden = length > 0;
    setText(
      byId('cachegroups-empty'),
      all.length === 0 ? 'This monitor has no caches.' : 'No cachegroup matches.',
    );
  }
}

/** Shows edges and mids separately, because spare capacity in one tier does not help the other. */
function tierLines(caches: readonly Cache[]) {
  const tiers = { Edges: loadOf(tierOf(caches, 'EDGE')), Mids: loadOf(tierOf(caches, 'MID')) };
  return Object.entries(tiers)
    .filter(([, load]) => load.caches > 0)
    .map(([name, load]) =>
      element(
        'li',
        {},
        element('b', {}, name),
        ` ${count(load.available)} of ${count(load.caches)} up${andUnconfirmed(load.unconfirmed)} · `,
        element('span', { class: 'use-text', 'data-level': levelOf(load) }, useText(load)),
      ),
    );
}

const survivalLevels = { yes: 'good', barely: 'warn', no: 'warn', unknown: 'unknown' };

function rowOf(cachegroup: Cachegroup) {
  const { name, caches, available, down, polledBy } = cachegroup;
  const { level, sign, word } = stateOfCachegroup(cachegroup);
  const use = useOf(cachegroup);
  const remarks = remarksOn(cachegroup);
  /** A phone has no column titles, so its cells have labels. */
  const label = (text: string) => element('span', { class: 'small-only' }, text);
  return element(
    'tr',
    { 'data-level': level },
    element(
      'td',
      { class: 'c-state use-text', 'data-level': level },
      element('span', { class: 'sign', 'aria-hidden': 'true' }, sign),
      element('span', { class: 'word' }, word),
    ),
    element('th', { scope: 'row' }, element('a', { href: linkToFullest(name) }, name)),
    element(
      'td',
      { class: 'num c-caches' },
      element('span', { class: 'use-text', 'data-level': down > 0 && 'bad' }, `${available} of ${caches}`),
      label(' up'),
      andUnconfirmed(cachegroup.unconfirmed),
    ),
    element('td', { class: 'num c-kbps' }, bitRate(sendingOf(cachegroup))),
    element('td', { class: 'num c-capacity' }, label('of '), bitRate(knownCapacity(cachegroup))),
    element(
      'td',
      { class: 'num c-share' },
      element('span', { class: 'use-text', 'data-level': levelOf(cachegroup) }, usePercent(use)),
      meter(use, 'use'),
    ),
    element(
      'td',
      { class: 'why' },
      label('Survives losing its largest cache? '),
      element(
        'span',
        { class: 'use-text', 'data-level': survivalLevels[survivalOf(cachegroup).answer] },
        survivalText(cachegroup),
      ),
      ...(remarks !== '' ? [element('span', { class: 'quiet' }, ` (${remarks})`)] : []),
    ),
    element('td', { class: 'c-poller' }, label('polled by '), polledBy || 'no group'),
  );
}
