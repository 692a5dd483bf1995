import type { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import type { MonitoringConfig } from '../monitoring.ts';
import { WorkerError } from './load-documents.ts';

type Decode<Value> = (document: GzippedDocument, related?: MonitoringConfig) => Promise<Value>;

/**
 * Caches the value or error for the last document. Decoding a large CDN again would cost far more than fetching
 * it.
 */
export class DecodeOnce<Value> {
  readonly #decode: Decode<Value>;
  #last: { readonly document: GzippedDocument; readonly result: Promise<Value> } | undefined;

  constructor(decode: Decode<Value>) {
    this.#decode = decode;
  }

  /**
   * @param accepted the document in use; Traffic Ops may send it again after a different one
   * @param related a config with which the value shares memory
   */
  async decode(
    document: GzippedDocument,
    accepted: { readonly document: GzippedDocument; readonly value: Value } | undefined,
    related?: MonitoringConfig,
  ): Promise<Value> {
    if (accepted?.document.equals(document)) return accepted.value;
    if (!this.#last?.document.equals(document))
      this.#last = { document, result: this.#decode(document, related) };
    return this.#last.result.catch((error: unknown) => {
      if (error instanceof WorkerError) this.#last = undefined;
      throw error;
    });
  }
}
