/**
 * A series keeps a fixed number of points, in the order in which they were recorded. The clock decides only which
 * of them are shown, so a wrong clock removes none.
 */
interface Timed {
  readonly timeMs: number;
}

/** The time that a series covers, and the interval between its points. */
export interface Scale {
  readonly spanMs: number;
  readonly stepMs: number;
}

const byTime = (a: Timed, b: Timed): number => a.timeMs - b.timeMs;

const limited = <Point>(points: readonly Point[], { spanMs, stepMs }: Scale): readonly Point[] =>
  points.slice(-Math.ceil(spanMs / stepMs));

/** Returns the points to show, oldest first. */
export const recent = <Point extends Timed>(
  points: readonly Point[],
  { spanMs }: Pick<Scale, 'spanMs'>,
  nowMs: number,
): readonly Point[] => points.filter(({ timeMs }) => timeMs <= nowMs && timeMs > nowMs - spanMs).sort(byTime);

export const withNewest = <Point>(points: readonly Point[], newest: Point, scale: Scale): readonly Point[] =>
  limited([...points, newest], scale);

/** Merges two series by time. Each keeps its own order. */
export function merged<Point extends Timed>(
  own: readonly Point[],
  other: readonly Point[],
): readonly Point[] {
  const result: Point[] = [];
  let at = 0;
  for (const point of other) {
    for (let next = own[at]; next !== undefined && next.timeMs <= point.timeMs; next = own[++at])
      result.push(next);
    result.push(point);
  }
  return [...result, ...own.slice(at)];
}

/** Fills the gaps of a series with the points of another monitor. */
export function filled<Point extends Timed>(
  own: readonly Point[],
  other: readonly Point[],
  scale: Scale,
): readonly Point[] {
  const sorted = [...own, ...other].sort(byTime);
  const isOwn = new Set(own);
  const crowds = (point: Point, neighbour: Point | undefined): boolean =>
    neighbour !== undefined &&
    isOwn.has(neighbour) &&
    Math.abs(neighbour.timeMs - point.timeMs) <= scale.stepMs / 2;
  const crowded = new Set(
    sorted.filter((point, at) => crowds(point, sorted[at - 1]) || crowds(point, sorted[at + 1])),
  );
  const taken = other.filter((point) => !crowded.has(point));
  return limited(merged(own, taken), scale);
}

/** Returns one point for each step of the clock, combining those that share a step. */
export function perStep<Point extends Timed>(
  points: readonly Point[],
  scale: Scale,
  combine: (earlier: Point, later: Point) => Point,
): readonly Point[] {
  const steps = new Map<number, Point>();
  for (const point of points) {
    const step = Math.floor(point.timeMs / scale.stepMs);
    const earlier = steps.get(step);
    steps.set(step, earlier === undefined ? point : combine(earlier, point));
  }
  return limited([...steps.values()], scale);
}
