import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { bareName } from '../../../common/final-dot.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { AddressState } from '../../api/snapshot-state-route.ts';
import type { AddressBook, AddressTable } from '../../pipeline/names/address-book.ts';
import { areSame, firstOfEachFamily, type Sighting } from '../../pipeline/names/addresses.ts';
import type { Contact } from './contacts.ts';
import { COPY_EXPIRY_MS } from './file-copies.ts';

/** Many monitors may wait for the same names, so each lists only this many of those that it does not try itself. */
const MAX_UNTRIED = 1000;

/** A monitor that starts under a wrong zone gets this long to find the right addresses, before routers use it. */
const START_MS = 10_000;

type Rows = AddressState['disputes'][number]['names'];
type Contacts = readonly Pick<Contact, 'state' | 'outcome'>[];

/**
 * Offers the address book the addresses that other monitors have for a name, and shows where they differ. Each monitor
 * compares its table with those of its contacts. It lists the names that differ with the results of its trials, and all
 * pass these lists on.
 */
export class AddressExchange {
  /** Changes when a list changes. Empty while all monitors agree. */
  news = '';
  readonly #self: string;
  readonly #book: AddressBook;
  /** The own table, and those of the contacts. `differing` has the entries that are not as in the own. */
  readonly #tables = new Map<string, { readonly table: AddressTable; differing: AddressTable | null }>();
  /** Keyed by monitor. An empty list replaces an earlier one, and then expires. */
  readonly #lists = new Map<string, { readonly names: Rows; readonly heardMs: number }>();
  #own: { readonly table: AddressTable | null; readonly id: string } = { table: null, id: '' };
  /** The contacts that answer, and the IDs of their tables. */
  #users: readonly { readonly monitor: string; readonly id: string }[] = [];
  #startedMs: number | undefined;
  /** The book's revision at the last comparison, or null if another one is due. */
  #revision: number | null = null;

  constructor(self: string, book: AddressBook) {
    this.#self = self;
    this.#book = book;
  }

  /** Returns true if a monitor's table must be requested. */
  lacksTableOf({ state }: Contacts[number]): boolean {
    const id = state?.addresses?.id;
    return id !== undefined && this.#book.table.size > 0 && id !== this.#id() && !this.#tables.has(id);
  }

  /** Returns true while a monitor that has just started may still find other addresses, or is moving to them. */
  isStarting(contacts: Contacts, isMoving: boolean, nowMs: number): boolean {
    if (nowMs - (this.#startedMs ?? nowMs) > START_MS || this.#book.table.size === 0) return false;
    const isAwaited = (one: Contacts[number]) => one.outcome === null || this.lacksTableOf(one);
    const isOpen = this.#revision === null || this.#book.disputed.length > 0 || contacts.some(isAwaited);
    return isOpen || this.#book.isChoosing || isMoving;
  }

  /** Returns nothing if no cache is listed by name. */
  state(wantsTable: boolean, nowMs: number): AddressState | undefined {
    const { table } = this.#book;
    if (table.size === 0) return undefined;
    const disputes = Array.from(this.#lists, ([monitor, { names, heardMs }]) => {
      return { monitor, names, ageMs: Math.max(0, Math.round(nowMs - heardMs)) };
    });
    return { id: this.#id(), disputes, ...(wantsTable && { table: rowsOf(table) }) };
  }

  receive({ id, disputes, table }: AddressState, sentMs: number): void {
    if (table !== undefined) {
      this.#tables.set(id, {
        table: new Map(
          table.map(([name, all, isAbsolute]) => [name, { addresses: firstOfEachFamily(all), isAbsolute }]),
        ),
        differing: null,
      });
      this.#revision = null;
    }
    for (const { monitor, names, ageMs } of disputes) {
      const [known, heardMs] = [this.#lists.get(monitor), sentMs - ageMs];
      if (monitor === this.#self || heardMs <= (known?.heardMs ?? sentMs - COPY_EXPIRY_MS)) continue;
      if (!isDeepStrictEqual(names, known?.names)) this.#revision = null;
      this.#lists.set(monitor, { names, heardMs });
    }
  }

  tick(contacts: Contacts, nowMs: number): void {
    this.#startedMs ??= nowMs;
    const users = contacts.flatMap(({ state, outcome }) =>
      outcome === 'answered' && state?.addresses ? { monitor: state.monitor, id: state.addresses.id } : [],
    );
    for (const [monitor, { names, heardMs }] of this.#lists) {
      if (monitor === this.#self && names.length > 0) this.#lists.set(monitor, { names, heardMs: nowMs });
      else if (nowMs - heardMs > COPY_EXPIRY_MS && this.#lists.delete(monitor)) this.#revision = null;
    }
    if (this.#revision === this.#book.revision && isDeepStrictEqual(users, this.#users)) return;
    this.#revision = this.#book.revision;
    this.#users = users;
    keepOnly(this.#tables, new Set([this.#id(), ...users.map(({ id }) => id)]));
    this.#book.compare(this.#sightings());
    this.#writeOwnList(nowMs);
  }

  #id(): string {
    const { table } = this.#book;
    if (table === this.#own.table) return this.#own.id;
    this.#own = { table, id: shortHash(rowsOf(table).map(String).sort()) };
    for (const other of this.#tables.values()) other.differing = null;
    this.#tables.set(this.#own.id, { table, differing: new Map() });
    return this.#own.id;
  }

  /** Keyed by bare name. A monitor's list says more than its table. */
  #sightings(): ReadonlyMap<string, readonly Sighting[]> {
    const sightings = new Map<string, Sighting[]>();
    const seenFor = (name: string): Sighting[] => sightings.getOrInsertComputed(name, () => []);
    for (const [monitor, { names }] of this.#lists)
      for (const [name, addresses, isAbsolute, working] of monitor === this.#self ? [] : names)
        seenFor(name).push({ monitor, addresses: firstOfEachFamily(addresses), isAbsolute, working });
    for (const { monitor, id } of this.#users) {
      const other = this.#tables.get(id);
      if (other === undefined) continue;
      other.differing ??= new Map(
        [...other.table].filter(
          ([name, { addresses }]) => !areSame(addresses, this.#book.table.get(name)?.addresses ?? addresses),
        ),
      );
      for (const [name, entry] of other.differing)
        if (!seenFor(name).some((one) => one.monitor === monitor))
          seenFor(name).push({ ...entry, monitor, working: null });
    }
    return sightings;
  }

  #writeOwnList(nowMs: number): void {
    const rows = this.#book.disputed.map(
      ({ name, inUse, isAbsolute, working }) => [bareName(name), inUse, isAbsolute, working] as const,
    );
    const untried = rows.filter(([, , , working]) => working === null).slice(0, MAX_UNTRIED);
    const names = [...rows.filter(([, , , working]) => working !== null), ...untried];
    if (names.length > 0 || this.#lists.get(this.#self)?.names.length)
      this.#lists.set(this.#self, { names, heardMs: nowMs });
    const lists = [...this.#lists].flatMap(([monitor, list]) =>
      list.names.map((row) => `${monitor} ${JSON.stringify(row)}`),
    );
    this.news = lists.length === 0 ? '' : shortHash(lists.sort());
  }
}

const rowsOf = (table: AddressTable): NonNullable<AddressState['table']> =>
  Array.from(table, ([name, { addresses, isAbsolute }]) => [name, addresses, isAbsolute]);

const shortHash = (lines: readonly string[]): string => hash('sha256', lines.join('\n')).slice(0, 16);
