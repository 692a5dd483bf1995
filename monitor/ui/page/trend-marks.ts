/** Marks for edits, failovers and times without verdicts, on the time axis of the trends. */

import { percentAt, type Span } from './chart.ts';
import { byId, element, placeInOrder, replaceChanged, setAttribute, setText } from './dom.ts';
import { count, dayAndTime, moment, plural } from './format.ts';
import { changeWords, incidentTexts } from './incident-texts.ts';
import { Reader } from './monitor-api.ts';
import { writeState } from './page-state.ts';
import { aroundCause } from './time-filter.ts';
import type { ChangeKind, Incident, IncidentsDocument } from './types.ts';

/** Each sort of mark has its own line and symbol. */
const LANES: readonly { readonly title: string; readonly kinds: readonly ChangeKind[] }[] = [
  { title: 'Edits', kinds: ['applied'] },
  { title: 'Failovers', kinds: ['failover', 'failback'] },
  { title: 'No verdicts', kinds: ['no-verdicts'] },
];

/** Events closer than this share a mark, so that each is large enough for a finger. */
const MARK_PX = 30;

/** With more events, the charts have lines only for the selected mark. */
const MAX_LINES = 20;
const MAX_LISTED = 5;

/** The most that the monitor returns. */
const MAX_EVENTS = 2000;

/**
 * Groups the events that follow a first one within `gapMs`.
 * @param events oldest first
 */
export function clustered<Event extends { readonly timeMs: number }>(
  events: readonly Event[],
  gapMs: number,
) {
  const marks: [Event, ...Event[]][] = [];
  for (const event of events) {
    const last = marks.at(-1);
    if (last !== undefined && event.timeMs - last[0].timeMs < gapMs) last.push(event);
    else marks.push([event]);
  }
  return marks;
}

type Mark = readonly [Incident, ...Incident[]];

function textOf(incident: Incident) {
  const { who, what } = incidentTexts(incident);
  return `${who} · ${what}`;
}

function labelOf(mark: Mark, nowMs: number) {
  const [from, to] = [mark[0], mark.at(-1) ?? mark[0]].map(({ timeMs }) => moment(timeMs, nowMs));
  return mark.length === 1
    ? `${from} UTC: ${textOf(mark[0])}`
    : `${plural(mark.length, 'event')}, ${from} to ${to} UTC`;
}

/** A failback ends a failover, so it is counted separately. */
export function countText(events: readonly Pick<Incident, 'kind'>[]) {
  const failbacks = events.filter(({ kind }) => kind === 'failback').length;
  return `${count(events.length - failbacks)}${failbacks === 0 ? '' : `, failbacks: ${count(failbacks)}`}`;
}

/** One line of marks. It is a single stop for Tab, and the arrow keys move within it. */
class Lane {
  readonly node;
  readonly #title = element('span', { class: 'figure-name' });
  readonly #track;
  readonly #name;
  /** Keyed by the id of the first event. Each mark keeps its button, and with it the focus. */
  #buttons = new Map<string, HTMLElement>();

  constructor(name: string, onSelect: (id: string) => void) {
    this.#name = name;
    this.#track = element('div', { class: 'mark-track', role: 'toolbar', 'aria-label': name });
    this.node = element('div', { class: 'mark-lane' }, this.#title, this.#track);
    this.#track.addEventListener('click', ({ target }) => {
      const id = target instanceof Element ? target.closest('button')?.dataset['id'] : undefined;
      if (id !== undefined) onSelect(id);
    });
    this.#track.addEventListener('keydown', (event) => {
      const buttons = [...this.#buttons.values()];
      const at = buttons.findIndex((button) => button.contains(document.activeElement));
      const next = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: buttons.length - 1 }[event.key];
      if (next === undefined) return;
      event.preventDefault();
      event.stopPropagation();
      buttons[next]?.focus();
      buttons[next]?.click();
    });
  }

  show(marks: readonly Mark[], selected: Mark | undefined, span: Span) {
    const hadFocus = this.#track.contains(document.activeElement);
    const stop = marks.find((mark) => mark === selected) ?? marks.at(-1);
    const before = this.#buttons;
    this.#buttons = new Map();
    for (const mark of marks) {
      const [{ id, kind, timeMs }, label] = [mark[0], labelOf(mark, span.toMs)];
      const button =
        before.get(id) ?? element('button', { type: 'button', class: 'trend-mark', 'data-id': id });
      this.#buttons.set(id, button);
      button.style.left = `${percentAt(timeMs, span).toFixed(2)}%`;
      button.tabIndex = mark === stop ? 0 : -1;
      for (const name of ['aria-label', 'title']) setAttribute(button, name, label);
      setAttribute(button, 'aria-pressed', String(mark === selected));
      const isMixed = mark.some((event) => event.kind !== kind);
      replaceChanged(button, [
        element('span', {}, isMixed ? '⇄' : changeWords[kind].sign),
        element('small', {}, mark.length === 1 ? '' : String(mark.length)),
      ]);
    }
    placeInOrder(this.#track, [...this.#buttons.values()]);
    // Marks join and part as time passes.
    if (hadFocus && stop && !this.#track.contains(document.activeElement))
      this.#buttons.get(stop[0].id)?.focus();
    setText(this.#title, `${this.#name}: ${countText(marks.flat())}`);
    this.node.hidden = marks.length === 0;
  }
}

export class TrendMarks {
  /** Oldest first. */
  #events: readonly Incident[] = [];
  #isComplete = true;
  #selectedId = '';
  #hours = 0;
  readonly #lanes;
  readonly #list = byId('mark-events');
  readonly #node = byId('trend-marks');
  readonly #reader;

  /** @param redraw draws the trends again, which calls `show` */
  constructor(redraw: () => void) {
    const select = (id: string) => {
      this.#selectedId = id;
      redraw();
    };
    this.#lanes = LANES.map(({ title, kinds }) => ({ kinds, lane: new Lane(title, select) }));
    this.#node.prepend(...this.#lanes.map(({ lane }) => lane.node));
    this.#reader = new Reader<IncidentsDocument>({
      route: () => `api/incidents?only=marks&limit=${MAX_EVENTS}&from=${this.#hours * 3_600_000}`,
      everyMs: 15_000,
      show: ({ incidents, count: all }) => {
        [this.#events, this.#isComplete] = [incidents.toReversed(), all === incidents.length];
        redraw();
      },
    });
  }

  /** Stops reading until the next `show`. */
  stop() {
    this.#reader.stop();
  }

  /** Draws the marks of a span. Returns the times at which the charts get a line. */
  show(span: Span) {
    // The query starts at a whole hour, so that it stays the same between requests.
    const hours = Math.floor(span.fromMs / 3_600_000);
    const isOtherRoute = hours !== this.#hours;
    this.#hours = hours;
    this.#reader.follow(true, isOtherRoute);
    const events = this.#events.filter(({ timeMs }) => timeMs >= span.fromMs);
    const gapMs =
      ((span.toMs - span.fromMs) * MARK_PX) / Math.max(1, byId('trends-charts').clientWidth - MARK_PX);
    const lanes = this.#lanes.map(({ kinds, lane }) => ({
      lane,
      marks: clustered(
        events.filter(({ kind }) => kinds.includes(kind)),
        gapMs,
      ),
    }));
    const markOf = (id: string | undefined) =>
      lanes.flatMap(({ marks }) => marks).find((mark) => mark.some((event) => event.id === id));
    const selected = markOf(this.#selectedId) ?? markOf(events.at(-1)?.id);
    for (const { lane, marks } of lanes) lane.show(marks, selected, span);
    this.#node.hidden = selected === undefined;
    if (selected === undefined) return [];
    const isCut = !this.#isComplete && events.length === this.#events.length;
    const cut = isCut
      ? [element('li', { class: 'quiet' }, `Only the last ${count(MAX_EVENTS)} events have a mark.`)]
      : [];
    replaceChanged(this.#list, [...linesOf(selected), ...cut]);
    const lined = events.length <= MAX_LINES ? events : [selected[0], selected.at(-1) ?? selected[0]];
    return lined.map(({ timeMs }) => timeMs);
  }
}

/** Lists the latest events of a mark, each as a link to it and to what followed. */
function linesOf(mark: Mark) {
  const lines = mark
    .slice(-MAX_LISTED)
    .reverse()
    .map((incident) => {
      const { id, kind, timeMs } = incident;
      return element(
        'li',
        {},
        element('time', {}, dayAndTime(timeMs)),
        element('span', { 'aria-hidden': 'true' }, changeWords[kind].sign),
        element(
          'a',
          { href: writeState({ view: 'events', ...aroundCause(timeMs), incident: id }) },
          textOf(incident),
        ),
      );
    });
  if (mark.length <= MAX_LISTED) return lines;
  const [{ from }, { to }] = [aroundCause(mark[0].timeMs), aroundCause(mark.at(-1)?.timeMs ?? 0)];
  const href = writeState({ view: 'events', only: 'causes', period: 'custom', from, to });
  return [...lines, element('li', {}, element('a', { href }, `Show all ${count(mark.length)}`))];
}
