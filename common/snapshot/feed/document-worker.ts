/** A worker thread that runs one job on a Traffic Ops document, and ends. Its garbage ends with it. */
import { parentPort, workerData } from 'node:worker_threads';
import { gunzipSync } from 'node:zlib';
import { messageOf } from '../../log.ts';
import { scratchSize } from '../../traffic-ops/scratch-buffers.ts';
import { type JobReply, type JobRequest, runJob } from './document-jobs.ts';

async function reply({ job, gzipped, size }: JobRequest): Promise<JobReply> {
  // A single chunk avoids a second copy of the document.
  const bytes = gunzipSync(gzipped, { chunkSize: scratchSize(size + 1) });
  try {
    return { result: await runJob(job, bytes) };
  } catch (error) {
    return { error: messageOf(error) };
  }
}

parentPort?.postMessage(await reply(workerData as JobRequest));
