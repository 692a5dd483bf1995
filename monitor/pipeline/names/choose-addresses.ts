/** Decides which addresses of a name are used. See docs/concepts/host-names.md. */
import { areSame, IP_FAMILIES, type IpFamily, ofFamily, type Sighting, type Trial } from './addresses.ts';
import type { RecentAnswers } from './recent-answers.ts';

/** No more addresses of one IP family are tried from DNS, and from other monitors. */
const MAX_TRIED = 4;

export interface Situation {
  /** At most one address of each IP family. */
  readonly inUse: readonly string[];
  readonly answers: Pick<RecentAnswers, 'latest' | 'all' | 'hasEnded'>;
  /** Empty unless monitors disagree on this name. */
  readonly sightings: readonly Sighting[];
  /** When DNS decides for an IP family in which no address works: `confirmed` needs it to be right in the other one. */
  readonly trust: 'always' | 'confirmed' | 'never';
}

/**
 * Returns the addresses to use. In each IP family, the first that works wins: that of DNS, the one in use, or another
 * monitor's. So an address that works is given up only for one that works. A refused one is never chosen.
 */
export async function chooseAddresses(
  situation: Situation,
  trialOf: (address: string) => Promise<Trial>,
): Promise<readonly string[]> {
  const chosen = await Promise.all(IP_FAMILIES.map((family) => chooseInFamily(situation, family, trialOf)));
  return chosen.filter((address) => address !== undefined);
}

async function chooseInFamily(
  { inUse, answers, sightings, trust }: Situation,
  family: IpFamily,
  trialOf: (address: string) => Promise<Trial>,
): Promise<string | undefined> {
  const [current] = ofFamily(inUse, family);
  const isConfirmed = ofFamily(inUse, family === 4 ? 6 : 4).some((one) => answers.latest.includes(one));
  if (answers.hasEnded(family) && isConfirmed) return undefined;

  // All monitors prefer the same one of several addresses.
  const inDns = ofFamily(answers.all, family).toSorted();
  const isPreferred = current === inDns[0] && answers.latest.some((one) => one === current);
  const offered = isPreferred ? [] : inDns.slice(0, MAX_TRIED);
  const results = await Promise.all(offered.map(trialOf));
  if (results.includes('works')) return offered[results.indexOf('works')];

  const seen = sightings.flatMap(({ addresses }) => ofFamily(addresses, family));
  const others = [...new Set(seen)].filter((one) => one !== current).sort();
  const isTrusted = trust === 'always' || (trust === 'confirmed' && isConfirmed);
  const fallback = isTrusted ? (offered[results.indexOf('fails')] ?? current) : current;
  // A wrong zone must not double the polls of healthy caches.
  if (others.length === 0 && fallback === current) return current;
  for (const address of [current, ...others.slice(0, MAX_TRIED)])
    if (address !== undefined && (await trialOf(address)) === 'works') return address;
  return fallback;
}

/** Returns the addresses for a cache that other monitors poll: theirs, because their results are about those. */
export function copyAddresses({
  inUse,
  sightings,
}: Pick<Situation, 'inUse' | 'sightings'>): readonly string[] {
  const rank = ({ addresses, working }: Sighting): number =>
    (working?.length ? 2 : 0) + (areSame(addresses, inUse) ? 1 : 0);
  const usable = sightings.filter(({ addresses, working }) => addresses.length > 0 && working !== null);
  return usable.toSorted((a, b) => rank(b) - rank(a))[0]?.addresses ?? inUse;
}
