import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BackgroundProgram } from '../api/background-program.ts';
import type { ControlPlane } from '../api/control-plane.ts';
import type { KubeObject } from '../api/rest.ts';
import type { ReleasePods } from './release-pods.ts';

interface DeploymentSpec {
  readonly template: {
    readonly spec: {
      readonly serviceAccountName: string;
      readonly containers: readonly {
        readonly args: readonly string[];
        readonly env: readonly { readonly name: string; readonly value?: string }[];
      }[];
    };
  };
}

const graceMs = 60_000;
const leaderLeaseSeconds = 60;
const followMs = 500;

/** Runs the programs of the chart's Deployments on this machine, because there are no nodes. */
export class ReleaseOperators {
  readonly #plane: ControlPlane;
  readonly #namespace: string;
  readonly #pods: ReleasePods;
  readonly #folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-release-operators-'));
  readonly #operators: BackgroundProgram[] = [];
  #following: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(plane: ControlPlane, namespace: string, pods: ReleasePods) {
    this.#plane = plane;
    this.#namespace = namespace;
    this.#pods = pods;
  }

  /**
   * Starts one operator of a release, with the environment and the service account of its Deployment.
   * @param listen its own address, like the address of a pod
   */
  async start(release: string, listen = '127.0.0.1:0'): Promise<void> {
    const name = `${release}-traffic-monitor-operator`;
    const deployment = await this.#plane.admin.get(`${this.#deployments}/${name}`);
    if (deployment === null) throw new Error(`no Deployment ${name}`);
    await this.#run(deployment, listen);
  }

  /** Keeps one operator running for each Deployment of the namespace, and restarts them after a change. */
  follow(): void {
    let running = '[]';
    const look = async (): Promise<void> => {
      const deployments = await this.#plane.admin.list(this.#deployments);
      const wanted = JSON.stringify(
        deployments.map(({ metadata, spec }) => [metadata.uid, (spec as DeploymentSpec).template]),
      );
      if (wanted === running) return;
      await this.stop();
      for (const deployment of deployments) await this.#run(deployment, '127.0.0.1:0');
      running = wanted;
    };
    this.#following = (async () => {
      // A Deployment's account may not exist yet, or no longer. The next look tries again.
      for (; !this.#isClosed; await sleep(followMs)) await look().catch(() => {});
    })();
  }

  get #deployments(): string {
    return `/apis/apps/v1/namespaces/${this.#namespace}/deployments`;
  }

  async #run(deployment: KubeObject, listen: string): Promise<void> {
    const { name } = deployment.metadata;
    const { containers, serviceAccountName } = (deployment['spec'] as DeploymentSpec).template.spec;
    const environment = {
      ...Object.fromEntries((containers[0]?.env ?? []).map(({ name, value = '' }) => [name, value])),
      // Values that come from the pod itself.
      NAMESPACE: this.#namespace,
      POD_NAME: `${name}-0`,
      SERVICE_ACCOUNT: serviceAccountName,
      LISTEN: listen,
      KUBECONFIG: await this.#pods.kubeconfigOf(serviceAccountName),
      // An operator that gets no processor time for ten seconds would otherwise end as a former leader.
      LEADER_LEASE_SECONDS: leaderLeaseSeconds,
    };
    const settings = Object.entries(environment).map(([key, value]) => `${key}=${value}`);
    const line = [...settings, process.execPath, ...(containers[0]?.args ?? [])];
    const operator = new BackgroundProgram(name, 'env', line, this.#folder);
    operator.start();
    this.#operators.push(operator);
  }

  /** Stops all of them with SIGTERM. */
  async stop(): Promise<void> {
    await Promise.all(this.#operators.map((operator) => operator.stop(graceMs)));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#following;
    await this.stop();
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }
}
