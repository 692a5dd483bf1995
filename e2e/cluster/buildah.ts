import fs from 'node:fs';
import path from 'node:path';
import { cacheFolder } from '../tools/tool-cache.ts';
import { attempt, run } from './host-command.ts';

/** The inputs of an image build. */
export interface ImageBuild {
  /** The image name that pods use. */
  readonly name: string;
  readonly dockerfile: string;
  readonly context: string;
  readonly buildArguments?: Readonly<Record<string, string>>;
  /** Stages that already exist as folders and need no build. */
  readonly readyStages?: Readonly<Record<string, string>>;
  /** Defaults to `oci-archive`. */
  readonly format?: 'oci-archive' | 'docker-archive';
}

/** Runs buildah with its own store, without a daemon, a registry or the machine's settings. */
export class Buildah {
  readonly #folder: string;

  constructor() {
    const folder = path.join(cacheFolder(), 'buildah');
    fs.mkdirSync(folder, { recursive: true });
    this.#folder = fs.mkdtempSync(path.join(folder, 'store-'));
    fs.writeFileSync(this.#policy, JSON.stringify({ default: [{ type: 'insecureAcceptAnything' }] }));
  }

  get #policy(): string {
    return path.join(this.#folder, 'policy.json');
  }

  /** Builds an image and writes it to an archive. */
  async build(image: ImageBuild, archive: string): Promise<void> {
    const given = Object.entries(image.buildArguments ?? {}).map(
      ([key, value]) => `--build-arg=${key}=${value}`,
    );
    const ready = Object.entries(image.readyStages ?? {}).map(([key, at]) => `--build-context=${key}=${at}`);
    const half = `${archive}.${process.pid}`;
    // Write straight to the file: going through the store would extract and recompress the image.
    const tag = [
      `--tag=${image.format ?? 'oci-archive'}:${half}:${image.name}`,
      `--file=${image.dockerfile}`,
    ];
    await this.#run(
      'build',
      `--signature-policy=${this.#policy}`,
      '--pull=never',
      '--isolation=chroot',
      ...given,
      ...ready,
      ...tag,
      image.context,
    );
    fs.renameSync(half, archive);
  }

  #run(command: string, ...args: readonly string[]): Promise<string> {
    const store = ['--root', path.join(this.#folder, 'root'), '--runroot', path.join(this.#folder, 'run')];
    return run('buildah', '--storage-driver=vfs', ...store, command, ...args);
  }

  /** Removes the store. */
  async close(): Promise<void> {
    await attempt('rm', '-rf', this.#folder);
  }
}
