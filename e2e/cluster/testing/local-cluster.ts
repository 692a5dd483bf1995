import { ask } from '../../../monitor/testing/asking.ts';
import type { Rest, TextAnswer } from '../../api/rest.ts';
import { Helm } from '../../chart/helm.ts';
import type { KubernetesVersion } from '../../tools/programs.ts';
import { Cluster } from '../cluster.ts';
import { imageValues } from '../image-name.ts';
import { programArchive, programImage } from '../program-image.ts';

const nextTag = 'e2e-next';
const UIDS = '--output=custom-columns=UID:.metadata.uid';
const restricted = { 'pod-security.kubernetes.io/enforce': 'restricted' };

/** Sends requests to one server. Rejects if there is no answer in time. */
export type HttpGet = (path: string, timeoutMs: number) => Promise<TextAnswer>;

/** The three-node cluster that the tests start on this host. */
export class LocalCluster {
  readonly local: Cluster;
  readonly namespace = 'cdn';
  readonly image = { name: programImage, pullPolicy: 'Never' } as const;
  readonly helm: Helm;

  private constructor(cluster: Cluster) {
    this.local = cluster;
    this.helm = new Helm(cluster.tools.helm, cluster.kubeconfigFile);
  }

  /**
   * @param version the Kubernetes version; defaults to the newest
   * @param archive the image archive; defaults to a build of the current sources
   */
  static async open(version?: KubernetesVersion, archive?: string): Promise<LocalCluster> {
    return new LocalCluster(await Cluster.up([archive ?? (await programArchive())], version));
  }

  get hostAddress(): string {
    return this.local.hostAddress;
  }

  get admin(): Rest {
    return this.local.admin;
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return this.local.kubectl(...args);
  }

  /**
   * Deletes pods, and waits until they are gone. kubectl's own wait can last forever, because a StatefulSet gives the
   * next pod the same name.
   */
  async deletePods(...names: readonly string[]): Promise<void> {
    const pods = (verb: string, ...args: readonly string[]) =>
      this.kubectl(verb, 'pods', `--namespace=${this.namespace}`, ...args);
    const deleted = (await pods('get', ...names, '--no-headers', UIDS)).trim().split('\n');
    await pods('delete', ...names, '--wait=false');
    const areGone = async (): Promise<boolean> => {
      const listed = await pods('get', UIDS);
      return !deleted.some((uid) => listed.includes(uid));
    };
    await this.until(`${names.join(', ')} to be gone`, areGone, 300_000);
  }

  async createNamespace(): Promise<void> {
    await this.admin.create('/api/v1/namespaces', { metadata: { name: this.namespace, labels: restricted } });
  }

  /** Direct requests: this machine has routes to pods. */
  reachPod({ address }: { readonly address: string }, port: number): HttpGet {
    return (path, timeoutMs) => ask({ host: address, port, path, timeoutMs });
  }

  /** Goes through a node's kube-proxy, with a new connection for each request. */
  async reachService(name: string, port: number): Promise<HttpGet | null> {
    const service = await this.admin.get(`/api/v1/namespaces/${this.namespace}/services/${name}`);
    const host = (service?.['spec'] as { readonly clusterIP?: string } | undefined)?.clusterIP;
    return host === undefined ? null : (path, timeoutMs) => ask({ host, port, path, timeoutMs });
  }

  /** Returns another name for the same image, to upgrade to. */
  async nextImage(): Promise<string> {
    const next = `${imageValues(programImage).repository}:${nextTag}`;
    await this.local.tagImage(programImage, next);
    return next;
  }

  async allNodesReady(): Promise<boolean> {
    return (await this.local.readyNodes()).length >= this.local.nodes.length;
  }

  until(what: string, check: () => Promise<boolean>, timeoutMs?: number): Promise<void> {
    return this.local.until(what, check, timeoutMs);
  }

  async close(): Promise<void> {
    this.helm.close();
    await this.local.down();
  }
}
