/** What the keyboard shortcuts do. */

import type { CachesView } from './caches-view.ts';
import { listenToKeys, nextTheme } from './controls.ts';
import { noEventFilters } from './events-view.ts';
import type { MapView } from './map-view.ts';
import { type Navigation, noCacheFilters } from './page-state.ts';
import type { PastView } from './past-view.ts';
import type { PageState, ViewName } from './types.ts';

interface Parts {
  readonly navigation: Navigation;
  readonly caches: CachesView;
  readonly map: MapView;
  readonly past: PastView;
}

/** Moves the focus to the rows of the view, or to another part that scrolls. */
export function enterView(view: ViewName) {
  const rows = document.querySelector(`#view-${view} [tabindex="0"]`);
  if (rows instanceof HTMLElement) rows.focus();
}

export function startCommands({ navigation, caches, map, past }: Parts) {
  const navigate = (change: Partial<PageState>) => navigation.change(change);
  const { list } = caches;

  function select(index: number) {
    enterView(navigation.state.view);
    const { state } = navigation;
    if (state.view !== 'caches' || list.items.length === 0) return;
    const at = Math.min(list.items.length - 1, Math.max(0, index));
    list.select(at, { scroll: true });
    const cache = list.items[at];
    // While details are open, the arrow keys show those of the next cache.
    if (state.cache !== '' && cache !== undefined) navigate({ cache: cache.name });
  }

  listenToKeys({
    goTo: (view) => {
      navigate({ view });
      enterView(navigation.state.view);
    },
    move: (rows) => {
      if (navigation.state.view === 'map') map.move(rows);
      else select(list.selected < 0 ? (rows > 0 ? 0 : list.items.length - 1) : list.selected + rows);
    },
    jump: (end) => {
      if (navigation.state.view === 'map') map.move(end === 'first' ? -Infinity : Infinity);
      else select(end === 'first' ? 0 : list.items.length - 1);
    },
    zoom: (factor) => map.zoom(factor),
    open: () => {
      const cache = list.items[list.selected];
      if (navigation.state.view === 'caches' && cache !== undefined) navigate({ cache: cache.name });
    },
    back: () => {
      const { cache, view, incident } = navigation.state;
      if (cache !== '') navigate({ cache: '' });
      else if (view === 'services') navigate({ service: '' });
      else if (view === 'cachegroups' || view === 'reach') navigate({ cachegroupText: '' });
      else if (view !== 'events') navigate(noCacheFilters);
      else navigate(incident === '' ? noEventFilters : { incident: '' });
    },
    find: () => {
      const fieldOf = () => document.querySelector(`#view-${navigation.state.view} input[type="search"]`);
      if (fieldOf() === null) navigate({ view: 'caches' });
      const field = fieldOf();
      if (!(field instanceof HTMLInputElement)) return;
      field.focus();
      field.select();
    },
    toggleDown: () => {
      const { view, only, condition } = navigation.state;
      if (view === 'events') navigate({ only: only === 'down' ? '' : 'down' });
      else navigate({ view: 'caches', condition: condition === 'down' ? '' : 'down' });
    },
    sort: (by) => {
      const { sort } = navigation.state;
      navigation.sort('sort', 'descending', by === 'next column' ? caches.columnAfter(sort) : sort);
    },
    pickTime: () => past.pick(),
    theme: nextTheme,
    help: (isOpen) => navigate({ help: isOpen }),
    page: () => list.page,
  });
}
