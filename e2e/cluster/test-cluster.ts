import type { Rest, TextAnswer } from '../api/rest.ts';
import type { Helm } from '../chart/helm.ts';
import type { Cluster } from './cluster.ts';

/** The image of the operator and the monitors, and how nodes pull it. */
export interface ClusterImage {
  readonly name: string;
  readonly pullPolicy: 'Never' | 'IfNotPresent';
  /** Names of the Secrets in the namespace with credentials to pull it. */
  readonly pullSecrets: readonly string[];
}

/** A node that groups may be put on. */
export interface TestNode {
  readonly name: string;
  /** Its label `kubernetes.io/hostname`. */
  readonly hostname: string;
}

/** Sends requests to one server. Rejects if there is no answer in time. */
export type HttpGet = (path: string, timeoutMs: number) => Promise<TextAnswer>;

/** The cluster that the tests run on: three local nodes, or an external cluster. */
export interface TestCluster {
  /** The local cluster, for node and control plane faults, or null on an external cluster. */
  readonly local: Cluster | null;
  /** A namespace that this run creates and deletes. */
  readonly namespace: string;
  readonly image: ClusterImage;
  /** The address at which pods reach servers on this machine. */
  readonly hostAddress: string;
  /** Nodes for groups, alternating between zones. If empty, pods may run anywhere. */
  readonly nodes: readonly TestNode[];
  /** True if the chart must install the CRD. */
  readonly needsDefinition: boolean;
  /** A client with all rights. */
  readonly admin: Rest;
  readonly helm: Helm;
  kubectl(...args: readonly string[]): Promise<string>;
  /** Creates the namespace, for pods under Pod Security "restricted". */
  createNamespace(): Promise<void>;
  /** Sends requests to a port of a pod. */
  reachPod(pod: { readonly name: string; readonly address: string }, port: number): HttpGet;
  /** Sends requests to a port of a Service. Returns null if the Service does not exist yet. */
  reachService(name: string, port: number): Promise<HttpGet | null>;
  /** Returns another image with the same programs to upgrade to, or the current one if there is none. */
  nextImage(): Promise<string>;
  /** Returns true if all nodes are ready. Always true on an external cluster. */
  allNodesReady(): Promise<boolean>;
  /** Waits until `check` returns true; an error counts as false. Throws after the timeout. */
  until(what: string, check: () => Promise<boolean>, timeoutMs?: number): Promise<void>;
  /** Stops a local cluster, or removes our objects from an external one. */
  close(): Promise<void>;
}

/** A pod with Node.js only, which Pod Security "restricted" accepts. */
export function restrictedPod(
  name: string,
  image: ClusterImage,
  args: readonly string[],
  restartPolicy: 'Never' | 'Always' = 'Never',
): object {
  return {
    metadata: { name },
    spec: {
      restartPolicy,
      automountServiceAccountToken: false,
      imagePullSecrets: image.pullSecrets.map((secret) => ({ name: secret })),
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [
        {
          name,
          image: image.name,
          imagePullPolicy: image.pullPolicy,
          args,
          securityContext: {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: true,
            capabilities: { drop: ['ALL'] },
          },
        },
      ],
    },
  };
}
