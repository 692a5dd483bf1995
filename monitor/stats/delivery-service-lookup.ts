import { RE2JS } from 're2js';
import type { DeliveryServiceId } from '../../common/ids.ts';
import { messageOf } from '../../common/log.ts';
import { truncated } from '../../common/message-text.ts';
import type { CrConfigServices } from '../../common/snapshot/cr-config-services.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { counters } from '../api/shared-schemas.ts';
import { detached } from './history/entries.ts';

const counterIndexes: ReadonlyMap<string, number> = new Map(counters.map((name, index) => [name, index]));

/** The maximum length of a DNS name. Longer strings are never matched against a regex. */
const MAX_HOST_LENGTH = 255;
/** Limits the lookup cache, because a cache can invent any number of host names. */
const MAX_CACHED_HOSTS = 100_000;

const PREFIX = 'plugin.remap_stats.';

/** The delivery service and the counter that a statistic belongs to. */
export interface ServiceCounter {
  readonly xmlId: DeliveryServiceId;
  /** The index in `counters`. */
  readonly counter: number;
}

/** Maps statistics to delivery services. It is immutable; a config with other regexes gets a new one. */
export class DeliveryServiceLookup {
  readonly #classes: RegexClasses;
  readonly #known: ReadonlySet<string>;
  /** Cached results, keyed by host name. Null means that no delivery service matches. */
  readonly #hosts = new Map<string, DeliveryServiceId | null>();

  constructor(all: readonly HostRegexes[]) {
    this.#classes = classify(all);
    this.#known = new Set(all.map(({ xmlId }) => xmlId));
  }

  /** One warning for each regex that is ignored. */
  get warnings(): readonly string[] {
    return this.#classes.warnings;
  }

  /** Resolves `plugin.remap_stats.<host name of at least three labels>.<stat>`, or returns null. */
  byHost(statName: string): ServiceCounter | null {
    const parts = splitName(statName);
    if (parts === null) return null;
    const xmlId = this.find(parts.monitored);
    return xmlId === null ? null : { xmlId, counter: parts.counter };
  }

  /** Resolves `plugin.remap_stats.<xmlId>.<stat>`, as used by the `astats-dsnames` format (D2). */
  byXmlId(statName: string): ServiceCounter | null {
    const parts = splitName(statName);
    if (parts === null || !this.#known.has(parts.monitored)) return null;
    return { xmlId: parts.monitored as DeliveryServiceId, counter: parts.counter };
  }

  /** Returns the delivery service of a host name, or null if none matches. */
  find(host: string): DeliveryServiceId | null {
    if (host.length > MAX_HOST_LENGTH) return null;
    const known = this.#hosts.get(host);
    if (known !== undefined) return known;
    const found = this.#search(host);
    if (this.#hosts.size >= MAX_CACHED_HOSTS) this.#hosts.clear();
    this.#hosts.set(detached(host), found);
    return found;
  }

  #search(host: string): DeliveryServiceId | null {
    const { dotFoo, exact, patterns } = this.#classes;
    const [, label, rest] = host.split('.', 3);
    // The Go monitor requires two labels followed by a domain.
    if (label === undefined || rest === undefined) return null;
    return (
      dotFoo.get(label) ?? exact.get(host) ?? patterns.find(({ regex }) => regex.test(host))?.xmlId ?? null
    );
  }
}

function splitName(statName: string): { monitored: string; counter: number } | null {
  if (!statName.startsWith(PREFIX)) return null;
  const dot = statName.lastIndexOf('.');
  const counter = counterIndexes.get(statName.slice(dot + 1));
  if (counter === undefined || dot <= PREFIX.length) return null;
  return { monitored: statName.slice(PREFIX.length, dot), counter };
}

/** The regexes for the host names of a delivery service. */
export interface HostRegexes {
  readonly xmlId: DeliveryServiceId;
  readonly regexes: readonly string[];
}

/** The host regexes by class, in the order in which lookups try them. */
export interface RegexClasses {
  /** Regexes of the form `.*\.X\..*`, keyed by X, the second label of a host name. */
  readonly dotFoo: ReadonlyMap<string, DeliveryServiceId>;
  /** Whole host names. */
  readonly exact: ReadonlyMap<string, DeliveryServiceId>;
  /** All other regexes, in config order (D37). */
  readonly patterns: readonly { readonly regex: RE2JS; readonly xmlId: DeliveryServiceId }[];
  /** One warning for each regex that is ignored. */
  readonly warnings: readonly string[];
}

const DOT_FOO = /^\.\*\\\.(?<label>.*)\\\.\.\*$/s;
/** Matches a plain label. The Go monitor compares other labels literally too, so they never match (D42). */
const LITERAL = /^[\w-]+$/;
/** Matches the characters that distinguish a regex from a host name. */
const SYNTAX = /[[\]^\\:{}()|?+*,=%@<>!']/;

/** Real host regexes are far shorter. */
const MAX_REGEX_LENGTH = 1000;

/**
 * Sorts regexes into classes. An invalid or duplicate regex is ignored with a warning, whereas the Go monitor
 * stops updating everything that it derives from the config (D42).
 */
export function classify(all: readonly HostRegexes[]): RegexClasses {
  const dotFoo = new Map<string, DeliveryServiceId>();
  const exact = new Map<string, DeliveryServiceId>();
  const patterns: { regex: RE2JS; xmlId: DeliveryServiceId }[] = [];
  const owners = new Map<string, DeliveryServiceId>();
  const warnings: string[] = [];
  for (const { xmlId, regexes } of all) {
    for (const source of regexes) {
      const warn = (reason: string): void => {
        const name = JSON.stringify(truncated(source, 100));
        warnings.push(`delivery service "${xmlId}": the host regex ${name} is ignored: ${reason}`);
      };
      const owner = owners.get(source);
      if (owner !== undefined) {
        if (owner !== xmlId) warn(`delivery service "${owner}" already has it`);
        continue;
      }
      owners.set(source, xmlId);
      const label = DOT_FOO.exec(source)?.groups?.['label'];
      if (label !== undefined && LITERAL.test(label)) dotFoo.set(label, xmlId);
      else if (!SYNTAX.test(source)) exact.set(source, xmlId);
      else {
        const regex = compiled(source);
        if (typeof regex === 'string') warn(regex);
        else patterns.push({ regex, xmlId });
      }
    }
  }
  return { dotFoo, exact, patterns, warnings };
}

/**
 * Compiles a regex with RE2, as Go does, so that matching takes linear time. Returns the error if it is
 * invalid.
 */
function compiled(source: string): RE2JS | string {
  if (source.length > MAX_REGEX_LENGTH) return `it is longer than ${MAX_REGEX_LENGTH} characters`;
  try {
    return RE2JS.compile(source);
  } catch (error) {
    return messageOf(error);
  }
}

export type DeliveryServiceType = 'HTTP' | 'DNS';

/** The host regexes and type of a delivery service. */
export interface DeliveryServiceHosts extends HostRegexes {
  /** The type, or null if it is neither HTTP nor DNS. */
  readonly type: DeliveryServiceType | null;
}

/**
 * Returns the type and host regexes of each delivery service. If the monitoring config has no type for one,
 * both come from the CDN snapshot, where an older Traffic Ops keeps them (D43).
 */
export function deliveryServiceHosts(
  config: MonitoringConfig,
  crConfig: CrConfigServices | null,
): readonly DeliveryServiceHosts[] {
  return [...config.deliveryServices.values()].map((service) => {
    const { xmlId } = service;
    const { type, hostRegexes } = (service.type === '' ? crConfig?.services.get(xmlId) : service) ?? UNKNOWN;
    return { xmlId, type: parseServiceType(type), regexes: hostRegexes };
  });
}

const UNKNOWN = { type: '', hostRegexes: [] };

/** Parses a delivery service type, ignoring case. */
export function parseServiceType(type: unknown): DeliveryServiceType | null {
  const upper = typeof type === 'string' ? type.toUpperCase() : '';
  return upper === 'HTTP' || upper === 'DNS' ? upper : null;
}
