/** The functions of `node:fs` that the monitor uses, on the files of the current machine. */
import { EventEmitter } from 'node:events';
import { Readable, Writable } from 'node:stream';
import { currentMachine, type DiskFile } from './machine.ts';

const files = (): Map<string, DiskFile> => currentMachine().options.files;

function fileAt(path: string): DiskFile {
  const file = files().get(path);
  if (file !== undefined) return file;
  throw Object.assign(new Error(`ENOENT: no such file or directory, open '${path}'`), { code: 'ENOENT' });
}

function write(path: string, bytes: Buffer): void {
  files().set(path, { bytes, mtimeMs: currentMachine().nowMs });
}

const nothing = async (): Promise<void> => {};

export const diskPromises = {
  readFile: async (path: string, encoding?: BufferEncoding): Promise<Buffer | string> =>
    encoding === undefined ? fileAt(path).bytes : fileAt(path).bytes.toString(encoding),
  readdir: async (folder: string): Promise<string[]> =>
    [...files().keys()].flatMap((path) =>
      path.startsWith(`${folder}/`) ? path.slice(folder.length + 1) : [],
    ),
  realpath: async (path: string): Promise<string> => path,
  stat: async (path: string): Promise<object> => {
    const { bytes, mtimeMs } = fileAt(path);
    const kind = { isFile: () => true, isCharacterDevice: () => false };
    return { ...kind, size: bytes.length, mtimeMs, mtimeNs: 1e6 * mtimeMs };
  },
  open: async (path: string): Promise<object> => ({
    writeFile: async (bytes: Buffer) => write(path, bytes),
    chmod: nothing,
    sync: nothing,
    [Symbol.asyncDispose]: nothing,
  }),
  writeFile: async (path: string, bytes: Buffer): Promise<void> => write(path, bytes),
  utimes: async (path: string): Promise<void> => write(path, fileAt(path).bytes),
  rename: async (from: string, to: string): Promise<void> => void files().set(to, fileAt(from)).delete(from),
  rm: async (path: string): Promise<void> => void files().delete(path),
};

export const disk = {
  createReadStream: (path: string): Readable => Readable.from([fileAt(path).bytes]),
  createWriteStream: (path: string): Writable => {
    write(path, Buffer.alloc(0));
    const append = (chunk: Buffer, _encoding: string, done: () => void): void => {
      write(path, Buffer.concat([fileAt(path).bytes, chunk]));
      stream.bytesWritten += chunk.length;
      done();
    };
    const stream = Object.assign(new Writable({ write: append }), { bytesWritten: 0 });
    return stream;
  },
  watch: (_folder: string, _options: object, listener: () => void): EventEmitter => {
    const watchers = currentMachine().watchers.add(listener);
    return Object.assign(new EventEmitter(), { close: () => watchers.delete(listener) });
  },
};
