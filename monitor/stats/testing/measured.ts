import { computeVitals, type Vitals } from '../../health/vitals.ts';
import type { StatPoll } from '../statistics.ts';

const monitored = [{ name: 'eth0' }, { name: 'bond0' }];

/** Adds vitals to the stat polls of one cache, with rates over the last two good ones, as health does. */
export function measuring(): (poll: Omit<StatPoll, 'vitals'>) => StatPoll {
  let last: Vitals | null = null;
  let missedPolls = 0;
  return (poll) => {
    const { outcome, endMs: timeMs, polledMs: monotonicMs, durationMs } = poll;
    if (outcome.kind === 'error') {
      missedPolls++;
      return { ...poll, vitals: null };
    }
    last = computeVitals(outcome.sample, { timeMs, monotonicMs, durationMs, missedPolls }, monitored, last, {
      polls: 1,
      error: 1,
    });
    missedPolls = 0;
    return { ...poll, vitals: last };
  };
}
