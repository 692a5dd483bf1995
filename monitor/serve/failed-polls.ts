import { plural } from '../../common/message-text.ts';
import { type CacheState, isPolledLocally } from '../health/cache-state.ts';
import { oneLine } from '../history/causes/texts.ts';
import { causeFirst } from '../ui/page/reasons.ts';

const MAX_CAUSES = 2;
const MAX_CAUSE_LENGTH = 45;

/**
 * Summarizes this monitor's latest polls if all have failed, such as `connection refused (3 caches)`. Returns null
 * if one has succeeded, or none has ended yet.
 */
export function failedPolls(caches: readonly CacheState[]): string | null {
  const errors: string[] = [];
  for (const state of caches) {
    const { last } = state.polls.health;
    if (last === null || !isPolledLocally(state)) continue;
    if (last.error === null) return null;
    errors.push(last.error);
  }
  const causes = [...Map.groupBy(errors, causeFirst)].sort(([, a], [, b]) => b.length - a.length);
  const texts = causes
    .slice(0, MAX_CAUSES)
    .map(([cause, { length }]) => `${oneLine(cause, MAX_CAUSE_LENGTH)} (${plural(length, 'cache')})`);
  if (causes.length > MAX_CAUSES) texts.push('others');
  return texts.join(', ') || null;
}
