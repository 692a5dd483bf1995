/** Adds the protections that need no parameter. */
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { whyErrorsAreUncounted } from './error-window.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { NO_PROTECTION, type Protection, validValue } from './protection.ts';

const CDN_MIN_PERCENT = 50;
const MAX_ERROR_PERCENT = 50;

/** Returns the caches with a default for each unset parameter. A cache that gets none stays the same object. */
export function withDefaultProtections(
  caches: readonly MonitoredCache[],
  config: MonitoringConfig,
  statPolling: boolean,
): readonly MonitoredCache[] {
  const known = new Map<string, Protection | null>();
  return caches.map((cache) => {
    const protection = known.getOrInsertComputed(`${cache.type} ${cache.server.profile}`, () =>
      withDefaults(cache, config, statPolling),
    );
    return protection === null ? cache : { ...cache, protection };
  });
}

function withDefaults(
  { type, server, protection = NO_PROTECTION }: MonitoredCache,
  { profiles, parameters }: MonitoringConfig,
  statPolling: boolean,
): Protection | null {
  const profile = profiles.get(server.profile);
  if (profile === undefined) return null;
  const [minimum, errors] = ['health.min.available.percent', 'health.errors.max.percent'] as const;
  const getsMinimum =
    type === 'EDGE' &&
    validValue(minimum, parameters.get(minimum)) === null &&
    validValue(minimum, profile.protection?.[minimum]) !== 0;
  const getsErrorLimit =
    validValue(errors, profile.protection?.[errors]) === null &&
    whyErrorsAreUncounted(profile.pollingFormat, statPolling) === null;
  if (!getsMinimum && !getsErrorLimit) return null;
  return {
    ...protection,
    ...(getsMinimum && { cdnMinPercent: CDN_MIN_PERCENT }),
    ...(getsErrorLimit && { maxErrorPercent: MAX_ERROR_PERCENT }),
  };
}
