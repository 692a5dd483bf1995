import type { GroupName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';

/** The second one is for the time until the failure of the first is noticed. */
const RELAYS = 2;

/** Chooses which groups pass on the news of one that this monitor cannot poll. All are asked until two can. */
export class Relays {
  readonly #byGroup = new Map<GroupName, Set<GroupName>>();

  /** Forgets the groups that are heard again, and returns those of the others that `via` should relay. */
  choose(via: GroupName, unheard: readonly GroupName[]): readonly GroupName[] {
    keepOnly(this.#byGroup, new Set(unheard));
    return unheard.filter((group) => {
      const relays = [...(this.#byGroup.get(group) ?? [])].filter((one) => !unheard.includes(one));
      return relays.length < RELAYS || relays.slice(0, RELAYS).includes(via);
    });
  }

  /** Records which of the groups that `via` was asked for respond to it. */
  record(via: GroupName, asked: readonly GroupName[], reached: readonly string[]): void {
    for (const group of asked)
      this.#byGroup
        .getOrInsertComputed(group, () => new Set())
        [reached.includes(group) ? 'add' : 'delete'](via);
  }

  /** Forgets the groups that have left the CDN. */
  keepOnly(groups: ReadonlySet<string>): void {
    for (const relays of this.#byGroup.values())
      for (const one of relays) if (!groups.has(one)) relays.delete(one);
  }
}
