import type { CacheName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import { finish, type Work } from '../../common/work.ts';
import type { FlatReading, FlatShape } from './flat-shape.ts';
import type { JsonObject } from './json-value.ts';
import { type FlatMember, isLarge, learnShapeInSteps } from './learn-shape.ts';

/** Limit for all shapes together: enough for a thousand different ones. Caches may share shapes. */
const MOST_BYTES = 96 * 2 ** 20;
/** How many of the last learned shapes to try for a cache: payloads of many caches are alike. */
const RECENT = 8;

interface Known {
  shape: FlatShape | null;
  /** Number of bodies in a row that had to be parsed. */
  misses: number;
}

/**
 * Remembers the shapes of the caches' payloads. When a payload changes its shape, the new one is learned
 * after 1, 2, 4, 8 … bodies. So a payload that changes all the time costs hardly more than without this
 * class.
 */
export class ShapeMemory {
  readonly #mostBytes: number;
  readonly #known = new Map<CacheName, Known>();
  readonly #users = new Map<FlatShape, number>();
  #recent: readonly FlatShape[] = [];
  #bytes = 0;

  constructor(mostBytes: number = MOST_BYTES) {
    this.#mostBytes = mostBytes;
  }

  /** null: the body has to be parsed. */
  read(cache: CacheName, body: Buffer): FlatReading | null {
    return finish(this.readInSteps(cache, body));
  }

  *readInSteps(cache: CacheName, body: Buffer): Work<FlatReading | null> {
    const own = this.#known.get(cache)?.shape ?? null;
    for (const shape of [own, ...this.#recent.filter((recent) => recent !== own)]) {
      const reading = shape === null ? null : yield* shape.read(body);
      if (reading === null) continue;
      const known = this.#knownOf(cache);
      known.misses = 0;
      if (shape !== known.shape) this.#hold(known, shape);
      return reading;
    }
    return null;
  }

  /** Learns from a body that was parsed without error: the next one may have the same shape. */
  *learn(cache: CacheName, body: Buffer, member: FlatMember, object: JsonObject): Work {
    // Health polls bring a small payload between two large ones, whose shape must stay.
    if (!isLarge(object)) return;
    const known = this.#knownOf(cache);
    known.misses++;
    if ((known.misses & (known.misses - 1)) !== 0) return;
    this.#hold(known, null);
    if (this.#bytes >= this.#mostBytes) return;
    const shape = yield* learnShapeInSteps(body, member, object);
    // A shape that cannot read its own body is useless.
    if (shape === null || (yield* shape.read(body)) === null) return;
    this.#hold(this.#knownOf(cache), shape);
    this.#recent = [shape, ...this.#recent].slice(0, RECENT);
  }

  /** Forgets all other caches. */
  keepOnly(caches: ReadonlySet<CacheName>): void {
    keepOnly(this.#known, caches, (known) => this.#hold(known, null));
  }

  /** Bytes that the shapes of all caches take. */
  get size(): number {
    return this.#bytes;
  }

  #knownOf(cache: CacheName): Known {
    const known = this.#known.get(cache) ?? { shape: null, misses: 0 };
    this.#known.set(cache, known);
    return known;
  }

  #hold(known: Known, shape: FlatShape | null): void {
    if (shape !== null) this.#count(shape, 1);
    if (known.shape !== null) this.#count(known.shape, -1);
    known.shape = shape;
  }

  #count(shape: FlatShape, by: 1 | -1): void {
    const before = this.#users.get(shape) ?? 0;
    if (before === 0) this.#bytes += shape.size;
    if (before + by > 0) {
      this.#users.set(shape, before + by);
      return;
    }
    this.#users.delete(shape);
    this.#bytes -= shape.size;
    this.#recent = this.#recent.filter((recent) => recent !== shape);
  }
}
