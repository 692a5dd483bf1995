import { gunzipSync } from 'node:zlib';
import type { CacheName } from '../../ids.ts';
import { parseDocument } from '../../json/document.ts';
import type { Translation, TranslationOptions } from '../cdn-file/translate.ts';
import { decodeCrConfig } from '../cr-config.ts';
import { decodeCrConfigServices } from '../cr-config-services.ts';
import { decodeMonitoringBytes } from '../decode-monitoring.ts';
import { keepProfiles, replaceStatuses } from '../edit-monitoring.ts';
import { type PackedMonitoring, packMonitoring } from './cache-batches.ts';

/** The work on a whole Traffic Ops document. Inputs and results are plain data, so they can cross threads. */
export type DocumentJob =
  | { readonly kind: 'monitoring' | 'crConfig' | 'crConfigServices' }
  | { readonly kind: 'statuses'; readonly statuses: ReadonlyMap<CacheName, string> }
  /** `earlier` is gzipped. */
  | {
      readonly kind: 'profiles';
      readonly earlier: Uint8Array;
      readonly names: ReadonlyMap<CacheName, string>;
    }
  | ({ readonly kind: 'cdnFile' } & TranslationOptions);

export interface JobResults {
  readonly monitoring: PackedMonitoring;
  readonly crConfig: ReturnType<typeof decodeCrConfig>;
  readonly crConfigServices: ReturnType<typeof decodeCrConfigServices>;
  readonly statuses: Uint8Array;
  readonly profiles: Uint8Array;
  readonly cdnFile: Translation;
}

/** What a worker thread receives. */
export interface JobRequest {
  readonly job: DocumentJob;
  readonly gzipped: Uint8Array;
  /** The size of the document after decompression. */
  readonly size: number;
}

/** What a worker thread replies. */
export type JobReply = { readonly result: JobResults[keyof JobResults] } | { readonly error: string };

/** @throws Error if the document is unusable */
export async function runJob(job: DocumentJob, bytes: Buffer): Promise<JobResults[keyof JobResults]> {
  switch (job.kind) {
    case 'monitoring':
      return packMonitoring(decodeMonitoringBytes(bytes));
    case 'crConfig':
      return decodeCrConfig(bytes);
    case 'crConfigServices':
      return decodeCrConfigServices(parseDocument(bytes));
    case 'statuses':
      return replaceStatuses(bytes, job.statuses);
    case 'profiles':
      return keepProfiles(bytes, gunzipSync(job.earlier), job.names);
    case 'cdnFile':
      // Only a CDN file needs the YAML parser.
      return (await import('../cdn-file/translate.ts')).translateCdnFile(bytes.toString(), job);
  }
}
