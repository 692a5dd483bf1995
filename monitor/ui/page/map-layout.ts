/** The geometry of the map: which part of the world it shows, and where dots and labels go so that none hides another. */

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Size {
  readonly width: number;
  readonly height: number;
}

/** A rectangle around its centre. */
export interface Box extends Point, Size {}

/** The point of the world in the middle of the frame, and the pixels per unit of the world. */
export interface Camera extends Point {
  readonly zoom: number;
}

/** The width and height of the projected world. */
export const WORLD_SIZE = 1000;

/** Even the map of one city spans 25 degrees, so that it has a coast to recognize. */
const MIN_SPAN = (WORLD_SIZE * 25) / 360;

/** The coastlines have no more detail than this. */
const MAX_ZOOM = 100;

const PACIFIC = 150;

/** Returns the longitude in the middle of the map: Greenwich, unless the CDN lies around the Pacific. */
export function centreOf(longitudes: readonly number[]): number {
  const spanAround = (centre: number) => spanOf(longitudes.map((one) => (one - centre + 540) % 360)).length;
  return spanAround(PACIFIC) + 90 < spanAround(0) ? PACIFIC : 0;
}

function spanOf(values: readonly number[]) {
  const [low, high] = [Math.min(...values), Math.max(...values)];
  return { middle: (low + high) / 2, length: high - low };
}

/** Returns the camera that shows all points, with a margin for their labels. */
export function fit(points: readonly Point[], { width, height }: Size): Camera {
  const [across, down] = [spanOf(points.map(({ x }) => x)), spanOf(points.map(({ y }) => y))];
  const zoom = Math.min((0.84 * width) / Math.max(across.length, MIN_SPAN), (0.8 * height) / down.length);
  return { x: across.middle, y: down.middle, zoom };
}

export const onScreen = ({ x, y }: Point, camera: Camera, { width, height }: Size): Point => ({
  x: (x - camera.x) * camera.zoom + width / 2,
  y: (y - camera.y) * camera.zoom + height / 2,
});

/**
 * Returns the shorter way between two pixels as straight lines. If it crosses the edge of the world, it leaves the map
 * on one side and returns on the other.
 */
export function wayBetween(a: Point, b: Point, camera: Camera, frame: Size): (readonly [Point, Point])[] {
  const [west, east] = a.x < b.x ? [a, b] : [b, a];
  const width = WORLD_SIZE * camera.zoom;
  if (east.x - west.x <= width / 2) return [[a, b]];
  const edge = onScreen({ x: -WORLD_SIZE / 2, y: 0 }, camera, frame).x;
  const share = Math.max(0, Math.min(1, (west.x - edge) / Math.max(1, west.x + width - east.x)));
  const y = west.y + share * (east.y - west.y);
  return [
    [west, { x: edge, y }],
    [east, { x: edge + width, y }],
  ];
}

const inWorld = (value: number) => Math.max(-WORLD_SIZE / 2, Math.min(WORLD_SIZE / 2, value));

/** Moves the picture by some pixels. */
export const panned = ({ x, y, zoom }: Camera, by: Point): Camera => ({
  x: inWorld(x - by.x / zoom),
  y: inWorld(y - by.y / zoom),
  zoom,
});

/** @param still the pixel that stays in place, relative to the middle of the frame */
export function zoomed(
  camera: Camera,
  factor: number,
  { width }: Size,
  still: Point = { x: 0, y: 0 },
): Camera {
  const zoom = Math.min(MAX_ZOOM, Math.max(Math.min(camera.zoom, width / WORLD_SIZE), camera.zoom * factor));
  const shift = 1 - zoom / camera.zoom;
  return panned({ ...camera, zoom }, { x: still.x * shift, y: still.y * shift });
}

export const isInside = (box: Box, { width, height }: Size) =>
  2 * box.x >= box.width &&
  2 * box.y >= box.height &&
  box.x + box.width / 2 <= width &&
  box.y + box.height / 2 <= height;

/** Returns the width of a dot in pixels. Together, the dots cover a small part of the frame. */
export const dotSize = (dots: number, { width, height }: Size) =>
  Math.round(Math.max(6, Math.min(18, Math.sqrt((0.07 * width * height) / dots))));

const CELL = 32;
const GOLDEN_ANGLE = Math.PI * (3 - Math.sqrt(5));

/** The parts of a frame that are taken. */
export class Floor {
  readonly #frame: Size;
  readonly #cells = new Map<string, Box[]>();
  /** How far the search around each place has gone, so that 1,000 dots in one city do not each start again. */
  readonly #steps = new Map<string, number>();

  constructor(frame: Size) {
    this.#frame = frame;
  }

  /** Takes the box if it is free and inside the frame. */
  take(box: Box): boolean {
    const keys = cellsOf(box);
    const isFree = !keys.some((key) => this.#cells.get(key)?.some((other) => overlaps(box, other)));
    if (!isFree || !isInside(box, this.#frame)) return false;
    for (const key of keys) this.#cells.set(key, [...(this.#cells.get(key) ?? []), box]);
    return true;
  }

  /** Takes the free place that is nearest to the box. The box stays if it is outside the frame, or all is taken. */
  takeNear(box: Box): Box {
    if (!isInside({ ...box, width: 0, height: 0 }, this.#frame) || this.take(box)) return box;
    const key = [box.x / box.height, box.y / box.height, box.width].map(Math.round).join();
    const limit = Math.hypot(this.#frame.width, this.#frame.height);
    for (let step = this.#steps.get(key) ?? 1, radius = 0; radius < limit; step++) {
      this.#steps.set(key, step);
      radius = 0.2 * box.height * Math.sqrt(step);
      const angle = step * GOLDEN_ANGLE;
      const moved = { ...box, x: box.x + radius * Math.cos(angle), y: box.y + radius * Math.sin(angle) };
      if (this.take(moved)) return moved;
    }
    return box;
  }

  /** Takes a place for a label on any side of a dot. Returns null if there is none. */
  takeBeside(dot: Box, label: Size): Box | null {
    const [across, down] = [(dot.width + label.width) / 2 + 1, (dot.height + label.height) / 2 + 1];
    const sides = [{ x: dot.x + across }, { x: dot.x - across }, { y: dot.y + down }, { y: dot.y - down }];
    return sides.map((side) => ({ ...dot, ...label, ...side })).find((box) => this.take(box)) ?? null;
  }
}

const overlaps = (a: Box, b: Box) =>
  2 * Math.abs(a.x - b.x) < a.width + b.width && 2 * Math.abs(a.y - b.y) < a.height + b.height;

function cellsOf({ x, y, width, height }: Box): string[] {
  const keys: string[] = [];
  for (let column = Math.floor((x - width / 2) / CELL); column * CELL <= x + width / 2; column++)
    for (let row = Math.floor((y - height / 2) / CELL); row * CELL <= y + height / 2; row++)
      keys.push(`${column},${row}`);
  return keys;
}
