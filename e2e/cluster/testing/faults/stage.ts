import { setTimeout as sleep } from 'node:timers/promises';
import { cachegroupName, cdnName } from '../../../../common/ids.ts';
import { routerServiceName } from '../../../../operator/resources/names.ts';
import type { KubeObject } from '../../../api/rest.ts';
import type { Values } from '../../../chart/helm.ts';
import { imageValues } from '../../image-name.ts';
import { CdnFixture, isReady, type Pod } from '../cdn-fixture.ts';
import { inventory } from '../inventory.ts';
import type { HttpGet } from '../local-cluster.ts';
import { cdnSize } from '../workload.ts';
import { type FailingCaches, type RouterView, watchFailingCaches } from './router-view.ts';

/** `short` keeps faults brief; `full` makes them last as long as in production. */
export type Length = 'short' | 'full';

const settleTimeoutMs = 180_000;
const routerPort = 80;
/**
 * Longest time until kubelets and kube-proxy reconnect to an API server that was down. Until then they apply
 * no changes.
 */
const noticedMs = 30_000;
const operatorName = 'tm-traffic-monitor-operator';

/** The city of each group. */
const locations: Readonly<Record<string, string>> = {
  amer: 'new-york',
  apac: 'tokyo',
  emea: 'london',
  south: 'sao-paulo',
};

/** The values of the release that faults change. */
export interface ReleaseState {
  /** Replicas, keyed by group name. */
  readonly groups: Readonly<Record<string, number>>;
  /** The image, or null for the one first installed. */
  readonly image: string | null;
  readonly podAnnotations: Readonly<Record<string, string>>;
  readonly operatorLogLevel: 'info' | 'debug';
  /** More defaults of all groups. */
  readonly groupDefaults: Values;
}

const firstState: ReleaseState = {
  groups: { amer: 2, apac: 2, emea: 2 },
  image: null,
  podAnnotations: {},
  operatorLogLevel: 'info',
  groupDefaults: {},
};

/** The target of the faults: a CDN with a release of the chart, as a user would install it. */
export class Stage {
  readonly fixture: CdnFixture;
  /** Routers that pick their own monitors, used round-robin. If empty, requests go to the Service. */
  routers: readonly HttpGet[] = [];
  #requestCount = 0;
  #view: RouterView | null = null;
  #state: ReleaseState = firstState;
  /** The monotonic time from which kubelets and kube-proxy apply changes again. */
  #reconnectedAtMs = 0;

  private constructor(fixture: CdnFixture) {
    this.fixture = fixture;
  }

  static async open(): Promise<Stage> {
    return new Stage(await CdnFixture.open(cdnSize, valuesOf(firstState)));
  }

  get state(): ReleaseState {
    return this.#state;
  }

  /** Runs `helm upgrade` with this change. @param args more arguments for Helm */
  async upgrade(change: Partial<ReleaseState>, args?: readonly string[]): Promise<void> {
    this.#state = { ...this.#state, ...change };
    await this.fixture.upgrade(valuesOf(this.#state), args);
  }

  /** Runs `helm rollback` to the previous revision, which had this state. */
  async rollBack(state: ReleaseState): Promise<void> {
    this.#state = state;
    await this.fixture.helm('rollback', '--wait');
  }

  /** Runs `helm uninstall` and waits until the pods have ended. */
  async uninstall(): Promise<void> {
    this.#state = { ...this.#state, groups: {} };
    await this.fixture.helm('uninstall', '--wait');
    const pods = `/api/v1/namespaces/${this.fixture.namespace}/pods`;
    await this.until(
      'all pods to end',
      async () => (await this.fixture.cluster.admin.list(pods)).length === 0,
    );
  }

  /** Kinds and names of objects that did not exist before the test. */
  async leftovers(): Promise<readonly string[]> {
    const before = new Set(this.fixture.inventoryBefore);
    return (await inventory(this.fixture.cluster)).filter((one) => !before.has(one));
  }

  async scaleOperator(replicas: number): Promise<void> {
    const path = `/apis/apps/v1/namespaces/${this.fixture.namespace}/deployments/${operatorName}`;
    await this.fixture.cluster.admin.mergePatch(path, { spec: { replicas } });
    await this.until(`${replicas} operators`, async () => {
      const selector = 'labelSelector=app.kubernetes.io%2Fcomponent%3Doperator';
      const pods = await this.fixture.cluster.admin.list(
        `/api/v1/namespaces/${this.fixture.namespace}/pods?${selector}`,
      );
      return pods.length === replicas;
    });
  }

  /** Returns the routers' Service, or null if it does not exist yet. */
  routerService(): Promise<HttpGet | null> {
    const { cluster, cdn } = this.fixture;
    return cluster.reachService(routerServiceName(cdnName(cdn.world.cdn)), routerPort);
  }

  /** Address of that Service in the cluster. */
  async routerServiceAddress(): Promise<string> {
    const { cluster, cdn, namespace } = this.fixture;
    const name = routerServiceName(cdnName(cdn.world.cdn));
    const service = await cluster.admin.get(`/api/v1/namespaces/${namespace}/services/${name}`);
    const { clusterIP } = (service?.['spec'] ?? {}) as { readonly clusterIP?: string };
    if (clusterIP === undefined) throw new Error(`there is no Service ${name}`);
    return clusterIP;
  }

  /** Starts breaking caches, and reads CrStates as the routers in turn. */
  startRouters(service: HttpGet): FailingCaches {
    const failing = watchFailingCaches(this.fixture.cdn, (path, timeoutMs) =>
      (this.routers[this.#requestCount++ % this.routers.length] ?? service)(path, timeoutMs),
    );
    this.#view = failing.view;
    return failing;
  }

  /** Lets a fault last this long, and until routers have learned of a cache that broke during it. */
  async keepFault(ms: number): Promise<void> {
    const startMs = performance.now();
    await sleep(ms);
    await this.until(
      'routers to learn of a cache that broke during the fault',
      async () => this.#view?.hasFoundFailureAfter(startMs) === true,
    );
  }

  apiServerIsBack(): void {
    this.#reconnectedAtMs = performance.now() + noticedMs;
  }

  /** Waits until kubelets and kube-proxy have had time to reconnect to the API server. */
  untilReconnected(): Promise<void> {
    return sleep(Math.max(0, this.#reconnectedAtMs - performance.now()));
  }

  readyPods(): readonly Pod[] {
    return this.fixture.pods.filter(isReady);
  }

  /** Share of the requests that goes to the ready monitors on this node. */
  shareOf(node: string): number {
    const ready = this.readyPods();
    return ready.filter(({ spec }) => spec.nodeName === node).length / ready.length;
  }

  /** Waits until this holds for all monitors. */
  untilAllPods(what: string, holds: (pod: Pod) => boolean): Promise<void> {
    return this.until(`all monitors to ${what}`, async () => this.fixture.pods.every(holds));
  }

  until(what: string, check: () => Promise<boolean>, timeoutMs = settleTimeoutMs): Promise<void> {
    return this.fixture.cluster.until(what, check, timeoutMs);
  }

  /** Waits until the message of a condition of each of these groups matches. */
  untilCondition(groups: readonly string[], type: string, pattern: RegExp): Promise<void> {
    return this.until(`${type} of ${groups} to match ${pattern}`, async () => {
      for (const name of groups) {
        const { conditions = [] } = ((await this.fixture.group(name))?.['status'] ?? {}) as {
          readonly conditions?: readonly { readonly type: string; readonly message: string }[];
        };
        if (!conditions.some((condition) => condition.type === type && pattern.test(condition.message)))
          return false;
      }
      return true;
    });
  }

  /** Waits until nodes, operators and groups are in the desired state, and there are no handovers. */
  settle(): Promise<void> {
    return this.until('everything to settle', async () => {
      if (!(await this.fixture.cluster.allNodesReady())) return false;
      const wanted = Object.values(this.#state.groups).reduce((sum, replicas) => sum + replicas, 0);
      if (this.fixture.pods.length !== wanted || this.readyPods().length !== wanted) return false;
      for (const [name, replicas] of Object.entries(this.#state.groups)) {
        if (!isSettled(await this.fixture.group(name), replicas)) return false;
      }
      return true;
    });
  }
}

function isSettled(group: KubeObject | null, replicas: number): boolean {
  const status = group?.['status'] as
    | { readonly appliedMembers?: string; readonly handovers?: unknown[]; readonly failovers?: unknown[] }
    | undefined;
  return (
    status?.appliedMembers === `${replicas}/${replicas}` &&
    status.handovers?.length === 0 &&
    status.failovers?.length === 0
  );
}

function valuesOf({ groups, image, podAnnotations, operatorLogLevel, groupDefaults }: ReleaseState): Values {
  const specs = Object.entries(groups).map(([name, replicas]) => [
    name,
    { location: cachegroupName(locations[name] ?? ''), replicas },
  ]);
  return {
    ...(image === null ? {} : { image: imageValues(image) }),
    operator: { logLevel: operatorLogLevel },
    groupDefaults: {
      failbackAfterSeconds: 5,
      // Omit the key rather than leave it empty: the API server would see null and reject it.
      ...(Object.keys(podAnnotations).length === 0
        ? {}
        : { podTemplate: { metadata: { annotations: podAnnotations } } }),
      ...groupDefaults,
    },
    groups: Object.fromEntries(specs),
  };
}
