/** The page state, and its form as a URL fragment: `#caches?state=down&q=london`. */

import type {
  EventChoice,
  GroupSortKey,
  PageState,
  Pickable,
  ServiceSortKey,
  SortKey,
  TrendRange,
  ViewName,
} from '../types.ts';

export const views: readonly ViewName[] = ['caches', 'services', 'groups', 'events', 'trends', 'routes'];

export const pickables: readonly Pickable[] = [
  'down',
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

export const eventChoices: readonly EventChoice[] = ['', 'down', 'disputes', 'log'];

export const trendRanges: readonly TrendRange[] = ['15m', '1h', '6h'];

export const initialState: Readonly<PageState> = {
  view: 'caches',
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
  event: '',
  only: '',
  eventCache: '',
  incident: '',
  range: '6h',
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
  ['event', 'event'],
  ['only', 'only', { values: eventChoices }],
  ['eventCache', 'of'],
  ['incident', 'incident'],
  ['range', 'range', { values: trendRanges }],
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
  return { ...Object.fromEntries(parts), view: views.find((view) => view === name) ?? initialState.view };
}

/** Returns the shortest fragment for a state. Missing parts have their initial values. */
export function writeState(state: Partial<PageState>) {
  const query = new URLSearchParams();
  for (const [key, parameter, { flag } = {}] of parameters) {
    const value = state[key] ?? initialState[key];
    if (value !== initialState[key]) query.set(parameter, flag ?? String(value));
  }
  const text = query.toString();
  return `#${state.view ?? initialState.view}${text === '' ? '' : `?${text}`}`;
}

/** The parts of the state that open a panel. Opening adds a history entry, so Back closes it. */
const openers = ['help', 'cache', 'incident', 'ds'] as const;

/** Keeps the page state in the URL and in the browser's history. */
export class Navigation {
  #state = readState(location.hash);
  #isUndoing = false;
  readonly #onChange;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
    addEventListener('popstate', () => {
      if (this.#isUndoing) {
        this.#isUndoing = false;
        // Filters may have changed while it was open.
        history.replaceState(history.state, '', writeState(this.#state));
        return;
      }
      this.#state = readState(location.hash);
      onChange();
    });
  }

  get state() {
    return this.#state;
  }

  /** Back undoes a change of the view, and closes what was opened. It does not undo filters or typing. */
  change(change: Partial<PageState>) {
    const before = this.#state;
    const state = { ...before, ...change };
    this.#state = state;
    const opened = openers.find((key) => !before[key] && state[key]);
    const closed = openers.find((key) => before[key] && !state[key] && history.state === key);
    if (state.view !== before.view) history.pushState(null, '', writeState(state));
    else if (opened !== undefined) history.pushState(opened, '', writeState(state));
    else if (closed !== undefined && !this.#isUndoing) {
      this.#isUndoing = true;
      history.back();
    } else history.replaceState(history.state, '', writeState(state));
    this.#onChange();
  }
}
