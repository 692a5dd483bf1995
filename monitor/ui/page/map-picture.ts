/** Draws the map, and lets the user zoom and move it. */

import { needsAttention } from './cachegroups.ts';
import { byId, element, placeInOrder, replaceChanged, setAttribute, setText, svg } from './dom.ts';
import { visible } from './format.ts';
import type { Dot, Hub } from './map-data.ts';
import type { Globe } from './map-globe.ts';
import {
  type Box,
  type Camera,
  dotSize,
  Floor,
  fit,
  isInside,
  onScreen,
  type Point,
  panned,
  type Size,
  wayBetween,
  zoomed,
} from './map-layout.ts';
import { writeState } from './page-state.ts';

/** With more dots in view, only those that need attention get a label. */
const MAX_LABELS = 60;

/** Labels are not measured, because that would force a layout for each. */
const LETTER_WIDTH = 6.6;
const MAX_LETTERS = 24;

interface Scene {
  readonly globe: Globe;
  /** Only those that the globe has a point for, the worst first. */
  readonly dots: readonly Dot[];
  readonly hubs: readonly Hub[];
}

export class MapPicture {
  readonly #frame = byId('map');
  readonly #links = new Map<string, HTMLElement>();
  #scene: Scene | null = null;
  /** Null while the map fits all dots. */
  #camera: Camera | null = null;
  #isDrawDue = false;

  constructor() {
    const frame = this.#frame;
    new ResizeObserver(() => this.#draw()).observe(frame);
    frame.addEventListener(
      'wheel',
      (event) => {
        event.preventDefault();
        const { left, top, width, height } = frame.getBoundingClientRect();
        this.zoom(2 ** (-event.deltaY / 300), {
          x: event.clientX - left - width / 2,
          y: event.clientY - top - height / 2,
        });
      },
      { passive: false },
    );
    let last: Point = { x: 0, y: 0 };
    for (const type of ['pointerdown', 'pointermove'] as const)
      frame.addEventListener(type, ({ buttons, clientX: x, clientY: y, pointerType, isPrimary }) => {
        if (!isPrimary) return;
        // A finger scrolls the page until the user has zoomed.
        const isDragging =
          type === 'pointermove' && buttons === 1 && (pointerType !== 'touch' || this.#camera !== null);
        if (isDragging) this.#look((camera) => panned(camera, { x: x - last.x, y: y - last.y }));
        last = { x, y };
      });
  }

  show(scene: Scene) {
    if (scene.globe.land !== this.#scene?.globe.land) {
      byId('map-land').setAttribute('d', scene.globe.land);
      this.#camera = null;
    }
    this.#scene = scene;
    this.#draw();
  }

  /** @param factor 0 shows all dots again */
  zoom(factor: number, still?: Point) {
    this.#look((camera) => (factor === 0 ? null : zoomed(camera, factor, this.#size, still)));
  }

  /** Moves a cachegroup into the middle, if it is out of view. */
  reveal(name: string) {
    const point = this.#scene?.globe.points.get(name);
    if (point === undefined || this.#camera === null) return;
    const box = { ...onScreen(point, this.#camera, this.#size), width: 40, height: 40 };
    if (!isInside(box, this.#size)) this.#look((camera) => ({ ...camera, ...point }));
  }

  get #size(): Size {
    return { width: this.#frame.clientWidth, height: this.#frame.clientHeight };
  }

  #cameraFor({ globe, dots, hubs }: Scene): Camera {
    const points = [
      ...dots.flatMap(({ name }) => globe.points.get(name) ?? []),
      ...hubs.map(({ point }) => point),
    ];
    return this.#camera ?? fit(points, this.#size);
  }

  #look(change: (camera: Camera) => Camera | null) {
    if (this.#scene === null) return;
    this.#camera = change(this.#cameraFor(this.#scene));
    if (!this.#isDrawDue) requestAnimationFrame(() => this.#draw());
    this.#isDrawDue = true;
  }

  #draw() {
    this.#isDrawDue = false;
    const [scene, frame] = [this.#scene, this.#size];
    if (scene === null || frame.width === 0) return;
    const camera = this.#cameraFor(scene);
    const origin = onScreen({ x: 0, y: 0 }, camera, frame);
    setAttribute(byId('map-land'), 'transform', `translate(${origin.x} ${origin.y}) scale(${camera.zoom})`);
    this.#frame.classList.toggle('zoomed', this.#camera !== null);
    const { size, dots, hubs, labels } = arrange(scene, camera, frame);
    this.#frame.style.setProperty('--dot', `${size}px`);
    this.#drawDots(dots);
    const lines = (isFailover: boolean) =>
      dots
        .filter(({ dot }) => (dot.home !== null) === isFailover)
        .flatMap(({ dot, box }) =>
          hubs
            .filter(({ hub }) => dot.groups.includes(hub.name))
            .flatMap((from) => wayBetween(from.box, box, camera, frame)),
        )
        .map(([from, to]) => `M${at(from)}L${at(to)}`)
        .join('');
    setAttribute(byId('map-polls'), 'd', lines(false));
    setAttribute(byId('map-failovers'), 'd', lines(true));
    replaceChanged(byId('map-labels'), [
      ...labels.map(({ dot, box }) => textAt(box, labelOf(dot), { 'data-level': dot.state.level })),
      ...hubs.map(({ hub, box }) =>
        svg(
          'g',
          { class: 'hub', 'data-lost': String(hub.isLost) },
          svg('rect', {
            x: box.x - box.width / 2,
            y: box.y - box.height / 2,
            width: box.width,
            height: box.height,
            rx: 3,
          }),
          textAt(box, hubLabel(hub)),
        ),
      ),
    ]);
  }

  /** Each cachegroup keeps its link, so that the focus stays on it. */
  #drawDots(dots: readonly { readonly dot: Dot; readonly box: Box }[]) {
    const names = new Set(dots.map(({ dot }) => dot.name));
    for (const name of this.#links.keys()) if (!names.has(name)) this.#links.delete(name);
    const focused = document.activeElement;
    const links = dots.map(({ dot, box }) => {
      const link = this.#links.get(dot.name) ?? linkTo(dot, markOf(dot));
      this.#links.set(dot.name, link);
      setAttribute(link, 'aria-label', dot.text);
      const mark = link.firstElementChild;
      if (mark !== null) updateMark(mark, dot);
      link.style.translate = `${box.x.toFixed(1)}px ${box.y.toFixed(1)}px`;
      return link;
    });
    placeInOrder(byId('map-dots'), links);
    // A link loses the focus when a new state moves it up in the order.
    if (focused !== document.activeElement && focused instanceof HTMLElement)
      focused.focus({ preventScroll: true });
  }
}

/** Returns a link to the caches of a cachegroup. The arrow keys reach it, so that Tab need not pass 1,000 of them. */
export const linkTo = ({ name, text }: Dot, ...children: (Node | string)[]) =>
  element(
    'a',
    {
      href: writeState({ cachegroup: name }),
      tabindex: -1,
      'data-cachegroup': name,
      'aria-label': text,
      draggable: 'false',
    },
    ...children,
  );

export function markOf(dot: Dot) {
  const mark = element('span', { class: 'mark', 'aria-hidden': 'true' });
  updateMark(mark, dot);
  return mark;
}

function updateMark(mark: Element, { state }: Dot) {
  setAttribute(mark, 'data-mark', state.mark);
  setAttribute(mark, 'data-level', state.level);
  setText(mark, state.mark === 'up' ? '' : state.sign);
}

/** Places the dots by name, so that a new state moves none of them. Then come the hubs, and the labels of the worst. */
function arrange({ globe, dots, hubs }: Scene, camera: Camera, frame: Size) {
  const pixelOf = (point: Point = { x: 0, y: 0 }) => onScreen(point, camera, frame);
  const inView = dots.filter(({ name }) =>
    isInside({ ...pixelOf(globe.points.get(name)), width: 0, height: 0 }, frame),
  ).length;
  const size = dotSize(inView, frame);
  const floor = new Floor(frame);
  const placed = dots.map((dot) => ({
    dot,
    box: { ...pixelOf(globe.points.get(dot.name)), width: size + 1, height: size + 1 },
  }));
  for (const one of placed.toSorted((a, b) => (a.dot.name < b.dot.name ? -1 : 1)))
    one.box = floor.takeNear(one.box);
  const placedHubs = hubs.map((hub) => ({
    hub,
    box: floor.takeNear({ ...pixelOf(hub.point), ...sizeOf(hubLabel(hub), 7) }),
  }));
  const labels = placed
    .filter(({ dot, box }) => isInside(box, frame) && (inView <= MAX_LABELS || needsAttention(dot.state)))
    .slice(0, MAX_LABELS)
    .flatMap(({ dot, box: beside }) => {
      const box = floor.takeBeside(beside, sizeOf(labelOf(dot), 1));
      return box === null ? [] : { dot, box };
    });
  return { size, dots: placed, hubs: placedHubs, labels };
}

const shortened = (name: string) => (name.length > MAX_LETTERS ? `…${name.slice(1 - MAX_LETTERS)}` : name);

const labelOf = ({ name }: Dot) => shortened(name);

const hubLabel = ({ name, isLost }: Hub) => (isLost ? '✕ ' : '') + shortened(name);

const sizeOf = (text: string, margin: number): Size => ({
  width: text.length * LETTER_WIDTH + 2 * margin + 2,
  height: 13 + margin,
});

const at = ({ x, y }: Point) => `${x.toFixed(1)},${y.toFixed(1)}`;

const textAt = ({ x, y }: Point, text: string, attributes: Record<string, string> = {}) =>
  svg('text', { x: x.toFixed(1), y: y.toFixed(1), ...attributes }, new Text(visible(text)));
