/** Keeps DNS from giving a cache the address of another machine. See docs/concepts/host-names.md. */
import { isIP } from 'node:net';
import { bareName } from '../../../common/final-dot.ts';
import type { CacheName } from '../../../common/ids.ts';
import type { CacheServer, MonitoringConfig } from '../../../common/snapshot/monitoring.ts';
import type { Timers } from '../../../common/time.ts';
import { firstOfEachFamily, type Trial } from './addresses.ts';
import type { KnownName, Tester } from './known-name.ts';
import { listedAddresses, type NamedCaches } from './named-caches.ts';
import { expectedAnswers, isPage, type ServiceAnswer } from './service-answer.ts';

/** Both get a config whose only cache has one address. */
export interface CacheRequests {
  /** Returns true if a health poll passes. */
  passes(cache: CacheName, config: MonitoringConfig): Promise<boolean>;
  ask(cache: CacheName, config: MonitoringConfig): Promise<ServiceAnswer | null>;
}

export interface AddressGuardOptions {
  readonly requests: CacheRequests;
  readonly timers: Timers;
  readonly knownAs: (name: string) => KnownName | undefined;
}

/** A cache is asked for its answer this often, and again before it is compared. */
const RELEARN_MS = 600_000;
const FRESH_MS = 10_000;

const relearnMs = ({ answer }: KnownName): number => (answer === null ? FRESH_MS : RELEARN_MS);

/** This many caches are asked what is usual, because a monitor that has just started knows no answers. */
const SAMPLE_SIZE = 4;

const MAX_FURTHER_ADDRESSES = 16;

export class AddressGuard {
  readonly #options: AddressGuardOptions;
  #caches: NamedCaches | null = null;
  /** Keyed by address: the caches that have it from the file or from DNS. Null if it is outdated. */
  #claims: ReadonlyMap<string, readonly CacheServer[]> | null = null;
  /** The state of each name that has replaced another in an edit, keyed by bare name. */
  #replaced: ReadonlyMap<string, KnownName> = new Map();
  /** Keyed by service URL. */
  readonly #usual = new Map<string, { readonly atMs: number; readonly answers: Promise<ServiceAnswer[]> }>();

  constructor(options: AddressGuardOptions) {
    this.#options = options;
  }

  /** Call it while `knownAs` still has the names of the last config. */
  follow(caches: NamedCaches | null): void {
    const replaced = new Map<string, KnownName>();
    for (const [name, [server]] of caches?.byName ?? []) {
      const old = server && this.#caches?.config.caches.get(server.name);
      const known = old?.followsDns ? this.#options.knownAs(old.fqdn) : undefined;
      if (known !== undefined && this.#options.knownAs(name) === undefined) replaced.set(name, known);
    }
    [this.#caches, this.#replaced] = [caches, replaced];
    this.#usual.clear();
    this.noteAnswer();
  }

  /** Call it when DNS has another answer for a name. */
  noteAnswer(): void {
    this.#claims = null;
  }

  /**
   * Gives a name its first addresses. These need no trial, because a cache may be down when it is listed. Those of a
   * wildcard or of another cache wait for `try`, and an edited name keeps the addresses of the old one meanwhile.
   */
  adopt(known: KnownName): void {
    const isOwn = (one: string): boolean => !known.isFromWildcard(one) && !this.#rivalAt(known, one);
    known.inUse = firstOfEachFamily(known.answers.latest.filter(isOwn).sort());
    const old = this.#replaced.get(bareName(known.name));
    if (known.inUse.length === 0 && old !== undefined)
      [known.inUse, known.answer, known.usesWildcard] = [old.inUse, old.answer, old.usesWildcard];
    known.isRefused = known.inUse.length === 0;
  }

  /** Polls a name's cache at an address, unless it is clear that this is another machine. */
  async try(known: KnownName, address: string): Promise<Trial> {
    if (known.inUse.includes(address)) return this.#tryInUse(known, address);
    const rival = this.#rivalAt(known, address);
    if (rival !== undefined) return { refusal: `the cache ${rival.name} has it too, with the same ports` };
    const isWildcard = known.isFromWildcard(address) && !known.usesWildcard;
    if (isWildcard && known.inUse.length > 0) return { refusal: 'it comes from a wildcard' };

    const seen = known.sightings.filter(({ addresses }) => addresses.includes(address));
    const server = await this.#passingAt(known, address);
    if (server === undefined)
      return isWildcard && seen.length === 0
        ? { refusal: 'it comes from a wildcard, and fails a poll' }
        : 'fails';
    const url = this.#caches?.comparedUrlOf(server) ?? null;
    if (url === null) return 'works';
    const answer = await this.#ask(server, [address]);
    if (answer === null) return 'fails';
    if (isWildcard && isPage(answer)) return { refusal: `it comes from a wildcard, and answers ${answer}` };
    await this.#learn(known, FRESH_MS);
    // Caches of one profile may run different programs, so the others' answers are the weakest evidence.
    if (known.answer === null && !isWildcard && (seen.length > 0 || known.inUse.length === 0)) return 'works';
    const expected = await expectedAnswers(answer, known.answer, () => this.#usualAnswers(url));
    return expected.length === 0 || expected.includes(answer)
      ? 'works'
      : { refusal: `it answers ${answer}, and not ${expected.join(' or ')}` };
  }

  /** Returns true if `check` has anything to do. */
  isDue(known: KnownName, tester: Tester): boolean {
    const isStale = this.#isStale(known, relearnMs(known));
    const hasFurther = known.answering.length > 0 || known.further.length > 0;
    return hasFurther || (tester !== 'elsewhere' && (isStale || known.left.length > 0));
  }

  /** Call it every few seconds. It polls a name's further addresses, and undoes a move to an address of many names. */
  async check(known: KnownName, tester: Tester): Promise<void> {
    const further = known.further.slice(0, MAX_FURTHER_ADDRESSES);
    const trials = await Promise.all(further.map((one) => this.try(known, one)));
    known.answering = further.filter((_, index) => trials[index] === 'works');
    if (tester === 'elsewhere') return;
    // Names expire one by one, so the first may reach a parking page before the others do.
    for (const old of known.left) {
      const current = known.inUse.find((one) => isIP(one) === isIP(old));
      if (current === undefined || !this.#rivalAt(known, current)) continue;
      if ((await this.try(known, old)) !== 'works') continue;
      known.inUse = known.inUse.map((one) => (one === current ? old : one));
      known.left = known.left.filter((one) => one !== old);
    }
    await this.#learn(known, relearnMs(known));
  }

  /** A monitor without saved addresses may have started on a parking page, while the others have the cache. */
  async #tryInUse(known: KnownName, address: string): Promise<Trial> {
    const server = await this.#passingAt(known, address);
    if (server === undefined) return 'fails';
    const seen = known.sightings.flatMap(({ addresses }) => addresses);
    const others = [...new Set(seen)].filter((one) => isIP(one) === isIP(address) && one !== address);
    if (others.length === 0 || this.#caches?.comparedUrlOf(server) === null) return 'works';
    const [own, theirs] = [await this.#ask(server, [address]), await this.#ask(server, others)];
    return own !== null && theirs !== null && isPage(own) && !isPage(theirs)
      ? { refusal: `it answers ${own}, and another monitor's address ${theirs}` }
      : 'works';
  }

  /** Returns a cache with another name that has this address and the same ports. */
  #rivalAt(known: KnownName, address: string): CacheServer | undefined {
    const caches = this.#caches;
    if (caches === null) return undefined;
    const ports = caches.byName.get(bareName(known.name))?.map((one) => caches.portsOf(one));
    const isSeenFor = (one: KnownName): boolean => one.sightings.some((it) => it.addresses.includes(address));
    // DNS cannot show which of two new names is right, but a monitor that has run for longer can.
    const isConfirmed = known.inUse.length === 0 && isSeenFor(known);
    return this.#claimsOf(caches)
      .get(address)
      ?.find((server) => {
        const other = server.followsDns ? this.#options.knownAs(server.fqdn) : undefined;
        if (other === known || !ports?.includes(caches.portsOf(server))) return false;
        return !isConfirmed || other === undefined || other.inUse.includes(address) || isSeenFor(other);
      });
  }

  #claimsOf(caches: NamedCaches): ReadonlyMap<string, readonly CacheServer[]> {
    if (this.#claims !== null) return this.#claims;
    const claims = new Map<string, CacheServer[]>();
    for (const server of caches.active) {
      const known = server.followsDns ? this.#options.knownAs(server.fqdn) : undefined;
      const addresses = server.followsDns ? known?.claimed : listedAddresses(server);
      for (const address of addresses ?? []) claims.getOrInsertComputed(address, () => []).push(server);
    }
    this.#claims = claims;
    return claims;
  }

  /** Returns the first cache with this name that passes a poll at the address. */
  async #passingAt(known: KnownName, address: string): Promise<CacheServer | undefined> {
    const caches = this.#caches;
    for (const server of caches?.activeWith(known.name) ?? [])
      if (caches !== null && (await this.#options.requests.passes(...caches.at(server, address))))
        return server;
    return undefined;
  }

  /** Returns the answer of the first address that has one. */
  async #ask(server: CacheServer, addresses: readonly string[]): Promise<ServiceAnswer | null> {
    for (const address of addresses) {
      const answer = this.#caches && (await this.#options.requests.ask(...this.#caches.at(server, address)));
      if (answer !== null) return answer;
    }
    return null;
  }

  /** A cache that is down keeps its last answer. */
  async #learn(known: KnownName, maxAgeMs: number): Promise<void> {
    const { inUse } = known;
    if (!this.#isStale(known, maxAgeMs)) return;
    let answer: ServiceAnswer | null = null;
    for (const server of this.#caches?.activeWith(known.name) ?? [])
      if (this.#caches?.comparedUrlOf(server)) answer ??= await this.#ask(server, inUse);
    if (inUse !== known.inUse) return;
    known.answer = answer ?? known.answer;
    known.asked = { inUse, atMs: this.#options.timers.now() };
  }

  #isStale({ asked, inUse }: KnownName, maxAgeMs: number): boolean {
    return asked?.inUse !== inUse || this.#options.timers.now() - asked.atMs >= maxAgeMs;
  }

  #usualAnswers(url: string): Promise<readonly ServiceAnswer[]> {
    const { timers, knownAs } = this.#options;
    const last = this.#usual.get(url);
    if (last !== undefined && timers.now() - last.atMs < FRESH_MS) return last.answers;
    const servers = (this.#caches?.active ?? []).filter((one) => this.#caches?.comparedUrlOf(one) === url);
    const saved = servers.map(({ followsDns, fqdn }) => (followsDns && knownAs(fqdn)?.answer) || null);
    const asked = Iterator.from(servers)
      .map((one) => [one, one.followsDns ? (knownAs(one.fqdn)?.inUse ?? []) : listedAddresses(one)] as const)
      .filter(([, addresses]) => addresses.length > 0)
      .take(SAMPLE_SIZE)
      .map(([server, addresses]) => this.#ask(server, addresses));
    const answers = Promise.all(asked).then((fresh) =>
      [...new Set([...saved, ...fresh])].filter((one) => one !== null),
    );
    this.#usual.set(url, { atMs: timers.now(), answers });
    return answers;
  }
}
