/** Writes the problems of host names, for the log, the web UI and `status`. */
import type { Log } from '../../../common/log.ts';
import { counted } from '../../../common/message-text.ts';
import type { KnownName } from './known-name.ts';
import { FAMILY_END_MS } from './recent-answers.ts';

/** `failing` has addresses from before, and `unresolved` has none. */
export type ProblemKind = 'unresolved' | 'failing' | 'differing' | 'disputed' | 'ambiguous';

type Names = readonly [KnownName, ...KnownName[]];

interface Wording {
  /** @param names a text such as `2 host names (a, b) of caches` */
  readonly begins: (names: string, first: KnownName) => string;
  readonly ends?: (names: string) => string;
}

const listOf = (addresses: readonly string[] = []): string => addresses.join(' and ') || 'no address';

const failing = (effect: string): Wording => ({
  begins: (names, { error }) =>
    `cannot look up ${names}: ${error?.message}; ${effect}; check each name and the name servers`,
  ends: (names) => `can look up ${names} again`,
});

const WORDING: Readonly<Record<ProblemKind, Wording>> = {
  unresolved: failing('their polls fail'),
  failing: failing('the last addresses stay in use'),
  differing: {
    begins: (names, { name, inUse, answers, refusals }) => {
      const refused = answers.latest.find((one) => refusals.has(one));
      const advice =
        refused === undefined
          ? `a new address applies once it answers, and a missing IP family ends after ${FAMILY_END_MS / 60_000} minutes; check the zone and the new addresses`
          : `${refused} is not used, because ${refusals.get(refused)}; check the name and the zone, or give the cache its ip in the CDN file if that address is right`;
      const kept = inUse.length > 0 ? `stays at ${listOf(inUse)}` : 'has no address in use';
      return `DNS has other addresses for ${names}: ${name} ${kept}, and DNS has ${listOf(answers.latest)}; ${advice}`;
    },
    ends: (names) => `the addresses in use match DNS again for ${names}`,
  },
  disputed: {
    begins: (names, known) => {
      const other = known.sightings.find((one) => !known.agreesWith(one));
      return `monitors use different addresses for ${names}: ${known.name} is at ${listOf(known.inUse)} here, and at ${listOf(other?.addresses)} on ${other?.monitor}; results count only for the address that was polled; give all monitors the same answers from DNS and /etc/hosts`;
    },
    ends: (names) => `all monitors use the same addresses again for ${names}`,
  },
  ambiguous: {
    begins: (names) =>
      `DNS has several addresses of one IP family for ${names}, together or in turn; one gives the verdict, and the others share it while they answer; list each machine as a cache of its own`,
  },
};

/** Keeps the current problems, and logs each one when it begins and ends. */
export class NameProblems {
  readonly #owners: string;
  readonly #log: Pick<Log, 'warning' | 'info'>;
  #names = new Map<ProblemKind, ReadonlySet<KnownName>>();
  /** One text for each kind that someone should look into now. */
  texts: readonly string[] = [];

  /** @param owners what has the names, such as `caches` */
  constructor(owners: string, log: Pick<Log, 'warning' | 'info'>) {
    this.#owners = owners;
    this.#log = log;
  }

  count(...kinds: readonly ProblemKind[]): number {
    return new Set(kinds.flatMap((kind) => [...(this.#names.get(kind) ?? [])])).size;
  }

  /** @param isFollowed returns false for a name that has left the config, whose problem ends in silence */
  update(
    problems: ReadonlyMap<ProblemKind, ReadonlySet<KnownName>>,
    isFollowed: (name: KnownName) => boolean,
  ): void {
    const texts: string[] = [];
    for (const [kind, { begins, ends }] of Object.entries(WORDING) as [ProblemKind, Wording][]) {
      const [before = new Set<KnownName>(), now = new Set<KnownName>()] = [
        this.#names.get(kind),
        problems.get(kind),
      ];
      const [all, begun] = [[...now], [...now].filter((one) => !before.has(one))];
      const ended = [...before].filter((one) => !now.has(one) && isFollowed(one));
      if (isAny(begun)) this.#log.warning(begins(this.#counted(begun), begun[0]));
      if (ends === undefined) continue;
      if (isAny(ended)) this.#log.info(ends(this.#counted(ended)));
      if (isAny(all)) texts.push(begins(this.#counted(all), all[0]));
    }
    this.#names = new Map(problems);
    this.texts = texts;
  }

  #counted(names: Names): string {
    const written = names.map(({ name }) => name);
    return `${counted(written, 'host name')} of ${this.#owners}`;
  }
}

const isAny = (names: readonly KnownName[]): names is Names => names.length > 0;
