import type { DeliveryServiceId } from '../../common/ids.ts';
import { finish, mapped, STEP_ITEMS, type Work } from '../../common/work.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { DOWN, type Verdict } from '../health/verdict.ts';
import { htmlSafeString, rfc3339 } from './http/json-text.ts';
import { bytesOf } from './http/text-pieces.ts';

/** What is published about one cache. */
export interface PublishedCache {
  readonly subject: Pick<MonitoredCache, 'name'>;
  /** null: there is none yet. A changed verdict is a new object. */
  readonly verdict: Verdict | null;
  /** ms since the epoch; null: never polled. */
  readonly lastPollMs: number | null;
}

/** One of the three views of `/publish/CrStates`: reference 7.5. */
export interface CrStatesView {
  /** Sorted by name. A new array when the set of caches changes. */
  readonly sorted: readonly PublishedCache[];
  readonly deliveryServices: {
    readonly sorted: readonly DeliveryServiceId[];
    isAvailable(id: DeliveryServiceId): boolean;
  };
}

/** A part of the document to replace: bytes `from` up to `to`. */
interface Change {
  /** Index of the entry; -1: the part after all entries. */
  readonly index: number;
  readonly from: number;
  readonly to: number;
  readonly text: string;
  readonly bytes: number;
}

const OPENING = '{"caches":{';
/** The end of an entry. A comma follows it. */
const CLOSING = '"}';
const COMMA_BYTES = 1;
const BEHIND_ENTRIES = -1;
const NEVER = -1;
const TIME_BYTES = rfc3339(0).length;
const UNSET_BYTES = rfc3339(null).length;

/**
 * Writes `/publish/CrStates`: reference 9.5. Most polls change only a time, so the next document is a copy of
 * the last one with the changed parts replaced. Of each entry, only its position is kept, not its text.
 */
export class CrStatesWriter {
  readonly #view: CrStatesView;
  #sorted: readonly PublishedCache[] | null = null;
  /** The verdict that the document has for each cache. */
  #verdicts: Verdict[] = [];
  /** The time of the last poll that the document has for each cache: ms since the epoch; -1: never polled. */
  #times = new Float64Array();
  /** Offset of each entry, in bytes, and one more: where the next entry would start. */
  #starts = new Uint32Array();
  /** Offset of the time in each entry, after its opening quote. */
  #timeStarts = new Uint32Array();
  #document: Buffer = Buffer.alloc(0);
  #deliveryServices = '';

  constructor(view: CrStatesView) {
    this.#view = view;
  }

  /** Returns the current document. Its bytes never change: it can be sent while the next one is made. */
  write(): Buffer {
    return finish(this.writeInSteps());
  }

  /** The same in steps; one at a time. */
  *writeInSteps(): Work<Buffer> {
    const { sorted } = this.#view;
    const isLaidOut = sorted === this.#sorted;
    // If this fails halfway, the next document is laid out again.
    this.#sorted = null;
    const deliveryServices = yield* this.#writeDeliveryServices();
    if (isLaidOut) yield* this.#revise(yield* this.#changes(sorted, deliveryServices));
    else this.#document = yield* bytesOf(this.#layOut(sorted, deliveryServices));
    this.#sorted = sorted;
    this.#deliveryServices = deliveryServices;
    return this.#document;
  }

  *#layOut(sorted: readonly PublishedCache[], deliveryServices: string): Generator<string> {
    this.#verdicts = [];
    this.#times = new Float64Array(sorted.length);
    this.#starts = new Uint32Array(sorted.length + 1);
    this.#timeStarts = new Uint32Array(sorted.length);
    let start = OPENING.length;
    yield OPENING;
    for (const [index, state] of sorted.entries()) {
      const head = headOf(state);
      const time = rfc3339(state.lastPollMs);
      const timeStart = start + Buffer.byteLength(head);
      this.#note(index, state);
      this.#starts[index] = start;
      this.#timeStarts[index] = timeStart;
      start = timeStart + time.length + CLOSING.length + COMMA_BYTES;
      yield `${index === 0 ? '' : ','}${head}${time}${CLOSING}`;
    }
    this.#starts[sorted.length] = start;
    yield ending(deliveryServices);
  }

  /** The changes since the last document, in the order of the document. */
  *#changes(sorted: readonly PublishedCache[], deliveryServices: string): Work<Change[]> {
    const changes: Change[] = [];
    const change = (index: number, from: number, to: number, text: string): void => {
      changes.push({ index, from, to, text, bytes: Buffer.byteLength(text) });
    };
    for (const [index, state] of sorted.entries()) {
      if (index % STEP_ITEMS === STEP_ITEMS - 1) yield;
      const isSameVerdict = this.#verdicts[index] === (state.verdict ?? DOWN);
      if (isSameVerdict && this.#times[index] === (state.lastPollMs ?? NEVER)) continue;
      const from = (isSameVerdict ? this.#timeStarts : this.#starts)[index] ?? 0;
      const to = (this.#starts[index + 1] ?? 0) - COMMA_BYTES - CLOSING.length;
      change(index, from, to, `${isSameVerdict ? '' : headOf(state)}${rfc3339(state.lastPollMs)}`);
      this.#note(index, state);
    }
    if (deliveryServices !== this.#deliveryServices) {
      const from = this.#document.length - Buffer.byteLength(ending(this.#deliveryServices));
      change(BEHIND_ENTRIES, from, this.#document.length, ending(deliveryServices));
    }
    return changes;
  }

  /** Makes the next document: copies the unchanged parts, and writes the changes between them. */
  *#revise(changes: readonly Change[]): Work {
    if (changes.length === 0) return;
    const grown = changes.reduce((sum, { from, to, bytes }) => sum + bytes - (to - from), 0);
    const next = Buffer.allocUnsafe(this.#document.length + grown);
    let taken = 0;
    let end = 0;
    for (const [index, { from, to, text }] of changes.entries()) {
      if (index % STEP_ITEMS === STEP_ITEMS - 1) yield;
      end += this.#document.copy(next, end, taken, from);
      end += next.write(text, end);
      taken = to;
    }
    this.#document.copy(next, end, taken);
    this.#document = next;
    if (changes.some(({ from, to, bytes }) => bytes !== to - from)) this.#shift(changes);
  }

  /** Corrects the offsets after an entry has become longer or shorter. */
  #shift(changes: readonly Change[]): void {
    let by = 0;
    let next = 0;
    for (let index = 0; index < this.#timeStarts.length; index++) {
      const start = (this.#starts[index] ?? 0) + by;
      const change = changes[next]?.index === index ? changes[next++] : undefined;
      if (change !== undefined) by += change.bytes - (change.to - change.from);
      this.#starts[index] = start;
      // The time is at the end of an entry. All times have the same length, except the one for "never
      // polled".
      const timeBytes = this.#times[index] === NEVER ? UNSET_BYTES : TIME_BYTES;
      const after = (this.#starts[index + 1] ?? 0) + by;
      this.#timeStarts[index] = after - COMMA_BYTES - CLOSING.length - timeBytes;
    }
    const last = this.#starts.length - 1;
    this.#starts[last] = (this.#starts[last] ?? 0) + by;
  }

  /** Remembers what the document has for a cache. */
  #note(index: number, { verdict, lastPollMs }: PublishedCache): void {
    this.#verdicts[index] = verdict ?? DOWN;
    this.#times[index] = lastPollMs ?? NEVER;
  }

  *#writeDeliveryServices(): Work<string> {
    const { deliveryServices } = this.#view;
    const entries = yield* mapped(
      deliveryServices.sorted,
      (id) =>
        `${htmlSafeString(id)}:{"disabledLocations":[],"isAvailable":${deliveryServices.isAvailable(id)}}`,
    );
    return entries.join(',');
  }
}

const ending = (deliveryServices: string): string => `},"deliveryServices":{${deliveryServices}}}`;

/** An entry up to its time. */
function headOf({ subject, verdict }: PublishedCache): string {
  const { isAvailable, ipv4Available, ipv6Available, status } = verdict ?? DOWN;
  const flags = `"isAvailable":${isAvailable},"ipv4Available":${ipv4Available},"ipv6Available":${ipv6Available}`;
  return `${htmlSafeString(subject.name)}:{${flags},"status":${htmlSafeString(status)},"lastPoll":"`;
}
