import { type CacheName, cacheName, type DeliveryServiceId, deliveryServiceId } from '../../common/ids.ts';
import { isJsonObject, keysOf } from '../../common/json/fields.ts';
import { PART_BYTES } from '../../common/json/large-json.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { finish } from '../../common/work.ts';
import { findings } from '../api/observations-route.ts';
import { fits } from '../api/reader.ts';
import { type PeerUplink, peerUplink } from '../api/router-routes.ts';
import type { Stay } from '../api/shared-schemas.ts';
import type { Cause } from '../health/cause.ts';
import { receivedCause } from '../health/explain.ts';
import { parseStatusText } from '../health/parse-status-text.ts';
import type { Verdict } from '../health/verdict.ts';
import { readJsonObject, readLargeJsonObject } from '../parse/json-value.ts';
import { PayloadFields } from '../parse/payload-fields.ts';
import { quotable, typeName, Unreadable, withPrefix } from '../parse/unreadable.ts';
import { clockShiftMs } from './clock-shift.ts';
import { readStays } from './minimum-state.ts';

/** A peer's verdict on one cache. */
export interface PeerVerdict extends Verdict {
  /** Milliseconds since the epoch, or null if the cache was never polled. */
  readonly lastPollMs: number | null;
  /** The addresses and ports that the peer has polled, if it says so. */
  readonly endpoint?: string | undefined;
  /** The family that the peer's host lacks, so that its flag only repeats the other. */
  readonly follows?: Family | undefined;
  /** The time since which `MovedCaches` has kept this verdict, because the peer's newer ones are about another endpoint. */
  readonly keptSinceMs?: number;
}

/** Another monitor's response to `/publish/CrStates`. */
export interface PeerAnswer {
  readonly caches: ReadonlyMap<CacheName, PeerVerdict>;
  /** The availability of each delivery service. */
  readonly deliveryServices: ReadonlyMap<DeliveryServiceId, boolean>;
  /** The latest poll of any cache. Set for a report, whose `caches` take work for every cache when they are read. */
  readonly lastPollMs?: number | null;
  /** Absent if there are none. */
  readonly stays?: readonly Stay[];
  /** True for a monitor without the default protections, such as a Go monitor. */
  readonly isOlder?: boolean;
  /** These two are absent unless the monitor sends them. */
  readonly cdn?: string;
  readonly uplink?: PeerUplink;
}

/** The answer of a peer that has not responded, or whose response was unreadable. */
export const NO_ANSWER: PeerAnswer = { caches: new Map(), deliveryServices: new Map() };

/** A healthy cache needs six values, and a failed one about ten, so this allows about 100,000 caches. */
const MAX_VALUES = 1_000_000;

/**
 * Reads the CrStates of a peer, which may be a Go monitor. Keys are case-insensitive, missing fields are false
 * or empty, and text after the document is ignored.
 *
 * @param receivedMs in ms since the epoch. Without it, the peer's clock counts as right.
 * @throws Unreadable naming the invalid entry
 */
export function readPeerAnswer(body: Buffer, receivedMs?: number): PeerAnswer {
  const isSmall = body.length <= PART_BYTES;
  const object = isSmall
    ? readJsonObject(body.toString(), body)
    : finish(readLargeJsonObject(body, MAX_VALUES));
  const document = new PayloadFields(object);
  const caches = new Map<CacheName, PeerVerdict>();
  const causes = new Map<string, Cause>();
  // Most caches have one of a few texts, and share its cause.
  const causeOf = (text: string): Cause => causes.getOrInsertComputed(text, () => parseStatusText(text));
  const [cdn, sent] = [document.raw('cdn'), document.raw('uplink')];
  const uplink = fits(peerUplink, sent) ? sent : undefined;
  const follows = (['ipv4', 'ipv6'] as const).find((one) => one === uplink?.lacks);
  const cacheEntries = document.dictionary('caches');
  for (const name of keysOf(cacheEntries)) {
    const opinion = readEntry('caches', name, cacheEntries[name], (entry) => readOpinion(entry, causeOf));
    caches.set(cacheName(name), follows ? { ...opinion, follows } : opinion);
  }
  const services = new Map<DeliveryServiceId, boolean>();
  const serviceEntries = document.dictionary('deliveryServices');
  for (const id of keysOf(serviceEntries)) {
    const read = (entry: PayloadFields): boolean => entry.boolean('isAvailable');
    services.set(deliveryServiceId(id), readEntry('deliveryServices', id, serviceEntries[id], read));
  }
  const timeMs = document.raw('timeMs');
  const shiftMs = typeof timeMs === 'number' ? clockShiftMs(timeMs, receivedMs ?? timeMs) : 0;
  const stays = readStays(document.raw('stays'), shiftMs);
  const isOlder = document.raw('hasDefaults') !== true;
  return {
    caches,
    deliveryServices: services,
    ...(stays.length > 0 && { stays }),
    ...(isOlder && { isOlder }),
    ...(typeof cdn === 'string' && { cdn }),
    ...(uplink && { uplink }),
  };
}

function readEntry<T>(place: string, name: string, value: unknown, read: (entry: PayloadFields) => T): T {
  try {
    if (!isJsonObject(value)) throw new Unreadable(`expected an object, got ${typeName(value)}`);
    return read(new PayloadFields(value));
  } catch (error) {
    throw withPrefix(`${place}["${quotable(name)}"]: `, error);
  }
}

const readOpinion = (entry: PayloadFields, causeOf: (text: string) => Cause): PeerVerdict => ({
  isAvailable: entry.boolean('isAvailable'),
  ipv4Available: entry.boolean('ipv4Available'),
  ipv6Available: entry.boolean('ipv6Available'),
  cause: readCause(entry, causeOf),
  lastPollMs: timeOf(entry.string('lastPoll')),
  ...(entry.raw('endpoint') !== undefined && { endpoint: entry.string('endpoint') }),
});

/** Go monitors send no findings. Invalid ones are ignored. */
function readCause(entry: PayloadFields, causeOf: (text: string) => Cause): Cause {
  const text = entry.string('status');
  const sent = entry.raw('findings');
  return fits(findings, sent) ? receivedCause(text, sent) : causeOf(text);
}

/** Go's zero time. */
const UNSET = '0001-01-01T00:00:00Z';

const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;

function timeOf(text: string): number | null {
  if (text === '' || text === UNSET) return null;
  const timeMs = RFC_3339.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(timeMs)) throw new Unreadable(`lastPoll is not an RFC 3339 time: '${quotable(text)}'`);
  return timeMs;
}
