/**
 * The view of caches: applies the filters to the table, and shows what they have selected.
 * @import { CacheTableDocument, DeliveryService, PageState, SortKey } from '../types.ts'
 */
import { CacheIndex } from './cache-index.js';
import { CacheTable, pick, tally } from './cache-table.js';
import { CachesView, conditionWords } from './caches-view.js';
import { monitorNow } from './clock.js';
import { byId, element, replaceChanged, setText } from './dom.js';
import { count, lastingText } from './format.js';
import { lostPathText } from './lost-paths.js';
import { initialState, writeState } from './page-state.js';
import { Reader } from './reader.js';
import { conditionOfService } from './service-table.js';
import { silenceLinks } from './silence.js';
import { TroubledGroups } from './troubled-groups.js';

export class CachesPanel {
  table = new CacheTable();
  counts = tally([]);
  view;
  #state = initialState;
  /** null: no search has needed it yet, or the monitor has not answered. @type {CacheIndex | null} */
  #index = null;
  #indexReader = new Reader({
    route: 'api/cache-index',
    everyMs: 10_000,
    show: (document) => {
      this.#index = new CacheIndex(document);
      this.draw();
    },
  });
  #troubledGroups;
  #options;

  /**
   * @param {object} options
   * @param {(change: Partial<PageState>) => void} options.navigate
   * @param {(key: SortKey) => void} options.onSort
   * @param {(cachegroup: string) => string} options.pollerOf
   * @param {(xmlId: string) => DeliveryService | undefined} options.serviceOf
   */
  constructor(options) {
    const { navigate, onSort, pollerOf } = options;
    this.#options = options;
    this.view = new CachesView({
      pollerOf,
      onSort,
      onOpen: (cache, index) => {
        this.view.list.select(index, { scroll: false });
        navigate({ cache: cache.name === this.#state.cache ? '' : cache.name });
      },
    });
    this.#troubledGroups = new TroubledGroups((cachegroup) => navigate({ cachegroup }));
  }

  /** @param {CacheTableDocument} document */
  take(document) {
    this.table.update(document, Date.now());
    this.counts = tally(this.table.all);
    this.draw();
  }

  /** @param {PageState} state */
  filter(state) {
    this.#state = state;
    this.#indexReader.follow(state.text !== '' || state.ds !== '');
    this.draw();
  }

  draw() {
    const { counts, view } = this;
    const state = this.#state;
    const { pollerOf } = this.#options;
    const selected = view.list.items[view.list.selected]?.name;
    const picked = pick(this.table.all, state, pollerOf, this.#index ?? undefined);
    view.show(picked, state.sort, state.descending);
    // The selection stays with its cache when rows move.
    const name = state.cache || selected;
    view.list.select(name === undefined ? -1 : picked.findIndex((cache) => cache.name === name), {
      scroll: false,
    });
    const isFiltered = [state.text, state.cachegroup, state.type, state.ds, state.condition].some(Boolean);
    setText(byId('caches-count'), isFiltered ? `${picked.length} of ${counts.all}` : `${counts.all} caches`);
    byId('clear-filters').hidden = !isFiltered;
    const isSearching = this.#index === null && (state.text !== '' || state.ds !== '');
    const none = isSearching ? 'Searching…' : 'No cache matches. Clear the filters to see all.';
    setText(byId('caches-empty'), counts.all === 0 ? 'This monitor knows no caches.' : none);
    this.#drawCounts();
    this.#drawScope();
    this.#troubledGroups.show(
      state.ds === '' ? counts.cachegroups : this.#tallyOfService().cachegroups,
      state.cachegroup,
    );
    byId('notice-path-lost').hidden = counts.numbers['path-lost'] === 0;
    setText(byId('lost-paths'), lostPathText(this.table.all, pollerOf));
  }

  #tallyOfService() {
    const names = this.#index?.ofService(this.#state.ds);
    return tally(this.table.all.filter(({ name }) => names?.has(name)));
  }

  #drawCounts() {
    const { numbers } = this.#state.ds === '' ? this.counts : this.#tallyOfService();
    for (const [picked, number] of Object.entries(numbers)) setText(byId(`count-${picked}`), String(number));
    // It is rare, so its filter takes no room until there is such a cache.
    byId('show-path-lost').hidden = numbers['path-lost'] === 0 && this.#state.condition !== 'path-lost';
  }

  /** A line about the chosen delivery service, and one about the chosen cachegroup. */
  #drawScope() {
    const { ds, cachegroup } = this.#state;
    const lines = [
      ...(ds === '' ? [] : [serviceLine(ds, this.#options.serviceOf(ds))]),
      ...(cachegroup === '' ? [] : [cachegroupLine(cachegroup, this.counts.cachegroups.get(cachegroup))]),
    ];
    byId('scope').hidden = lines.length === 0;
    replaceChanged(byId('scope'), lines);
  }
}

/** @param {string} xmlId @param {DeliveryService | undefined} service */
function serviceLine(xmlId, service) {
  const name = element('b', {}, `Delivery service ${xmlId}`);
  if (service === undefined)
    return element('p', {}, name, element('span', {}, 'is not known to this monitor'));
  const { since, caches, cachesAvailable, reason } = service;
  const condition = conditionOfService(service);
  const lasting = since == null ? '' : ` for ${lastingText(since, monitorNow())}`;
  return element(
    'p',
    { 'data-condition': condition },
    name,
    element('span', { class: 'c-state' }, `${conditionWords[condition].word}${lasting}`),
    element(
      'span',
      {},
      `${count(cachesAvailable)} of ${count(caches)} caches available${reason && `; ${reason}`}`,
    ),
    ...(condition === 'down' ? silenceLinks('delivery_service', xmlId) : []),
  );
}

/** @param {string} cachegroup @param {{ all: number, available: number, down: number }} [counts] */
function cachegroupLine(cachegroup, { all, available, down } = { all: 0, available: 0, down: 0 }) {
  return element(
    'p',
    {},
    element('b', {}, `Cachegroup ${cachegroup}`),
    element('span', {}, `${count(available)} of ${count(all)} caches available`),
    element('a', { href: writeState({ view: 'events', cachegroup }) }, 'Events'),
    ...(down > 0 ? silenceLinks('cachegroup', cachegroup) : []),
  );
}
