import { isDeepStrictEqual } from 'node:util';
import { bareName } from '../../../common/final-dot.ts';
import { type Log, messageOf } from '../../../common/log.ts';
import { keepOnly } from '../../../common/maps.ts';
import { systemTimers, type Timers } from '../../../common/time.ts';
import type { AddressGuard } from './address-guard.ts';
import { areSame, firstOfEachFamily, type Sighting, type Trial } from './addresses.ts';
import { KnownName, type SavedName, type Tester } from './known-name.ts';
import { lookUp, type NameSystem } from './look-up.ts';
import { NameProblems, type ProblemKind } from './name-problems.ts';
import { TaskQueue } from './task-queue.ts';
import { Wildcards } from './wildcards.ts';

export interface AddressBookOptions {
  /** Only caches are expected to have one address in each IP family. */
  readonly owners: 'caches' | 'monitors and exporters';
  readonly log: Pick<Log, 'warning' | 'info'>;
  readonly system: NameSystem;
  /** Gets a bare name. Returns null while that is unknown. */
  readonly testerOf: (name: string) => Tester | null;
  readonly tryAddress: (known: KnownName, address: string) => Promise<Trial>;
  /** Without it, a name takes the first addresses that DNS gives. */
  readonly guard?: Pick<AddressGuard, 'adopt' | 'isDue' | 'check' | 'noteAnswer'>;
  /** Called at most once a tick, when `saved` has changed. */
  readonly onChange: (hasNewAddresses: boolean) => void;
  readonly timers?: Timers | undefined;
}

/** The addresses in use, keyed by bare name. */
export type AddressTable = ReadonlyMap<string, Pick<Sighting, 'addresses' | 'isAbsolute'>>;

const TICK_MS = 1000;

/** Each name is looked up once in this many ticks, unless that takes more than `MAX_PER_TICK`. */
const TICKS_PER_ROUND = 10;
const MAX_PER_TICK = 100;

/** Half of what the resolver can run at a time. The rest is for peers and Traffic Ops. */
const MAX_RUNNING = 64;

/** A changed answer is asked for this many more times, which shows most names that alternate. */
const REPEATS = 3;

/** The pause between two trials of a name's addresses. */
const RETRY_MS = 3000;
const TICKS_PER_CHECK = RETRY_MS / TICK_MS;

/** Other monitors get this long to see the same change in DNS, before a difference is a problem. */
const GRACE_MS = 12_000;

/** Each change makes a new plan, so changes wait for the end of a burst of lookups, but no longer than this. */
const MAX_DELAY_MS = 5000;

/** A snapshot waits this long for its new names. Those that take longer are polled by name meanwhile. */
export const PATIENCE_MS = 2000;

/** The state of a name that DNS or other monitors have more to say about. */
interface Unsettled {
  readonly sinceMs: number;
  /** The time at which the latest disagreement with another monitor began. */
  disputedMs: number;
  reviewedMs: number;
  /** Null until the first review has ended. */
  tester: Tester | null;
}

/** Looks up a set of host names in turn, and has their addresses reviewed while DNS or other monitors differ. */
export class AddressBook {
  readonly problems: NameProblems;
  /** Increases whenever a name's addresses or the results of its trials change. */
  revision = 0;
  readonly #options: AddressBookOptions;
  readonly #timers: Timers;
  /** Keyed by bare name, in the order of their next lookups. */
  readonly #names = new Map<string, KnownName>();
  /** The names from before a restart, until `follow` is first called. */
  readonly #restored = new Map<string, KnownName>();
  readonly #unsettled = new Map<KnownName, Unsettled>();
  readonly #failing = new Set<KnownName>();
  readonly #ambiguous = new Set<KnownName>();
  /** These get a lookup out of turn at the next tick. */
  readonly #urgent = new Set<KnownName>();
  readonly #lookups = new TaskQueue<KnownName>(
    MAX_RUNNING,
    (known) => this.#lookUp(known),
    () => this.#noteIdle(),
  );
  readonly #reviews = new TaskQueue<KnownName>(
    MAX_RUNNING,
    (known) => this.#review(known),
    () => this.#noteIdle(),
  );
  readonly #checks = new TaskQueue<KnownName>(
    MAX_RUNNING,
    (known) => this.#check(known),
    () => {},
  );
  /** These have their first answer. They wait for the other lookups, which may give other names the same address. */
  readonly #newcomers = new Set<KnownName>();
  readonly #wildcards: Wildcards;
  #ticks = 0;
  #table: AddressTable | null = null;
  /** The lookups of this tick. Its fraction counts towards the next one. */
  #credit = 0;
  #change: { readonly sinceMs: number; hasNewAddresses: boolean } | null = null;
  #onIdle = (): void => {};
  #timer: object | null = null;
  #isStopped = false;

  constructor(options: AddressBookOptions) {
    this.#options = options;
    this.#timers = options.timers ?? systemTimers;
    this.#wildcards = new Wildcards(options.system, this.#timers);
    this.problems = new NameProblems(options.owners, options.log);
  }

  /** It stays the same object until an address changes. */
  get table(): AddressTable {
    this.#table ??= new Map(
      Array.from(this.#names, ([name, { inUse, isAbsolute }]) => [name, { addresses: inUse, isAbsolute }]),
    );
    return this.#table;
  }

  /** The names that have addresses, sorted. */
  get saved(): readonly SavedName[] {
    return [...this.#restored.values(), ...this.#names.values()]
      .filter(({ inUse }) => inUse.length > 0)
      .map(({ saved }) => saved)
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** The names on which another monitor disagrees. */
  get disputed(): readonly KnownName[] {
    return [...this.#unsettled.keys()].filter(({ sightings }) => sightings.length > 0);
  }

  /** True while addresses wait for their first trial, or chosen ones for `onChange`. */
  get isChoosing(): boolean {
    return (
      this.#change?.hasNewAddresses === true ||
      this.#newcomers.size > 0 ||
      [...this.#unsettled.values()].some(({ tester }) => tester === null)
    );
  }

  get(name: string): KnownName | undefined {
    return this.#names.get(bareName(name)) ?? this.#restored.get(bareName(name));
  }

  /** Takes the addresses from before a restart. */
  restore(saved: readonly SavedName[]): void {
    for (const one of saved) this.#restored.set(bareName(one.name), new KnownName(one));
  }

  /** Follows these names from now on. Returns true if some are new. */
  follow(names: readonly string[]): boolean {
    const wanted = new Map(names.map((name) => [bareName(name), name]));
    const before = this.#names.size;
    keepOnly(this.#names, wanted, (known) => {
      for (const some of [this.#unsettled, this.#failing, this.#ambiguous, this.#urgent]) some.delete(known);
    });
    const kept = this.#names.size;
    for (const [key, name] of wanted) {
      const known = this.get(key) ?? new KnownName({ name, addresses: [], isAbsolute: false });
      known.name = name;
      if (this.#names.has(key)) continue;
      this.#names.set(key, known);
      this.#lookups.add(known);
    }
    this.#restored.clear();
    if (kept < Math.max(before, wanted.size)) this.#noteChange(false);
    if (wanted.size > 0 && !this.#isStopped) this.#timer ??= this.#timers.set(() => this.#tick(), TICK_MS);
    return kept < wanted.size;
  }

  /** Resolves once all lookups and trials have ended, or after `patienceMs`. The caller then applies the addresses. */
  async settle(patienceMs = PATIENCE_MS): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#timers.set(resolve, patienceMs);
    this.#onIdle = resolve;
    this.#noteIdle();
    await promise;
    this.#timers.clear(timer);
    this.#adopt();
    this.#updateProblems();
    if (this.#change !== null) this.#change.hasNewAddresses = false;
  }

  lookUpSoon(known: KnownName): void {
    this.#urgent.add(known);
  }

  /** Takes all that is known of other monitors' addresses, keyed by bare name. */
  compare(sightings: ReadonlyMap<string, readonly Sighting[]>): void {
    for (const known of new Set([
      ...this.disputed,
      ...[...sightings.keys()].flatMap((one) => this.get(one) ?? []),
    ])) {
      const seen = sightings.get(bareName(known.name)) ?? [];
      const relevant = seen.every((one) => known.agreesWith(one)) ? [] : seen;
      if (isDeepStrictEqual(relevant, known.sightings)) continue;
      const isNew = known.sightings.length === 0;
      known.sightings = relevant;
      // The other monitor may have seen a change in DNS first.
      if (isNew && !this.#lookups.has(known)) this.#lookups.add(known);
      const state = this.#unsettled.get(known);
      if (isNew && state !== undefined) state.disputedMs = this.#timers.now();
      this.#reviewIfUnsettled(known, true);
    }
  }

  stop(): void {
    this.#isStopped = true;
    if (this.#timer !== null) this.#timers.clear(this.#timer);
    this.#lookups.clear();
    this.#reviews.clear();
    this.#checks.clear();
    this.#onIdle();
  }

  #tick(): void {
    const nowMs = this.#timers.now();
    this.#timer = this.#timers.set(() => this.#tick(), TICK_MS);
    this.#adopt();
    this.#updateProblems();
    const change = this.#change;
    if (change !== null && (!this.#lookups.hasBacklog || nowMs - change.sinceMs >= MAX_DELAY_MS)) {
      // `isChoosing` holds until the change is applied.
      this.#options.onChange(change.hasNewAddresses);
      this.#change = null;
    }
    if (!this.#lookups.hasBacklog) this.#startLookups();
    const due = [...this.#unsettled]
      .filter(([known, { reviewedMs }]) => nowMs - reviewedMs >= RETRY_MS && !this.#reviews.has(known))
      .sort(([, a], [, b]) => a.reviewedMs - b.reviewedMs);
    for (const [known] of due.slice(0, MAX_PER_TICK)) this.#reviews.add(known);
    if (this.#options.guard === undefined || this.#ticks++ % TICKS_PER_CHECK !== 0) return;
    for (const known of this.#names.values()) if (!this.#checks.has(known)) this.#checks.add(known);
  }

  #startLookups(): void {
    this.#credit = Math.min(MAX_PER_TICK, (this.#credit % 1) + this.#names.size / TICKS_PER_ROUND);
    const inTurn = take(this.#names, this.#credit);
    for (const [key, known] of inTurn) {
      this.#names.delete(key);
      this.#names.set(key, known);
    }
    for (const known of [...inTurn.map(([, one]) => one), ...take(this.#urgent, MAX_PER_TICK)]) {
      this.#urgent.delete(known);
      if (!this.#lookups.has(known)) this.#lookups.add(known);
    }
  }

  async #lookUp(known: KnownName): Promise<void> {
    if (!this.#isFollowed(known)) return;
    const [{ answers, claimed }, { guard }] = [known, this.#options];
    const next = () => lookUp(known.name, known, this.#options.system);
    let isNews = false;
    try {
      const first = await next();
      const found = [first];
      isNews = answers.latest.length > 0 && !first.failure && !areSame(first.addresses, answers.latest);
      while (isNews && !answers.alternates && found.length <= REPEATS) found.push(await next());
      const isNew = found.some(({ addresses }) => addresses.some((one) => !known.addresses.includes(one)));
      if (guard !== undefined)
        known.wildcard = await this.#wildcards.beside(known.name, first.isAbsolute, isNew);
      const before = stateOf(known);
      for (const answer of found) known.receive(answer, this.#timers.now());
      if (guard === undefined && known.inUse.length === 0)
        known.inUse = firstOfEachFamily(answers.latest.toSorted());
      this.#noteChanges(known, before);
    } catch (error) {
      known.error = error instanceof Error ? error : new Error(messageOf(error));
    }
    if (!this.#isFollowed(known)) return;
    if (!areSame(claimed, known.claimed)) guard?.noteAnswer();
    this.#failing[known.error === null ? 'delete' : 'add'](known);
    if (known.inUse.length === 0 && answers.latest.length > 0) this.#newcomers.add(known);
    else this.#reviewIfUnsettled(known, isNews);
  }

  #adopt(): void {
    const newcomers = [...this.#newcomers].filter((known) => this.#isFollowed(known));
    this.#newcomers.clear();
    for (const known of newcomers) {
      const before = stateOf(known);
      if (known.inUse.length === 0) this.#options.guard?.adopt(known);
      this.#noteChanges(known, before);
    }
    for (const known of newcomers) this.#reviewIfUnsettled(known, false);
  }

  async #check(known: KnownName): Promise<void> {
    const [{ guard }, tester] = [this.#options, this.#options.testerOf(bareName(known.name))];
    if (tester === null || !guard?.isDue(known, tester) || !this.#isFollowed(known)) return;
    const before = stateOf(known);
    await guard.check(known, tester);
    this.#noteChanges(known, before);
  }

  #reviewIfUnsettled(known: KnownName, isNews: boolean): void {
    if (!known.hasOffers) this.#unsettled.delete(known);
    else if (isNews || !this.#unsettled.has(known)) {
      this.#unsettled.getOrInsertComputed(known, () => ({
        sinceMs: this.#timers.now(),
        disputedMs: this.#timers.now(),
        reviewedMs: -RETRY_MS,
        tester: null,
      }));
      this.#reviews.add(known);
    }
  }

  async #review(known: KnownName): Promise<void> {
    const [name, state] = [bareName(known.name), this.#unsettled.get(known)];
    // The first plan would take a cache down whose address still waits for a trial.
    const tester = this.#options.testerOf(name) ?? (known.isRefused ? 'here' : null);
    if (state === undefined || tester === null || this.#isStopped) return;
    const before = stateOf(known);
    await known.review(tester, (address) => this.#options.tryAddress(known, address));
    if (!this.#isFollowed(known)) return;
    state.tester = tester;
    state.reviewedMs = this.#timers.now();
    this.revision++;
    this.#noteChanges(known, before);
    // A move in one IP family may confirm DNS for the other.
    if (known.differsFromDns || known.sightings.length > 0)
      this.#reviewIfUnsettled(known, known.inUse !== before.inUse);
    else this.#unsettled.delete(known);
  }

  #noteChanges(known: KnownName, before: ReturnType<typeof stateOf>): void {
    const [{ addresses, inUse }, now] = [known, stateOf(known)];
    if (!this.#isFollowed(known)) return;
    if (now.planned !== before.planned || now.saved !== before.saved)
      this.#noteChange(now.planned !== before.planned);
    const isAmbiguous =
      this.#options.owners === 'caches' && inUse.length > 0 && addresses.length > inUse.length;
    this.#ambiguous[isAmbiguous ? 'add' : 'delete'](known);
  }

  #noteChange(hasNewAddresses: boolean): void {
    this.revision++;
    this.#table = null;
    this.#change ??= { sinceMs: this.#timers.now(), hasNewAddresses };
    this.#change.hasNewAddresses ||= hasNewAddresses;
  }

  #noteIdle(): void {
    if (!this.#lookups.isIdle) return;
    this.#adopt();
    if (this.#reviews.isIdle) this.#onIdle();
  }

  #isFollowed(known: KnownName): boolean {
    return !this.#isStopped && this.#names.get(bareName(known.name)) === known;
  }

  #updateProblems(): void {
    const problems = new Map<ProblemKind, Set<KnownName>>([['ambiguous', new Set(this.#ambiguous)]]);
    const add = (kind: ProblemKind, known: KnownName) =>
      problems.getOrInsertComputed(kind, () => new Set()).add(known);
    const isLasting = (sinceMs: number): boolean => this.#timers.now() - sinceMs >= GRACE_MS;
    for (const known of this.#failing) add(known.addresses.length > 0 ? 'failing' : 'unresolved', known);
    for (const [known, { sinceMs, disputedMs, tester }] of this.#unsettled) {
      const isTried = tester !== null && tester !== 'elsewhere';
      if (known.differsFromDns && (isTried || isLasting(sinceMs))) add('differing', known);
      if (isLasting(disputedMs) && known.sightings.some((one) => !known.agreesWith(one)))
        add('disputed', known);
    }
    this.problems.update(problems, (known) => this.#isFollowed(known));
  }
}

function take<Item>(items: Iterable<Item>, count: number): readonly Item[] {
  const first: Item[] = [];
  for (const item of items) {
    if (first.length + 1 > count) break;
    first.push(item);
  }
  return first;
}

const stateOf = ({ inUse, polled, saved }: KnownName) => ({
  inUse,
  planned: `${polled} ${inUse.length}`,
  saved: JSON.stringify(saved),
});
