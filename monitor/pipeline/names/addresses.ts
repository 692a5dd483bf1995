import { isIP } from 'node:net';

export type IpFamily = 4 | 6;

export const IP_FAMILIES: readonly IpFamily[] = [4, 6];

export const ofFamily = (addresses: readonly string[], family: IpFamily): readonly string[] =>
  addresses.filter((address) => isIP(address) === family);

export const firstOfEachFamily = (addresses: readonly string[]): readonly string[] =>
  IP_FAMILIES.flatMap((family) => ofFamily(addresses, family).slice(0, 1));

export const areSame = (some: readonly string[], others: readonly string[]): boolean =>
  some.length === others.length && some.every((address) => others.includes(address));

/** The result of trying an address. A `refusal` says why it belongs to another machine, and completes "because …". */
export type Trial = 'works' | 'fails' | { readonly refusal: string };

/** The addresses at which another monitor polls a name. */
export interface Sighting {
  readonly monitor: string;
  /** At most one of each IP family. */
  readonly addresses: readonly string[];
  /** True if the name has resolved there as written, without a search domain. */
  readonly isAbsolute: boolean;
  /** Those that have just answered that monitor, or null if it does not try addresses of this name. */
  readonly working: readonly string[] | null;
}
