import type { CachegroupName, CacheName } from '../../../common/ids.ts';
import { SimulatedCdn } from '../../../sim/simulated-cdn.ts';
import type { KubeObject, TextAnswer } from '../../api/rest.ts';
import { chartFolder, type Values } from '../../chart/helm.ts';
import type { SampledMonitor } from '../../distributed/testing/sampler.ts';
import { imageValues } from '../image-name.ts';
import { raisePriority } from './cpu-scheduling.ts';
import { inventory } from './inventory.ts';
import { LocalCluster } from './local-cluster.ts';
import { intervals } from './workload.ts';

/** Name of the chart's release. */
const releaseName = 'tm';
const monitorPort = 8080;
const requestTimeoutMs = 2000;
const checkIntervalMs = 500;
const noPods = 'no-new-pods';

export interface Pod extends KubeObject {
  readonly spec: { readonly nodeName?: string; readonly containers?: readonly { readonly image: string }[] };
  readonly status: {
    readonly podIP?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

/** The fields of `/api/monitor-groups` that tests use. */
export interface GroupsView {
  readonly revision: number;
  readonly caches: Readonly<
    Record<string, { readonly cachegroup: CachegroupName; readonly direct: boolean }>
  >;
}

/** The cluster with a simulated CDN that its pods can reach, and with the operator. */
export class CdnFixture {
  readonly cluster: LocalCluster;
  readonly cdn: SimulatedCdn;
  /** The objects that existed before the test. */
  inventoryBefore: readonly string[] = [];
  #pods = new Map<string, Pod>();
  #isClosed = false;
  #looking: Promise<void> = Promise.resolve();
  #installBeganMs = 0;

  private constructor(cluster: LocalCluster, cdn: SimulatedCdn) {
    this.cluster = cluster;
    this.cdn = cdn;
  }

  /** Installs two operators and groups with the chart. @param more additional values of the chart */
  static async open(
    size: { readonly edges: number; readonly cachegroups: number },
    more: Values = {},
  ): Promise<CdnFixture> {
    const cluster = await LocalCluster.open();
    raisePriority();
    let cdn: SimulatedCdn | null = null;
    try {
      cdn = await SimulatedCdn.start({
        address: cluster.hostAddress,
        world: {
          ...size,
          intervals,
          profile: { connectionTimeoutMs: intervals.timeout, thresholds: { loadavg: '25.0' } },
        },
      });
      const fixture = new CdnFixture(cluster, cdn);
      await fixture.#prepare(more);
      fixture.#looking = fixture.#watchPods();
      return fixture;
    } catch (error) {
      await cdn?.close();
      await cluster.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#looking;
    await this.cdn.close();
    await this.cluster.close();
  }

  get namespace(): string {
    return this.cluster.namespace;
  }

  /** The start of `helm install`, on the monotonic clock. */
  get installBeganMs(): number {
    return this.#installBeganMs;
  }

  async #prepare(more: Values): Promise<void> {
    await this.cluster.createNamespace();
    this.inventoryBefore = await inventory(this.cluster);
    await this.#createSecret(this.namespace);
    this.#installBeganMs = performance.now();
    await this.cluster.helm.run(['install', ...this.#release, '--wait'], this.#values(more));
  }

  async #createSecret(namespace: string): Promise<void> {
    const { username, password } = this.cdn.trafficOps;
    await this.cluster.admin.create(`/api/v1/namespaces/${namespace}/secrets`, {
      metadata: { name: 'traffic-ops' },
      stringData: { username, password },
    });
  }

  /** Installs a second release in a new namespace, with one monitor. */
  async installIn(namespace: string, location: CachegroupName): Promise<void> {
    await this.cluster.admin.create('/api/v1/namespaces', { metadata: { name: namespace } });
    await this.#createSecret(namespace);
    const values = { groups: { other: { location, replicas: 1 } }, crds: { enabled: false } };
    const release = [releaseName, chartFolder, '--namespace', namespace];
    await this.cluster.helm.run(['install', ...release, '--wait'], this.#values(values));
  }

  /**
   * Runs `helm upgrade` with these values. Other values are those of the installation, not those of the last
   * upgrade.
   *
   * @param args more arguments for Helm
   */
  async upgrade(more: Values, args: readonly string[] = ['--wait']): Promise<void> {
    await this.cluster.helm.run(['upgrade', ...this.#release, ...args], this.#values(more));
  }

  /** Runs another Helm command for the release. @returns its output */
  helm(command: string, ...args: readonly string[]): Promise<string> {
    return this.cluster.helm.run([command, releaseName, ...args, '--namespace', this.namespace]);
  }

  get #release(): readonly string[] {
    return [releaseName, chartFolder, '--namespace', this.namespace];
  }

  #values(more: Values): Values {
    const { image } = this.cluster;
    const { image: changedImage = {}, ...others } = more;
    return {
      cdn: this.cdn.world.cdn,
      trafficOps: { url: this.cdn.trafficOps.url, existingSecret: 'traffic-ops' },
      image: { ...imageValues(image.name), pullPolicy: image.pullPolicy, ...(changedImage as Values) },
      ...others,
    };
  }

  /** Creates or updates a group, with its pods pinned to `node` if one is given. */
  async applyGroup(name: string, node: string | null, location: CachegroupName): Promise<void> {
    const placed = node === null ? {} : { nodeSelector: { 'kubernetes.io/hostname': node } };
    await this.cluster.admin.apply(`${this.#groups}/${name}`, {
      apiVersion: 'trafficcontrol.cdn/v1alpha1',
      kind: 'TrafficMonitorGroup',
      metadata: { name },
      spec: {
        cdn: this.cdn.world.cdn,
        location,
        replicas: 2,
        failoverAfterSeconds: 10,
        failbackAfterSeconds: 5,
        podTemplate: { spec: { ...placed, tolerations: unreachable } },
      },
    });
  }

  async deleteGroup(name: string): Promise<void> {
    await this.cluster.admin.delete(`${this.#groups}/${name}`);
  }

  async group(name: string): Promise<KubeObject | null> {
    return this.cluster.admin.get(`${this.#groups}/${name}`);
  }

  /** The last known pods of monitors. */
  get pods(): readonly Pod[] {
    return [...this.#pods.values()];
  }

  podsOf(group: string): readonly Pod[] {
    return this.pods.filter(({ metadata }) => metadata.labels?.['trafficcontrol.cdn/group'] === group);
  }

  /** Sends a request to the monitor in this pod. */
  askPod(name: string, where: string): Promise<TextAnswer> {
    const address = this.#pods.get(name)?.status.podIP;
    if (address === undefined) throw new Error(`pod ${name} has no address`);
    return this.cluster.reachPod({ address }, monitorPort)(where, requestTimeoutMs);
  }

  /**
   * Blocks new pods in the namespace, so that deleted ones stay away. A quota needs no rights on nodes.
   * @returns a function that lifts the block
   */
  async refuseNewPods(): Promise<() => Promise<void>> {
    const quotas = `${this.#core}/resourcequotas`;
    await this.cluster.admin.create(quotas, { metadata: { name: noPods }, spec: { hard: { pods: '0' } } });
    await this.cluster.until('the quota to take effect', async () => {
      const quota = await this.cluster.admin.get(`${quotas}/${noPods}`);
      const { hard, used } = (quota?.['status'] ?? {}) as { hard?: Values; used?: Values };
      return hard?.['pods'] === '0' && used?.['pods'] !== undefined;
    });
    return () => this.cluster.admin.delete(`${quotas}/${noPods}`);
  }

  /** Kills all pods of a group, with no grace period. */
  async killPodsOf(group: string): Promise<void> {
    const pods = this.podsOf(group).map(({ metadata }) => metadata.name);
    const now = { gracePeriodSeconds: 0 };
    await Promise.all(pods.map((name) => this.cluster.admin.delete(`${this.#core}/pods/${name}`, now)));
  }

  async groupsView(pod: string): Promise<GroupsView> {
    return JSON.parse((await this.askPod(pod, '/api/monitor-groups')).text) as GroupsView;
  }

  /** Returns true if every monitor of the group polls this cache directly. */
  async polls(group: string, cache: CacheName): Promise<boolean> {
    const pods = this.podsOf(group);
    const views = await Promise.all(pods.map(({ metadata }) => this.groupsView(metadata.name)));
    return views.length > 0 && views.every(({ caches }) => caches[cache]?.direct === true);
  }

  /** Wraps a pod for the sampler, which like a router queries it only while it is ready. */
  sampled(pod: string): SampledMonitor {
    return {
      name: pod,
      read: async () => {
        const known = this.#pods.get(pod);
        return known !== undefined && isReady(known) ? this.askPod(pod, '/publish/CrStates') : null;
      },
      explain: async (cache) => (await this.askPod(pod, `/api/cache?name=${cache}`)).text,
    };
  }

  async #watchPods(): Promise<void> {
    const labels = 'labelSelector=app.kubernetes.io%2Fname%3Dtraffic-monitor';
    while (!this.#isClosed) {
      try {
        const pods = await this.cluster.admin.list(`${this.#core}/pods?${labels}`);
        this.#pods = new Map(pods.map((pod) => [pod.metadata.name, pod as Pod]));
      } catch {
        // The API server is down: keep the last known pods, as routers do.
      }
      await new Promise((resolve) => setTimeout(resolve, checkIntervalMs));
    }
  }

  get #core(): string {
    return `/api/v1/namespaces/${this.namespace}`;
  }

  get #groups(): string {
    return `/apis/trafficcontrol.cdn/v1alpha1/namespaces/${this.namespace}/trafficmonitorgroups`;
  }
}

/** Keeps pods on a dead node, so that the operator has to react rather than Kubernetes. */
const unreachable = ['node.kubernetes.io/unreachable', 'node.kubernetes.io/not-ready'].map((key) => ({
  key,
  operator: 'Exists',
  effect: 'NoExecute',
}));

export function isReady({ metadata, status }: Pod): boolean {
  const ready = status.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') ?? false;
  return ready && metadata['deletionTimestamp'] === undefined;
}
