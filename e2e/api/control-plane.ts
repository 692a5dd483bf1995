import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { findTools } from '../tools/tools.ts';
import { ControlPrograms, newFolder, type ServerPlace, servingCertificate } from './control-programs.ts';
import { Rest } from './rest.ts';
import { type Access, kubeconfig, newUser } from './users.ts';

/** The users with a token. All but `admin` may do nothing until a test grants it. */
const userNames = ['admin', 'operator', 'monitor', 'creator'] as const;
export type UserName = (typeof userNames)[number];

/** Names the file that describes the API server which several test files share. */
const sharedVariable = 'SHARED_CONTROL_PLANE';

const startLimitMs = 120_000;
const checkIntervalMs = 50;

/**
 * A real etcd, kube-apiserver and kube-controller-manager on free ports of loopback, without root; for one
 * test file, or shared by several. There are no nodes: pods are created, and stay Pending.
 */
export class ControlPlane {
  readonly #place: ServerPlace;
  /** Null if another process owns the programs. */
  readonly #programs: ControlPrograms | null;
  /** The folder for the files of this process. */
  readonly #folder: string;
  readonly #removeOnExit = (): void => fs.rmSync(this.#folder, { recursive: true, force: true });
  readonly #onSignal = (): void => {
    this.#programs?.kill();
    process.exit(130);
  };
  #admin: Rest | null = null;
  #count = 0;

  private constructor(place: ServerPlace, programs: ControlPrograms | null) {
    this.#place = place;
    this.#programs = programs;
    this.#folder = programs === null ? newFolder() : place.folder;
    process.on('exit', this.#removeOnExit);
  }

  /**
   * Starts all three programs and waits some seconds until they work. Throws an error if a program is
   * missing.
   *
   * @param featureGates Kubernetes feature gates to enable
   */
  static async start(featureGates: readonly string[] = []): Promise<ControlPlane> {
    const users = userNames.map((name) => newUser(name, ...(name === 'admin' ? ['system:masters'] : [])));
    const programs = await ControlPrograms.start(users, featureGates);
    const plane = new ControlPlane(programs.place, programs);
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, plane.#onSignal);
    try {
      await plane.#untilReady();
      programs.startControllers();
      await plane.until('the default service account', async () => {
        return (await plane.admin.get('/api/v1/namespaces/default/serviceaccounts/default')) !== null;
      });
    } catch (error) {
      await plane.stop();
      throw error;
    }
    return plane;
  }

  /**
   * The API server that all test files share, or a new one if there is none. For tests that neither interrupt
   * it nor change objects outside of their namespaces.
   */
  static async shared(): Promise<ControlPlane> {
    const file = process.env[sharedVariable];
    if (file === undefined) return ControlPlane.start();
    return new ControlPlane(JSON.parse(fs.readFileSync(file, 'utf8')) as ServerPlace, null);
  }

  /**
   * Environment variables with which `shared` in other processes finds this API server. From now on, the caller
   * has to end it on SIGINT and SIGTERM.
   */
  share(): Readonly<Record<string, string>> {
    this.#ignoreSignals();
    const file = path.join(this.#folder, 'place.json');
    fs.writeFileSync(file, JSON.stringify(this.#place), { mode: 0o600 });
    return { [sharedVariable]: file };
  }

  /** A client with all rights. */
  get admin(): Rest {
    this.#admin ??= new Rest(this.access('admin'));
    return this.#admin;
  }

  /** Address, certificates and token of a user. */
  access(user: UserName): Access {
    const { server, tokens } = this.#place;
    return { server, authority: this.servingCertificate.cert, token: tokens[user] ?? '' };
  }

  /** The certificate of the API server; a proxy in front of it may use the same. */
  get servingCertificate(): { readonly cert: string; readonly key: string } {
    return servingCertificate(this.#place);
  }

  /** A kubeconfig file of this user; `server` may be that of a proxy in between. */
  kubeconfigFile(user: UserName, namespace = 'default', server = this.#place.server): string {
    this.#count += 1;
    const file = path.join(this.#folder, `${user}-${this.#count}.kubeconfig`);
    fs.writeFileSync(file, kubeconfig({ ...this.access(user), server }, namespace), { mode: 0o600 });
    return file;
  }

  /** Creates a namespace with a unique name. */
  async createNamespace(name = 'e2e'): Promise<string> {
    const unique = `${name}-${randomBytes(3).toString('hex')}`;
    await this.admin.create('/api/v1/namespaces', { metadata: { name: unique } });
    await this.until(`the service account of ${unique}`, async () => {
      return (await this.admin.get(`/api/v1/namespaces/${unique}/serviceaccounts/default`)) !== null;
    });
    return unique;
  }

  /** Deletes a namespace with all its objects, and waits until it is gone. */
  async deleteNamespace(name: string): Promise<void> {
    const where = `/api/v1/namespaces/${name}`;
    await this.admin.delete(where);
    await this.until(`the end of namespace ${name}`, async () => (await this.admin.get(where)) === null);
  }

  /**
   * Waits until the API server serves the objects of a CRD, and lists them in discovery. Both happen a moment after
   * the CRD is established.
   *
   * @param collection /apis/GROUP/VERSION/PLURAL
   */
  async untilServed(collection: string): Promise<void> {
    const plural = path.posix.basename(collection);
    await this.until(`the API server to serve ${plural}`, async () => {
      const discovered = await this.admin.ask('GET', path.posix.dirname(collection));
      const { resources = [] } = (discovered.body ?? {}) as { resources?: readonly { name: string }[] };
      if (!resources.some(({ name }) => name === plural)) return false;
      return (await this.admin.ask('GET', `${collection}?limit=1`)).status === 200;
    });
  }

  /** Gives a user the rights of a Role in a namespace; `rules` as in the Role's manifest. */
  async grant(user: UserName, namespace: string, rules: readonly unknown[]): Promise<void> {
    const rbac = 'rbac.authorization.k8s.io';
    const base = `/apis/${rbac}/v1/namespaces/${namespace}`;
    const type = { apiVersion: `${rbac}/v1` };
    const metadata = { name: `granted-${user}` };
    await this.admin.apply(`${base}/roles/${metadata.name}`, { ...type, kind: 'Role', metadata, rules });
    await this.admin.apply(`${base}/rolebindings/${metadata.name}`, {
      ...type,
      kind: 'RoleBinding',
      metadata,
      roleRef: { apiGroup: rbac, kind: 'Role', name: metadata.name },
      subjects: [{ kind: 'User', apiGroup: rbac, name: user }],
    });
  }

  /** Runs kubectl as the admin and returns its output. If it fails, the error has its message. */
  async kubectl(...args: readonly string[]): Promise<string> {
    const found = findTools(['kubectl']);
    if (found.missing !== null) throw new Error(found.missing);
    const file = this.kubeconfigFile('admin');
    const options = { maxBuffer: 2 ** 26, timeout: 60_000 };
    const line = [`--kubeconfig=${file}`, `--cache-dir=${this.#folder}/kubectl`, ...args];
    const { stdout } = await promisify(execFile)(found.tools.kubectl, line, options);
    return stdout;
  }

  /** Ends the API server; etcd keeps the data. */
  stopApiServer(): Promise<void> {
    return this.#ownPrograms.stopApiServer();
  }

  async startApiServer(): Promise<void> {
    this.#ownPrograms.startApiServer();
    await this.#untilReady();
  }

  /** Pauses the API server until `resumeApiServer`: connections stay open and nothing answers. */
  pauseApiServer(): Promise<void> {
    return this.#ownPrograms.pauseApiServer();
  }

  resumeApiServer(): void {
    this.#ownPrograms.resumeApiServer();
  }

  get #ownPrograms(): ControlPrograms {
    if (this.#programs === null) throw new Error('other tests use this API server too: start an own one');
    return this.#programs;
  }

  /** Ends the programs that it has started, and removes all files. Can be called again. */
  async stop(): Promise<void> {
    await this.#admin?.close();
    this.#admin = null;
    await this.#programs?.stop();
    this.#ignoreSignals();
    process.off('exit', this.#removeOnExit);
    this.#removeOnExit();
  }

  #ignoreSignals(): void {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, this.#onSignal);
  }

  async #untilReady(): Promise<void> {
    await this.until('the API server to be ready', async () => {
      // It writes its certificate a moment after the start.
      if (!fs.existsSync(path.join(this.#place.folder, 'certs', 'apiserver.crt'))) return false;
      return (await this.admin.ask('GET', '/readyz')).status === 200;
    });
  }

  /**
   * Waits until `check` returns true; an error counts as false. Throws after two minutes, or when a program
   * ends.
   */
  async until(what: string, check: () => Promise<boolean>, limitMs = startLimitMs): Promise<void> {
    const end = performance.now() + limitMs;
    let last: unknown = 'it does not hold';
    while (performance.now() < end) {
      try {
        if (await check()) return;
      } catch (error) {
        last = error;
      }
      const ended = this.#programs?.ended ?? null;
      if (ended !== null) throw new Error(`waiting for ${what}: ${ended}`);
      await sleep(checkIntervalMs);
    }
    throw new Error(`waited ${limitMs / 1000} s for ${what}`, { cause: last });
  }
}
