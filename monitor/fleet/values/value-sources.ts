import { siteOfGroup } from '../../../common/sites/site-names.ts';
import type { Link } from '../links/links.ts';

/** Selects the values of this monitor's own polls, of a group of this site, of a site, or of the whole CDN. */
export type ValuesScope =
  { readonly kind: 'own' | 'all' } | { readonly kind: 'group' | 'site'; readonly name: string };

/** Returns true if a link brings some of the values of a scope. `site` is this monitor's. */
export function isSourceOf({ kind, group }: Link, scope: ValuesScope, site: string | null): boolean {
  if (scope.kind === 'group') return kind !== 'site' && group === scope.name;
  if (scope.kind === 'site') return (kind === 'site' ? siteOfGroup(group) : site) === scope.name;
  return scope.kind === 'all';
}

/**
 * Returns the query that selects a link's values, at its own monitors and at those that pass them on. A developer's
 * monitor sees all running monitors as one group, so it asks them for the whole CDN.
 */
export function valuesQuery({ kind, group }: Link, isDeveloperMonitor: boolean): string {
  if (kind === 'member') return 'own';
  return isDeveloperMonitor
    ? 'all'
    : `${kind}=${encodeURIComponent(kind === 'site' ? siteOfGroup(group) : group)}`;
}

/** Returns the links that may pass on the values of one that cannot be reached. Sites hide their groups. */
export const relaysOf = (link: Link, links: readonly Link[]): readonly Link[] =>
  links.filter(
    (other) => link.kind !== 'member' && other !== link && (other.kind !== 'site' || link.kind === 'site'),
  );
