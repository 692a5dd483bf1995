import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import type { GroupName } from '../../../common/ids.ts';
import { stableHash } from '../../../common/strings.ts';
import { monitorUrl } from '../../poll/peer-targets.ts';
import { siteOfGroup } from '../verdicts/other-sites.ts';

/** Another group, another site, or another member of this monitor's group. */
export interface ValueSource {
  readonly name: string;
  readonly kind: 'member' | 'group' | 'site';
  readonly group: GroupName;
  /** Selects its values, at its own monitors and at those that pass them on. */
  readonly query: string;
  /** Any one of them has all its values. The order differs between readers, to spread the load. */
  readonly urls: readonly string[];
}

/** A developer's monitor sees all running monitors as one group, so it asks them for the whole CDN. */
export function valueSources(
  { groups, group: own }: AssignmentDocument,
  self: string,
  isDeveloperMonitor: boolean,
): readonly ValueSource[] {
  return groups.flatMap(({ name: group, members, isSite }): ValueSource[] => {
    const urls = members.flatMap(({ name, host, port }) =>
      group === own && name === self ? [] : ((isSite ? name : monitorUrl(host, port)) ?? []),
    );
    if (group === own)
      return urls.map((url) => ({ name: `member ${url}`, kind: 'member', group, query: 'own', urls: [url] }));
    if (urls.length === 0) return [];
    const [kind, name] = isSite ? (['site', siteOfGroup(group)] as const) : (['group', group] as const);
    const query = isDeveloperMonitor ? 'all' : `${kind}=${encodeURIComponent(name)}`;
    const first = stableHash(self) % urls.length;
    return [
      { name: `${kind} ${name}`, kind, group, query, urls: [...urls.slice(first), ...urls.slice(0, first)] },
    ];
  });
}

/** Returns the sources that may pass on the values of one that cannot be reached. Sites hide their groups. */
export const relaysOf = (source: ValueSource, sources: readonly ValueSource[]): readonly ValueSource[] =>
  sources.filter(
    (other) =>
      source.kind !== 'member' &&
      other.name !== source.name &&
      (other.kind !== 'site' || source.kind === 'site'),
  );
