import type { GroupName } from '../../common/ids.ts';
import type { SiteStatus } from '../../common/sites/site-status.ts';

/** Describes what changes between sites. Both ends of a link report it, but it gets one line. */
export class SiteNews {
  readonly #takenOver = new Map<GroupName, SiteStatus['takenOver']>();
  /** For each link, the ends that have lost it. */
  readonly #lostBy = new Map<string, Set<GroupName>>();

  about(
    site: Pick<SiteStatus, 'name' | 'takenOver'> & {
      readonly others: readonly Pick<SiteStatus['others'][number], 'name' | 'state'>[];
    },
  ): string[] {
    const lines: string[] = [];
    for (const { name, state } of site.others) {
      const link = [site.name, name].sort().join(' and ');
      const ends = this.#lostBy.get(link) ?? new Set();
      this.#lostBy.set(link, ends);
      const wasLost = ends.size > 0;
      if (state === 'reachable') ends.delete(site.name);
      else if (state !== 'unknown') ends.add(site.name);
      if (wasLost !== ends.size > 0)
        lines.push(`${link} ${wasLost ? 'reach each other' : 'have lost contact'}`);
    }
    const before = this.#takenOver.get(site.name) ?? [];
    this.#takenOver.set(site.name, site.takenOver);
    const taken = site.takenOver.filter((name) => !before.includes(name));
    const returned = before.filter((name) => !site.takenOver.includes(name));
    if (taken.length > 0) lines.push(`${site.name} takes over ${taken.join(', ')}`);
    if (returned.length > 0) lines.push(`${site.name} gives back ${returned.join(', ')}`);
    return lines;
  }
}
