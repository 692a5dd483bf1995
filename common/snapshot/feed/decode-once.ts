import type { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { WorkerError } from './load-documents.ts';

/**
 * Caches the value or error for the last document. Decoding a large CDN again would cost far more than fetching
 * it.
 */
export class DecodeOnce<Value> {
  readonly #decode: (document: GzippedDocument) => Value | Promise<Value>;
  #last: { readonly document: GzippedDocument; readonly result: Promise<Value> } | undefined;

  constructor(decode: (document: GzippedDocument) => Value | Promise<Value>) {
    this.#decode = decode;
  }

  /** @param accepted the document in use; Traffic Ops may send it again after a different one */
  async decode(
    document: GzippedDocument,
    accepted: { readonly document: GzippedDocument; readonly value: Value } | undefined,
  ): Promise<Value> {
    if (accepted?.document.equals(document)) return accepted.value;
    if (!this.#last?.document.equals(document))
      this.#last = { document, result: Promise.resolve(document).then(this.#decode) };
    return this.#last.result.catch((error: unknown) => {
      if (error instanceof WorkerError) this.#last = undefined;
      throw error;
    });
  }
}
