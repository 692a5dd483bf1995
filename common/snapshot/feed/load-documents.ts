/** Decodes Traffic Ops documents while polls and requests continue: large ones go to a worker thread. */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { CacheName } from '../../ids.ts';
import { messageOf } from '../../log.ts';
import { moduleFile } from '../../program-info.ts';
import { Slicer } from '../../slicer.ts';
import { StringInterner } from '../../strings.ts';
import { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { STEP_ITEMS, type Work } from '../../work.ts';
import type { Translation, TranslationOptions } from '../cdn-file/translate.ts';
import type { CrConfigServices } from '../cr-config-services.ts';
import type { CrConfig, MonitoringConfig } from '../monitoring.ts';
import { unpackMonitoring } from './cache-batches.ts';
import {
  type DocumentJob,
  type JobReply,
  type JobRequest,
  type JobResults,
  runJob,
} from './document-jobs.ts';

/** Decoding this much takes about 60 ms, which is less than starting a thread. */
export const MAX_INLINE_BYTES = 2 * 2 ** 20;

/** The worker thread failed. The document may be fine, so it is worth another attempt. */
export class WorkerError extends Error {
  override readonly name = 'WorkerError';
}

/** Does what remains for the main thread when a snapshot arrives. */
export const snapshotSlicer = new Slicer();

/**
 * @param previous its caches stay the same objects if they have not changed
 * @throws Error naming the place and the value, or the rule that is broken
 */
export async function loadMonitoring(
  document: GzippedDocument,
  previous?: MonitoringConfig,
): Promise<MonitoringConfig> {
  return snapshotSlicer.run(unpackMonitoring(await run({ kind: 'monitoring' }, document), previous));
}

/**
 * @param monitoring the result shares the names of caches with it
 * @throws Error if it is not a JSON object, or a field of `stats` has the wrong type
 */
export async function loadCrConfig(
  document: GzippedDocument,
  monitoring?: MonitoringConfig,
): Promise<CrConfig> {
  const decoded = await run({ kind: 'crConfig' }, document);
  return {
    document,
    ...decoded,
    caches: await snapshotSlicer.run(withSharedNames(decoded.caches, monitoring)),
  };
}

/** A result from another thread has a separate copy of every string. */
function* withSharedNames(
  statuses: CrConfig['caches'],
  monitoring: MonitoringConfig | undefined,
): Work<CrConfig['caches']> {
  const shared = new StringInterner();
  const result = new Map<CacheName, string>();
  for (const [name, status] of statuses) {
    result.set(monitoring?.caches.get(name)?.name ?? name, shared.text(status));
    if (result.size % STEP_ITEMS === 0) yield;
  }
  return result;
}

export const loadCrConfigServices = ({ document }: CrConfig): Promise<CrConfigServices> =>
  run({ kind: 'crConfigServices' }, document);

/** Returns the monitoring config with these statuses replaced. */
export const withStatuses = (
  document: GzippedDocument,
  statuses: ReadonlyMap<CacheName, string>,
): Promise<GzippedDocument> => run({ kind: 'statuses', statuses }, document).then(documentOf);

/** See `keepProfiles`. */
export const withProfilesOf = (
  document: GzippedDocument,
  earlier: GzippedDocument,
  names: ReadonlyMap<CacheName, string>,
): Promise<GzippedDocument> =>
  run({ kind: 'profiles', earlier: earlier.gzipped, names }, document).then(documentOf);

const documentOf = ({ buffer, byteOffset, length }: Uint8Array): Promise<GzippedDocument> =>
  GzippedDocument.of(Buffer.from(buffer, byteOffset, length));

/** Turns the text of a CDN file into the two documents of a snapshot. YAML is much slower to read than JSON. */
export const loadTranslation = async (text: string, options: TranslationOptions): Promise<Translation> =>
  run({ kind: 'cdnFile', ...options }, await GzippedDocument.of(Buffer.from(text)), MAX_INLINE_BYTES / 64);

async function run<Job extends DocumentJob>(
  job: Job,
  document: GzippedDocument,
  maxInlineBytes = MAX_INLINE_BYTES,
): Promise<JobResults[Job['kind']]> {
  const { gzipped, size } = document;
  const result = await (size <= maxInlineBytes
    ? runJob(job, document.decompress())
    : inWorker({ job, gzipped, size }));
  return result as JobResults[Job['kind']];
}

async function inWorker(workerData: JobRequest): Promise<JobResults[keyof JobResults]> {
  let reply: JobReply;
  try {
    const worker = new Worker(moduleFile('common/snapshot/feed/document-worker'), {
      workerData,
      // Options such as `--import` are meant for the main thread.
      execArgv: [],
      // The default takes 30 MB more, and is no faster.
      resourceLimits: { maxYoungGenerationSizeMb: 6 },
    });
    [reply] = await once(worker, 'message');
  } catch (error) {
    throw new WorkerError(
      `the thread that decodes the document failed: ${messageOf(error)}; check this process's limits on memory and threads`,
    );
  }
  if ('error' in reply) throw new Error(reply.error);
  return reply.result;
}
