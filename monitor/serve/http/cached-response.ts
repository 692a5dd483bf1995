import { promisify } from 'node:util';
import { gzip, gzipSync } from 'node:zlib';
import type { Slicer } from '../../../common/slicer.ts';
import type { GzippedDocument } from '../../../common/traffic-ops/gzipped-document.ts';
import type { Work } from '../../../common/work.ts';
import { responseSlicer } from './pieces.ts';

/** One version of a body, shared by all requests for it. */
export interface ResponseBody {
  /** The uncompressed size in bytes, or Infinity while the body is being built. */
  readonly size: number;
  /** A weak ETag, because the gzipped and the plain body share it. Empty if there is none. */
  readonly etag: string;
  plain(): Buffer | Promise<Buffer>;
  /** Compresses on the first call, and reuses the result. */
  gzipped(): Buffer | Promise<Buffer>;
}

export interface BodySource {
  /** A revision of the important content. When it changes, the next request gets a new body. */
  readonly urgent: () => number;
  /**
   * A revision of everything else, mostly timestamps. When it changes, the body is rebuilt after `settleMs`.
   */
  readonly revision: () => number;
  readonly build: () => string | Buffer | Work<Buffer>;
  /** Runs a build that has steps. Default: `responseSlicer`. */
  readonly slicer?: Slicer;
  /** The time that a body may lag behind `revision`. */
  readonly settleMs: () => number;
  /** Identifies this run of the process in ETags. */
  readonly boot: string;
}

/** Even urgent changes are batched, so that a mass failure does not rebuild a large body for each cache. */
const URGENT_SPACING_MS = 10;

/** Compressing more than this on the main thread would delay polls. */
const SYNC_GZIP_BYTES = 32_768;

const gzipAsync = promisify(gzip);

/** A body that is built at most once for each change, and only if it is requested. */
export class CachedResponse {
  readonly #source: BodySource;
  #prepared: ResponseBody | null = null;
  #urgent = -1;
  #revision = -1;
  #builtMs = 0;
  #version = 0;
  #isBuilding = false;

  constructor(source: BodySource) {
    this.#source = source;
  }

  /** Returns the current version. `nowMs` comes from a monotonic clock. */
  current(nowMs: number): ResponseBody {
    if (this.#prepared === null || this.#isStale(nowMs)) return this.#rebuild(nowMs);
    return this.#prepared;
  }

  #isStale(nowMs: number): boolean {
    if (this.#isBuilding) return false;
    const age = nowMs - this.#builtMs;
    if (this.#source.urgent() !== this.#urgent && age >= URGENT_SPACING_MS) return true;
    return this.#source.revision() !== this.#revision && age >= this.#source.settleMs();
  }

  #rebuild(nowMs: number): ResponseBody {
    this.#urgent = this.#source.urgent();
    this.#revision = this.#source.revision();
    this.#builtMs = nowMs;
    const built = this.#source.build();
    const etag = `W/"${this.#source.boot}-${++this.#version}"`;
    if (typeof built === 'string' || Buffer.isBuffer(built)) {
      this.#prepared = responseBody(typeof built === 'string' ? Buffer.from(built) : built, etag);
      return this.#prepared;
    }
    this.#isBuilding = true;
    const building = (this.#source.slicer ?? responseSlicer).run(this.#build(built, etag));
    // Requests that wait for the body report the error.
    building.catch(() => {});
    if (!this.#isBuilding && this.#prepared !== null) return this.#prepared;
    const waiting = pendingBody(building, etag);
    if (this.#isBuilding) this.#prepared = waiting;
    return waiting;
  }

  *#build(work: Work<Buffer>, etag: string): Work<ResponseBody> {
    try {
      this.#prepared = responseBody(yield* work, etag);
      return this.#prepared;
    } catch (error) {
      this.#prepared = null;
      throw error;
    } finally {
      this.#isBuilding = false;
    }
  }
}

/** Wraps a body that is still being built. */
export const pendingBody = (building: Promise<ResponseBody>, etag: string): ResponseBody => ({
  size: Number.POSITIVE_INFINITY,
  etag,
  plain: () => building.then((body) => body.plain()),
  gzipped: () => building.then((body) => body.gzipped()),
});

/** Wraps finished bytes. */
export function responseBody(raw: Buffer, etag: string): ResponseBody {
  let gzipped: Buffer | Promise<Buffer> | null = null;
  return {
    size: raw.length,
    etag,
    plain: () => raw,
    gzipped() {
      gzipped ??=
        raw.length <= SYNC_GZIP_BYTES
          ? gzipSync(raw, { level: 1 })
          : gzipAsync(raw, { level: 1, chunkSize: 262_144 });
      return gzipped;
    },
  };
}

/** Wraps a document that is stored gzipped. Clients without gzip share one uncompressed copy. */
export function documentBody(document: GzippedDocument, etag: string): ResponseBody {
  let cached: WeakRef<Buffer> | null = null;
  let pending: Promise<Buffer> | null = null;
  const decompress = async (): Promise<Buffer> => {
    try {
      const bytes = await document.decompressAsync();
      cached = new WeakRef(bytes);
      return bytes;
    } finally {
      pending = null;
    }
  };
  return {
    size: document.size,
    etag,
    plain() {
      const known = cached?.deref();
      if (known !== undefined) return known;
      pending ??= decompress();
      return pending;
    },
    gzipped: () => document.gzipped,
  };
}
