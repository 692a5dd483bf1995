import { isJsonObject } from '../../../common/json/fields.ts';
/** The things that two monitors can disagree about. */
export const DIFFERENCE_KINDS = [
  'cache',
  'cache_ipv4',
  'cache_ipv6',
  'cache_missing',
  'delivery_service',
  'delivery_service_missing',
] as const;

export type DifferenceKind = (typeof DIFFERENCE_KINDS)[number];

/** One monitor's view of a cache or delivery service. */
export type Opinion = 'available' | 'unavailable' | 'missing';

/** One thing about which the two monitors differ at one moment. */
export interface Difference {
  readonly kind: DifferenceKind;
  /** The name of the cache or delivery service. */
  readonly name: string;
  readonly ours: Opinion;
  readonly theirs: Opinion;
  /** The published status texts, if any. */
  readonly ourStatus: string;
  readonly theirStatus: string;
}

/** All differences between two documents, and how many things were compared. */
export interface Comparison {
  readonly differences: readonly Difference[];
  /** Caches and delivery services that at least one of them names. */
  readonly compared: number;
  /** Caches that both list. If 0, the monitors probably belong to different CDNs. */
  readonly cachesInCommon: number;
}

/** Compares the states of two monitors at one moment. */
export function compareStates(ours: ComparedStates, theirs: ComparedStates): Comparison {
  const caches = new Set([...ours.caches.keys(), ...theirs.caches.keys()]);
  const services = new Set([...ours.deliveryServices.keys(), ...theirs.deliveryServices.keys()]);
  const differences: Difference[] = [];
  let cachesInCommon = 0;
  for (const name of caches) {
    const [our, their] = [ours.caches.get(name), theirs.caches.get(name)];
    if (our !== undefined && their !== undefined) cachesInCommon++;
    differences.push(...cacheDifferences(name, our, their));
  }
  for (const name of services) {
    const [our, their] = [ours.deliveryServices.get(name), theirs.deliveryServices.get(name)];
    if (our === their) continue;
    const isMissing = our === undefined || their === undefined;
    differences.push({
      kind: isMissing ? 'delivery_service_missing' : 'delivery_service',
      name,
      ours: opinion(our),
      theirs: opinion(their),
      ourStatus: '',
      theirStatus: '',
    });
  }
  return { differences, compared: caches.size + services.size, cachesInCommon };
}

function cacheDifferences(
  name: string,
  ours: ComparedCache | undefined,
  theirs: ComparedCache | undefined,
): Difference[] {
  const differing = (
    kind: DifferenceKind,
    our: boolean | null | undefined,
    their: boolean | null | undefined,
  ): Difference[] => {
    // A value that one monitor does not report is not a disagreement.
    if (our === their || our === null || their === null) return [];
    const statuses = { ourStatus: ours?.status ?? '', theirStatus: theirs?.status ?? '' };
    return [{ kind, name, ours: opinion(our), theirs: opinion(their), ...statuses }];
  };
  if (ours === undefined || theirs === undefined)
    return differing('cache_missing', ours?.isAvailable, theirs?.isAvailable);
  return [
    ...differing('cache', ours.isAvailable, theirs.isAvailable),
    ...differing('cache_ipv4', ours.ipv4Available, theirs.ipv4Available),
    ...differing('cache_ipv6', ours.ipv6Available, theirs.ipv6Available),
  ];
}

function opinion(isAvailable: boolean | undefined): Opinion {
  if (isAvailable === undefined) return 'missing';
  return isAvailable ? 'available' : 'unavailable';
}

/** The parts of a monitor's `/publish/CrStates` that can be compared with another one. */
export interface ComparedStates {
  readonly caches: ReadonlyMap<string, ComparedCache>;
  /** Availability, keyed by delivery service. */
  readonly deliveryServices: ReadonlyMap<string, boolean>;
}

export interface ComparedCache {
  readonly isAvailable: boolean;
  /** Null if the monitor does not report it (Traffic Monitors before 5.0). */
  readonly ipv4Available: boolean | null;
  readonly ipv6Available: boolean | null;
  readonly status: string;
}

/** The response is not a CrStates document. */
class NotCrStatesError extends Error {
  override readonly name = 'NotCrStatesError';
}

/**
 * Parses `/publish/CrStates`.
 * @throws {NotCrStatesError} with the reason
 */
export function readCrStates(text: string): ComparedStates {
  const document = objectOf(parseJson(text), 'the answer');
  const caches = Object.entries(objectOf(document['caches'], '"caches"'));
  const services = Object.entries(objectOf(document['deliveryServices'], '"deliveryServices"'));
  return {
    caches: new Map(caches.map(([name, cache]) => [name, readCache(cache, `cache "${name}"`)])),
    deliveryServices: new Map(
      services.map(([id, service]) => {
        const where = `delivery service "${id}"`;
        return [id, booleanOf(objectOf(service, where)['isAvailable'], `"isAvailable" of ${where}`)];
      }),
    ),
  };
}

function readCache(value: unknown, where: string): ComparedCache {
  const cache = objectOf(value, where);
  const family = (name: string): boolean | null =>
    cache[name] === undefined ? null : booleanOf(cache[name], `"${name}" of ${where}`);
  return {
    isAvailable: booleanOf(cache['isAvailable'], `"isAvailable" of ${where}`),
    ipv4Available: family('ipv4Available'),
    ipv6Available: family('ipv6Available'),
    status: typeof cache['status'] === 'string' ? cache['status'] : '',
  };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new NotCrStatesError('the answer is not JSON');
  }
}

function objectOf(value: unknown, what: string): Readonly<Record<string, unknown>> {
  if (isJsonObject(value)) return value;
  throw new NotCrStatesError(`${what} is not a JSON object`);
}

function booleanOf(value: unknown, what: string): boolean {
  if (typeof value === 'boolean') return value;
  throw new NotCrStatesError(`${what} is neither true nor false`);
}
