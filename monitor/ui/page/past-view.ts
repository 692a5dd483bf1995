/** The time picker, and the banner, tiles and notes that replace the live ones at a past moment. */

import { byId, element, replaceChanged, setAttribute, setText } from './dom.ts';
import { dateAndTime, duration } from './format.ts';
import { monitorNow, Reader } from './monitor-api.ts';
import { initialState, readState, writeState } from './page-state.ts';
import { hasNoHistory, type PastTile, pastNotices, pastTiles, showsMoment, viewNote } from './past.ts';
import { momentText, parseMoment } from './time-filter.ts';
import type { Moment, PageState } from './types.ts';

const MINUTE_MS = 60_000;

/** The past does not change, so only a failed request needs a repeat. */
const REREAD_MS = 24 * 60 * MINUTE_MS;

interface PastViewOptions {
  readonly navigate: (change: Partial<PageState>) => void;
  /** Called when another time is chosen. What the page shows is then wrong until new data arrives. */
  readonly onLeave: () => void;
  readonly onMoment: (moment: Moment) => void;
}

export class PastView {
  /** Null in the present. */
  atMs: number | null = null;
  /** Null in the present, and until the monitor has responded. */
  moment: Moment | null = null;
  #state = initialState;
  readonly #field = byId('moment') as HTMLInputElement;
  /** The links of index.html, each with its target. */
  readonly #links = [...document.querySelectorAll<HTMLAnchorElement>('a[href^="#"]')].map(
    (link) => [link, readState(link.hash)] as const,
  );
  readonly #reader;
  readonly #options;

  constructor(options: PastViewOptions) {
    this.#options = options;
    this.#reader = new Reader<Moment>({
      route: () => `api/moment?at=${this.atMs}`,
      everyMs: REREAD_MS,
      show: (moment) => {
        this.moment = moment;
        this.draw();
        options.onMoment(moment);
      },
    });
    byId('past-open').addEventListener('click', () => this.pick());
    byId('past-close').addEventListener('click', () => {
      options.navigate({ at: '' });
      byId('past-open').focus();
    });
    // The field has no valid time while a year is being typed.
    this.#field.addEventListener('input', () => this.#goTo(parseMoment(this.#field.value)));
    for (const button of document.querySelectorAll<HTMLButtonElement>('#past-steps button'))
      button.addEventListener('click', () => this.#goTo((this.atMs ?? 0) + Number(button.value) * MINUTE_MS));
  }

  /** Moves the focus to the time picker. From the present, it goes to the start of the minute. */
  pick() {
    if (this.atMs === null) this.#goTo(Math.floor(monitorNow() / MINUTE_MS) * MINUTE_MS);
    this.#field.focus();
  }

  follow(state: PageState) {
    const atMs = parseMoment(state.at);
    this.#state = state;
    if (atMs !== this.atMs) {
      [this.atMs, this.moment] = [atMs, null];
      if (parseMoment(this.#field.value) !== atMs) this.#field.value = state.at;
      for (const [link, target] of this.#links) link.hash = writeState({ ...target, at: state.at });
      this.#reader.follow(atMs !== null, true);
      this.#options.onLeave();
    }
    this.draw();
  }

  draw() {
    const { atMs, moment } = this;
    const { classList } = document.body;
    const note = atMs === null ? '' : viewNote(this.#state, moment, classList.contains('distributed'));
    classList.toggle('past', atMs !== null);
    // A view would show the previous time until the monitor responds.
    const { view } = this.#state;
    classList.toggle(
      'no-history',
      atMs !== null && (hasNoHistory(view) || (moment === null && showsMoment(view))),
    );
    for (const id of ['past-banner', 'past-notices', 'past-tiles']) byId(id).hidden = atMs === null;
    byId('past-note').hidden = note === '';
    setText(byId('past-note'), note);
    setText(byId('waiting-name'), atMs === null ? 'Waiting' : 'Unknown');
    if (atMs === null) return;
    const ageMs = monitorNow() - atMs;
    setText(byId('past-time'), dateAndTime(atMs));
    setText(byId('past-age'), ageMs < 0 ? 'in the future' : `${duration(Math.max(1000, ageMs))} ago`);
    setAttribute(this.#field, 'max', momentText(Math.max(atMs, monitorNow())));
    if (moment === null) {
      byId('past-notices').replaceChildren();
      // The tiles keep their places, so that the page does not jump at each step.
      for (const text of document.querySelectorAll('#past-tiles :is(b, .tile-text)')) setText(text, '…');
      for (const tile of byId('past-tiles').children) setAttribute(tile, 'data-level', 'unknown');
      return;
    }
    replaceChanged(
      byId('past-notices'),
      pastNotices(moment).map(({ isBad, text }) =>
        element('p', { class: isBad ? 'notice bad' : 'notice' }, text),
      ),
    );
    const used = pastTiles(moment).filter(
      ({ id, level }) => level === 'bad' || id === 'routers' || !byId(`tile-${id}`).hidden,
    );
    replaceChanged(byId('past-tiles'), used.map(tileOf));
  }

  #goTo(atMs: number | null) {
    if (atMs !== null && atMs >= 0) this.#options.navigate({ at: momentText(atMs) });
  }
}

const tileOf = ({ id, name, figure, total = '', text, level, link }: PastTile) =>
  element(
    'a',
    { class: 'tile', id: `past-${id}`, href: writeState(link), 'data-level': level },
    element('span', { class: 'tile-name' }, name),
    element('span', { class: 'tile-figure' }, element('b', {}, figure), total),
    element('span', { class: 'tile-text' }, element('strong', {}, text)),
  );
