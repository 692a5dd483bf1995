import { execFile } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { programFile } from '../../common/testing/programs.ts';
import type { ControlPlane } from '../api/control-plane.ts';
import type { KubeObject } from '../api/rest.ts';
import { kubeconfig } from '../api/users.ts';

const checkIntervalMs = 200;
const programLimitMs = 300_000;

interface EnvironmentVariable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly fieldRef?: { readonly fieldPath: string } };
}

interface PodSpec {
  readonly serviceAccountName: string;
  readonly containers: readonly {
    readonly name: string;
    readonly args: readonly string[];
    readonly env: readonly EnvironmentVariable[];
  }[];
}

/**
 * Replaces the kubelet, because there are no nodes. It runs the program of every pod of the chart's hooks on
 * this machine, with the pod's arguments, environment and service account, and writes how it ended into the
 * pod's status. It repeats failed programs of Jobs itself: Kubernetes would wait ten seconds before the next pod.
 */
export class ReleasePods {
  readonly #plane: ControlPlane;
  readonly #namespace: string;
  readonly #folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-release-pods-'));
  /** Halves the processor time in which a program starts. */
  readonly #compileCache = process.env['NODE_COMPILE_CACHE'] ?? path.join(this.#folder, 'compiled');
  readonly #begun = new Set<string>();
  /** Pod → its output; the latest pod is the last. */
  readonly logs = new Map<string, string>();
  /** The number of times that the program of a Job may fail before the Job fails. */
  tries = 3;
  /** Environment variables with another value here. */
  readonly replaced = new Map<string, string>();
  /** Pods stay Pending while this returns true for the name of their container. */
  isHeld: (container: string) => boolean = () => false;
  #timer: NodeJS.Timeout | null = null;
  #running: Promise<unknown> = Promise.resolve();

  constructor(plane: ControlPlane, namespace: string) {
    this.#plane = plane;
    this.#namespace = namespace;
  }

  start(): void {
    this.#timer = setInterval(() => {
      this.#running = Promise.all([this.#running, this.#look().catch(() => {})]);
    }, checkIntervalMs);
  }

  async stop(): Promise<void> {
    if (this.#timer !== null) clearInterval(this.#timer);
    await this.#running;
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }

  async #look(): Promise<void> {
    const selector = encodeURIComponent('app.kubernetes.io/component in (groups,test)');
    const base = `/api/v1/namespaces/${this.#namespace}/pods`;
    for (const pod of await this.#plane.admin.list(`${base}?labelSelector=${selector}`)) {
      const { name, uid = '' } = pod.metadata;
      const [container] = (pod['spec'] as PodSpec).containers;
      if (this.#begun.has(uid) || this.isHeld(container?.name ?? '')) continue;
      this.#begun.add(uid);
      try {
        const job = pod.metadata.labels?.['batch.kubernetes.io/job-name'];
        let { code, output } = await this.#run(pod);
        for (let run = 1; code === 1 && job !== undefined && run < this.tries; run += 1)
          ({ code, output } = await this.#run(pod));
        this.logs.set(name, output);
        if (code !== 0 && job !== undefined) await this.#endTries(job);
        await this.#plane.admin.mergePatch(`${base}/${name}/status`, { status: endedStatus(pod, code) });
      } catch {
        // The API server did not answer in time, or the pod is deleted.
        this.#begun.delete(uid);
      }
    }
  }

  /** Lets a Job fail when its present pod has failed. */
  async #endTries(job: string): Promise<void> {
    const where = `/apis/batch/v1/namespaces/${this.#namespace}/jobs/${job}`;
    await this.#plane.admin.mergePatch(where, { spec: { backoffLimit: 0 } });
  }

  async #run(pod: KubeObject): Promise<{ readonly code: number; readonly output: string }> {
    const { containers, serviceAccountName } = pod['spec'] as PodSpec;
    const [container] = containers;
    if (container === undefined) throw new Error('a pod without a container');
    const file = await this.kubeconfigOf(serviceAccountName);
    const environment = Object.fromEntries(container.env.map(({ name, value = '' }) => [name, value]));
    for (const [name, value] of this.replaced) if (name in environment) environment[name] = value;
    for (const name of ['GROUPS_FILE', 'CDN_FILE']) {
      const key = path.basename(environment[name] ?? '');
      if (key !== '') environment[name] = await this.#mountedFile(`${environment['RELEASE']}`, key);
    }
    return new Promise((resolve) => {
      execFile(
        process.execPath,
        container.args.map((arg) => (arg.endsWith('/main.ts') ? programFile(arg.replace(/\.ts$/, '')) : arg)),
        {
          timeout: programLimitMs,
          env: { NODE_COMPILE_CACHE: this.#compileCache, ...environment, KUBECONFIG: file },
        },
        (error, stdout, stderr) => {
          const code = error === null ? 0 : typeof error.code === 'number' ? error.code : 1;
          resolve({ code, output: stdout + stderr });
        },
      );
    });
  }

  /** A kubeconfig file with the token of a service account, and so with its rights only. */
  async kubeconfigOf(account: string): Promise<string> {
    const where = `/api/v1/namespaces/${this.#namespace}/serviceaccounts/${account}/token`;
    const answer = await this.#plane.admin.create(where, { spec: { expirationSeconds: 3600 } });
    const { token } = answer['status'] as { readonly token: string };
    const file = path.join(this.#folder, `${account}.kubeconfig`);
    fs.writeFileSync(file, kubeconfig({ ...this.#plane.access('admin'), token }, this.#namespace));
    return file;
  }

  /** The file that would be mounted into the pod. */
  async #mountedFile(release: string, key: string): Promise<string> {
    const selector = encodeURIComponent(`app.kubernetes.io/instance=${release}`);
    const maps = await this.#plane.admin.list(
      `/api/v1/namespaces/${this.#namespace}/configmaps?labelSelector=${selector}`,
    );
    const texts = maps.map(({ data }) => (data as Readonly<Record<string, string>>)[key] ?? '');
    const file = path.join(this.#folder, `${release}-${key}`);
    fs.writeFileSync(file, texts.find((text) => text !== '') ?? '');
    return file;
  }
}

/** The status of a pod whose only container has ended, as a kubelet writes it. */
function endedStatus(pod: KubeObject, exitCode: number): object {
  const [container] = (pod['spec'] as PodSpec).containers;
  const now = new Date().toISOString();
  const terminated = { exitCode, startedAt: now, finishedAt: now };
  const state = { name: container?.name, state: { terminated }, ready: false, restartCount: 0 };
  return {
    phase: exitCode === 0 ? 'Succeeded' : 'Failed',
    containerStatuses: [{ ...state, image: 'none', imageID: 'none' }],
  };
}
