/** Reads the parameters of docs/concepts/protections.md. `default-protections.ts` fills in unset ones. */
import type { MonitoringConfig, Profile } from '../../common/snapshot/monitoring.ts';
import { PROTECTION_RANGES, type ProtectionParameter } from '../../common/snapshot/parameters.ts';
import { inProfile, type Warning } from '../../common/snapshot/warning.ts';

/** How a cache is protected from its health checks. A value of 0 turns its rule off. */
export interface Protection {
  /** Overloaded caches stay available if fewer than this share of the cachegroup pass their thresholds. */
  readonly minPercent: number;
  /** The same for all edge caches of the CDN. They also stay if the others have no room for their traffic. */
  readonly cdnMinPercent: number;
  /** The polls in a row that it takes to go down, and to come back. */
  readonly fall: number;
  readonly rise: number;
  readonly maxHoldMs: number;
  readonly maxErrorPercent: number;
}

export const NO_PROTECTION: Protection = {
  minPercent: 0,
  cdnMinPercent: 0,
  fall: 1,
  rise: 1,
  maxHoldMs: 0,
  maxErrorPercent: 0,
};

const PARAMETERS: readonly (readonly [ProtectionParameter, keyof Protection])[] = [
  ['health.min.available.percent', 'minPercent'],
  ['health.fall', 'fall'],
  ['health.rise', 'rise'],
  ['health.hold.max.ms', 'maxHoldMs'],
  ['health.errors.max.percent', 'maxErrorPercent'],
];

/** The protections of a profile's edge caches and of its other caches. Undefined means none. */
interface ProfileProtection {
  readonly edge: Protection | undefined;
  readonly other: Protection | undefined;
  readonly warnings: readonly Warning[];
}

/** Thousands of caches share a profile, so they share these objects. */
const known = new WeakMap<Profile, ProfileProtection>();

/** Returns the protection of a cache, or undefined if all its rules are off. */
export const protectionOf = (
  profile: Profile,
  config: MonitoringConfig,
  isEdge: boolean,
): Protection | undefined => readProfile(profile, config)[isEdge ? 'edge' : 'other'];

/** Returns the parameters of the caches' profiles, each with its value, or with null if its rule is off. */
export const protectionValues = (protection: Protection): (readonly [ProtectionParameter, number | null])[] =>
  PARAMETERS.map(([name, key]) => [name, protection[key] === NO_PROTECTION[key] ? null : protection[key]]);

/** Returns a warning for each value that is ignored. */
export function protectionWarnings(config: MonitoringConfig): readonly Warning[] {
  const warnings: Warning[] = [];
  readCdnMinimum(config, (warning) => warnings.push(warning));
  return [...warnings, ...[...config.profiles.values()].flatMap((one) => readProfile(one, config).warnings)];
}

function readProfile(profile: Profile, config: MonitoringConfig): ProfileProtection {
  const cdnMinPercent = readCdnMinimum(config, () => {});
  let found = known.get(profile);
  if (found !== undefined && (found.edge?.cdnMinPercent ?? 0) === cdnMinPercent) return found;
  const warnings: Warning[] = [];
  const own = { ...NO_PROTECTION };
  for (const [name, key] of PARAMETERS) {
    const warn = (warning: string): void => void warnings.push(inProfile(profile.name, warning));
    own[key] = readNumber(name, profile.protection?.[name], warn);
  }
  const isOn = PARAMETERS.some(([, key]) => own[key] !== NO_PROTECTION[key]);
  const other = isOn ? own : undefined;
  found = { edge: cdnMinPercent > 0 ? { ...own, cdnMinPercent } : other, other, warnings };
  known.set(profile, found);
  return found;
}

function readCdnMinimum({ parameters }: MonitoringConfig, warn: (warning: string) => void): number {
  const name = 'health.min.available.percent';
  return readNumber(name, parameters.get(name), (text) => warn(`the monitors' profile: ${text}`));
}

/** Traffic Ops sends anything but a whole number as a string. */
const DECIMAL = /^\s*(\d+(?:\.\d+)?)\s*(%?)\s*$/;

/** Returns null if the parameter is missing or invalid. */
export function validValue(name: ProtectionParameter, given: unknown): number | null {
  const { min, max, isWhole } = PROTECTION_RANGES[name];
  const [, digits, percentSign] = (typeof given === 'string' && DECIMAL.exec(given)) || [];
  const value = typeof given === 'number' ? given : percentSign && isWhole ? Number.NaN : Number(digits);
  return value >= min && value <= max && (!isWhole || Number.isInteger(value)) ? value : null;
}

/** Returns the lowest value, which turns the rule off, if the parameter is missing or invalid. */
function readNumber(name: ProtectionParameter, given: unknown, warn: (warning: string) => void): number {
  const { min, max, isWhole } = PROTECTION_RANGES[name];
  const value = validValue(name, given);
  if (value !== null || given === undefined) return value ?? min;
  const wanted = `${isWhole ? 'a whole number' : 'a number'} from ${min} to ${max}`;
  warn(
    `${name} is ${JSON.stringify(given).slice(0, 100)}, so it is ignored; set it in Traffic Ops to ${wanted}`,
  );
  return min;
}
