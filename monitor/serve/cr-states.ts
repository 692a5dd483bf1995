import type { DeliveryServiceId } from '../../common/ids.ts';
import type { PeerUplink } from '../api/router-routes.ts';
import type { Stay } from '../api/shared-schemas.ts';
import { type Cause, HEALTHY } from '../health/cause.ts';
import { explain, type SentFindings } from '../health/explain.ts';
import { findingsOf } from '../health/findings.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { statusText } from '../health/status-text.ts';
import { DOWN, type Verdict } from '../health/verdict.ts';
import { htmlSafeString, rfc3339 } from './http/json-text.ts';

/** The published state of one cache. */
export interface PublishedCache {
  readonly monitored: Pick<MonitoredCache, 'name'>;
  /** Null until the first verdict. A changed verdict is a new object. */
  readonly served: Verdict | null;
  /** ms since the epoch, or null if never polled. */
  readonly lastPollMs: number | null;
  /** As in `PeerVerdict`. Only peers get it. */
  readonly endpoint?: string;
}

/** One of the three views of `/publish/CrStates`. */
export interface CrStatesView {
  /** Sorted by name. */
  readonly sorted: readonly PublishedCache[];
  readonly deliveryServices: {
    readonly sorted: readonly DeliveryServiceId[];
    isAvailable(id: DeliveryServiceId): boolean;
  };
  /** Only peers get these. */
  readonly staysForPeers?: () => readonly Stay[];
  readonly uplinkForPeers?: () => PeerUplink;
}

const START = '{"caches":{';
const TIME_KEY = '"lastPoll":"';
const ENTRY_END = '"}';
const NEVER_POLLED = Number.NEGATIVE_INFINITY;

/** Every time has this length, except that of a cache that was never polled. */
const TIME_LENGTH = rfc3339(0).length;

/** Bytes of the previous document, or a new text. */
type Part = { readonly start: number; end: number } | Buffer;

/** Writes `/publish/CrStates`. It copies the previous document, and rewrites only the entries and times that have changed. */
export class CrStatesWriter {
  readonly #view: CrStatesView;
  readonly #hasFindings: boolean;
  readonly #cdn: () => string | undefined;
  #document: Buffer = Buffer.from(START);
  // The values behind each entry, and where it ends. Parallel arrays are twice as quick to compare as objects.
  readonly #names: string[] = [];
  readonly #verdicts: (Verdict | null)[] = [];
  readonly #endpoints: (string | undefined)[] = [];
  readonly #timesMs: number[] = [];
  readonly #ends: number[] = [];

  constructor(view: CrStatesView, hasFindings = false, cdn: () => string | undefined = () => undefined) {
    this.#cdn = cdn;
    this.#view = view;
    this.#hasFindings = hasFindings;
  }

  /** Returns the current document in a new buffer, so the previous one can still be sent. */
  write(): Buffer {
    const { sorted } = this.#view;
    try {
      const parts = [...this.#entries(sorted), this.#end()];
      const previous = this.#document;
      this.#document = Buffer.concat(
        parts.map((part) => (Buffer.isBuffer(part) ? part : previous.subarray(part.start, part.end))),
      );
    } catch (error) {
      // The entries no longer describe the previous document.
      this.#names.length = 0;
      throw error;
    }
    this.#writeTimes(sorted);
    return this.#document;
  }

  /** Returns the document up to the end of the last cache. Entries that are copied still have their old times. */
  #entries(sorted: readonly PublishedCache[]): readonly Part[] {
    const parts: Part[] = [];
    let copied = { start: 0, end: START.length };
    let [oldStart, end] = [START.length, START.length];
    for (let index = 0; index < sorted.length; index++) {
      const cache = sorted[index] as PublishedCache;
      const oldEnd = this.#ends[index] ?? oldStart;
      if (this.#isCurrent(index, cache)) {
        copied.end = oldEnd;
        end += oldEnd - oldStart;
      } else {
        const entry = this.#newEntry(index, cache);
        if (copied.end > copied.start) parts.push(copied);
        parts.push(entry);
        copied = { start: oldEnd, end: oldEnd };
        end += entry.length;
      }
      this.#ends[index] = end;
      oldStart = oldEnd;
    }
    for (const kept of [this.#names, this.#verdicts, this.#endpoints, this.#timesMs, this.#ends])
      kept.length = sorted.length;
    parts.push(copied);
    return parts;
  }

  /** Returns true if an entry needs at most a new time of the same length. */
  #isCurrent(index: number, { monitored, served, lastPollMs, endpoint }: PublishedCache): boolean {
    return (
      this.#names[index] === monitored.name &&
      this.#verdicts[index] === served &&
      this.#endpoints[index] === endpoint &&
      (this.#timesMs[index] === NEVER_POLLED) === (lastPollMs === null)
    );
  }

  #newEntry(index: number, cache: PublishedCache): Buffer {
    this.#names[index] = cache.monitored.name;
    this.#verdicts[index] = cache.served;
    this.#endpoints[index] = cache.endpoint;
    this.#timesMs[index] = cache.lastPollMs ?? NEVER_POLLED;
    return Buffer.from(
      headOf(cache, index, this.#hasFindings) + TIME_KEY + rfc3339(cache.lastPollMs) + ENTRY_END,
    );
  }

  #writeTimes(sorted: readonly PublishedCache[]): void {
    // The caches of another group's summary have the same time.
    let [lastMs, lastAt] = [NEVER_POLLED, 0];
    const document = this.#document;
    for (let index = 0; index < sorted.length; index++) {
      const timeMs = sorted[index]?.lastPollMs ?? NEVER_POLLED;
      if (timeMs === this.#timesMs[index]) continue;
      const at = (this.#ends[index] ?? 0) - ENTRY_END.length - TIME_LENGTH;
      if (timeMs === lastMs) document.copyWithin(at, lastAt, lastAt + TIME_LENGTH);
      else document.write(rfc3339(timeMs), at, 'latin1');
      this.#timesMs[index] = lastMs = timeMs;
      lastAt = at;
    }
  }

  #end(): Buffer {
    const { deliveryServices, staysForPeers, uplinkForPeers } = this.#view;
    const services = deliveryServices.sorted.map(
      (id) =>
        `${htmlSafeString(id)}:{"disabledLocations":[],"isAvailable":${deliveryServices.isAvailable(id)}}`,
    );
    const stays = staysForPeers?.() ?? [];
    const staysText = stays.length === 0 ? '' : `,"stays":${JSON.stringify(stays)},"timeMs":${Date.now()}`;
    const sender = this.#hasFindings && { hasDefaults: true, cdn: this.#cdn(), uplink: uplinkForPeers?.() };
    const forPeers = sender ? `,${JSON.stringify(sender).slice(1, -1)}` : '';
    return Buffer.from(`},"deliveryServices":{${services.join(',')}}${staysText}${forPeers}}`);
  }
}

/** Returns the part of an entry before its poll time. */
function headOf(
  { monitored, served, endpoint }: PublishedCache,
  index: number,
  hasFindings: boolean,
): string {
  const { isAvailable, ipv4Available, ipv6Available, cause } = served ?? DOWN;
  const status = statusText(served);
  const key = `${index === 0 ? '' : ','}${htmlSafeString(monitored.name)}`;
  const flags = `"isAvailable":${isAvailable},"ipv4Available":${ipv4Available},"ipv6Available":${ipv6Available}`;
  const findings = hasFindings && cause !== HEALTHY && status !== '' ? findingsText(cause) : '';
  const polled = hasFindings && endpoint ? `"endpoint":${htmlSafeString(endpoint)},` : '';
  return `${key}:{${flags},"status":${htmlSafeString(status)},${findings}${polled}`;
}

/** Sends the same facts as the last release, so that a verdict counts alike from either. */
function findingsText(cause: Cause): string {
  const { hold, isTooSlow: _slow, isOnlySlow: _onlySlow, isDenied: _denied, ...facts } = findingsOf(cause);
  // Peers end the hold at the time that the text shows, which has whole seconds.
  const rounded = hold && { ...hold, untilMs: Math.round(hold.untilMs / 1000) * 1000 };
  const sent: SentFindings = { ...facts, hold: rounded, cause: explain(cause) };
  return `"findings":${JSON.stringify(sent)},`;
}
