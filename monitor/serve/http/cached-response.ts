import { promisify } from 'node:util';
import { gzip, gzipSync } from 'node:zlib';
import type { GzippedDocument } from '../../../common/traffic-ops/gzipped-document.ts';

/** One version of a body, shared by all requests for it. */
export interface ResponseBody {
  /** The uncompressed size in bytes, or Infinity if the body is built in slices. */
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
  readonly build: () => string | Buffer | Promise<Buffer>;
  /** The time that a body may lag behind `revision`. */
  readonly settleMs: () => number;
  /** Identifies this run of the process in ETags. */
  readonly boot: string;
}

/** Even urgent changes are batched, so that a mass failure does not rebuild a large body for each cache. */
const URGENT_SPACING_MS = 10;

/** Compressing more than this on the main thread would delay polls. */
const SYNC_GZIP_BYTES = 32_768;

/** All bodies share it, so that two forms of one URL never have the same ETag. */
let lastVersion = 0;

const gzipAsync = promisify(gzip);

/** A body that is built at most once for each change, and only if it is requested. */
export class CachedResponse {
  readonly #source: BodySource;
  readonly #now: () => number;
  #prepared: ResponseBody | null = null;
  #urgent = -1;
  #revision = -1;
  #builtMs = 0;
  #isBuilding = false;

  /** @param now a monotonic clock in ms */
  constructor(source: BodySource, now: () => number = () => performance.now()) {
    this.#source = source;
    this.#now = now;
  }

  /** Returns the current version. */
  current(): ResponseBody {
    return this.#prepared === null || this.#isStale() ? this.#rebuild() : this.#prepared;
  }

  #isStale(): boolean {
    if (this.#isBuilding) return false;
    const age = this.#now() - this.#builtMs;
    if (this.#source.urgent() !== this.#urgent && age >= URGENT_SPACING_MS) return true;
    return this.#source.revision() !== this.#revision && age >= this.#source.settleMs();
  }

  #rebuild(): ResponseBody {
    // If the build fails, the next request tries again.
    this.#prepared = null;
    this.#urgent = this.#source.urgent();
    this.#revision = this.#source.revision();
    const built = this.#source.build();
    // Taken after the build, so that polls get time between two slow builds.
    this.#builtMs = this.#now();
    const etag = `W/"${this.#source.boot}-${++lastVersion}"`;
    if (built instanceof Promise) {
      void this.#waitFor(built);
      this.#prepared = pendingBody(built, etag);
    } else this.#prepared = responseBody(typeof built === 'string' ? Buffer.from(built) : built, etag);
    return this.#prepared;
  }

  async #waitFor(building: Promise<Buffer>): Promise<void> {
    this.#isBuilding = true;
    try {
      await building;
    } catch {
      // Requests that wait for the body report the error.
      this.#prepared = null;
    }
    this.#isBuilding = false;
  }
}

/** Wraps bytes that are still being built. */
export function pendingBody(building: Promise<Buffer>, etag: string): ResponseBody {
  let body: ResponseBody | null = null;
  const finished = (bytes: Buffer): ResponseBody => (body ??= responseBody(bytes, etag));
  return {
    size: Number.POSITIVE_INFINITY,
    etag,
    plain: () => building,
    gzipped: () => building.then((bytes) => finished(bytes).gzipped()),
  };
}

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
