import { promisify } from 'node:util';
import { gzip, gzipSync } from 'node:zlib';
import type { Slicer } from '../../../common/slicer.ts';
import type { GzippedDocument } from '../../../common/traffic-ops/gzipped-document.ts';
import type { Work } from '../../../common/work.ts';
import { answerSlicer } from './pieces.ts';

/** One version of a body, shared by all requests for it. */
export interface Prepared {
  /** Bytes, uncompressed; Infinity while the body is being built. */
  readonly size: number;
  /** A weak tag, because the compressed and the plain form have the same content; empty: none. */
  readonly etag: string;
  plain(): Buffer | Promise<Buffer>;
  /** Compressed once, for the first request that needs it. */
  packed(): Buffer | Promise<Buffer>;
}

export interface BodySource {
  /** Changes with the important content. The next request then gets a new body. */
  readonly urgent: () => number;
  /** Changes with anything else in the body, above all times. A new body is built after `settleMs`. */
  readonly revision: () => number;
  readonly build: () => string | Buffer | Work<Buffer>;
  /** For a body that is built in steps; absent: that of all large answers. */
  readonly slicer?: Slicer;
  /** ms that a body may lag behind `revision`. */
  readonly settleMs: () => number;
  /** Identifies this run of the process in entity tags. */
  readonly boot: string;
}

/** Even urgent changes are collected for this long, so that a mass failure rebuilds a large body rarely. */
const URGENT_SPACING_MS = 10;

/** To compress more than this in the main thread would delay the polls. */
const SYNC_GZIP_BYTES = 32_768;

const gzipAside = promisify(gzip);

/** A body that is built at most once for each change, and only if it is requested. */
export class CachedResponse {
  readonly #source: BodySource;
  #prepared: Prepared | null = null;
  #urgent = -1;
  #revision = -1;
  #builtMs = 0;
  #version = 0;
  #isBuilding = false;

  constructor(source: BodySource) {
    this.#source = source;
  }

  /** The current version; `nowMs` of any steady clock. */
  current(nowMs: number): Prepared {
    if (this.#prepared === null || this.#isStale(nowMs)) return this.#rebuild(nowMs);
    return this.#prepared;
  }

  #isStale(nowMs: number): boolean {
    if (this.#isBuilding) return false;
    const age = nowMs - this.#builtMs;
    if (this.#source.urgent() !== this.#urgent && age >= URGENT_SPACING_MS) return true;
    return this.#source.revision() !== this.#revision && age >= this.#source.settleMs();
  }

  #rebuild(nowMs: number): Prepared {
    this.#urgent = this.#source.urgent();
    this.#revision = this.#source.revision();
    this.#builtMs = nowMs;
    const built = this.#source.build();
    const etag = `W/"${this.#source.boot}-${++this.#version}"`;
    if (typeof built === 'string' || Buffer.isBuffer(built)) {
      this.#prepared = prepared(typeof built === 'string' ? Buffer.from(built) : built, etag);
      return this.#prepared;
    }
    this.#isBuilding = true;
    const building = (this.#source.slicer ?? answerSlicer).run(this.#build(built, etag));
    // Requests that wait for the body report the error.
    building.catch(() => {});
    if (!this.#isBuilding && this.#prepared !== null) return this.#prepared;
    const waiting = preparedLater(building, etag);
    if (this.#isBuilding) this.#prepared = waiting;
    return waiting;
  }

  *#build(work: Work<Buffer>, etag: string): Work<Prepared> {
    try {
      this.#prepared = prepared(yield* work, etag);
      return this.#prepared;
    } catch (error) {
      this.#prepared = null;
      throw error;
    } finally {
      this.#isBuilding = false;
    }
  }
}

/** A body that is still being built. */
export const preparedLater = (building: Promise<Prepared>, etag: string): Prepared => ({
  size: Number.POSITIVE_INFINITY,
  etag,
  plain: () => building.then((body) => body.plain()),
  packed: () => building.then((body) => body.packed()),
});

/** A body for a single answer. */
export function prepared(raw: Buffer, etag: string): Prepared {
  let packed: Buffer | Promise<Buffer> | null = null;
  return {
    size: raw.length,
    etag,
    plain: () => raw,
    packed() {
      packed ??=
        raw.length <= SYNC_GZIP_BYTES
          ? gzipSync(raw, { level: 1 })
          : gzipAside(raw, { level: 1, chunkSize: 262_144 });
      return packed;
    },
  };
}

/** A document that is kept compressed. Clients without gzip share one uncompressed copy. */
export function preparedDocument(document: GzippedDocument, etag: string): Prepared {
  let unpacked: WeakRef<Buffer> | null = null;
  let underWay: Promise<Buffer> | null = null;
  const unpack = async (): Promise<Buffer> => {
    try {
      const bytes = await document.unpackAside();
      unpacked = new WeakRef(bytes);
      return bytes;
    } finally {
      underWay = null;
    }
  };
  return {
    size: document.size,
    etag,
    plain() {
      const known = unpacked?.deref();
      if (known !== undefined) return known;
      underWay ??= unpack();
      return underWay;
    },
    packed: () => document.packed,
  };
}
