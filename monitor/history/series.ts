interface Timed {
  readonly timeMs: number;
}

/** The time that a series covers, and the interval between its points. */
export interface Scale {
  readonly spanMs: number;
  readonly stepMs: number;
}

/** Returns the points within the span. Points lie in the future if a clock is wrong, or was set back. */
export const recent = <Point extends Timed>(
  points: readonly Point[],
  { spanMs, stepMs }: Scale,
  nowMs: number,
): readonly Point[] =>
  points
    .filter(({ timeMs }) => timeMs <= nowMs && timeMs > nowMs - spanMs)
    .slice(-Math.ceil(spanMs / stepMs));

export const withNewest = <Point extends Timed>(
  points: readonly Point[],
  newest: Point,
  scale: Scale,
): readonly Point[] =>
  recent([...points.filter(({ timeMs }) => timeMs < newest.timeMs), newest], scale, newest.timeMs);

/** Fills the gaps of a series with the points of another monitor. */
export function filled<Point extends Timed>(
  own: readonly Point[],
  other: readonly Point[],
  scale: Scale,
  nowMs: number,
): readonly Point[] {
  const sorted = [...own, ...other].sort((a, b) => a.timeMs - b.timeMs);
  const isOwn = new Set(own);
  const crowds = (point: Point, neighbour: Point | undefined): boolean =>
    neighbour !== undefined &&
    isOwn.has(neighbour) &&
    Math.abs(neighbour.timeMs - point.timeMs) <= scale.stepMs / 2;
  const points = sorted.filter(
    (point, at) => isOwn.has(point) || !(crowds(point, sorted[at - 1]) || crowds(point, sorted[at + 1])),
  );
  return recent(points, scale, nowMs);
}

/** Returns one point for each step of the clock, combining those that share a step. */
export function perStep<Point extends Timed>(
  points: readonly Point[],
  scale: Scale,
  nowMs: number,
  combine: (earlier: Point, later: Point) => Point,
): readonly Point[] {
  const steps = new Map<number, Point>();
  for (const point of points.filter(({ timeMs }) => timeMs <= nowMs).sort((a, b) => a.timeMs - b.timeMs)) {
    const step = Math.floor(point.timeMs / scale.stepMs);
    const earlier = steps.get(step);
    steps.set(step, earlier === undefined ? point : combine(earlier, point));
  }
  return recent([...steps.values()], scale, nowMs);
}
