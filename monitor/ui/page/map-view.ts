/** The Map view: what needs attention, the map, and the cachegroups that have no coordinates. */

import { cachegroupsOf, needsAttention } from './cachegroups.ts';
import { byId, element, replaceChanged, setText } from './dom.ts';
import { count, plural } from './format.ts';
import { pollingsOf } from './groups.ts';
import { type Dot, dotsOf, groupNews, hubsOf, pollingText } from './map-data.ts';
import { type Globe, loadProjector, type Projector } from './map-globe.ts';
import { linkTo, MapPicture, markOf } from './map-picture.ts';
import { Reader } from './monitor-api.ts';
import { writeState } from './page-state.ts';
import type { Cache, MonitorGroups, Place, Places } from './types.ts';

/** More dots would not fit on a screen. The worst ones are drawn. */
const MAX_DOTS = 2000;
const MAX_LISTED = 12;

const HINT = '↓ and ↑ step through the cachegroups, the worst first';

interface MapViewOptions {
  /** Returns null until the monitor has responded. */
  readonly caches: () => readonly Cache[] | null;
  readonly groups: () => MonitorGroups | null;
}

export class MapView {
  readonly #options;
  readonly #picture = new MapPicture();
  readonly #reader = new Reader<Places>({
    route: 'api/places',
    everyMs: 10_000,
    show: ({ places }) => this.#project(places),
  });
  #isOpen = false;
  #projector: Promise<Projector | null> | null = null;
  /** Null until the coordinates are known. */
  #globe: Globe | null = null;
  #hasFailed = false;
  #dots: readonly Dot[] = [];
  /** The cachegroup that has the focus, or is under the pointer. */
  #pointed = '';

  constructor(options: MapViewOptions) {
    this.#options = options;
    for (const button of document.querySelectorAll<HTMLButtonElement>('#map-zoom button'))
      button.addEventListener('click', () => this.zoom(Number(button.value)));
    for (const type of ['pointerover', 'focusin'])
      byId('view-map').addEventListener(type, ({ target }) => {
        this.#pointed = cachegroupAt(target) || cachegroupAt(document.activeElement);
        this.#drawCaption();
      });
  }

  follow(isOpen: boolean) {
    this.#isOpen = isOpen;
    this.#reader.follow(isOpen);
    this.draw();
  }

  /** @param factor 0 shows all cachegroups again */
  zoom(factor: number) {
    if (!this.#isOpen) return;
    this.#picture.zoom(factor);
    this.#picture.reveal(cachegroupAt(document.activeElement));
  }

  /** Moves the focus by some cachegroups, in the order of their states. */
  move(steps: number) {
    const current = this.#dots.findIndex(({ name }) => name === cachegroupAt(document.activeElement));
    const { name } = this.#dots[Math.max(0, Math.min(this.#dots.length - 1, current + steps))] ?? {};
    if (name === undefined) return;
    this.#picture.reveal(name);
    const links = byId('view-map').querySelectorAll<HTMLElement>('[data-cachegroup]');
    [...links].find((link) => cachegroupAt(link) === name)?.focus();
  }

  /** Does nothing while the view is not open. */
  draw() {
    const [caches, globe] = [this.#isOpen ? this.#options.caches() : null, this.#globe];
    if (caches === null || globe === null) return;
    const groups = this.#options.groups();
    const all = dotsOf(
      cachegroupsOf(caches, () => ''),
      pollingsOf(groups),
    );
    this.#dots = all.slice(0, MAX_DOTS);
    const placed = this.#dots.filter(({ name }) => globe.points.has(name));
    const unplaced = this.#dots.filter(({ name }) => !globe.points.has(name));
    setText(
      byId('map-count'),
      all.length > MAX_DOTS
        ? `the worst ${count(MAX_DOTS)} of ${count(all.length)}`
        : plural(all.length, 'cachegroup'),
    );
    replaceChanged(byId('map-news'), newsOf(all, groups));
    byId('map').hidden = placed.length === 0;
    byId('map-zoom').hidden = placed.length === 0;
    byId('map-unplaced').hidden = unplaced.length === 0;
    replaceChanged(byId('map-unplaced'), this.#listOf(unplaced));
    if (placed.length > 0)
      this.#picture.show({ globe, dots: placed, hubs: hubsOf(groups, all, globe.points) });
    this.#drawCaption();
  }

  async #project(places: readonly Place[]) {
    // A failure is shown above the list that replaces the map, and the next response tries again.
    if (places.length > 0) this.#projector ??= loadProjector().catch(() => null);
    const projector = await this.#projector;
    this.#hasFailed = places.length > 0 && projector === null;
    if (this.#hasFailed) {
      this.#projector = null;
      this.#reader.forget();
    }
    this.#globe = projector?.(places) ?? { land: '', points: new Map() };
    this.draw();
  }

  #drawCaption() {
    setText(byId('map-caption'), this.#dots.find(({ name }) => name === this.#pointed)?.text ?? HINT);
  }

  /** Lists the cachegroups that are not on the map, by the group that polls them. */
  #listOf(dots: readonly Dot[]) {
    const reason = this.#hasFailed
      ? 'The map did not load from this monitor.'
      : 'These cachegroups have no coordinates. Give them a latitude and a longitude to see them on the map.';
    return [
      element('p', { class: 'quiet' }, reason),
      ...[...Map.groupBy(dots, pollingText)].map(([text, some]) =>
        element(
          'p',
          { class: 'marks' },
          ...(text === '' ? [] : [element('b', {}, text)]),
          ...some.map((dot) => linkTo(dot, markOf(dot), dot.name)),
        ),
      ),
    ];
  }
}

const cachegroupAt = (target: EventTarget | null) =>
  (target instanceof Element && target.closest('[data-cachegroup]')?.getAttribute('data-cachegroup')) || '';

/** Says in words what the map shows to be wrong. */
function newsOf(dots: readonly Dot[], groups: MonitorGroups | null) {
  const troubled = dots.filter(({ state }) => needsAttention(state));
  const sentences = groupNews(groups, dots);
  const links = troubled
    .slice(0, MAX_LISTED)
    .map((dot) =>
      element(
        'a',
        { href: writeState({ cachegroup: dot.name }) },
        markOf(dot),
        element('b', {}, dot.name),
        ` ${dot.state.word}`,
      ),
    );
  if (troubled.length > MAX_LISTED)
    links.push(
      element(
        'a',
        { href: writeState({ view: 'cachegroups' }) },
        `and ${count(troubled.length - MAX_LISTED)} more`,
      ),
    );
  const calm = dots.length === 0 ? 'This monitor has no caches.' : 'No cachegroup needs attention.';
  return [
    element('p', { class: 'marks' }, ...(links.length === 0 ? [calm] : links)),
    ...(sentences.length === 0 ? [] : [element('p', { class: 'moves' }, sentences.join(' '))]),
  ];
}
