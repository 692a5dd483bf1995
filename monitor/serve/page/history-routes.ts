import type { Work } from '../../../common/work.ts';
import type { ChangeLog } from '../../history/change-log.ts';
import { type ChangeFilter, findChanges, incidentsOf } from '../../history/incidents.ts';
import { CDN_STEP_MS, type Trends } from '../../history/trends.ts';
import type { Query } from '../http/query.ts';
import { json, type Reply } from '../http/reply.ts';
import { arrayParts, gathered } from '../http/text-pieces.ts';
import { refusal } from './refusal.ts';

const USUAL_INCIDENTS = 100;
const MOST_INCIDENTS = 2000;
const MOST_WORDS = 20;

const onlyValues: readonly ChangeFilter['only'][] = ['', 'down', 'disputes', 'all'];

/** `/api/incidents`: the latest incidents that pass the filter of the query, newest first. */
export const incidentsReply = (query: Query, log: ChangeLog): Reply =>
  listReply(query, 'incidents', function* ({ filter, limit }) {
    const changes = yield* findChanges(log, filter);
    const { count, incidents } = yield* incidentsOf(
      changes,
      Math.min(limit ?? USUAL_INCIDENTS, MOST_INCIDENTS),
    );
    return { count, items: incidents };
  });

/** The body of `/api/incidents` without parameters. Every open page requests it. */
export function* latestIncidents(log: ChangeLog): Work<Buffer> {
  const { count, incidents } = yield* incidentsOf(log.changes.toReversed(), USUAL_INCIDENTS);
  return Buffer.from(JSON.stringify({ count, incidents }));
}

/** `/api/changes`: the single changes that pass the filter of the query, newest first. */
export const changesReply = (query: Query, log: ChangeLog): Reply =>
  listReply(query, 'changes', function* ({ filter, limit }) {
    const changes = yield* findChanges(log, filter);
    return { count: changes.length, items: changes.slice(0, limit ?? changes.length) };
  });

/** `/api/trends`: the points of the whole CDN, oldest first. */
export const trendsText = ({ points }: Trends): string => JSON.stringify({ stepMs: CDN_STEP_MS, points });

interface ListQuery {
  readonly filter: ChangeFilter;
  readonly limit: number | null;
}

/** The list is found and written while it is sent, under the limits for large answers. */
function listReply(
  query: Query,
  name: string,
  find: (asked: ListQuery) => Work<{ count: number; items: readonly unknown[] }>,
): Reply {
  const asked = readQuery(query);
  if (typeof asked === 'string') return refusal(400, asked);
  const work = find(asked);
  function* pieces(): Generator<string> {
    let step = work.next();
    for (; step.done !== true; step = work.next()) yield '';
    yield `{"count":${step.value.count},"${name}":`;
    yield* gathered(arrayParts(step.value.items, (item) => item));
    yield '}';
  }
  return json({ pieces: pieces() });
}

/** @returns a string if the query is wrong: what is wrong */
function readQuery(query: Query): ListQuery | string {
  const text = (key: string): string => query.get(key)?.[0] ?? '';
  const only = onlyValues.find((value) => value === text('only'));
  if (only === undefined) return '"only" must be "down", "disputes" or "all"';
  if (!/^\d*$/.test(text('limit'))) return '"limit" must be a whole number';
  const words = text('q').toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length > MOST_WORDS) return `"q" must have ${MOST_WORDS} words at most`;
  return {
    filter: { only, cache: text('cache'), cachegroup: text('cachegroup'), incident: text('incident'), words },
    limit: text('limit') === '' ? null : Number(text('limit')),
  };
}
