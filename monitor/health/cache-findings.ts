import type { CacheName } from '../../common/ids.ts';
import { counted } from '../../common/message-text.ts';

/** Something that is wrong with one cache. */
export interface CacheFinding {
  readonly cache: CacheName;
  readonly reason: string;
}

/** The limit of lines for one kind of finding. */
const MAX_LINES = 20;

/** URLs, addresses and measured values differ between caches that have the same problem. */
const DETAILS = /\bhttps?:\/\/\S+|\[[\da-f:.]+\](:\d+)?|(?<![\w.])-?\d+(\.\d+)+(:\d+)?/gi;

/** Returns the same text for reasons that differ only in their details. */
export const kindOf = (reason: string): string => reason.replace(DETAILS, '');

/**
 * Returns a line for each cache if there are few. Otherwise it returns one for each reason, the most common
 * first, with one cache as the example.
 *
 * @param what follows the names, such as `would be down`
 * @param hint where to find the reasons that are left out
 */
export function findingLines(
  findings: readonly CacheFinding[],
  what: string,
  showsAll: boolean,
  hint: string,
): string[] {
  const sorted = findings.toSorted((a, b) => (a.cache < b.cache ? -1 : 1));
  const single = ({ cache, reason }: CacheFinding): string => `${cache} ${what}: ${reason}`;
  if (showsAll || sorted.length <= MAX_LINES) return sorted.map(single);
  const byKind = Map.groupBy(sorted, ({ cache, reason }) => kindOf(reason).replaceAll(cache, ''));
  const groups = [...byKind.values()].sort((a, b) => b.length - a.length);
  const names = (some: readonly CacheFinding[]): string => counted(some.map(({ cache }) => cache));
  const lines = groups.slice(0, MAX_LINES).flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    return others.length === 0 ? single(first) : `${single(first)}; likewise ${names(others)}`;
  });
  const rest = groups.slice(MAX_LINES).flat();
  return rest.length === 0 ? lines : [...lines, `${names(rest)} ${what} for other reasons; ${hint}`];
}
