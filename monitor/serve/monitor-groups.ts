import type { GroupName } from '../../common/ids.ts';
import type { GroupsView } from '../groups/groups-view.ts';
import type { CacheState } from '../health/cache-state.ts';
import { rfc3339 } from './http/json-text.ts';
import { objectParts } from './http/text-pieces.ts';

/** `/api/monitor-groups`: which group polls what, and who reported each verdict. docs/distributed.md. */
export function* monitorGroupParts(
  view: GroupsView,
  caches: readonly CacheState[],
  groupOf: (cache: CacheState) => GroupName | null,
  self: string,
  nowMs: number,
): Generator<string> {
  const { refused, ...rest } = view;
  const head = JSON.stringify({
    ...rest,
    refused:
      refused === null
        ? null
        : { source: refused.source, reason: refused.reason, time: rfc3339(refused.timeMs) },
  });
  yield `${head.slice(0, -1)},"caches":`;
  yield* objectParts(caches, (cache) => [cache.subject.name, cacheEntry(cache, groupOf(cache), self, nowMs)]);
  yield '}';
}

export const monitorGroups = (...args: Parameters<typeof monitorGroupParts>): string =>
  [...monitorGroupParts(...args)].join('');

function cacheEntry(state: CacheState, group: GroupName | null, self: string, nowMs: number) {
  const { subject, source, isDirect, lastPollMs } = state;
  const cachegroup = subject.server.cachegroup;
  // For verdicts of other monitors, the age counts from their arrival: their clocks may differ from ours.
  const sinceMs = source?.kind === 'received' ? source.receivedMs : lastPollMs;
  return {
    cachegroup,
    group,
    from: source?.kind === 'received' ? source.from : source?.kind === 'poll' ? self : null,
    direct: isDirect,
    ageMs: sinceMs === null ? null : Math.max(0, Math.round(nowMs - sinceMs)),
  };
}
