import { plural } from '../../common/message-text.ts';
import { isPolledLocally } from '../health/cache-state.ts';
import { shortError } from '../health/parse-status-text.ts';
import { oneLine } from '../history/causes/texts.ts';
import type { CacheView } from '../peers/cache-view.ts';

const MAX_CAUSES = 2;
const MAX_CAUSE_LENGTH = 45;

/**
 * Summarizes this monitor's latest polls if all have failed, such as `connection refused (3 caches)`. Returns null
 * if one has succeeded, or none has ended yet.
 */
export function failedPolls(caches: readonly CacheView[]): string | null {
  const errors: string[] = [];
  for (const state of caches) {
    const { last } = state.polls.health;
    if (last === null || !isPolledLocally(state)) continue;
    if (last.error === null) return null;
    errors.push(last.error);
  }
  const causes = [...Map.groupBy(errors, shortError)].sort(([, a], [, b]) => b.length - a.length);
  const texts = causes
    .slice(0, MAX_CAUSES)
    .map(([cause, { length }]) => `${oneLine(cause, MAX_CAUSE_LENGTH)} (${plural(length, 'cache')})`);
  if (causes.length > MAX_CAUSES) texts.push('others');
  return texts.join(', ') || null;
}

/** Adds the member `shortError` if there is an error. */
export const withShortError = <T extends { readonly error: string | null }>(failed: T): T =>
  failed.error === null ? failed : { ...failed, shortError: shortError(failed.error) };
