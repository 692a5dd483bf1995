import type { DeliveryServiceId } from '../../common/ids.ts';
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
  readonly verdict: Verdict | null;
  /** ms since the epoch, or null if never polled. */
  readonly lastPollMs: number | null;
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
}

/** A string with one character for each UTF-8 byte. It is quick to encode, and its length is its size. */
type ByteString = string;

const byteString = (text: string): ByteString => Buffer.from(text).toString('latin1');

const TIME_KEY = '"lastPoll":"';
const NEVER_POLLED = Number.NEGATIVE_INFINITY;

/** Entries are joined in batches, which is quicker than building one string of several megabytes. */
const BATCH_SIZE = 256;

/** Writes `/publish/CrStates`. It keeps the text of each entry, and rebuilds only those that have changed. */
export class CrStatesWriter {
  readonly #view: CrStatesView;
  readonly #hasFindings: boolean;
  readonly #texts: ByteString[] = [];
  // The values that each text was built from. Parallel arrays are twice as quick to compare as objects.
  readonly #names: string[] = [];
  readonly #verdicts: (Verdict | null)[] = [];
  readonly #timesMs: number[] = [];

  constructor(view: CrStatesView, hasFindings = false) {
    this.#view = view;
    this.#hasFindings = hasFindings;
  }

  /** Returns the current document in a new buffer, so the previous one can still be sent. */
  write(): Buffer {
    const { sorted, deliveryServices } = this.#view;
    const parts = ['{"caches":{'];
    for (let start = 0; start < sorted.length; start += BATCH_SIZE) parts.push(this.#batchAt(start, sorted));
    for (const kept of [this.#texts, this.#names, this.#verdicts, this.#timesMs]) kept.length = sorted.length;
    const services = deliveryServices.sorted.map(
      (id) =>
        `${htmlSafeString(id)}:{"disabledLocations":[],"isAvailable":${deliveryServices.isAvailable(id)}}`,
    );
    const stays = this.#view.staysForPeers?.() ?? [];
    const end = stays.length === 0 ? '}' : `,"stays":${JSON.stringify(stays)}}`;
    parts.push(byteString(`},"deliveryServices":{${services.join(',')}}${end}`));
    return encode(parts);
  }

  /** Returns the current text of the batch of caches that begins at `start`. */
  #batchAt(start: number, sorted: readonly PublishedCache[]): ByteString {
    const end = Math.min(start + BATCH_SIZE, sorted.length);
    for (let index = start; index < end; index++) {
      const cache = sorted[index] as PublishedCache;
      const hasSameHead =
        this.#names[index] === cache.monitored.name && this.#verdicts[index] === cache.verdict;
      if (!hasSameHead || this.#timesMs[index] !== (cache.lastPollMs ?? NEVER_POLLED))
        this.#rebuild(index, cache, hasSameHead);
    }
    return this.#texts.slice(start, end).join('');
  }

  #rebuild(index: number, cache: PublishedCache, hasSameHead: boolean): void {
    const text = this.#texts[index] ?? '';
    const head = hasSameHead
      ? text.slice(0, text.lastIndexOf(TIME_KEY))
      : headOf(cache, index, this.#hasFindings);
    // `join` returns a flat string, which is quicker to copy than the result of a template.
    this.#texts[index] = [head, TIME_KEY, rfc3339(cache.lastPollMs), '"}'].join('');
    this.#names[index] = cache.monitored.name;
    this.#verdicts[index] = cache.verdict;
    this.#timesMs[index] = cache.lastPollMs ?? NEVER_POLLED;
  }
}

/** Returns the part of an entry before its poll time. */
function headOf({ monitored, verdict }: PublishedCache, index: number, hasFindings: boolean): ByteString {
  const { isAvailable, ipv4Available, ipv6Available, cause } = verdict ?? DOWN;
  const status = statusText(verdict);
  const key = `${index === 0 ? '' : ','}${htmlSafeString(monitored.name)}`;
  const flags = `"isAvailable":${isAvailable},"ipv4Available":${ipv4Available},"ipv6Available":${ipv6Available}`;
  const findings = hasFindings && cause !== HEALTHY && status !== '' ? findingsText(cause) : '';
  return byteString(`${key}:{${flags},"status":${htmlSafeString(status)},${findings}`);
}

/** Sends only the facts that the text has too, so that current and older peers decide alike. */
function findingsText(cause: Cause): string {
  const { hold, isTooSlow: _slow, isOnlySlow: _onlySlow, isDenied: _denied, ...facts } = findingsOf(cause);
  // The text has whole seconds, and peers that read it must end the hold at the same time.
  const rounded = hold && { ...hold, untilMs: Math.round(hold.untilMs / 1000) * 1000 };
  const sent: SentFindings = { ...facts, hold: rounded, cause: explain(cause) };
  return `"findings":${JSON.stringify(sent)},`;
}

/** Writes the parts straight into one buffer, which saves a copy of the whole document. */
function encode(parts: readonly ByteString[]): Buffer {
  const document = Buffer.allocUnsafe(parts.reduce((sum, { length }) => sum + length, 0));
  let end = 0;
  for (const part of parts) end += document.write(part, end, 'latin1');
  return document;
}
