import { type CacheName, cacheName, type DeliveryServiceId, deliveryServiceId } from '../../common/ids.ts';
import { keysOf, PART_BYTES } from '../../common/large-json.ts';
import { StringInterner } from '../../common/string-interner.ts';
import { finish, type Work } from '../../common/work.ts';
import { booleanField, objectField, stringField } from './json-fields.ts';
import { isJsonObject, type JsonObject, readJsonObject, readLargeJsonObject } from './json-value.ts';
import { explaining, quotable, typeName, Unreadable } from './unreadable.ts';

/** A peer's verdict on one cache. */
export interface PeerOpinion {
  readonly isAvailable: boolean;
  readonly ipv4Available: boolean;
  readonly ipv6Available: boolean;
  readonly status: string;
  /** ms since the epoch; null: never polled. */
  readonly lastPollMs: number | null;
}

/** A `/publish/CrStates` of another monitor. */
export interface PeerAnswer {
  readonly caches: ReadonlyMap<CacheName, PeerOpinion>;
  /** Which delivery services are available. */
  readonly deliveryServices: ReadonlyMap<DeliveryServiceId, boolean>;
}

/** For a peer that has not answered, or whose answer could not be read. */
export const NO_ANSWER: PeerAnswer = { caches: new Map(), deliveryServices: new Map() };

/**
 * Reads the CrStates of a peer, which may be a Go Traffic Monitor: reference 7.2 and 11.5. Keys match in any
 * case. Missing fields are false or empty. Text after the document is ignored.
 *
 * @throws Unreadable that names the entry and its fault
 */
export const readPeerAnswer = (text: string): PeerAnswer => finish(answerOf(readJsonObject(text)));

/** Six for each cache: enough for 150,000 caches. */
const MOST_VALUES = 1_000_000;

/** Like `readPeerAnswer`, in steps. */
export function* readPeerBody(body: Buffer): Work<PeerAnswer> {
  const isSmall = body.length <= PART_BYTES;
  return yield* answerOf(
    isSmall ? readJsonObject(body.toString()) : yield* readLargeJsonObject(body, MOST_VALUES),
  );
}

function* answerOf(document: JsonObject): Work<PeerAnswer> {
  const caches = new Map<CacheName, PeerOpinion>();
  const shared = new StringInterner();
  const cacheEntries = objectField(document, 'caches');
  for (const name of keysOf(cacheEntries)) {
    const opinion = readEntry('caches', name, cacheEntries[name], (entry) => opinionOf(entry, shared));
    caches.set(cacheName(name), opinion);
    yield;
  }
  const services = new Map<DeliveryServiceId, boolean>();
  const serviceEntries = objectField(document, 'deliveryServices');
  for (const id of keysOf(serviceEntries)) {
    const read = (entry: JsonObject): boolean => booleanField(entry, 'isAvailable');
    services.set(deliveryServiceId(id), readEntry('deliveryServices', id, serviceEntries[id], read));
    yield;
  }
  return { caches, deliveryServices: services };
}

function readEntry<T>(place: string, name: string, value: unknown, read: (of: JsonObject) => T): T {
  return explaining(
    () => `${place}["${quotable(name)}"]: `,
    () => {
      if (!isJsonObject(value)) throw new Unreadable(`expected an object, got ${typeName(value)}`);
      return read(value);
    },
  );
}

const opinionOf = (entry: JsonObject, shared: StringInterner): PeerOpinion => ({
  isAvailable: booleanField(entry, 'isAvailable'),
  ipv4Available: booleanField(entry, 'ipv4Available'),
  ipv6Available: booleanField(entry, 'ipv6Available'),
  status: shared.text(stringField(entry, 'status')),
  lastPollMs: timeOf(stringField(entry, 'lastPoll')),
});

/** Go's unset time. A missing time means the same. */
const UNSET = '0001-01-01T00:00:00Z';

const rfc3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;

function timeOf(text: string): number | null {
  if (text === '' || text === UNSET) return null;
  const timeMs = rfc3339.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(timeMs)) throw new Unreadable(`lastPoll is no RFC 3339 time: '${quotable(text)}'`);
  return timeMs;
}
