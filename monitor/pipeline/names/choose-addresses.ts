/** Decides which addresses of a name are used. See docs/concepts/host-names.md. */
import { areSame, IP_FAMILIES, type IpFamily, ofFamily, type Sighting } from './addresses.ts';
import type { RecentAnswers } from './recent-answers.ts';

/** No more addresses of one answer and IP family are tried. */
const MAX_TRIED = 4;

export interface Situation {
  /** At most one address of each IP family. */
  readonly inUse: readonly string[];
  readonly answers: Pick<RecentAnswers, 'latest' | 'alternates' | 'hasEnded'>;
  /** Empty unless monitors disagree on this name. */
  readonly sightings: readonly Sighting[];
  /** When DNS decides for an IP family in which no address works: `confirmed` needs it to be right in the other one. */
  readonly trust: 'always' | 'confirmed' | 'never';
}

/**
 * Returns the addresses to use. In each IP family, the first that works wins: that of DNS, the one in use, or another
 * monitor's. So an address that works is given up only for one that works.
 */
export async function chooseAddresses(
  situation: Situation,
  works: (address: string) => Promise<boolean>,
): Promise<readonly string[]> {
  const chosen = await Promise.all(IP_FAMILIES.map((family) => chooseInFamily(situation, family, works)));
  return chosen.filter((address) => address !== undefined);
}

async function chooseInFamily(
  { inUse, answers, sightings, trust }: Situation,
  family: IpFamily,
  works: (address: string) => Promise<boolean>,
): Promise<string | undefined> {
  const [current] = ofFamily(inUse, family);
  const isConfirmed = ofFamily(inUse, family === 4 ? 6 : 4).some((one) => answers.latest.includes(one));
  if (answers.hasEnded(family) && (isConfirmed || current === undefined)) return undefined;

  const inDns = ofFamily(answers.latest, family).toSorted();
  const offered = current !== undefined && inDns.includes(current) ? [] : inDns.slice(0, MAX_TRIED);
  const seen = ofFamily(
    sightings.flatMap(({ addresses }) => addresses),
    family,
  );
  const others = [...new Set(seen)]
    .filter((one) => one !== current)
    .sort()
    .slice(0, MAX_TRIED);
  const isTrusted = trust === 'always' || (trust === 'confirmed' && isConfirmed);
  const fallback = (isTrusted ? offered[0] : undefined) ?? current ?? others[0];

  for (const address of offered) {
    if (!(await works(address))) continue;
    return answers.alternates && current !== undefined && (await works(current)) ? current : address;
  }
  // A wrong zone must not double the polls of healthy caches.
  if (others.length === 0 && fallback === current) return current;
  for (const address of current === undefined ? others : [current, ...others])
    if (await works(address)) return address;
  return fallback;
}

/** Returns the addresses for a cache that other monitors poll: theirs, because their results are about those. */
export function copyAddresses({
  inUse,
  sightings,
}: Pick<Situation, 'inUse' | 'sightings'>): readonly string[] {
  const rank = ({ addresses, working }: Sighting): number =>
    (working?.length ? 2 : 0) + (areSame(addresses, inUse) ? 1 : 0);
  const usable = sightings.filter(
    ({ addresses, working }) => addresses.length > 0 && (working !== null || inUse.length === 0),
  );
  return usable.toSorted((a, b) => rank(b) - rank(a))[0]?.addresses ?? inUse;
}
