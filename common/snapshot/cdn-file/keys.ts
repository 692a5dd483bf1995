/** The keys of a CDN file that take a single value. The JSON schema is generated from them. */
import { isIP, isIPv6 } from 'node:net';
import { MAX_INTERVAL_MS, MIN_INTERVAL_MS } from '../../traffic-ops/backoff.ts';
import { POLLING_FORMATS } from '../../traffic-ops/cache-probes.ts';
import { splitUrl } from '../../url-credentials.ts';
import {
  CACHEGROUPS_PREFIX,
  type CacheParameter,
  FILE_DEFAULTS,
  HEADER_PREFIXES,
  isTimeStat,
  MEASURED_STATS,
  type MonitorParameter,
  PROTECTION_RANGES,
  type ProtectionParameter,
  type Range,
  SITE_PREFIX,
  THRESHOLD_PREFIX,
} from '../parameters.ts';
import { SECRET, SECRET_PREFIX } from '../profile-secrets.ts';
import { parseStatuses, STATUSES_RULE } from '../service-statuses.ts';
import { parseThreshold } from '../thresholds.ts';

export type Value = string | number;

export interface Key {
  readonly meaning: string;
  /** Completes "must be …". */
  readonly rule: string;
  /** Returns what to do instead, if a text that breaks the rule belongs to another key. */
  readonly remedy?: (text: string) => string | undefined;
  /** Returns the value as Traffic Ops would send it, or undefined if it breaks the rule. */
  readonly read: (text: string) => Value | undefined;
  readonly range?: Range;
  /** It is in ms, unless it has a unit. */
  readonly isDuration?: true;
  /** The only valid values. */
  readonly names?: readonly string[];
  /** Its value may have a password, so messages leave it out. */
  readonly isSecret?: true;
  /** It also takes a list, which counts as its items separated by commas. */
  readonly isList?: true;
  /** Every space in its value counts, also at the ends. */
  readonly isVerbatim?: true;
}

/** The keys of one part of the file. */
export interface Keys {
  readonly named: Readonly<Record<string, Key>>;
  /** Keys that start with a prefix, and go on with a name of the user's. */
  readonly prefixed?: Readonly<Record<string, Key>>;
  /** What to do instead of an unknown key that people often try. */
  readonly remedy?: (lowerCaseKey: string) => string | undefined;
  /** Keys that only hold anchors. */
  readonly ignored?: RegExp;
}

const DECIMAL = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;

const number = (meaning: string, range: Range, unit = ''): Key => ({
  meaning,
  range,
  rule: `${range.isWhole ? 'a whole number' : 'a number'}${unit && ` of ${unit}`} from ${range.min} to ${range.max}`,
  read: (text) => {
    const digits = unit === '%' ? text.replace(/\s*%$/, '') : text;
    const value = DECIMAL.test(digits) ? Number(digits) : Number.NaN;
    const isValid = value >= range.min && value <= range.max && (!range.isWhole || Number.isInteger(value));
    return isValid ? value : undefined;
  },
});

const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000 };
const DURATION_PART = /(\d{1,9}(?:\.\d{1,9})?|\.\d{1,9}) ?(ms|s|min|m|h) ?/giy;

/** Turns a duration with units, such as `1.5s` or `1m30s`, into ms. Any other text stays as it is. */
function inMs(text: string): string {
  let totalMs = 0;
  const rest = text.replace(DURATION_PART, (_, amount: string, unit: string) => {
    totalMs += Number(amount) * (UNITS_MS[unit.toLowerCase()] ?? 0);
    return '';
  });
  return rest === '' && text !== '' ? String(Number(totalMs.toFixed(6))) : text;
}

function duration(meaning: string, range: Range): Key {
  const plain = number(meaning, range, 'ms');
  const rule = `${plain.rule}, or such a time with a unit: 500ms, 2s, 5m, 1h`;
  return { ...plain, rule, read: (text) => plain.read(inMs(text)), isDuration: true };
}

const whole = (min: number, max: number): Range => ({ min, max, isWhole: true });

const oneOf = (meaning: string, names: readonly string[]): Key => ({
  meaning,
  names,
  rule: `one of ${names.join(', ')}`,
  read: (text) => names.find((name) => name.toLowerCase() === text.toLowerCase()),
});

const valid = (meaning: string, rule: string, isValid: (text: string) => boolean): Key => ({
  meaning,
  rule,
  read: (text) => (isValid(text) ? text : undefined),
});

export const NAME_RULE = 'up to 253 letters, digits, dots, dashes and underscores, without spaces';
export const isName = (text: string): boolean => /^[\p{L}\d][\p{L}\p{M}\d._-]{0,252}$/u.test(text);

const isHost = (text: string): boolean => /^\w[\w.-]{0,252}$/.test(text);
const withoutMask = (text: string): string => text.replace(/\/\d{1,3}$/, '');

const address = (meaning: string, rule: string, isValid: (text: string) => boolean): Key => ({
  meaning,
  rule,
  read: (text) => (isValid(withoutMask(text)) && !text.includes('%') ? withoutMask(text) : undefined),
  remedy: (text) => (isHost(text) && /[a-z]/i.test(text) ? 'for a host name, use the key fqdn' : undefined),
});

const addressRemedy = (key: string): string | undefined =>
  /^(host(_?name)?|addr(ess)?|ip_?addr(ess)?|server|domain)$/.test(key)
    ? 'use fqdn for a host name, or ip for an address'
    : undefined;

const ip = address('The IPv4 or IPv6 address.', 'an IP address', (text) => isIP(text) !== 0);
const port = (meaning: string): Key => number(meaning, whole(1, 65_535));
const fqdn = (meaning: string): Key => valid(meaning, 'a host name, without a scheme or port', isHost);
const status = (meaning: string): Key => oneOf(meaning, ['REPORTED', 'ADMIN_DOWN', 'ONLINE', 'OFFLINE']);

/** A template with these placeholders, in any letter case. */
const template = (
  meaning: string,
  kind: string,
  names: readonly string[],
  isValid: (text: string) => boolean,
): Key => ({
  meaning,
  rule: `${kind}, with no placeholder but ${names.map((name) => `\${${name}}`).join(' and ')}`,
  read: (text) => {
    const value = text.replace(/\$\{\w+\}/g, (placeholder) => placeholder.toLowerCase());
    const example = names.reduce((filled, name) => filled.replaceAll(`\${${name}}`, 'x'), value);
    return !/\$\{|\s/.test(example) && isValid(example) ? value : undefined;
  },
});

function url(meaning: string): Key {
  const plain = template(
    meaning,
    'an http or https URL',
    ['hostname', 'interface_name'],
    (text) => /^https?:\/\/[^/]/i.test(text) && URL.canParse(text),
  );
  const read = (text: string): Value | undefined => {
    const { scheme, credentials, rest } = splitUrl(text);
    const value = plain.read(scheme + rest);
    if (value === undefined || credentials === null) return value;
    // The author of `${PASSWORD}` expects it to be replaced.
    if (/\$\{(?!hostname\}|interface_name\})\w+\}/i.test(credentials.replace(SECRET, ''))) return undefined;
    return `${scheme}${credentials}@${String(value).slice(scheme.length)}`;
  };
  return {
    ...plain,
    rule: `${plain.rule}, and \${${SECRET_PREFIX}NAME} as the password`,
    read,
    isSecret: true,
  };
}

const protection = (name: ProtectionParameter, meaning: string): Key =>
  name.endsWith('.ms')
    ? duration(meaning, PROTECTION_RANGES[name])
    : number(meaning, PROTECTION_RANGES[name], name.endsWith('.percent') ? '%' : '');

const interval = (meaning: string): Key => duration(meaning, whole(10, 3_600_000));
const keepAlive = (polls: string): Key =>
  oneOf(`Reuse connections for ${polls} polls. Default: true.`, ['true', 'false']);
const list = (meaning: string): Key => ({ ...valid(meaning, 'a list', (text) => text !== ''), isList: true });

export const TOP_KEYS: Keys = {
  named: { name: valid("The CDN's name.", NAME_RULE, isName) },
  ignored: /^([xX]-|\.)/,
};

export const CACHEGROUP_KEYS: Keys = {
  named: {
    latitude: number('In degrees north.', { min: -90, max: 90, isWhole: false }),
    longitude: number('In degrees east.', { min: -180, max: 180, isWhole: false }),
  },
};

export const CACHE_KEYS: Keys = {
  remedy: addressRemedy,
  named: {
    ip,
    ip6: address('The IPv6 address, beside an IPv4 one.', 'an IPv6 address', isIPv6),
    interface: valid('The interface that serves clients, such as eth0.', 'the name of an interface', (text) =>
      /^[^\s/]{1,64}$/.test(text),
    ),
    port: port('For URLs that name no port.'),
    httpsPort: port('For https URLs that name no port. Default: port.'),
    fqdn: fqdn('The Host header and TLS name of polls. Without ip and ip6, DNS gives its addresses.'),
    managementAddress: {
      meaning: 'Replaces ${hostname} in health.polling.url.',
      rule: 'an IP address or a host name, without a scheme or port',
      read: (text) => ip.read(text) ?? (isHost(text) && !/^[\d.]+$/.test(text) ? text : undefined),
    },
    profile: valid('Default: default.', 'the name of a profile', isName),
    status: status(
      'REPORTED (default): polls decide. ADMIN_DOWN: drained. ONLINE, OFFLINE: fixed, without polls.',
    ),
    maxBandwidth: number('The cache is down above this traffic, in kbit/s.', whole(1, 1e12), 'kbit/s'),
  },
};

export const MONITOR_KEYS: Keys = {
  remedy: addressRemedy,
  named: {
    ip,
    fqdn: fqdn('Replaces ip.'),
    port: port('Default: 8080.'),
    status: status('Only monitors with the same status work together. Default: ONLINE.'),
  },
};

const threshold: Key = {
  meaning: 'The cache is healthy while this holds, such as 25 (below 25) or ">1750000".',
  rule: 'a number, optionally after < <= > >= or =, and then in quotes',
  read: (text) => {
    const value = text.replace(/^([<>=]+)\s+/, '$1');
    return parseThreshold('', value) === undefined ? undefined : value;
  },
};

const timeThreshold: Key = {
  meaning: 'The cache is healthy while this holds, such as 500 or 500ms (below 500 ms).',
  rule: 'a number of ms or a time such as 2s, optionally after < or <=',
  read: (text) => {
    const [comparator = ''] = /^[<>=]*\s*/.exec(text) ?? [];
    return threshold.read(comparator + inMs(text.slice(comparator.length)));
  },
};

/** `readHeaders` checks the name and the value. */
const header = (parameter: CacheParameter): Key => ({
  ...valid(
    `A request header for ${parameter}. Its value may have \${${SECRET_PREFIX}NAME}.`,
    'a string, in quotes if it has special characters',
    (text) => text !== '',
  ),
  isSecret: true,
});

export const PROFILE_KEYS: Keys = {
  named: {
    ...({
      'health.polling.url': url("Returns the cache's load and traffic."),
      'health.polling.format': oneOf(
        'The format of that payload. Default: astats.',
        [...POLLING_FORMATS].filter(Boolean),
      ),
      'health.polling.type': oneOf('noop requests no payload. Default: http.', ['http', 'noop']),
      'health.service.url': url('Must return 2xx or 3xx, or one of health.service.status.'),
      'health.service.status': {
        ...valid(
          'The status codes that pass, such as 204, 2xx or 200-399. Default: 2xx, 3xx.',
          STATUSES_RULE,
          (text) => parseStatuses(text) !== undefined,
        ),
        isList: true,
      },
      'health.service.body': {
        ...valid('A text that must be in the first 64 KiB of the body.', 'a text', (text) => text !== ''),
        isVerbatim: true,
      },
      'health.service.host': template(
        'The Host header and TLS name of the service URL.',
        'a host name',
        ['cache_name'],
        (text) => isHost(text.replace(/:\d{1,5}$/, '')),
      ),
      'health.connection.timeout': duration('The timeout of a poll in ms. Default: 2000.', whole(1, 600_000)),
      'history.count': number(
        `Polls over which bandwidth is averaged. Default: ${FILE_DEFAULTS['history.count']}.`,
        whole(1, 1000),
      ),
      'health.min.available.percent': protection(
        'health.min.available.percent',
        'Overloaded caches stay if fewer than this share of their cachegroup pass.',
      ),
      'health.fall': protection(
        'health.fall',
        `Failed polls in a row that take a cache down. Default: ${FILE_DEFAULTS['health.fall']}.`,
      ),
      'health.rise': protection(
        'health.rise',
        `Good polls in a row that bring it back. Default: ${FILE_DEFAULTS['health.rise']}.`,
      ),
      'health.hold.max.ms': protection(
        'health.hold.max.ms',
        'The longest hold after an overload. Default: 0, off.',
      ),
      'health.errors.max.percent': protection(
        'health.errors.max.percent',
        'The share of 5xx that ejects a cache; 0 is off. Default: 50.',
      ),
    } satisfies Record<CacheParameter, Key>),
    ...Object.fromEntries(
      MEASURED_STATS.map((stat) => [THRESHOLD_PREFIX + stat, isTimeStat(stat) ? timeThreshold : threshold]),
    ),
  },
  prefixed: {
    [THRESHOLD_PREFIX]: threshold,
    [HEADER_PREFIXES.polling]: header('health.polling.url'),
    [HEADER_PREFIXES.service]: header('health.service.url'),
  },
};

export const PARAMETER_KEYS: Keys = {
  named: {
    'heartbeat.polling.interval': interval('Between health polls, in ms. Default: health.polling.interval.'),
    'health.polling.interval': interval('Between stat polls, in ms. Default: 6000.'),
    'peers.polling.interval': interval('Between polls of other monitors, in ms. Default: 6000.'),
    'tm.polling.interval': duration(
      'Between attempts to apply an edit that is held back, in ms.',
      whole(MIN_INTERVAL_MS, MAX_INTERVAL_MS),
    ),
    'health.polling.keepalive': keepAlive('health'),
    'stat.polling.keepalive': keepAlive('stat'),
    'peer.polling.keepalive': keepAlive('peer'),
    'health.min.available.percent': protection(
      'health.min.available.percent',
      'Overloaded caches stay if fewer than this share of all pass; 0 is off. Default: 50.',
    ),
  } satisfies Record<MonitorParameter, Key>,
  prefixed: {
    [CACHEGROUPS_PREFIX]: list('The cachegroups that this group or site polls.'),
    [SITE_PREFIX]: list('The https URLs of the site in this cachegroup.'),
  },
};
