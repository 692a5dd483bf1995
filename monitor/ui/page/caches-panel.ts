/** The Caches view: applies the filters to the table and shows the result. */

import { CacheIndex, CacheTable, countCaches, pick } from './cache-table.ts';
import { CachesView, conditionWords } from './caches-view.ts';
import { levelOf, loadOf } from './capacity.ts';
import { andUnconfirmed, survivalText, useText } from './capacity-texts.ts';
import { byId, element, placeInOrder, replaceChanged, setAttribute, setText } from './dom.ts';
import { count, lastingText, listOf, plural } from './format.ts';
import { monitorNow, Reader } from './monitor-api.ts';
import { NameSet } from './names.ts';
import { initialState, writeState } from './page-state.ts';
import { keptNotice, outlierNotice } from './protection.ts';
import { cachesUp, conditionOfService } from './services-view.ts';
import { silenceLinks } from './silence.ts';
import type {
  Cache,
  CacheIndexDocument,
  CacheTableDocument,
  DeliveryService,
  Moment,
  PageState,
  SortKey,
} from './types.ts';

/** These filters stay hidden until a cache matches. */
const RARE_FILTERS = ['unconfirmed', 'path-lost', 'kept', 'held', 'errors'] as const;

/** The history cannot tell which caches matched these filters. */
const UNRECORDED_FILTERS: readonly string[] = ['disputed', 'held', 'errors'];

interface CachesPanelOptions {
  readonly navigate: (change: Partial<PageState>) => void;
  readonly onSort: (key: SortKey) => void;
  readonly pollerOf: (cachegroup: string) => string;
  readonly ownerOf: (cachegroup: string) => string;
  readonly serviceOf: (xmlId: string) => DeliveryService | undefined;
  /** Returns the time that the table is from: now, or a past moment. */
  readonly shownMs: () => number;
}

export class CachesPanel {
  table = new CacheTable();
  counts = countCaches([]);
  view;
  #state = initialState;
  #hasTable = false;
  /** Null until a search needs it and the monitor has responded. */
  #index: CacheIndex | null = null;
  #indexReader = new Reader<CacheIndexDocument>({
    route: 'api/cache-index',
    everyMs: 10_000,
    show: (document) => {
      this.#index = new CacheIndex(document);
      this.draw();
    },
  });
  readonly #troubledGroups;
  readonly #options;

  constructor(options: CachesPanelOptions) {
    const { navigate, onSort, pollerOf, shownMs } = options;
    this.#options = options;
    this.view = new CachesView({
      pollerOf,
      shownMs,
      names: this.table.names,
      onSort,
      onOpen: (cache, index) => {
        this.view.list.select(index, { scroll: false });
        navigate({ cache: cache.name === this.#state.cache ? '' : cache.name });
      },
    });
    this.#troubledGroups = new TroubledGroups((cachegroup) => navigate({ cachegroup }));
  }

  update(document: CacheTableDocument) {
    this.table.update(document, Date.now());
    this.#showTable();
  }

  /** Shows the caches of a past moment. */
  showPast({ table, fullCachegroups }: Moment) {
    const full = new Set(fullCachegroups.map(({ cachegroup }) => cachegroup));
    this.table.clear();
    this.table.update({ ...table, disputed: [] } as unknown as CacheTableDocument, 0);
    for (const cache of this.table.all) cache.past = { isCachegroupNearlyFull: full.has(cache.cachegroup) };
    this.#showTable();
  }

  #showTable() {
    this.#hasTable = true;
    this.counts = countCaches(this.table.all);
    this.draw();
  }

  /** Forgets all caches, because the page goes to another time. */
  clear() {
    this.table.clear();
    this.counts = countCaches([]);
    this.#hasTable = false;
  }

  filter(state: PageState) {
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
    view.show(
      picked,
      state.sort,
      state.descending,
      new NameSet([...counts.cachegroups.keys()].map(pollerOf)),
    );
    // The selection stays with its cache when rows move.
    const name = state.cache || selected;
    view.list.select(name === undefined ? -1 : picked.findIndex((cache) => cache.name === name), {
      scroll: false,
    });
    const isFiltered = [state.text, state.cachegroup, state.type, state.ds, state.condition].some(Boolean);
    setText(byId('caches-count'), isFiltered ? `${picked.length} of ${counts.all}` : `${counts.all} caches`);
    byId('clear-filters').hidden = !isFiltered;
    const isSearching = this.#index === null && (state.text !== '' || state.ds !== '');
    const isUnrecorded = state.at !== '' && UNRECORDED_FILTERS.includes(state.condition);
    const why = isUnrecorded ? 'The history does not have this filter.' : 'No cache matches.';
    const none = isSearching ? 'Searching…' : `${why} Clear the filters to see all.`;
    const noCaches =
      state.at === '' ? 'This monitor has no caches.' : 'The history has no caches for that time.';
    setText(byId('caches-empty'), !this.#hasTable ? 'Loading…' : counts.all === 0 ? noCaches : none);
    this.#drawCounts();
    this.#drawScope();
    this.#troubledGroups.show(
      state.ds === '' ? counts.cachegroups : this.#countsOfService().cachegroups,
      state.cachegroup,
    );
    this.#drawNotices();
  }

  #drawNotices() {
    const { all } = this.table;
    const texts = {
      'path-lost': lostPathText(all, this.#options.ownerOf),
      kept: keptNotice(all),
      errors: outlierNotice(all),
    };
    for (const [name, text] of Object.entries(texts)) {
      byId(`notice-${name}`).hidden = text === '';
      setText(byId(`about-${name}`), text);
    }
  }

  #countsOfService() {
    const names = this.#index?.ofService(this.#state.ds);
    return countCaches(this.table.all.filter(({ name }) => names?.has(name)));
  }

  #drawCounts() {
    const { numbers } = this.#state.ds === '' ? this.counts : this.#countsOfService();
    for (const [picked, number] of Object.entries(numbers)) setText(byId(`count-${picked}`), String(number));
    for (const rare of RARE_FILTERS)
      byId(`show-${rare}`).hidden = numbers[rare] === 0 && this.#state.condition !== rare;
  }

  /** Shows one line each for the selected delivery service and cachegroup. */
  #drawScope() {
    const { ds, cachegroup, at } = this.#state;
    const lines = [
      ...(ds === '' || at !== '' ? [] : [serviceLine(ds, this.#options.serviceOf(ds))]),
      ...(cachegroup === '' ? [] : [cachegroupLine(cachegroup, this.table.all, at !== '')]),
    ];
    byId('scope').hidden = lines.length === 0;
    replaceChanged(byId('scope'), lines);
  }
}

function serviceLine(xmlId: string, service: DeliveryService | undefined) {
  const name = element('b', {}, `Delivery service ${xmlId}`);
  if (service === undefined)
    return element('p', {}, name, element('span', {}, 'is not known to this monitor'));
  const { since, caches, cachesUnconfirmed, reason } = service;
  const condition = conditionOfService(service);
  const lasting =
    since == null || condition === 'unconfirmed' ? '' : ` for ${lastingText(since, monitorNow())}`;
  return element(
    'p',
    { 'data-condition': condition },
    name,
    element('span', { class: 'c-state' }, `${conditionWords[condition].word}${lasting}`),
    element(
      'span',
      {},
      `${count(cachesUp(service))} of ${count(caches)} caches available${andUnconfirmed(cachesUnconfirmed)}${reason && `; ${reason}`}`,
    ),
    ...(condition === 'down' ? silenceLinks('delivery_service', xmlId) : []),
  );
}

function cachegroupLine(cachegroup: string, caches: readonly Cache[], isPast: boolean) {
  const load = loadOf(caches.filter((cache) => cache.cachegroup === cachegroup));
  const { caches: all, available, unconfirmed, waiting, down } = load;
  const rest = andUnconfirmed(unconfirmed) + (isPast && waiting > 0 ? `, ${count(waiting)} unknown` : '');
  return element(
    'p',
    {},
    element('b', {}, `Cachegroup ${cachegroup}`),
    element('span', {}, `${count(available)} of ${count(all)} caches available${rest}`),
    ...(available === 0 || isPast
      ? []
      : [
          element('span', { class: 'use-text', 'data-level': levelOf(load) }, useText(load)),
          element('span', {}, `Survives losing its largest cache? ${survivalText(load)}`),
        ]),
    element('a', { href: writeState({ view: 'events', cachegroup }) }, 'Events'),
    ...(down > 0 && !isPast ? silenceLinks('cachegroup', cachegroup) : []),
  );
}

/** The search finds the remaining cachegroups. */
const MAX_CHIPS = 40;

/** The strip of cachegroups that have caches down, worst first. A click filters by that cachegroup. */
class TroubledGroups {
  #strip = byId('troubled-groups');
  #title = element('span', { class: 'strip-title' }, 'Cachegroups with caches down');
  #more = element('span');
  /**
   * Keyed by cachegroup. Each keeps its element, because a click must end on the element on which it began.
   */
  #chips = new Map<string, { node: HTMLElement; downCount: HTMLElement }>();
  #isPointedAt = false;
  #chosen = '';
  readonly #onChoose;

  /** @param onChoose gets an empty name for all */
  constructor(onChoose: (cachegroup: string) => void) {
    this.#onChoose = onChoose;
    this.#strip.append(this.#title, this.#more);
    // Unlike :hover, this ends when a finger is lifted.
    this.#strip.addEventListener('pointerenter', () => {
      this.#isPointedAt = true;
    });
    this.#strip.addEventListener('pointerleave', () => {
      this.#isPointedAt = false;
    });
  }

  show(cachegroups: Map<string, { all: number; available: number; down: number }>, chosen: string) {
    this.#chosen = chosen;
    const troubled = [...cachegroups]
      .filter(([, { down }]) => down > 0)
      .sort(([a, x], [b, y]) => y.down / y.all - x.down / x.all || (a < b ? -1 : 1))
      .map(([name]) => name);
    const worst = troubled.slice(0, MAX_CHIPS);
    // Chips do not move or disappear while the pointer or the keyboard focus is here. New ones are appended.
    const isInUse = this.#isPointedAt || this.#strip.querySelector(':focus-visible') !== null;
    this.#place(isInUse ? [...new Set([...this.#chips.keys(), ...worst])] : worst);
    for (const [name, { node, downCount }] of this.#chips) {
      const { all, down } = cachegroups.get(name) ?? { all: 0, down: 0 };
      setText(downCount, `${down} of ${all} down`);
      setAttribute(node, 'data-level', down === 0 ? 'none' : down === all ? 'all' : 'some');
      setAttribute(node, 'aria-pressed', String(name === chosen));
    }
    const left = troubled.filter((name) => !this.#chips.has(name)).length;
    setText(this.#more, left === 0 ? '' : `and ${left} more`);
    this.#strip.hidden = this.#chips.size === 0;
  }

  /** Shows chips for these names in this order, moving as few as possible. */
  #place(names: readonly string[]) {
    const before = this.#chips;
    this.#chips = new Map(names.map((name) => [name, before.get(name) ?? this.#makeChip(name)]));
    const chips = [...this.#chips.values()].map(({ node }) => node);
    placeInOrder(this.#strip, [this.#title, ...chips, this.#more]);
  }

  #makeChip(name: string) {
    const downCount = element('span');
    const node = element('button', { type: 'button', class: 'chip' }, element('b', {}, name), ' ', downCount);
    node.addEventListener('click', () => this.#onChoose(name === this.#chosen ? '' : name));
    return { node, downCount };
  }
}

/** Returns the notice about caches that only another group reaches: one sentence per pair of groups. */
export function lostPathText(caches: readonly Cache[], ownerOf: (cachegroup: string) => string): string {
  const lost = caches.filter(({ upFrom }) => upFrom !== null);
  return [...Map.groupBy(lost, ({ cachegroup, upFrom }) => `${ownerOf(cachegroup)}\n${upFrom}`)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([pair, members]) => {
      const [owner, upFrom] = pair.split('\n');
      const cachegroups = [...new Set(members.map(({ cachegroup }) => cachegroup))].sort();
      const which = `${plural(members.length, 'cache')} of ${listOf(cachegroups)}`;
      return owner === upFrom
        ? `Some monitors of ${owner} cannot reach ${which}, but others can.`
        : `${owner || 'Their own group'} cannot reach ${which}, but ${upFrom} can.`;
    })
    .join(' ');
}
