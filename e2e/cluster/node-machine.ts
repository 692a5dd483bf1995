import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Tools } from '../tools/tools.ts';
import { createControlGroup } from './control-groups.ts';
import { run } from './host-command.ts';
import { machineName, type NodePlace } from './layout.ts';
import type { Machine } from './machine.ts';
import {
  containerdArguments,
  containerdFiles,
  containerdRoot,
  containerdSocket,
  kubeletArguments,
  kubeletFiles,
  kubeProxyArguments,
  type NodeCredentials,
  type NodeFiles,
} from './node-files.ts';

const startLimitMs = 300_000;
const stopGraceMs = 5000;
const lookEveryMs = 50;

/** A node: containerd, kubelet and kube-proxy on their own machine. */
export class NodeMachine {
  readonly place: NodePlace;
  readonly machine: Machine;
  readonly #folder: string;
  readonly #tools: Tools<'kubelet' | 'kube-proxy'>;

  constructor(place: NodePlace, machine: Machine, folder: string, tools: Tools<'kubelet' | 'kube-proxy'>) {
    this.place = place;
    this.machine = machine;
    this.#folder = folder;
    this.#tools = tools;
  }

  async boot(): Promise<void> {
    createControlGroup(machineName(this.place));
    this.#write(containerdFiles(this.place, this.#folder));
    await this.machine.boot();
  }

  /** Imports these image archives. Call it before `start`. */
  async unpackImages(archives: readonly string[]): Promise<void> {
    await this.#startContainerd();
    for (const archive of archives) await this.importImage(archive);
    // containerd must be stopped while its files are copied.
    await this.machine.stop('containerd', stopGraceMs);
  }

  /** Copies another node's images, which is faster than importing them. Call it before `start`. */
  async copyImages(from: NodeMachine): Promise<void> {
    await run('cp', '--archive', from.machine.pathOf(containerdRoot), this.machine.pathOf(containerdRoot));
  }

  /** Starts containerd, then the kubelet, then kube-proxy. */
  async start(credentials: NodeCredentials): Promise<void> {
    this.#write(kubeletFiles(this.place, this.#folder, credentials));
    await this.#startContainerd();
    this.startKubelet();
    this.machine.start('kube-proxy', this.#tools['kube-proxy'], kubeProxyArguments(this.place, this.#folder));
  }

  startKubelet(): void {
    this.machine.start('kubelet', this.#tools.kubelet, kubeletArguments(this.place, this.#folder));
  }

  /** The node's pods keep running. */
  stopKubelet(): Promise<void> {
    return this.machine.stop('kubelet', stopGraceMs);
  }

  async importImage(archive: string): Promise<void> {
    await this.#ctr('images', 'import', archive);
  }

  async tagImage(name: string, alias: string): Promise<void> {
    await this.#ctr('images', 'tag', '--force', name, alias);
  }

  #ctr(...args: readonly string[]): Promise<string> {
    return this.machine.execute('ctr', `--address=${containerdSocket}`, '--namespace=k8s.io', ...args);
  }

  #write(files: NodeFiles): void {
    for (const [name, text] of files) {
      const file = path.join(this.#folder, name);
      fs.mkdirSync(path.dirname(file), { recursive: true });
      fs.writeFileSync(file, text, { mode: 0o600 });
    }
  }

  async #startContainerd(): Promise<void> {
    this.machine.start('containerd', 'containerd', containerdArguments(this.#folder));
    const end = performance.now() + startLimitMs;
    for (;;) {
      try {
        await this.#ctr('version');
        return;
      } catch (error) {
        if (performance.now() > end || !this.machine.runs('containerd')) {
          const words = this.machine.lastWords('containerd');
          throw new Error(`containerd of ${this.place.name} did not start:\n${words}`, { cause: error });
        }
        await sleep(lookEveryMs);
      }
    }
  }
}
