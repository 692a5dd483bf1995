import { execFile } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { Rest } from '../api/rest.ts';
import { type Access, kubeconfig } from '../api/users.ts';
import { type KubernetesVersion, programSets } from '../tools/programs.ts';
import { withLock } from '../tools/tool-cache.ts';
import { findTools, type Tools } from '../tools/tools.ts';
import { cleanUp, clusterFolder, findTraces } from './clean-up.ts';
import { ControlMachine, publishDns } from './control-machine.ts';
import { diagnosis } from './diagnosis.ts';
import { ClusterGuard, clusterLock } from './guarding.ts';
import { controlPlaneName, machineName, type NodePlace, network, nodeNamed, nodes } from './layout.ts';
import { Machine } from './machine.ts';
import { createNetwork, plugIn, routeServices, unplug } from './network.ts';
import { NodeMachine } from './node-machine.ts';
import { pauseArchive } from './pause-image.ts';
import { Processes } from './processes.ts';
import { whyNoCluster } from './requirements.ts';
import { untilHolds } from './until-holds.ts';

type ClusterTools = Tools<(typeof programSets.cluster)[number]>;

/** Generous, because the host may be busy. */
const startTimeoutMs = 300_000;
/** An API server with open watches does not exit on its own. */
const stopGraceMs = 2000;
/** Programs that exit when they lose leader election. */
const leaders = ['kube-controller-manager', 'kube-scheduler'] as const;

const kubeconfigFile = path.join(clusterFolder, 'kubeconfig');
/** Exists while the cluster runs without an owning process. */
const keptFile = path.join(clusterFolder, 'kept');

/** Waits for all parts before it throws, because cleanup must not run alongside them. */
async function untilAllEnd(parts: readonly Promise<void>[]): Promise<void> {
  const failure = (await Promise.allSettled(parts)).find(({ status }) => status === 'rejected');
  if (failure?.status === 'rejected') throw failure.reason;
}

/** A complete Kubernetes with three nodes in three zones. A host can run only one. */
export class Cluster {
  /** The address at which pods reach servers on this machine. */
  readonly hostAddress: string = network.host;
  readonly kubeconfigFile: string = kubeconfigFile;
  readonly nodes: readonly NodePlace[] = nodes;
  readonly tools: ClusterTools;
  readonly #control: ControlMachine;
  readonly #nodes: ReadonlyMap<string, NodeMachine>;
  #guarding: ClusterGuard | null;
  #admin: Rest | null = null;

  private constructor(tools: ClusterTools, guarding: ClusterGuard) {
    this.tools = tools;
    this.#guarding = guarding;
    const processes = new Processes(path.join(clusterFolder, 'processes.json'));
    const machine = (name: string): readonly [Machine, string] => {
      const folder = path.join(clusterFolder, name);
      fs.mkdirSync(folder, { recursive: true });
      return [new Machine(name, folder, processes), folder];
    };
    this.#control = new ControlMachine(...machine(controlPlaneName), tools);
    this.#nodes = new Map(
      nodes.map((place) => [place.name, new NodeMachine(place, ...machine(machineName(place)), tools)]),
    );
  }

  /**
   * Starts the cluster with these image archives on every node. Unless `keep` is called, it stops when this
   * process exits, even on SIGKILL.
   * @param version the Kubernetes version; defaults to the newest
   */
  static async up(images: readonly string[] = [], version?: KubernetesVersion): Promise<Cluster> {
    const reason = whyNoCluster(version);
    if (reason !== null) throw new Error(`no cluster: ${reason}`);
    const found = findTools(programSets.cluster, version);
    if (found.missing !== null) throw new Error(found.missing);
    const pause = await pauseArchive();
    const guarding = await ClusterGuard.begin();
    if (fs.existsSync(keptFile)) {
      await guarding.keep();
      throw new Error('a cluster is up already: stop it with npm run cluster:down');
    }
    try {
      // Also removes a cluster whose guard was killed.
      await cleanUp();
      fs.mkdirSync(clusterFolder, { recursive: true, mode: 0o755 });
      const cluster = new Cluster(found.tools, guarding);
      await cluster.#start([pause, ...images]);
      return cluster;
    } catch (error) {
      await guarding.cleanUp();
      throw error;
    }
  }

  async #start(images: readonly string[]): Promise<void> {
    await createNetwork();
    await untilAllEnd([this.#startControlPlane(), this.#prepareNodes(images)]);
    await untilAllEnd(
      [...this.#nodes.values()].map((node) => node.start(this.#control.nodeCredentials(node.place))),
    );
    await this.until('all nodes to be ready', async () => (await this.readyNodes()).length === nodes.length);
  }

  /** Starts the nodes' machines, with these images on each. */
  async #prepareNodes(images: readonly string[]): Promise<void> {
    const [first, ...others] = this.#nodes.values();
    if (first === undefined) return;
    for (const node of [first, ...others]) await node.boot();
    await first.unpackImages(images);
    for (const node of others) await node.copyImages(first);
  }

  async #startControlPlane(): Promise<void> {
    await this.#control.prepare();
    await this.#control.machine.boot();
    this.#control.start('etcd');
    this.#control.start('kube-apiserver');
    await this.#untilApiServer();
    fs.writeFileSync(kubeconfigFile, kubeconfig(this.access, 'default'), { mode: 0o600 });
    for (const program of [...leaders, 'coredns'] as const) this.#control.start(program);
    await publishDns(this.admin);
  }

  /** Address, certificates and token of the admin. */
  get access(): Access {
    return this.#control.access('admin');
  }

  /** A client with all rights. */
  get admin(): Rest {
    this.#admin ??= new Rest(this.access);
    return this.#admin;
  }

  /** Returns the names of the nodes that are ready and accept pods. */
  async readyNodes(): Promise<readonly string[]> {
    interface Status {
      readonly conditions?: readonly { readonly type: string; readonly status: string }[];
    }
    interface Spec {
      readonly taints?: readonly { readonly effect: string }[];
    }
    const all = await this.admin.list('/api/v1/nodes');
    return all
      .filter(({ spec, status }) => {
        const { conditions = [] } = (status ?? {}) as Status;
        // The taint of a node that was not ready disappears a moment after the condition.
        const { taints = [] } = (spec ?? {}) as Spec;
        return taints.length === 0 && conditions.some((one) => one.type === 'Ready' && one.status === 'True');
      })
      .map(({ metadata }) => metadata.name);
  }

  /** Runs kubectl as the admin and returns its output. If it fails, the error has its message. */
  kubectl(...args: readonly string[]): Promise<string> {
    return this.#client('kubectl', args);
  }

  helm(...args: readonly string[]): Promise<string> {
    return this.#client('helm', args);
  }

  async #client(name: 'kubectl' | 'helm', args: readonly string[]): Promise<string> {
    // Keep their caches and settings in a folder that is removed with the cluster.
    const home = path.join(clusterFolder, 'home');
    const env = { ...process.env, HOME: home, KUBECONFIG: kubeconfigFile };
    const options = { env, maxBuffer: 2 ** 26, timeout: startTimeoutMs };
    return (await promisify(execFile)(this.tools[name], args, options)).stdout;
  }

  /** Imports the images of an archive on every node. */
  async importImage(archive: string): Promise<void> {
    await Promise.all([...this.#nodes.values()].map((node) => node.importImage(archive)));
  }

  /** Tags an image on every node, to simulate a new build. */
  async tagImage(name: string, alias: string): Promise<void> {
    await Promise.all([...this.#nodes.values()].map((node) => node.tagImage(name, alias)));
  }

  /** Routes this host's Service traffic through the node's kube-proxy. The default is the first node. */
  reachServicesThrough(node: string): Promise<void> {
    return routeServices(nodeNamed(node));
  }

  /** Disconnects a node. It and its pods keep running, but are unreachable. */
  cutOff(node: string): Promise<void> {
    return unplug(nodeNamed(node));
  }

  join(node: string): Promise<void> {
    return plugIn(nodeNamed(node));
  }

  /** Restarts a kubelet and waits for its next heartbeat, since even a dead node looks ready for 50 s. */
  async restartKubelet(node: string): Promise<void> {
    const { name } = nodeNamed(node);
    const machine = this.#nodes.get(name);
    await machine?.stopKubelet();
    const before = await this.#lastHeartbeat(name);
    machine?.startKubelet();
    await this.until(
      `a heartbeat from the kubelet of ${name}`,
      async () => (await this.#lastHeartbeat(name)) !== before,
    );
  }

  /** Returns the time of the last renewal of a node's Lease. */
  async #lastHeartbeat(node: string): Promise<unknown> {
    const lease = await this.admin.get(
      `/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/${node}`,
    );
    return (lease?.['spec'] as { renewTime?: unknown } | undefined)?.renewTime;
  }

  /**
   * Also stops the leader-elected programs, which in a real cluster exit when they cannot renew their Lease.
   * A controller manager with stale data would mark all nodes dead once the API server is back.
   */
  async stopApiServer(): Promise<void> {
    await this.#control.machine.stop('kube-apiserver', stopGraceMs);
    for (const program of leaders) await this.#control.machine.stop(program, stopGraceMs);
  }

  async startApiServer(): Promise<void> {
    this.#control.start('kube-apiserver');
    await this.#untilApiServer();
    for (const program of leaders) this.#control.start(program);
  }

  async restartEtcd(): Promise<void> {
    await this.#control.machine.stop('etcd', stopGraceMs);
    this.#control.start('etcd');
    await this.#untilApiServer();
  }

  stopDns(): Promise<void> {
    return this.#control.machine.stop('coredns', stopGraceMs);
  }

  startDns(): void {
    this.#control.start('coredns');
  }

  async #untilApiServer(): Promise<void> {
    await this.until('the API server to be ready', async () => {
      if (!this.#control.machine.runs('kube-apiserver')) throw new Error('kube-apiserver exited');
      if (!this.#control.hasCertificate) return false;
      return (await this.admin.ask('GET', '/readyz')).status === 200;
    });
  }

  /**
   * Waits until `check` returns true; an error counts as false. After the timeout it prints a diagnosis and
   * throws.
   */
  until(what: string, check: () => Promise<boolean>, timeoutMs = startTimeoutMs): Promise<void> {
    return untilHolds(what, check, timeoutMs, async () => {
      await this.printDiagnosis();
      return 'the state of the cluster is above';
    });
  }

  /** Prints pods, events and the tail of every log. */
  async printDiagnosis(): Promise<void> {
    console.log(await diagnosis((...args) => this.kubectl(...args), clusterFolder));
  }

  /** Keeps the cluster when this program ends. */
  async keep(): Promise<void> {
    fs.writeFileSync(keptFile, '');
    await this.#admin?.close();
    await this.#guarding?.keep();
    this.#guarding = null;
  }

  /** Stops the cluster and removes it, unless it was already running before. */
  async down(): Promise<void> {
    await this.#admin?.close();
    this.#admin = null;
    await this.#guarding?.cleanUp();
    this.#guarding = null;
  }

  /** Removes a cluster left by `npm run cluster:up` or a killed guard. Returns true if there was one. */
  static async endKept(): Promise<boolean> {
    const waiting = (): void => console.log('waiting for the process that owns the cluster');
    return withLock(clusterLock, waiting, async () => {
      const any = (await findTraces()).length > 0;
      await cleanUp();
      return any;
    });
  }
}
