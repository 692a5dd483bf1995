import { boundMs } from '../cdn-ground.ts';
import type { Allowed, Fault } from './fault.ts';
import type { Sight } from './router-view.ts';

/** Each of the two peer hops may wait `http_timeout_ms` for a dead monitor. */
const goneMs = 2 * 2000;

/** The result of one fault. */
export interface Row {
  readonly fault: Fault;
  readonly allowed: Allowed;
  readonly sight: Sight;
  /** The time from the start of the fault until everything settled. */
  readonly tookMs: number;
}

/** Lists the limits that a fault exceeded. */
export function problemsOf(row: Row): readonly string[] {
  const { sight, fault } = row;
  const { share, withinMs } = row.allowed;
  const detectionMs = boundMs + (fault.takesMonitors === true ? goneMs : 0) + sight.stalledMs;
  const lateMs = withinMs + sight.stalledMs;
  const late = sight.refusals.filter(({ afterMs }) => afterMs > lateMs);
  const early = sight.refusals.length - late.length;
  // Kubernetes distributes requests at random: the limit is the share plus four standard deviations.
  const asked = (lateMs / 1000) * 10;
  const most = share === 0 ? 0 : asked * share + 4 * Math.sqrt(asked * share * (1 - share));
  const told = (refusals: Sight['refusals']): string =>
    refusals
      .slice(0, 5)
      .map(({ afterMs, what }) => `${what} after ${seconds(afterMs)}`)
      .join('; ');
  const fewest = row.tookMs / 1000;
  return [
    ...(sight.samples < fewest ? [`only ${sight.samples} questions in ${seconds(row.tookMs)}`] : []),
    ...(early > most ? [`${early} without 200, at most ${most.toFixed(0)}: ${told(sight.refusals)}`] : []),
    ...(late.length > 0 ? [`${late.length} without 200 later than allowed: ${told(late)}`] : []),
    ...(sight.wrongs > 0
      ? [`${sight.wrongs} times a healthy cache was unavailable: ${sight.wrongWhere.join(', ')}`]
      : []),
    ...(sight.slowestMs > detectionMs
      ? [`${sight.slowestWhere} had failed for ${seconds(sight.slowestMs)} and was told as available`]
      : []),
  ];
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
