import { KubeApi } from '../../../common/kube/api.ts';
import { watchConfigMap } from '../../../common/kube/config-map-watch.ts';
import { InClusterCredentials, ownNamespace } from '../../../common/kube/credentials.ts';
import type { ConfigMap } from '../../../common/kube/objects.ts';
import type { Reflector, ReflectorTiming } from '../../../common/kube/reflector.ts';
import type { Change } from '../../../common/kube/store.ts';
import { KubeTransport } from '../../../common/kube/transport.ts';
import type { Log } from '../../../common/log.ts';
import type { Clock } from '../../../common/time.ts';
import { MemberLease, type MemberLeaseOptions } from './member-lease.ts';

export interface ClusterLinkOptions
  extends Pick<AssignmentFeedOptions, 'onDocument' | 'onProblem'>,
    Pick<MemberLeaseOptions, 'report' | 'leaseMs'> {
  /** Name of the ConfigMap with the assignment document. */
  readonly configMap: string;
  /** Name of this pod, which is also the name of its Lease. */
  readonly podName: string;
  /** Start of the process, in ms since the epoch. */
  readonly startedMs: number;
  readonly userAgent: string;
  readonly log: Log;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The directory with the service account's files. */
  readonly directory: string;
}

/**
 * A monitor's connection to the API server: it reads one ConfigMap and writes one Lease. While the API server
 * is unreachable, the monitor keeps the last document.
 */
export class ClusterLink {
  readonly #transport: KubeTransport;
  readonly #feed: AssignmentFeed;
  readonly #lease: MemberLease;

  private constructor(options: ClusterLinkOptions, namespace: string, transport: KubeTransport) {
    const { log, podName, startedMs, report, leaseMs, onDocument, onProblem } = options;
    this.#transport = transport;
    const api = new KubeApi({ transport, limit: null });
    this.#feed = new AssignmentFeed({ api, namespace, name: options.configMap, onDocument, onProblem, log });
    const holder = `${podName}_${new Date(startedMs).toISOString()}`;
    this.#lease = new MemberLease({ api, namespace, name: podName, holder, report, leaseMs, log });
  }

  /** @throws Error if this is not a pod with a service account */
  static async open(options: ClusterLinkOptions): Promise<ClusterLink> {
    const { environment, directory, userAgent } = options;
    const credentials = new InClusterCredentials(environment, directory);
    const namespace = await ownNamespace(directory);
    return new ClusterLink(options, namespace, new KubeTransport({ credentials, userAgent }));
  }

  start(): void {
    this.#feed.start();
    this.#lease.start();
  }

  /** Writes the monitor's report immediately, for changes that others wait for. */
  reportNow(): void {
    this.#lease.renewNow();
  }

  /** Time since the ConfigMap's watch last had a sign of life, or null if there was none. */
  get silentMs(): number | null {
    return this.#feed.silentMs;
  }

  async stop(): Promise<void> {
    await Promise.all([this.#feed.stop(), this.#lease.stop()]);
    await this.#transport.close();
  }
}

export interface AssignmentFeedOptions {
  readonly api: KubeApi;
  readonly namespace: string;
  /** Name of the ConfigMap. */
  readonly name: string;
  /** Called whenever the document changes. `where` names the ConfigMap for messages. */
  readonly onDocument: (text: string, where: string) => void;
  /** Called when the ConfigMap is deleted or has no document. */
  readonly onProblem: (reason: string) => void;
  readonly log: Log;
  readonly timing?: Partial<ReflectorTiming>;
  readonly clock?: Clock;
}

/** Key of the document within the ConfigMap. */
export const KEY = 'assignment.json';

/**
 * Watches the assignment document in a ConfigMap through the API, so a change arrives within milliseconds.
 */
export class AssignmentFeed {
  readonly #options: AssignmentFeedOptions;
  readonly #where: string;
  readonly #reflector: Reflector<ConfigMap>;
  #text: string | null = null;

  constructor(options: AssignmentFeedOptions) {
    this.#options = options;
    this.#where = `ConfigMap ${options.namespace}/${options.name}`;
    this.#reflector = watchConfigMap({ ...options, onChange: (change) => this.#onChange(change) });
  }

  start(): void {
    this.#reflector.start();
  }

  stop(): Promise<void> {
    return this.#reflector.stop();
  }

  /** Time since the last sign of life from the API server, or null if there was none. */
  get silentMs(): number | null {
    return this.#reflector.silentMs;
  }

  #onChange({ type, object }: Change<ConfigMap>): void {
    const { onDocument, onProblem } = this.#options;
    const text = type === 'deleted' ? undefined : object.data?.[KEY];
    if (text === undefined) {
      this.#text = null;
      onProblem(type === 'deleted' ? `${this.#where} was deleted` : `${this.#where} has no key ${KEY}`);
      return;
    }
    // Another key of the ConfigMap may have changed.
    if (text === this.#text) return;
    onDocument(text, this.#where);
    this.#text = text;
  }
}
