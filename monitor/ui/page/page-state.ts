/** The page state, and its form as a URL fragment: `#caches?state=down&q=london`. */

import { momentText, parseMinute, parseMoment } from './time-filter.ts';
import type {
  CachegroupSortKey,
  EventChoice,
  GroupSortKey,
  PageState,
  Period,
  Pickable,
  ServiceSortKey,
  SortKey,
  TrendRange,
  ViewName,
} from './types.ts';

export const views: readonly ViewName[] = [
  'caches',
  'map',
  'reach',
  'services',
  'groups',
  'events',
  'outages',
  'trends',
  'cachegroups',
  'routes',
];

/** The keyboard shortcut of each view. */
export const viewKeys: Readonly<Record<ViewName, string>> = {
  caches: '1',
  map: 'm',
  reach: 'r',
  services: '2',
  groups: '3',
  events: '4',
  outages: 'o',
  trends: '5',
  cachegroups: 'c',
  routes: '6',
};

export const pickables: readonly Pickable[] = [
  'down',
  'unconfirmed',
  'waiting',
  'out',
  'available',
  'disputed',
  'path-lost',
  'kept',
  'held',
  'errors',
];

export const sortKeys: readonly SortKey[] = [
  'condition',
  'since',
  'name',
  'cachegroup',
  'type',
  'reason',
  'loadAverage',
  'kbps',
  'use',
  'errorShare',
  'connections',
  'healthMs',
  'polledBy',
];

export const serviceSortKeys: readonly ServiceSortKey[] = [
  'condition',
  'since',
  'name',
  'type',
  'caches',
  'kbps',
  'tps',
];

export const groupSortKeys: readonly GroupSortKey[] = ['name', 'condition', 'since', 'longest'];

export const cachegroupSortKeys: readonly CachegroupSortKey[] = [
  'condition',
  'name',
  'caches',
  'kbps',
  'capacity',
  'use',
  'survival',
  'polledBy',
];

export const periods: readonly Period[] = ['', '1h', '12h', '24h', 'custom'];

export const eventChoices: readonly EventChoice[] = ['', 'down', 'causes', 'disputes', 'log'];

export const trendRanges: readonly TrendRange[] = ['15m', '1h', '6h', '24h', '7d'];

export const noCacheFilters = { text: '', cachegroup: '', type: '', ds: '', condition: '' } as const;

export const initialState: Readonly<PageState> = {
  view: 'caches',
  at: '',
  text: '',
  cachegroup: '',
  type: '',
  ds: '',
  condition: '',
  sort: 'condition',
  descending: false,
  service: '',
  serviceSort: 'condition',
  serviceDescending: false,
  groupSort: 'name',
  cachegroupText: '',
  cachegroupSort: 'condition',
  cachegroupDescending: false,
  event: '',
  only: '',
  period: '',
  from: '',
  to: '',
  eventCache: '',
  incident: '',
  range: '6h',
  outageRange: '7d',
  outageSort: 'outages',
  cache: '',
  help: false,
};

/**
 * The URL parameter for each part of the state. `values` lists the allowed values; `flag` is the value for
 * true.
 */
const parameters: readonly [
  key: keyof PageState,
  name: string,
  rule?: { values?: readonly string[]; flag?: string },
][] = [
  ['at', 'at'],
  ['text', 'q'],
  ['cachegroup', 'cachegroup'],
  ['type', 'type'],
  ['ds', 'ds'],
  ['condition', 'state', { values: pickables }],
  ['sort', 'sort', { values: sortKeys }],
  ['descending', 'order', { flag: 'down' }],
  ['service', 'service'],
  ['serviceSort', 'service-sort', { values: serviceSortKeys }],
  ['serviceDescending', 'service-order', { flag: 'down' }],
  ['groupSort', 'group-sort', { values: groupSortKeys }],
  ['cachegroupText', 'name'],
  ['cachegroupSort', 'cachegroup-sort', { values: cachegroupSortKeys }],
  ['cachegroupDescending', 'cachegroup-order', { flag: 'down' }],
  ['event', 'event'],
  ['only', 'only', { values: eventChoices }],
  ['period', 'period', { values: periods }],
  ['from', 'from'],
  ['to', 'to'],
  ['eventCache', 'of'],
  ['incident', 'incident'],
  ['range', 'range', { values: trendRanges }],
  ['outageRange', 'outage-range', { values: ['7d', '24h'] }],
  ['outageSort', 'outage-sort', { values: ['outages', 'downtime'] }],
  ['cache', 'cache'],
  ['help', 'help', { flag: 'keys' }],
];

/**
 * Reads a fragment. Missing and invalid parts have their initial values.
 * @param fragment with or without `#`
 */
export function readState(fragment: string): PageState {
  const [name = '', ...query] = fragment.replace(/^#/, '').split('?');
  const given = new URLSearchParams(query.join('?'));
  const parts = parameters.map(([key, parameter, { values, flag } = {}]) => {
    const text = given.get(parameter) ?? '';
    if (flag !== undefined) return [key, text === flag];
    return [key, values === undefined || values.includes(text) ? text : initialState[key]];
  });
  const state: PageState = {
    ...Object.fromEntries(parts),
    view: views.find((view) => view === name) ?? initialState.view,
  };
  for (const end of ['from', 'to'] as const) {
    if (parseMinute(state[end]) === null) state[end] = '';
    else state.period = 'custom';
  }
  const atMs = parseMoment(state.at);
  state.at = atMs === null ? '' : momentText(atMs);
  return state;
}

/** The moment that the page shows. */
let shownAt = '';

/**
 * Returns the shortest fragment for a state. Missing parts have their initial values, except the moment: a link stays
 * at the time that the page shows.
 */
export function writeState(given: Partial<PageState>) {
  const state = { at: shownAt, ...given };
  const query = new URLSearchParams();
  for (const [key, parameter, { flag } = {}] of parameters) {
    const value = state[key] ?? initialState[key];
    if (value !== initialState[key]) query.set(parameter, flag ?? String(value));
  }
  const text = query.toString().replace(/^at=[^&]*/, decodeURIComponent);
  return `#${state.view ?? initialState.view}${text === '' ? '' : `?${text}`}`;
}

/** Links to the caches of a cachegroup, the fullest first, as the capacity alerts do. */
export const linkToFullest = (cachegroup: string) =>
  writeState({ cachegroup, sort: 'use', descending: true });

/** The parts of the state that open a panel. Opening adds a history entry, so Back closes it. */
const openers = ['help', 'cache', 'incident', 'ds'] as const;

/** These columns sort in descending order first, because their largest values matter most. */
const largestFirst = [
  'loadAverage',
  'kbps',
  'capacity',
  'use',
  'errorShare',
  'connections',
  'healthMs',
  'tps',
];

/** Keeps the page state in the URL and in the browser's history. */
export class Navigation {
  #state = readState(location.hash);
  #isUndoing = false;
  readonly #onChange;

  constructor(onChange: () => void) {
    shownAt = this.#state.at;
    this.#onChange = () => {
      shownAt = this.#state.at;
      onChange();
    };
    addEventListener('popstate', () => {
      if (this.#isUndoing) {
        this.#isUndoing = false;
        // Filters may have changed while it was open.
        history.replaceState(history.state, '', writeState(this.#state));
        return;
      }
      this.#state = readState(location.hash);
      this.#onChange();
    });
  }

  get state() {
    return this.#state;
  }

  /** Sorts a table by a column. Choosing the current column reverses the order. */
  sort<Key extends 'sort' | 'serviceSort' | 'cachegroupSort'>(
    key: Key,
    order: 'descending' | 'serviceDescending' | 'cachegroupDescending',
    column: PageState[Key],
  ) {
    const state = this.#state;
    this.change({
      [key]: column,
      [order]: state[key] === column ? !state[order] : largestFirst.includes(column),
    });
  }

  /** Changes the state as a link does, so that Back undoes all of it. */
  visit(change: Partial<PageState>) {
    location.hash = writeState({ ...this.#state, ...change });
  }

  /**
   * Back undoes a change of the view or between past and present, and closes what was opened. It does not undo
   * filters or typing.
   */
  change(change: Partial<PageState>) {
    const before = this.#state;
    const state = { ...before, ...change };
    this.#state = state;
    const opened = openers.find((key) => !before[key] && state[key]);
    const closed = openers.find((key) => before[key] && !state[key] && history.state === key);
    if (state.view !== before.view || !state.at !== !before.at)
      history.pushState(null, '', writeState(state));
    else if (opened !== undefined) history.pushState(opened, '', writeState(state));
    else if (closed !== undefined && !this.#isUndoing) {
      this.#isUndoing = true;
      history.back();
    } else history.replaceState(history.state, '', writeState(state));
    this.#onChange();
  }
}
