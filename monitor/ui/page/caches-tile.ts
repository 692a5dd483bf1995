/** The first tile: how many caches are available. */

import { count } from './format.ts';
import { cacheCountsIn } from './overview.ts';
import { hasNoResults } from './status.ts';
import type { Overview } from './types.ts';

export const NO_CONFIGURATION = 'no configuration';
export const NO_VERDICTS = 'no verdicts';

/** Returns true if routers get current verdicts from this monitor. */
export const hasVerdicts = (overview: Overview) => overview.refusal === null && !hasNoResults(overview);

interface CachesTile {
  readonly level: 'good' | 'warn' | 'bad';
  readonly available: string;
  readonly all: string;
  readonly headline: string;
  readonly rest: string;
  /** The parts of its bar. `waiting` includes the unconfirmed caches. */
  readonly shares: Readonly<Record<'available' | 'down' | 'waiting' | 'out', number>>;
}

export function cachesTile(overview: Overview): CachesTile {
  const { protection, snapshot } = overview;
  const { all, up, unconfirmed, down, waiting, out } = cacheCountsIn(overview);
  const shares = { available: up, down, waiting: waiting + unconfirmed, out };
  // Zeros would look like a healthy CDN, and so would last states in a total outage.
  if (snapshot === null)
    return {
      level: 'bad',
      available: count(null),
      all: count(null),
      headline: NO_CONFIGURATION,
      rest: '',
      shares,
    };
  if (!hasVerdicts(overview)) {
    const isAboutToOpen = overview.refusal?.code === 'not-ready' && overview.failedPolls == null;
    const parts = Object.entries({ unconfirmed: up + unconfirmed, down, waiting });
    return {
      level: isAboutToOpen && down === 0 ? 'warn' : 'bad',
      available: '?',
      all: count(all),
      headline: NO_VERDICTS,
      rest: parts.flatMap(([word, some]) => (some > 0 ? `· ${count(some)} ${word}` : [])).join(' '),
      shares: { available: 0, down, waiting: all - out - down, out },
    };
  }
  const rest = [
    unconfirmed > 0 && `${count(unconfirmed)} unconfirmed`,
    protection.kept > 0 && `${count(protection.kept)} kept`,
    waiting > 0 && `${count(waiting)} waiting`,
    out > 0 && `${count(out)} out of service`,
  ].filter(Boolean);
  const held = protection.held > 0 ? `(${count(protection.held)} held)` : '';
  const hasWarning = waiting + unconfirmed + protection.kept + protection.outliers > 0 || up === 0;
  const none = all === 0 ? 'no caches' : waiting + unconfirmed > 0 ? 'none known down' : 'none down';
  return {
    level: down > 0 ? 'bad' : hasWarning ? 'warn' : 'good',
    available: count(up),
    all: count(all),
    headline: down === 0 ? none : `${count(down)} down`,
    rest: [held, ...rest].join(' · ').trim(),
    shares,
  };
}
