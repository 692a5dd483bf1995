export type Family = 'ipv4' | 'ipv6';

/**
 * The IP families used for polling. `both` alternates between the families that a cache has. `ipv4forboth`
 * polls over IPv4 and applies the result to IPv6 too.
 */
export type PollingProtocol = 'both' | 'ipv4only' | 'ipv6only' | 'ipv4forboth' | 'ipv6forboth';

interface Rule {
  /** The only family that is polled, or null for all that a cache has. */
  readonly only: Family | null;
  /** True if the result for one family also applies to the other. */
  readonly appliesToBoth: boolean;
}

/** Returns the only family over which a cache is polled, or null for all that it has. */
export function onlyFamily(
  protocol: PollingProtocol,
  { hasIpv4, hasIpv6 }: Readonly<Record<'hasIpv4' | 'hasIpv6', boolean>>,
): Family | null {
  const { only, appliesToBoth } = POLLING_PROTOCOLS[protocol];
  // A cache with one family has no result that could apply to it.
  return appliesToBoth && !(hasIpv4 && hasIpv6) ? null : only;
}

/** The first three are the Go monitor's; the last two are additions (D144). */
export const POLLING_PROTOCOLS: Readonly<Record<PollingProtocol, Rule>> = {
  both: { only: null, appliesToBoth: false },
  ipv4only: { only: 'ipv4', appliesToBoth: false },
  ipv6only: { only: 'ipv6', appliesToBoth: false },
  ipv4forboth: { only: 'ipv4', appliesToBoth: true },
  ipv6forboth: { only: 'ipv6', appliesToBoth: true },
};
