import type { GroupName } from '../../../common/ids.ts';
import { getOrCreate, keepOnly } from '../../../common/maps.ts';
import { RecentMinimum } from '../../../common/recent-minimum.ts';
import { NEVER } from './observation.ts';
import type { Records } from './records.ts';
import { JITTER_MS, lateReportsMs, threeReportsMs, twoReportsMs } from './timing.ts';

interface Contact {
  readonly roundTrips: RecentMinimum;
  /** The start of the last request that it has answered, and its own last request. */
  answeredMs: number;
  askedMs: number;
}

/** Returns when the network worked. A request that has waited for it proves nothing about the time when it was sent. */
export const provenMs = (fastest: RecentMinimum, sentMs: number, arrivedMs: number): number =>
  Math.max(sentMs, arrivedMs - fastest.addAt(arrivedMs, arrivedMs - sentMs) - JITTER_MS);

/** The requests between this monitor and each other group or site of the assignment. */
export class GroupContacts {
  readonly #known: Records;
  readonly #contacts = new Map<GroupName, Contact>();

  constructor(known: Records) {
    this.#known = known;
  }

  /** Forgets the groups that have left. */
  configure(): void {
    const { groups } = this.#known.config;
    keepOnly(this.#contacts, groups);
    for (const group of groups.keys())
      getOrCreate(this.#contacts, group, () => ({
        roundTrips: new RecentMinimum(),
        answeredMs: NEVER,
        askedMs: NEVER,
      }));
  }

  /** Records a response. Returns the time at which the network worked, or null if it is not from another group. */
  responded(group: GroupName, sentMs: number, arrivedMs: number): number | null {
    const contact = this.#contacts.get(group);
    if (contact === undefined) return null;
    contact.answeredMs = Math.max(sentMs, contact.answeredMs);
    return provenMs(contact.roundTrips, sentMs, arrivedMs);
  }

  asked(group: GroupName, timeMs: number): void {
    const contact = this.#contacts.get(group);
    if (contact !== undefined) contact.askedMs = Math.max(timeMs, contact.askedMs);
  }

  lastAnsweredMs(group: GroupName): number {
    return this.#contacts.get(group)?.answeredMs ?? NEVER;
  }

  /** Returns the age of the last request of each site, and with `withGroups` of each group that does not respond. */
  requestAges(withGroups: boolean): (readonly [GroupName, number])[] {
    const { config, nowMs } = this.#known;
    return [...this.#contacts].flatMap(([group, { askedMs }]) => {
      const isWanted = config.sites.others.has(group) || (withGroups && !this.reaches(group));
      return isWanted && askedMs > NEVER ? [[group, Math.round(nowMs - askedMs)] as const] : [];
    });
  }

  /** Returns true if a group has responded to the latest regular request. */
  reaches(group: GroupName): boolean {
    const { config, nowMs } = this.#known;
    return nowMs - this.lastAnsweredMs(group) < lateReportsMs(config, 1) + this.roundTripTo(group);
  }

  /** Returns true if a group has stopped sending requests. They may go to another member or group first. */
  isDeaf(group: GroupName, stretch = 1): boolean {
    const { config, nowMs } = this.#known;
    const limitMs = config.members > 1 || config.sites.others.has(group) ? threeReportsMs : twoReportsMs;
    return nowMs - (this.#contacts.get(group)?.askedMs ?? NEVER) > stretch * limitMs(config);
  }

  /** The round trip to the farthest group. */
  get roundTripMs(): number {
    const each = [...this.#contacts.values()].flatMap(({ roundTrips }) => roundTrips.value ?? []);
    return each.length === 0 ? JITTER_MS : Math.max(...each);
  }

  /** Returns the round trip to a group, or 0 if it has never responded. */
  roundTripTo(group: GroupName): number {
    return this.#contacts.get(group)?.roundTrips.value ?? 0;
  }
}
