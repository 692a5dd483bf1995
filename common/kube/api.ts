import { Deadline, type Method, retryIfStale } from '../http/client.ts';
import { type Clock, monotonicClock } from '../time.ts';
import { AbandonedError, ApiError, UnreachableError } from './api-error.ts';
import {
  applyQuery,
  decodeList,
  decodeManagers,
  decodeStored,
  type FieldManagers,
  listQuery,
  toApiError,
  withQuery,
} from './encoding.ts';
import {
  collectionPath,
  type KubeList,
  type KubeObject,
  type ObjectMeta,
  type ObjectName,
  objectPath,
  type ResourceKind,
  type Stored,
} from './objects.ts';
import type { RateLimit } from './rate-limit.ts';
import { type KubeRequest, type KubeTransport, requestName, toFailure, wholeBody } from './transport.ts';
import { openWatch, type WatchOptions, type WatchStream } from './watch.ts';

export interface ApiOptions {
  readonly transport: KubeTransport;
  /** Null for requests that must never wait, such as the renewal of a Lease. */
  readonly limit: RateLimit | null;
  /** Covers a whole call, including retries and the delays that the server requests. Defaults to 30 s. */
  readonly deadlineMs?: number;
  readonly clock?: Clock;
}

export interface CallOptions {
  readonly signal?: AbortSignal;
  /** Overrides the deadline of the KubeApi. */
  readonly deadlineMs?: number;
  /** Fails instead of waiting for a Retry-After. */
  readonly noRetry?: boolean;
}

export interface ListOptions extends CallOptions {
  /** If absent, lists the whole cluster. */
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  /** Objects per page. */
  readonly limit?: number;
  readonly continueToken?: string;
}

export interface WriteOptions extends CallOptions {
  readonly subresource?: 'status' | 'scale';
  /** Only checks whether the server would accept the write. */
  readonly isDryRun?: boolean;
}

export interface ApplyOptions extends WriteOptions {
  readonly fieldManager: string;
  /** Takes over fields that another manager owns, instead of failing with a conflict. */
  readonly force: boolean;
}

export interface DeleteOptions extends CallOptions {
  /** The object must still have these values; otherwise the call fails with a conflict. */
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string };
  /** Decides what happens to the objects that it owns. */
  readonly propagationPolicy?: 'Background' | 'Foreground' | 'Orphan';
}

/** An object to write, with its name. */
export type Named<T extends KubeObject> = T & { readonly metadata: ObjectMeta & { readonly name: string } };

const DEFAULT_DEADLINE_MS = 30_000;

/**
 * A client for the Kubernetes REST API. A call throws ApiError if the server rejects it, UnreachableError if
 * there is no complete response in time, UnreadableError if the response is invalid, and AbandonedError if
 * its signal is aborted. After a Retry-After, it waits and retries until its deadline.
 */
export class KubeApi {
  readonly #options: ApiOptions;
  readonly #clock: Clock;

  constructor(options: ApiOptions) {
    this.#options = options;
    this.#clock = options.clock ?? monotonicClock;
  }

  async get<T extends KubeObject>(
    resource: ResourceKind<T>,
    at: ObjectName,
    options: CallOptions = {},
  ): Promise<Stored<T>> {
    return decodeStored(resource, await this.#call('GET', objectPath(resource, at), options));
  }

  /** Returns who manages the fields of an object. All other calls leave that out. */
  async getManagers(resource: ResourceKind<KubeObject>, at: ObjectName): Promise<FieldManagers> {
    return decodeManagers(resource, await this.#call('GET', objectPath(resource, at), {}));
  }

  async list<T extends KubeObject>(
    resource: ResourceKind<T>,
    options: ListOptions = {},
  ): Promise<KubeList<T>> {
    const path = withQuery(collectionPath(resource, options.namespace), listQuery(options));
    return decodeList(resource, await this.#call('GET', path, options));
  }

  async create<T extends KubeObject>(
    resource: ResourceKind<T>,
    object: Named<T>,
    options: WriteOptions & { readonly fieldManager?: string } = {},
  ): Promise<Stored<T>> {
    const path = withQuery(collectionPath(resource, object.metadata.namespace), applyQuery(options));
    return decodeStored(resource, await this.#call('POST', path, options, jsonOf(resource, object)));
  }

  /** If the metadata has a resource version, this fails when the object has changed since. */
  async replace<T extends KubeObject>(
    resource: ResourceKind<T>,
    object: Named<T>,
    options: WriteOptions & { readonly fieldManager?: string } = {},
  ): Promise<Stored<T>> {
    const path = withQuery(objectPath(resource, object.metadata, options.subresource), applyQuery(options));
    return decodeStored(resource, await this.#call('PUT', path, options, jsonOf(resource, object)));
  }

  /** Server-side apply: creates the object, or takes over the given fields of it. */
  async apply<T extends KubeObject>(
    resource: ResourceKind<T>,
    object: Named<T>,
    options: ApplyOptions,
  ): Promise<Stored<T>> {
    const path = withQuery(objectPath(resource, object.metadata, options.subresource), applyQuery(options));
    // JSON is YAML.
    const body = { type: 'application/apply-patch+yaml', text: jsonOf(resource, object).text };
    return decodeStored(resource, await this.#call('PATCH', path, options, body));
  }

  /** JSON merge patch: null removes a field, a list is replaced as a whole. */
  async mergePatch<T extends KubeObject>(
    resource: ResourceKind<T>,
    at: ObjectName,
    patch: object,
    options: WriteOptions & { readonly fieldManager?: string } = {},
  ): Promise<Stored<T>> {
    const path = withQuery(objectPath(resource, at, options.subresource), applyQuery(options));
    const body = { type: 'application/merge-patch+json', text: JSON.stringify(patch) };
    return decodeStored(resource, await this.#call('PATCH', path, options, body));
  }

  async delete(
    resource: ResourceKind<KubeObject>,
    at: ObjectName,
    options: DeleteOptions = {},
  ): Promise<void> {
    const { preconditions, propagationPolicy } = options;
    const text = JSON.stringify({
      kind: 'DeleteOptions',
      apiVersion: 'v1',
      preconditions,
      propagationPolicy,
    });
    await this.#call('DELETE', objectPath(resource, at), options, { type: 'application/json', text });
  }

  /** Evicts a pod, if its disruption budget allows it. A refusal is not retried: it can last for hours. */
  async evict(
    pods: ResourceKind<KubeObject>,
    at: ObjectName,
    { preconditions, ...options }: DeleteOptions = {},
  ): Promise<void> {
    const text = JSON.stringify({
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: at,
      ...(preconditions === undefined ? {} : { deleteOptions: { preconditions } }),
    });
    const body = { type: 'application/json', text };
    await this.#call('POST', objectPath(pods, at, 'eviction'), { ...options, noRetry: true }, body);
  }

  /** Streams changes. The caller has to read the stream to its end, or abort the signal. */
  async watch<T extends KubeObject>(
    resource: ResourceKind<T>,
    options: WatchOptions,
  ): Promise<WatchStream<T>> {
    await this.#options.limit?.turn(options.signal);
    return openWatch(this.#options.transport, resource, options);
  }

  async #call(
    method: Method,
    path: string,
    options: CallOptions,
    body?: { readonly type: string; readonly text: string },
  ): Promise<string> {
    const request = requestName(method, path);
    using deadline = new Deadline(
      (ms) => new UnreachableError(request, `no complete answer within ${ms} ms`),
      options.signal,
    );
    await this.#options.limit?.turn(deadline.signal);
    const deadlineMs = options.deadlineMs ?? this.#options.deadlineMs ?? DEFAULT_DEADLINE_MS;
    deadline.start(deadlineMs);
    const endMs = this.#clock.now() + deadlineMs;
    const exchange: KubeRequest = {
      method,
      path,
      signal: deadline.signal,
      ...(body === undefined ? {} : { contentType: body.type, body: body.text }),
    };
    if (options.noRetry === true) return await this.#send(request, exchange);
    return await this.#sendWithRetries(request, exchange, endMs);
  }

  /** Retries while the server sends Retry-After and the deadline allows it. */
  async #sendWithRetries(request: string, exchange: KubeRequest, endMs: number): Promise<string> {
    for (;;) {
      try {
        return await this.#send(request, exchange);
      } catch (error) {
        const pauseMs = error instanceof ApiError ? error.retryAfterMs : null;
        if (pauseMs === null || this.#clock.now() + pauseMs >= endMs) throw error;
        await this.#clock.sleep(pauseMs, exchange.signal);
        if (exchange.signal.aborted) throw new AbandonedError(request);
      }
    }
  }

  async #send(request: string, exchange: KubeRequest): Promise<string> {
    const response = await retryIfStale(exchange.method, () => this.#options.transport.send(exchange));
    let text: string;
    try {
      text = await wholeBody(request, response);
    } catch (error) {
      throw error instanceof UnreachableError ? error : toFailure(request, error, exchange.signal);
    }
    if (response.status >= 200 && response.status < 300) return text;
    throw toApiError(request, response.status, response.header('retry-after'), text, response.withoutSecrets);
  }
}

function jsonOf(resource: ResourceKind<KubeObject>, object: KubeObject): { type: string; text: string } {
  const { apiVersion, kind } = resource;
  return { type: 'application/json', text: JSON.stringify({ ...object, apiVersion, kind }) };
}
