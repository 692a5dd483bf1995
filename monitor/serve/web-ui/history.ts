import { type HourlyAvailability, MAX_NAMED_CACHES } from '../../api/cache-routes.ts';
import type { Change, Incident, IncidentsDocument } from '../../api/web-ui-routes.ts';
import { firstHourOfDay } from '../../history/availability.ts';
import type { Caches, CdnHistory } from '../../history/cdn-history.ts';
import { withCause } from '../../history/change.ts';
import {
  type ChangeFilter,
  findChanges,
  groupIntoIncidents,
  hasWords,
  NO_FILTER,
} from '../../history/incidents.ts';
import { momentOf } from '../../history/moment/moment.ts';
import { arrayParts, coalesced } from '../http/pieces.ts';
import { json, type Reply, textError } from '../http/reply.ts';
import type { Query } from '../http/url.ts';

type History = Pick<CdnHistory, 'log' | 'fromMs' | 'watched'>;

/** Distinguishes a calm period from an unobserved one. */
export const coverageOf = ({ fromMs, watched }: History) => ({
  historyFromMs: fromMs,
  historyGaps: watched.gapsBefore(Date.now()),
});

const DEFAULT_INCIDENTS = 100;
const MAX_INCIDENTS = 2000;
const MAX_WORDS = 20;
/** Searching this many changes for `MAX_WORDS` words takes about a millisecond. */
const SEARCHED_PER_PIECE = 500;

const onlyValues: readonly ChangeFilter['only'][] = ['', 'down', 'disputes', 'causes', 'marks', 'all'];

/** `/api/incidents`: the latest incidents that pass the filter of the query, newest first. */
export const incidentsReply = (query: Query, history: History): Reply =>
  listReply(query, history, 'incidents', (changes, { filter, words, limit }) => {
    // It is unknown whether the omitted changes would pass these filters.
    const isWhole = filter.cache === '' && filter.cachegroup === '' && words.length === 0;
    const { count, incidents } = groupIntoIncidents(
      changes,
      Math.min(limit ?? DEFAULT_INCIDENTS, MAX_INCIDENTS),
      (incident) => (isWhole ? history.log.omittedOf(incident) : 0),
    );
    return { count, items: incidents };
  });

/** Writes `/api/incidents` without parameters, which every open web UI requests. */
export const latestIncidents = (history: History): string =>
  JSON.stringify({
    ...groupIntoIncidents(findChanges(history.log, NO_FILTER), DEFAULT_INCIDENTS, (id) =>
      history.log.omittedOf(id),
    ),
    ...coverageOf(history),
  } satisfies IncidentsDocument);

/** `/api/changes`: the individual changes that pass the filter of the query, newest first. */
export const changesReply = (query: Query, history: History): Reply =>
  listReply(query, history, 'changes', (changes, { limit }) => ({
    count: changes.length,
    items: changes.slice(0, limit ?? changes.length),
  }));

/** `/api/availability`: the web UI names the caches on its screen, so the cost does not grow with the CDN. */
export function availabilityReply(query: Query, { hours }: Pick<CdnHistory, 'hours'>, nowMs: number): Reply {
  const names = query.get('cache') ?? [];
  if (names.length === 0 || names.length > MAX_NAMED_CACHES)
    return textError(400, `name 1 to ${MAX_NAMED_CACHES} caches: /api/availability?cache=NAME&cache=NAME`);
  const caches = names.map((name) => ({ name, hours: hours.day(name, nowMs) }));
  return json(
    JSON.stringify({ fromMs: firstHourOfDay(nowMs), toMs: nowMs, caches } satisfies HourlyAvailability),
  );
}

/** `/api/moment`. It is built while it is streamed, so the limits for large responses apply. */
export function momentReply(query: Query, history: CdnHistory, caches: Caches): Reply {
  const at = query.get('at')?.[0] ?? '';
  if (!/^\d{1,15}$/.test(at)) return textError(400, '"at" must be a time in ms since 1970');
  function* pieces(): Generator<string> {
    const work = momentOf(history, caches, Number(at), Date.now());
    let step = work.next();
    for (; !step.done; step = work.next()) yield '';
    const { table, ...rest } = step.value;
    const { rows, ...head } = table;
    yield `${JSON.stringify(rest).slice(0, -1)},"table":${JSON.stringify(head).slice(0, -1)},"rows":`;
    yield* coalesced(arrayParts(rows, (row) => row));
    yield '}}';
  }
  return json({ pieces: pieces() });
}

interface ListQuery {
  readonly filter: ChangeFilter;
  readonly words: readonly string[];
  readonly limit: number | null;
}

/** Searches and writes the list while streaming it, so the limits for large responses apply. */
function listReply(
  query: Query,
  history: History,
  name: string,
  list: (
    changes: readonly Change[],
    query: ListQuery,
  ) => { count: number; items: readonly (Change | Incident)[] },
): Reply {
  const parsed = readQuery(query);
  if (typeof parsed === 'string') return textError(400, parsed);
  function* pieces(asked: ListQuery): Generator<string> {
    const { filter, words } = asked;
    const changes: Change[] = [];
    for (const [index, change] of findChanges(history.log, filter).entries()) {
      if (hasWords(change, words)) changes.push(change);
      if (index % SEARCHED_PER_PIECE === 0) yield '';
    }
    const { count, items } = list(changes, asked);
    yield `{"count":${count},"${name}":`;
    yield* coalesced(arrayParts(items, (item) => ('first' in item ? item : withCause(item))));
    yield `,${JSON.stringify(coverageOf(history)).slice(1)}`;
  }
  return json({ pieces: pieces(parsed) });
}

/** Returns the parsed query, or an error message. */
function readQuery(query: Query): ListQuery | string {
  const text = (key: string): string => query.get(key)?.[0] ?? '';
  const only = onlyValues.find((value) => value === text('only'));
  if (only === undefined) return '"only" must be "down", "disputes", "causes", "marks" or "all"';
  if (!/^\d*$/.test(text('limit'))) return '"limit" must be a whole number';
  const time = ['from', 'to'].find((key) => !/^\d*$/.test(text(key)));
  if (time !== undefined) return `"${time}" must be a time in ms since 1970`;
  const words = text('q').toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length > MAX_WORDS) return `"q" must have ${MAX_WORDS} words at most`;
  return {
    filter: {
      only,
      cache: text('cache'),
      cachegroup: text('cachegroup'),
      incident: text('incident'),
      fromMs: Number(text('from')),
      toMs: Number(text('to') || NO_FILTER.toMs),
    },
    words,
    limit: text('limit') === '' ? null : Number(text('limit')),
  };
}
