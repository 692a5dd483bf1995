import type { IncomingMessage } from 'node:http';

/** Returns the path and query of a request. Proxies may put scheme and host before them (RFC 9112, 3.2.2). */
export function parseTarget({ url = '/' }: Pick<IncomingMessage, 'url'>): string {
  if (url.startsWith('/')) return url;
  const target = url.replace(/^https?:\/\/[^/?]*/i, '');
  return target.startsWith('/') ? target : `/${target}`;
}

/** Returns the URL without its query. */
export function pathOf(url: string): string {
  const mark = url.indexOf('?');
  return mark < 0 ? url : url.slice(0, mark);
}

/** Decodes percent escapes, or returns the path unchanged if one is invalid. */
export function decodedPath(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    return path;
  }
}

/** Returns the query without its question mark; empty if there is none. */
export function queryOf(url: string): string {
  const mark = url.indexOf('?');
  return mark < 0 ? '' : url.slice(mark + 1);
}

/** Returns the path that Express matches: the URL without query and fragment. */
export function routedPath(url: string): string {
  const end = url.search(/[?#]/);
  return end < 0 ? url : url.slice(0, end);
}

/**
 * Returns the path that Go's router would redirect to: without empty, `.` or `..` segments, but with its
 * trailing slash. Both paths are percent-encoded.
 */
export function cleanPath(path: string): string {
  if (!needsCleaning.test(path)) return path;
  const kept: string[] = [];
  for (const segment of path.split('/')) {
    if (segment === '..') kept.pop();
    else if (segment !== '' && segment !== '.') kept.push(segment);
  }
  const clean = `/${kept.join('/')}`;
  return path.endsWith('/') && clean !== '/' ? `${clean}/` : clean;
}

const needsCleaning = /\/\/|\/\.\.?(?:\/|$)|^[^/]|^$/;

/** Query parameters, in the order of the request. */
export type Query = ReadonlyMap<string, readonly string[]>;

/** Further pairs are ignored. No route has more than seven parameters. */
const MAX_PAIRS = 1000;

/** Parses a query like Go: `+` is a space, and pairs with `;` or invalid escapes are dropped. */
export function parseQuery(text: string): Query {
  const query = new Map<string, string[]>();
  for (const pair of text.split('&', MAX_PAIRS)) {
    if (pair === '' || pair.includes(';')) continue;
    const equals = pair.indexOf('=');
    const key = unescaped(equals < 0 ? pair : pair.slice(0, equals));
    const value = equals < 0 ? '' : unescaped(pair.slice(equals + 1));
    if (key === null || value === null) continue;
    query.getOrInsertComputed(key, () => []).push(value);
  }
  return query;
}

/** Formats the query for the `pp` field of the Go monitor's documents. */
export const queryText = (query: Query): string =>
  [...query].flatMap(([key, values]) => values.map((value) => `${key}=[${value}]`)).join(', ');

/** Returns an error message if the query has unknown or too many parameters, otherwise null. */
export function queryProblem(query: Query, allowed: readonly string[], maxParameters: number): string | null {
  if (query.size > maxParameters) return 'invalid query parameters';
  const unknown = [...query.keys()].find((key) => !allowed.includes(key));
  return unknown === undefined ? null : `invalid query parameter '${unknown}'`;
}

/** jQuery adds this parameter to get past caches. */
const CACHE_BUSTER = '_';

/** Returns the parameters that are not `known`, and the pairs that `parseQuery` drops, or an error message. */
export function ignoredParameters(text: string, known: readonly string[]): readonly string[] | string {
  const pairs = text.split('&', MAX_PAIRS + 1);
  if (pairs.length > MAX_PAIRS)
    return `this route takes at most ${MAX_PAIRS} parameters; use comma-separated lists`;
  const names = pairs.filter(Boolean).map((pair) => [...parseQuery(pair).keys()][0] ?? pair);
  return [...new Set(names)]
    .filter((name) => name !== CACHE_BUSTER && !known.includes(name))
    .map((name) => name.slice(0, 100));
}

/** Quotes the start of a client's text for an error message. */
export const quoted = (text: string): string => JSON.stringify(text.slice(0, 100));

function unescaped(text: string): string | null {
  try {
    return decodeURIComponent(text.replaceAll('+', ' '));
  } catch {
    return null;
  }
}
