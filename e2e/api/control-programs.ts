import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { freePort } from '../../sim/listening.ts';
import { findTools, type Tools } from '../tools/tools.ts';
import { BackgroundProgram } from './background-program.ts';
import { apiServerArguments, controllerManagerArguments, etcdArguments } from './control-plane-arguments.ts';
import { kubeconfig, newUser, type User, writeServiceAccountKeys, writeTokenFile } from './users.ts';

type ApiTools = Tools<'etcd' | 'kube-apiserver' | 'kube-controller-manager' | 'kubectl'>;

/** An API server that another process may have started. */
export interface ServerPlace {
  /** Contains `certs/apiserver.crt` and `.key`. */
  readonly folder: string;
  /** https://HOST:PORT */
  readonly server: string;
  /** Token of each user. */
  readonly tokens: Readonly<Record<string, string>>;
}

/** An API server with open watches does not end by itself. */
const stopGraceMs = 2000;
/** No data has to be saved at the end. */
const noGraceMs = 0;
const prefix = 'tmo-api-';

/** The programs of a control plane, and their files. They never outlive this process. */
export class ControlPrograms {
  readonly place: ServerPlace;
  readonly #etcd: BackgroundProgram;
  readonly #apiServer: BackgroundProgram;
  readonly #controllerManager: BackgroundProgram;
  readonly #removeOnExit = (): void =>
    fs.rmSync(this.place.folder, { recursive: true, force: true, maxRetries: 5 });

  private constructor(
    tools: ApiTools,
    folder: string,
    users: readonly User[],
    ports: readonly [number, number, number],
    featureGates: readonly string[],
  ) {
    const [etcdPort, peerPort, apiPort] = ports;
    const etcd = `http://127.0.0.1:${etcdPort}`;
    const tokens = Object.fromEntries(users.map(({ name, token }) => [name, token]));
    this.place = { folder, server: `https://127.0.0.1:${apiPort}`, tokens };
    const program = (name: keyof ApiTools, args: readonly string[]): BackgroundProgram =>
      new BackgroundProgram(name, tools[name], args, folder);
    this.#etcd = program('etcd', etcdArguments(folder, etcd, `http://127.0.0.1:${peerPort}`));
    const gates = featureGates.map((gate) => `--feature-gates=${gate}=true`);
    this.#apiServer = program('kube-apiserver', [
      ...gates,
      ...apiServerArguments({
        folder,
        etcd,
        address: '127.0.0.1',
        port: apiPort,
        services: '10.0.0.0/16',
        authorization: 'RBAC',
      }),
    ]);
    this.#controllerManager = program('kube-controller-manager', [
      ...gates,
      ...controllerManagerArguments(folder),
    ]);
    process.on('exit', this.#removeOnExit);
  }

  /** Starts etcd and the API server, which needs some seconds until it answers. @throws Error if a program is missing */
  static async start(users: readonly User[], featureGates: readonly string[]): Promise<ControlPrograms> {
    const found = findTools(['etcd', 'kube-apiserver', 'kube-controller-manager', 'kubectl']);
    if (found.missing !== null) throw new Error(found.missing);
    const folder = newFolder();
    const controller = newUser('system:kube-controller-manager');
    writeTokenFile(path.join(folder, 'tokens.csv'), [...users, controller]);
    writeServiceAccountKeys(folder);
    const ports = [await freePort(), await freePort(), await freePort()] as const;
    const programs = new ControlPrograms(found.tools, folder, [...users, controller], ports, featureGates);
    programs.#etcd.start();
    programs.#apiServer.start();
    return programs;
  }

  /** The API server has to be ready. */
  startControllers(): void {
    const { folder, server, tokens } = this.place;
    const token = tokens['system:kube-controller-manager'] ?? '';
    const authority = servingCertificate(this.place).cert;
    const file = path.join(folder, 'controller-manager.kubeconfig');
    fs.writeFileSync(file, kubeconfig({ server, authority, token }, 'default'));
    this.#controllerManager.start();
  }

  stopApiServer(): Promise<void> {
    return this.#apiServer.stop(stopGraceMs);
  }

  startApiServer(): void {
    this.#apiServer.start();
  }

  pauseApiServer(): Promise<void> {
    return this.#apiServer.pause();
  }

  resumeApiServer(): void {
    this.#apiServer.resume();
  }

  /** Name and last output of a program that has ended, or null if all are running. */
  get ended(): string | null {
    const program = [this.#etcd, this.#apiServer].find(({ running }) => !running);
    return program === undefined ? null : `${program.name} ended:\n${program.logTail}`;
  }

  /** Ends all programs and removes their files. Can be called again. */
  async stop(): Promise<void> {
    const programs = [this.#controllerManager, this.#apiServer, this.#etcd];
    await Promise.all(programs.map((program) => program.stop(noGraceMs)));
    process.off('exit', this.#removeOnExit);
    this.#removeOnExit();
  }

  kill(): void {
    for (const program of [this.#controllerManager, this.#apiServer, this.#etcd]) program.kill();
  }
}

/** The certificate of an API server; a proxy in front of it may use the same. */
export function servingCertificate({ folder }: ServerPlace): { readonly cert: string; readonly key: string } {
  const read = (name: string): string => fs.readFileSync(path.join(folder, 'certs', name), 'utf8');
  return { cert: read('apiserver.crt'), key: read('apiserver.key') };
}

/** A temporary folder of this process. */
export function newFolder(): string {
  removeLeftovers();
  return fs.mkdtempSync(path.join(os.tmpdir(), `${prefix}${process.pid}-`));
}

/** Removes folders of tests that were killed; their programs died with them. */
function removeLeftovers(): void {
  for (const name of fs.readdirSync(os.tmpdir())) {
    if (!name.startsWith(prefix)) continue;
    const pid = Number(name.slice(prefix.length).split('-')[0]);
    if (!isAlive(pid)) fs.rmSync(path.join(os.tmpdir(), name), { recursive: true, force: true });
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // EPERM: the process exists, but belongs to another user.
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
