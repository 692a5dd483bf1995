import { isJsonObject, tryParseJson } from '../json/fields.ts';
import { ApiError, UnreadableError } from './api-error.ts';
import type { KubeList, KubeObject, ResourceKind, Stored } from './objects.ts';

type Query = Readonly<Record<string, string | number | boolean | undefined>>;

/** Appends the defined parameters to a path. */
export function withQuery(path: string, query: Query): string {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query))
    if (value !== undefined) parameters.set(name, String(value));
  return parameters.size === 0 ? path : `${path}?${parameters}`;
}

export interface Selection {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export function listQuery(options: Selection & { limit?: number; continueToken?: string }): Query {
  const { labelSelector, fieldSelector, limit, continueToken } = options;
  return { labelSelector, fieldSelector, limit, continue: continueToken };
}

export function applyQuery(options: { fieldManager?: string; force?: boolean; isDryRun?: boolean }): Query {
  const { fieldManager, force, isDryRun } = options;
  return { fieldManager, force, dryRun: isDryRun === true ? 'All' : undefined };
}

/** @throws UnreadableError if the text is not a Kubernetes object */
export function decodeStored<T extends KubeObject>(resource: ResourceKind<T>, text: string): Stored<T> {
  return storedOf(resource, jsonObject(resource.kind, text));
}

export interface FieldManagers {
  readonly resourceVersion: string;
  /** Each entry has more fields, which a patch must send back unchanged. */
  readonly managedFields?: readonly {
    readonly manager?: string;
    readonly time?: string;
    readonly operation?: 'Apply' | 'Update';
    readonly fieldsV1?: { readonly 'f:spec'?: Readonly<Record<string, unknown>> };
  }[];
}

/** @throws UnreadableError if the text is not a Kubernetes object */
export function decodeManagers({ kind }: ResourceKind<KubeObject>, text: string): FieldManagers {
  const { metadata } = jsonObject(kind, text);
  if (!isJsonObject(metadata)) throw invalidResponse(kind, 'it has no metadata');
  return metadata as unknown as FieldManagers;
}

/** @throws UnreadableError if it is not a list */
export function decodeList<T extends KubeObject>(resource: ResourceKind<T>, text: string): KubeList<T> {
  const list = jsonObject(`${resource.kind}List`, text);
  const meta = isJsonObject(list['metadata']) ? list['metadata'] : {};
  const { resourceVersion, continue: token } = meta;
  if (!Array.isArray(list['items']) && list['items'] !== null)
    throw invalidResponse(`${resource.kind}List`, 'it has no items');
  if (typeof resourceVersion !== 'string')
    throw invalidResponse(`${resource.kind}List`, 'it has no resource version');
  return {
    resourceVersion,
    continueToken: typeof token === 'string' && token !== '' ? token : null,
    items: (list['items'] ?? []).map((item: unknown) => storedOf(resource, item)),
  };
}

/**
 * Returns the object without `managedFields`, which are half of its size and unused. List items lack kind and
 * apiVersion, so they get those of the request.
 */
export function storedOf<T extends KubeObject>(resource: ResourceKind<T>, value: unknown): Stored<T> {
  if (!isJsonObject(value) || !isJsonObject(value['metadata']))
    throw invalidResponse(resource.kind, 'it has no metadata');
  const { managedFields: _, ...metadata } = value['metadata'];
  return { apiVersion: resource.apiVersion, kind: resource.kind, ...value, metadata } as unknown as Stored<T>;
}

/**
 * Creates the error for an unsuccessful response.
 * @param retryAfter the Retry-After header, if any
 * @param clean removes secrets from the server's text
 */
export function toApiError(
  request: string,
  code: number,
  retryAfter: string | undefined,
  text: string,
  clean: (text: string) => string = (shown) => shown,
): ApiError {
  const seconds = retryAfter === undefined ? Number.NaN : Number(retryAfter);
  // Retry-After: 0 would cause a busy loop.
  const retryAfterMs = seconds >= 0 ? Math.max(1, seconds) * 1000 : null;
  return new ApiError(request, { ...statusOf(text, clean), code }, retryAfterMs);
}

function statusOf(text: string, clean: (text: string) => string): { reason: string; message: string } {
  const status = tryParseJson(text);
  // Proxies, and a server that is still starting, respond in plain text.
  if (!isJsonObject(status)) return { reason: '', message: clean(text).slice(0, 200).trim() };
  const { reason, message } = status;
  return {
    reason: typeof reason === 'string' ? clean(reason) : '',
    message: typeof message === 'string' ? clean(message) : '',
  };
}

function jsonObject(what: string, text: string): Record<string, unknown> {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw invalidResponse(what, 'it is not JSON', error);
  }
  if (!isJsonObject(value)) throw invalidResponse(what, 'it is not a JSON object');
  return value;
}

const invalidResponse = (what: string, reason: string, cause?: unknown): UnreadableError =>
  new UnreadableError(`invalid ${what} response: ${reason}; is this an API server?`, { cause });
