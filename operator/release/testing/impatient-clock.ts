import type { Clock } from '../../../common/time.ts';

/** A clock that jumps ahead whenever something sleeps on it. */
export function impatient(): Clock {
  let nowMs = 0;
  return {
    now: () => nowMs,
    async sleep(ms) {
      nowMs += ms;
    },
  };
}
