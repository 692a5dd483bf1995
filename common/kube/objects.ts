import { stableHash } from '../strings.ts';

/** The metadata of every Kubernetes object. Times are strings, as in JSON. */
export interface ObjectMeta {
  readonly name?: string;
  readonly namespace?: string;
  readonly uid?: string;
  /** Changes with every write. It is opaque: only compare it for equality, or send it back. */
  readonly resourceVersion?: string;
  /** Increases when the spec changes. */
  readonly generation?: number;
  readonly creationTimestamp?: string;
  /** Set while the object waits for its finalizers. */
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly OwnerReference[];
  readonly finalizers?: readonly string[];
}

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean;
  readonly blockOwnerDeletion?: boolean;
}

export interface KubeObject {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata?: ObjectMeta;
}

/** An object as the API server stores it. */
export type Stored<T extends KubeObject> = T & { readonly metadata: StoredMeta };

interface StoredMeta extends ObjectMeta {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
}

/** One page of a list, or all of it. */
export interface KubeList<T extends KubeObject> {
  readonly resourceVersion: string;
  /** The token for the next page, or null on the last page. */
  readonly continueToken: string | null;
  readonly items: readonly Stored<T>[];
}

export type WatchEvent<T extends KubeObject> =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: Stored<T> }
  /** Nothing has changed up to this resource version. */
  | { readonly type: 'BOOKMARK'; readonly resourceVersion: string };

/** Body of an API server's error response. */
export interface Status {
  readonly reason: string;
  readonly message: string;
  readonly code: number;
}

export interface ConfigMap extends KubeObject {
  readonly data?: Readonly<Record<string, string>>;
  /** Base64. */
  readonly binaryData?: Readonly<Record<string, string>>;
}

export interface Lease extends KubeObject {
  readonly spec?: {
    readonly holderIdentity?: string;
    readonly leaseDurationSeconds?: number;
    /** RFC 3339 with exactly six decimals, as `microTime` writes it. */
    readonly acquireTime?: string;
    readonly renewTime?: string;
    readonly leaseTransitions?: number;
  };
}

/** Returns `namespace/name`, or `name` without a namespace. It identifies an object, also in messages. */
export function keyOf(object: KubeObject): string {
  const { namespace, name = '' } = object.metadata ?? {};
  return namespace === undefined ? name : `${namespace}/${name}`;
}

/** Formats ms since the epoch with microseconds, as Leases require. */
export function microTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replace('Z', '000Z');
}

/** A kind of object, and its path on the API server. */
export interface ResourceKind<T extends KubeObject> {
  /** `v1`, or group and version: `apps/v1`. */
  readonly apiVersion: string;
  readonly kind: string;
  /** The name in paths, such as `configmaps`. */
  readonly plural: string;
  readonly scope: 'namespaced' | 'cluster';
  /** Never set: only carries the type of the objects. */
  readonly object?: T;
}

/** Identifies an object of a known kind. */
export interface ObjectName {
  /** Absent for cluster-scoped kinds. */
  readonly namespace?: string;
  readonly name: string;
}

export const CONFIG_MAPS: ResourceKind<ConfigMap> = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  plural: 'configmaps',
  scope: 'namespaced',
};

export const LEASES: ResourceKind<Lease> = {
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  plural: 'leases',
  scope: 'namespaced',
};

/** Returns the path of all objects of a kind: in a namespace, or in the whole cluster. */
export function collectionPath(resource: ResourceKind<KubeObject>, namespace: string | undefined): string {
  const root = resource.apiVersion.includes('/') ? 'apis' : 'api';
  const scope =
    resource.scope === 'namespaced' && namespace !== undefined
      ? `/namespaces/${encodeURIComponent(namespace)}`
      : '';
  return `/${root}/${resource.apiVersion}${scope}/${resource.plural}`;
}

/**
 * Returns the path of an object or of its subresource (`status`, `scale`).
 * @throws Error if a namespaced kind has no namespace, because the path would then mean something else
 */
export function objectPath(resource: ResourceKind<KubeObject>, at: ObjectName, subresource?: string): string {
  if (resource.scope === 'namespaced' && at.namespace === undefined) {
    throw new Error(`${resource.kind} ${at.name}: no namespace given`);
  }
  const object = `${collectionPath(resource, at.namespace)}/${encodeURIComponent(at.name)}`;
  return subresource === undefined ? object : `${object}/${subresource}`;
}

const MAX_LENGTH = 63;

/**
 * Turns any name into a valid label value. An invalid name gets `-` for forbidden characters, is truncated,
 * and gets a hash, so that different names stay different.
 */
export function labelValue(name: string): string {
  if (name === '' || (name.length <= MAX_LENGTH && /^[A-Za-z\d](?:[\w.-]*[A-Za-z\d])?$/.test(name)))
    return name;
  const hash = stableHash(name).toString(16).padStart(8, '0');
  const allowed = name.replace(/[^\w.-]/g, '-').replace(/^[^A-Za-z\d]+/, '');
  return `${allowed.slice(0, MAX_LENGTH - hash.length - 1)}-${hash}`.replace(/^-/, '');
}
