import type { IncomingMessage } from 'node:http';

/** Path and query of a request. Proxies may put scheme and host before them: RFC 9112, 3.2.2. */
export function targetOf({ url = '/' }: Pick<IncomingMessage, 'url'>): string {
  if (url.startsWith('/')) return url;
  const target = url.replace(/^https?:\/\/[^/?]*/i, '');
  return target.startsWith('/') ? target : `/${target}`;
}

/** Returns the URL without its query. */
export function pathOf(url: string): string {
  const mark = url.indexOf('?');
  return mark < 0 ? url : url.slice(0, mark);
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
 * The path that Go's router would redirect to: without empty, `.` or `..` segments; a slash at the end stays.
 * Reference 9.1. Both paths are percent-encoded.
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

/** Most paths are clean: one test, no work. */
const needsCleaning = /\/\/|\/\.\.?(?:\/|$)|^[^/]|^$/;

/** Query parameters in the order that they were given. */
export type Query = ReadonlyMap<string, readonly string[]>;

/** Further pairs are ignored. No route has more than seven parameters. */
const MOST_PAIRS = 1000;

/** By Go's rules: `+` is a space, pairs with `;` or broken escapes are dropped. Reference 9.1. */
export function parseQuery(text: string): Query {
  const query = new Map<string, string[]>();
  for (const pair of text.split('&', MOST_PAIRS)) {
    if (pair === '' || pair.includes(';')) continue;
    const equals = pair.indexOf('=');
    const key = unescaped(equals < 0 ? pair : pair.slice(0, equals));
    const value = equals < 0 ? '' : unescaped(pair.slice(equals + 1));
    if (key === null || value === null) continue;
    const values = query.get(key);
    if (values === undefined) query.set(key, [value]);
    else values.push(value);
  }
  return query;
}

/** The `pp` of reference 9.2: the query, for people. */
export const queryText = (query: Query): string =>
  [...query].flatMap(([key, values]) => values.map((value) => `${key}=[${value}]`)).join(', ');

/** Why a query cannot be answered: a parameter that is not `allowed`, or more than `most`. Reference 9.6, 9.11. */
export function queryProblem(query: Query, allowed: readonly string[], most: number): string | null {
  if (query.size > most) return 'invalid query parameters';
  const unknown = [...query.keys()].find((key) => !allowed.includes(key));
  return unknown === undefined ? null : `invalid query parameter '${unknown}'`;
}

function unescaped(text: string): string | null {
  try {
    return decodeURIComponent(text.replaceAll('+', ' '));
  } catch {
    return null;
  }
}
