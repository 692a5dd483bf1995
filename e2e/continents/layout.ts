/** Three sites with one monitor group each. All addresses are from the range for benchmarks (RFC 2544). */
export const sites = ['a', 'b', 'c'] as const;
export type Site = (typeof sites)[number];

export const ROUND_TRIP_MS = 300;
/** In each direction. */
export const LOSS_PERCENT = 3;
export const TRAFFIC_OPS_ADDRESS = '198.18.0.1';
export const MONITOR_PORT = 8080;

/** A monitor or a cache. */
export interface Host {
  readonly name: string;
  readonly site: Site;
  readonly address: string;
}

/** Returns the address with this last byte in a site's /24. */
export const addressIn = (site: Site, host: number): string => `198.18.${sites.indexOf(site) + 1}.${host}`;

export const monitors: readonly Host[] = sites.flatMap((site) =>
  (site === 'a' ? [1, 2] : [1]).map((number) => ({
    name: `tm-${site}${number}`,
    site,
    address: addressIn(site, 10 + number),
  })),
);

/** The owner of each cachegroup. The simulator names the cachegroups and their caches. */
const owners = { 'new-york': 'a', london: 'b', tokyo: 'c', 'sao-paulo': 'a' } as const;
export type Cachegroup = keyof typeof owners;

export const caches = Object.entries(owners).flatMap(([cachegroup, site], index) =>
  [1, 2, 3, 4].map((number) => ({
    name: `edge-${cachegroup}-0${number}`,
    site,
    address: addressIn(site, 100 + 10 * index + number),
    cachegroup,
  })),
);

export const hosts: readonly Host[] = [...monitors, ...caches];

/** Returns the hosts of one site. */
export const at = (site: Site, among = hosts): readonly Host[] => among.filter((host) => host.site === site);

/** Returns the hosts of the other two sites. */
export const outside = (site: Site, among = hosts): readonly Host[] =>
  among.filter((host) => host.site !== site);

/** Returns the four caches of a cachegroup. */
export const cachesOf = (name: Cachegroup): readonly Host[] =>
  caches.filter(({ cachegroup }) => cachegroup === name);

/** The caches of region a that are not in the building of its monitors. */
export const otherBuilding = cachesOf('sao-paulo');
