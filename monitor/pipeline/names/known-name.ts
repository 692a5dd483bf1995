import { isIP } from 'node:net';
import { isUnknownName } from '../../../common/http/system-resolver.ts';
import { areSame, firstOfEachFamily, type Sighting, type Trial } from './addresses.ts';
import { chooseAddresses, copyAddresses } from './choose-addresses.ts';
import type { Answer } from './look-up.ts';
import { RecentAnswers } from './recent-answers.ts';
import type { ServiceAnswer } from './service-answer.ts';

/**
 * Who tests the addresses of a name. `here`: this monitor. `elsewhere`: the monitors that poll its cache.
 * `unconfirmed`: this monitor, whose trials can fail on a healthy cache. DNS then decides if no address answers.
 */
export type Tester = 'here' | 'elsewhere' | 'unconfirmed';

/** An entry of the addresses file. */
export interface SavedName {
  readonly name: string;
  /** The first one of each IP family is in use. */
  readonly addresses: readonly string[];
  readonly isAbsolute: boolean;
  readonly answer?: ServiceAnswer | undefined;
  readonly usesWildcard?: boolean | undefined;
}

const NONE: readonly never[] = [];
const NO_REFUSALS: ReadonlyMap<string, string> = new Map();

/** One host name: the addresses in use, and what DNS and other monitors say. */
export class KnownName {
  /** As it is written in the config. */
  name: string;
  /** At most one address of each IP family. */
  inUse: readonly string[] = NONE;
  /** As in `Answer`. It stays true. */
  isAbsolute = false;
  /** The error of the last lookup, or null if it has succeeded. */
  error: Error | null = null;
  /** Empty unless another monitor disagrees. */
  sightings: readonly Sighting[] = NONE;
  /** As in `Sighting`. */
  working: readonly string[] | null = null;
  readonly answers = new RecentAnswers();
  /** The addresses that DNS gives to any name in this domain. */
  wildcard: readonly string[] = NONE;
  /** True if an address in use has come from the wildcard, so that the next one may too. It stays true. */
  usesWildcard: boolean;
  /** The cache's last answer at an address in use. */
  answer: ServiceAnswer | null;
  /** The last request for that answer. */
  asked: { readonly inUse: readonly string[]; readonly atMs: number } | null = null;
  /** The addresses that the last move has replaced. */
  left: readonly string[] = NONE;
  /** The further addresses that have passed their last poll. */
  answering: readonly string[] = NONE;
  /** True while DNS has addresses, and none may be used. */
  isRefused = false;
  /** The refusals of the last review, keyed by address. */
  refusals: ReadonlyMap<string, string> = NO_REFUSALS;
  /** The addresses of a local `Answer`. They apply only while there are no others. */
  #local: readonly string[] = NONE;
  /** True if the last answer has come from a search domain. */
  #isSearched = false;
  /** True once the address from DNS has been left for one that works, until DNS has another. */
  #isRefuted = false;

  constructor({ name, addresses, isAbsolute, answer, usesWildcard = false }: SavedName) {
    this.answer = answer ?? null;
    this.usesWildcard = usesWildcard;
    this.name = name;
    this.isAbsolute = isAbsolute;
    this.inUse = firstOfEachFamily(addresses);
    this.answers.latest = addresses;
  }

  /** The addresses in use, and after them the further ones. */
  get addresses(): readonly string[] {
    return this.inUse.length === 0 ? this.#local : [...this.inUse, ...this.further];
  }

  /** The addresses that DNS has beside one in use, sorted. */
  get further(): readonly string[] {
    const { all } = this.answers;
    const families = this.inUse.filter((one) => all.includes(one)).map(isIP);
    return all.filter((one) => families.includes(isIP(one)) && !this.inUse.includes(one)).sort();
  }

  /** The `addresses` to which the cache's verdict applies. */
  get polled(): readonly string[] {
    const { further, answering } = this;
    return this.addresses.filter((one) => !further.includes(one) || answering.includes(one));
  }

  /** The addresses that DNS gives to this name. A failed lookup changes nothing, unless the name is gone. */
  get claimed(): readonly string[] {
    return this.error !== null && isUnknownName(this.error) ? NONE : this.answers.latest;
  }

  get saved(): SavedName {
    const { name, addresses, isAbsolute, answer, usesWildcard } = this;
    return {
      name,
      addresses,
      isAbsolute,
      ...(answer !== null && { answer }),
      ...(usesWildcard && { usesWildcard }),
    };
  }

  /** A wildcard that lists several caches does not explain a name that has only one of them. */
  isFromWildcard(address: string): boolean {
    const { wildcard, answers } = this;
    return (
      wildcard.includes(address) &&
      wildcard.every((one) => isIP(one) !== isIP(address) || answers.latest.includes(one))
    );
  }

  get differsFromDns(): boolean {
    const { all } = this.answers;
    const hasOtherFamilies = firstOfEachFamily(all).length !== this.inUse.length;
    return all.length > 0 && (hasOtherFamilies || this.inUse.some((one) => !all.includes(one)));
  }

  /** True if a review may choose other addresses. */
  get hasOffers(): boolean {
    const { all, latest } = this.answers;
    const isPreferred =
      areSame(this.inUse, firstOfEachFamily(all.toSorted())) &&
      this.inUse.every((one) => latest.includes(one));
    return this.sightings.length > 0 || (all.length > 0 && !isPreferred);
  }

  agreesWith({ addresses }: Sighting): boolean {
    return areSame(addresses, this.inUse);
  }

  receive({ addresses, isAbsolute, isLocal, failure }: Answer, nowMs: number): void {
    this.isAbsolute ||= isAbsolute;
    this.error = failure === undefined ? null : new Error(failure.error);
    this.#isSearched = !isAbsolute && !isLocal;
    this.#local = isLocal ? addresses : NONE;
    if (isLocal) {
      this.inUse = this.inUse.filter((one) => !addresses.includes(one));
      this.answers.latest = NONE;
      this.isRefused = false;
      return;
    }
    this.#isRefuted &&= areSame(addresses, this.answers.latest);
    this.answers.add(addresses, nowMs, failure?.family);
    this.usesWildcard ||= this.inUse.some((one) => this.isFromWildcard(one));
  }

  /**
   * Chooses the addresses to use.
   *
   * @param tryHere tries an address from this monitor
   */
  async review(tester: Tester, tryHere: (address: string) => Promise<Trial>): Promise<void> {
    this.#leaveSearchDomain();
    const { inUse, sightings } = this;
    const working: string[] = [];
    const [tried, refusals] = [new Map<string, Trial>(), new Map<string, string>()];
    const trialOf = async (address: string): Promise<Trial> => {
      const here = tried.get(address) ?? (await tryHere(address));
      if (here === 'works' && !tried.has(address)) working.push(address);
      if (typeof here === 'object') refusals.set(address, here.refusal);
      // A firewall may hide a cache from this monitor.
      const isHidden = here === 'fails' && sightings.some((one) => one.working?.includes(address));
      tried.set(address, isHidden ? 'works' : here);
      return isHidden ? 'works' : here;
    };
    const trust = this.#isRefuted ? 'never' : tester === 'unconfirmed' ? 'always' : 'confirmed';
    // A wildcard in another monitor's search domain must not revive a dead cache.
    const usable = sightings.filter(({ isAbsolute }) => isAbsolute || !this.isAbsolute);
    const situation = { inUse, sightings: usable, trust, answers: this.answers } as const;
    const chosen = tester === 'elsewhere' ? copyAddresses(this) : await chooseAddresses(situation, trialOf);
    // A name that alternates with a dead address is a flapping zone, or has moved.
    if ([...tried.values()].some((one) => one !== 'works')) this.answers.forget();
    const isInDns = (address: string): boolean => this.answers.latest.includes(address);
    this.#isRefuted ||= inUse.some((one) => isInDns(one) && !chosen.includes(one));
    if (!areSame(chosen, inUse))
      [this.inUse, this.left] = [chosen, inUse.filter((one) => !chosen.includes(one))];
    this.usesWildcard ||= chosen.some((one) => this.isFromWildcard(one));
    this.isRefused &&= chosen.length === 0;
    this.refusals = refusals.size > 0 ? refusals : NO_REFUSALS;
    this.working = tester === 'elsewhere' ? null : chosen.filter((one) => working.includes(one));
  }

  /** A monitor without saved addresses cannot know that a deleted name has once resolved as written. */
  #leaveSearchDomain(): void {
    const other =
      this.#isSearched && this.sightings.find((one) => one.isAbsolute && one.addresses.length > 0);
    if (!other) return;
    [this.isAbsolute, this.#isSearched] = [true, false];
    this.inUse = this.answers.latest = other.addresses;
  }
}
