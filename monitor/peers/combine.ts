import type { CacheName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { HealthProtocol } from '../config/settings.ts';
import { isUpOver } from '../health/family-events.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { despiteOverload, hasSameFamilies, isOverload, isUnmeasured } from '../health/overload.ts';
import { DOWN, sameVerdict, type Verdict } from '../health/verdict.ts';
import type { PeerVerdict } from './peer-answer.ts';
import type { PeerState } from './peer-states.ts';

/** Returns the name of the peer that reported an opinion, or null if it is unknown. */
type ReporterOf = (opinion: PeerVerdict) => string | null;

/**
 * Combines the local verdict with the opinions of the peers that know the cache.
 *
 * - Optimistic: the cache, and each family, is up if any monitor sees it up.
 * - Pessimistic: it is up only if every monitor sees it up.
 *
 * The cause is the local one (D50), unless a peer takes the cache down.
 *
 * @param local null if the cache has not been polled yet
 * @param reporterOf only called for the peer that takes the cache down
 * @returns `local` itself if the peers change nothing
 */
export function combine(
  local: Verdict | null,
  opinions: readonly PeerVerdict[],
  protocol: HealthProtocol,
  reporterOf: ReporterOf = () => null,
): Verdict | null {
  const known = local ?? DOWN;
  const combined =
    protocol === 'optimistic' ? optimistic(known, opinions) : pessimistic(known, opinions, reporterOf);
  return sameVerdict(known, combined) ? local : combined;
}

/** A monitor that lacks an IP family reports the other's result for it. That counts only if no monitor measures it. */
export function withoutGuesses(
  own: Verdict | null,
  opinions: readonly PeerVerdict[],
  follows?: Family | null,
): { own: Verdict | null; opinions: readonly PeerVerdict[] } {
  if (!follows && !opinions.some((one) => one.follows)) return { own, opinions };
  const measuring = [...(follows || own === null ? [] : [own]), ...opinions.filter((one) => !one.follows)];
  const measured = <One extends Verdict>(one: One, family?: Family | null): One => {
    const answering = measuring.filter(({ isAvailable }) => isAvailable);
    if (!family || answering.length === 0 || answering.some((other) => isUpOver(other, family))) return one;
    return { ...one, [`${family}Available`]: false };
  };
  return { own: own && measured(own, follows), opinions: opinions.map((one) => measured(one, one.follows)) };
}

/** A decided verdict, and what a minimum may make of it. */
export interface Decided {
  /** Null if no monitor has polled the cache yet. */
  readonly verdict: Verdict | null;
  /** The verdict if overloads did not count. Null unless the cache is merely overloaded, and has a minimum. */
  readonly despiteOverload: Verdict | null;
}

/** Adds `despiteOverload` to a verdict that `combine` has made of `local` and `opinions`. */
export function withOverloads(
  monitored: MonitoredCache,
  verdict: Verdict | null,
  local = verdict,
  opinions: readonly PeerVerdict[] = [],
  protocol: HealthProtocol = 'optimistic',
): Decided {
  const { minPercent = 0, cdnMinPercent = 0 } = monitored.protection ?? {};
  const plain = { verdict, despiteOverload: null };
  // A drained cache may still have a hold as its cause, which would keep it available.
  if (minPercent + cdnMinPercent === 0 || monitored.status !== 'REPORTED' || verdict === null) return plain;
  const overloaded = [local, ...opinions].find((one) => one !== null && isOverload(one.cause));
  if (overloaded == null) return plain;
  const lenient = opinions.map((one) => despiteOverload(one, monitored));
  const combined = combine(local && despiteOverload(local, monitored), lenient, protocol);
  // An overload that an optimistic peer overrides changes nothing, so it must not count against the minimum.
  if (!combined?.isAvailable || hasSameFamilies(combined, verdict)) return plain;
  const kept = { ...combined, cause: overloaded.cause };
  // A good payload over one IP family measures the whole cache. Otherwise exporters that listen only on IPv4
  // would keep a minimum in force for ever.
  const isMeasured = verdict.isAvailable && isUnmeasured(kept.cause);
  return isMeasured ? { verdict: kept, despiteOverload: null } : { verdict, despiteOverload: kept };
}

/** Returns true if the monitors disagree about the availability of the cache. */
export function isDisputed(local: Verdict | null, opinions: readonly PeerVerdict[]): boolean {
  const first = local ?? opinions[0];
  return opinions.some(({ isAvailable }) => isAvailable !== first?.isAvailable);
}

function optimistic(local: Verdict, opinions: readonly PeerVerdict[]): Verdict {
  if (!opinions.some(({ isAvailable }) => isAvailable)) return local;
  return {
    isAvailable: true,
    ipv4Available: local.ipv4Available || opinions.some(({ ipv4Available }) => ipv4Available),
    ipv6Available: local.ipv6Available || opinions.some(({ ipv6Available }) => ipv6Available),
    cause: local.cause,
  };
}

function pessimistic(local: Verdict, opinions: readonly PeerVerdict[], reporterOf: ReporterOf): Verdict {
  const against = local.isAvailable ? opinions.find(({ isAvailable }) => !isAvailable) : undefined;
  return {
    isAvailable: local.isAvailable && against === undefined,
    ipv4Available: local.ipv4Available && opinions.every(({ ipv4Available }) => ipv4Available),
    ipv6Available: local.ipv6Available && opinions.every(({ ipv6Available }) => ipv6Available),
    cause:
      against === undefined
        ? local.cause
        : { kind: 'overruled', by: reporterOf(against), cause: against.cause },
  };
}

/** The inputs for the text of an override event. */
export interface OverrideView {
  readonly cache: CacheName;
  readonly local: Verdict | null;
  /** The available peers. */
  readonly peers: readonly PeerState<string>[];
}

const CONDITION = 'Health protocol override condition';

/** Returns the event text for the start of an override. The optimistic text is the Go monitor's. */
export function detectedText({ cache, peers }: OverrideView, protocol: HealthProtocol): string {
  const overruling = peers
    .filter(({ answer }) => {
      const opinion = answer.caches.get(cache);
      return opinion !== undefined && opinion.isAvailable === (protocol === 'optimistic');
    })
    .map(({ name }) => name)
    .join(', ');
  return overriddenBy(overruling, protocol);
}

export const overriddenBy = (overruling: string, protocol: HealthProtocol): string =>
  `${CONDITION} detected; ${protocol === 'optimistic' ? 'healthy' : 'unhealthy'} on (at least) ${overruling}`;

/** Returns the event text for the end of an override. */
export function clearedText(
  { local, peers }: Pick<OverrideView, 'local'> & { readonly peers: readonly unknown[] },
  protocol: HealthProtocol,
): string {
  const isAvailable = local?.isAvailable ?? false;
  if (protocol === 'optimistic' && isAvailable) return `${CONDITION} cleared; healthy locally`;
  if (protocol === 'pessimistic' && !isAvailable) return `${CONDITION} cleared; unhealthy locally`;
  if (peers.length === 0) return `${CONDITION} irrelevant; no peers online`;
  return protocol === 'optimistic'
    ? `${CONDITION} irrelevant; not online on any peers`
    : `${CONDITION} irrelevant; online on all peers`;
}
