/** Does the work of other threads on this one, because a thread would finish at a different moment in each run. */
import { EventEmitter } from 'node:events';
import { Transform } from 'node:stream';
import { constants, crc32, gunzipSync, gzipSync, type ZlibOptions } from 'node:zlib';
import { type JobRequest, runJob } from '../../../common/snapshot/feed/document-jobs.ts';

type Convert = (bytes: Buffer, options?: ZlibOptions) => Buffer;
type Done = (error: Error | null, bytes?: Buffer) => void;

const withCallback =
  (convert: Convert) =>
  (bytes: Buffer, ...rest: [Done] | [ZlibOptions, Done]): void => {
    const [options, done] = rest.length === 1 ? [{}, rest[0]] : rest;
    try {
      process.nextTick(done, null, convert(bytes, options));
    } catch (error) {
      process.nextTick(done, error);
    }
  };

const asStream =
  (convert: Convert) =>
  (options: ZlibOptions = {}): Transform => {
    const chunks: Buffer[] = [];
    return new Transform({
      transform: (chunk: Buffer, _encoding, done) => {
        chunks.push(chunk);
        done();
      },
      flush: (done) => withCallback(convert)(Buffer.concat(chunks), options, done),
    });
  };

export const zlib = {
  ...{ constants, crc32, gzipSync, gunzipSync },
  gzip: withCallback(gzipSync),
  gunzip: withCallback(gunzipSync),
  createGzip: asStream(gzipSync),
  createGunzip: asStream(gunzipSync),
};

/** The monitor's only worker decodes large documents of Traffic Ops. */
export class Worker extends EventEmitter {
  constructor(_file: unknown, { workerData: { job, gzipped } }: { readonly workerData: JobRequest }) {
    super();
    const result = runJob(job, gunzipSync(gzipped));
    process.nextTick(() => this.emit('message', { result }));
  }
}
