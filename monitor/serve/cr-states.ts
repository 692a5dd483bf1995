import type { DeliveryServiceId } from '../../common/ids.ts';
import { finish, mapped, STEP_ITEMS, type Work } from '../../common/work.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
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
  /** Sorted by name. The array is replaced when the set of caches changes. */
  readonly sorted: readonly PublishedCache[];
  readonly deliveryServices: {
    readonly sorted: readonly DeliveryServiceId[];
    isAvailable(id: DeliveryServiceId): boolean;
  };
}

/** The JSON text of one cache, and the values that it was built from. */
interface Entry {
  readonly verdict: Verdict | null;
  /** Length of the text before the poll time. */
  readonly headLength: number;
  lastPollMs: number | null;
  text: string;
}

/** Writes `/publish/CrStates`. Keeps the text of each entry, and rebuilds only those that a poll has changed. */
export class CrStatesWriter {
  readonly #view: CrStatesView;
  #caches: readonly PublishedCache[] = [];
  /** The entries, in the order of `#caches`. */
  #entries: Entry[] = [];

  constructor(view: CrStatesView) {
    this.#view = view;
  }

  /** Returns the current document in a new buffer, so the previous one can still be sent. */
  write(): Buffer {
    return finish(this.writeInSteps());
  }

  /** Like `write`, in steps. Only one may run at a time. */
  *writeInSteps(): Work<Buffer> {
    const { sorted, deliveryServices } = this.#view;
    if (sorted !== this.#caches) this.#entries = [];
    this.#caches = sorted;
    const services = yield* mapped(
      deliveryServices.sorted,
      (id) =>
        `${htmlSafeString(id)}:{"disabledLocations":[],"isAvailable":${deliveryServices.isAvailable(id)}}`,
    );
    const parts = ['{"caches":{'];
    for (let start = 0; start < sorted.length; start += STEP_ITEMS) {
      const batch = sorted.slice(start, start + STEP_ITEMS);
      parts.push(batch.map((cache, offset) => this.#textOf(cache, start + offset)).join(''));
      yield;
    }
    parts.push(`},"deliveryServices":{${services.join(',')}}}`);
    return yield* encoded(parts);
  }

  #textOf(cache: PublishedCache, index: number): string {
    const { verdict, lastPollMs } = cache;
    let entry = this.#entries[index];
    if (entry === undefined || entry.verdict !== verdict) {
      const head = `${index === 0 ? '' : ','}${headOf(cache)}`;
      entry = { verdict, headLength: head.length, lastPollMs, text: withTime(head, lastPollMs) };
      this.#entries[index] = entry;
    } else if (entry.lastPollMs !== lastPollMs) {
      entry.text = withTime(entry.text.slice(0, entry.headLength), lastPollMs);
      entry.lastPollMs = lastPollMs;
    }
    return entry.text;
  }
}

/** Returns the text of an entry up to its poll time. */
function headOf({ monitored, verdict }: PublishedCache): string {
  const { isAvailable, ipv4Available, ipv6Available, status } = verdict ?? DOWN;
  const flags = `"isAvailable":${isAvailable},"ipv4Available":${ipv4Available},"ipv6Available":${ipv6Available}`;
  return `${htmlSafeString(monitored.name)}:{${flags},"status":${htmlSafeString(status)},"lastPoll":"`;
}

/** Uses `join` because it returns a flat string. With a template, each rewrite takes twice as long. */
const withTime = (head: string, timeMs: number | null): string => [head, rfc3339(timeMs), '"}'].join('');

/** Encodes the parts straight into one buffer, which saves a copy of the whole document. */
function* encoded(parts: readonly string[]): Work<Buffer> {
  const sizes = yield* mapped(parts, (part) => Buffer.byteLength(part));
  const document = Buffer.allocUnsafe(sizes.reduce((sum, size) => sum + size, 0));
  let end = 0;
  for (const part of parts) {
    end += document.write(part, end);
    yield;
  }
  return document;
}
