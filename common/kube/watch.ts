import { Deadline } from '../http/client.ts';
import { isJsonObject } from '../json/fields.ts';
import { ApiError, UnreachableError, UnreadableError } from './api-error.ts';
import { listQuery, type Selection, storedOf, toApiError, withQuery } from './encoding.ts';
import { collectionPath, type KubeObject, type ResourceKind, type WatchEvent } from './objects.ts';
import {
  type KubeResponse,
  type KubeTransport,
  linesOf,
  requestName,
  toFailure,
  wholeBody,
} from './transport.ts';

export interface WatchOptions extends Selection {
  /** If absent, watches the whole cluster. */
  readonly namespace?: string;
  /** The watch reports changes after this version. */
  readonly resourceVersion: string;
  /** The server ends the watch after this long. */
  readonly timeoutSeconds: number;
  /** Maximum time without data. It must exceed `timeoutSeconds`, or a quiet watch would count as dead. */
  readonly idleMs: number;
  readonly signal: AbortSignal;
}

/** Ends when the server ends the watch. Throws the same errors as a call. */
export type WatchStream<T extends KubeObject> = AsyncGenerator<WatchEvent<T>>;

/** The server sends the headers of a watch immediately. */
const HEADERS_TIMEOUT_MS = 15_000;

/** @throws ApiError, UnreachableError or AbandonedError if the watch cannot be opened */
export async function openWatch<T extends KubeObject>(
  transport: KubeTransport,
  resource: ResourceKind<T>,
  options: WatchOptions,
): Promise<WatchStream<T>> {
  const { resourceVersion, timeoutSeconds, idleMs } = options;
  const path = withQuery(collectionPath(resource, options.namespace), {
    watch: true,
    allowWatchBookmarks: true,
    resourceVersion,
    timeoutSeconds,
    ...listQuery(options),
  });
  const request = requestName('watch', path);
  // A connection whose other end is gone would stay silent forever.
  const deadline = new Deadline(
    (ms) => new UnreachableError(request, `no data for ${ms} ms: the connection is treated as dead`),
    options.signal,
  );
  deadline.start(Math.min(HEADERS_TIMEOUT_MS, idleMs));
  try {
    const response = await transport.send({ method: 'GET', path, signal: deadline.signal });
    if (response.status !== 200) {
      throw toApiError(
        request,
        response.status,
        response.header('retry-after'),
        await wholeBody(request, response),
        response.withoutSecrets,
      );
    }
    return eventsOf(resource, request, response, deadline, idleMs);
  } catch (error) {
    // Classify the error first: after `abort`, every failure would look intended.
    const failure = isKubeError(error) ? error : toFailure(request, error, deadline.signal);
    deadline.abort();
    throw failure;
  }
}

async function* eventsOf<T extends KubeObject>(
  resource: ResourceKind<T>,
  request: string,
  response: KubeResponse,
  deadline: Deadline,
  idleMs: number,
): WatchStream<T> {
  deadline.start(idleMs);
  try {
    for await (const line of linesOf(request, response, () => deadline.start(idleMs))) {
      yield decodeEvent(resource, request, line, response.withoutSecrets);
    }
  } catch (error) {
    throw isKubeError(error) ? error : toFailure(request, error, deadline.signal);
  } finally {
    deadline.abort();
  }
}

/** Returns true for our own errors, which already name the request. */
const isKubeError = (error: unknown): boolean =>
  error instanceof ApiError || error instanceof UnreachableError || error instanceof UnreadableError;

/** @throws ApiError for an error event, UnreadableError for an invalid line */
function decodeEvent<T extends KubeObject>(
  resource: ResourceKind<T>,
  request: string,
  line: string,
  clean: (text: string) => string,
): WatchEvent<T> {
  let event: unknown;
  try {
    event = JSON.parse(line);
  } catch (error) {
    throw new UnreadableError(`${request}: a line of the watch is not JSON`, { cause: error });
  }
  if (!isJsonObject(event) || !isJsonObject(event['object'])) {
    throw new UnreadableError(`${request}: a line of the watch is not an event`);
  }
  const { type, object } = event;
  switch (type) {
    case 'ADDED':
    case 'MODIFIED':
    case 'DELETED':
      return { type, object: storedOf(resource, object) };
    case 'BOOKMARK':
      return { type, resourceVersion: storedOf(resource, object).metadata.resourceVersion };
    case 'ERROR':
      throw toApiError(request, Number(object['code'] ?? 500), undefined, JSON.stringify(object), clean);
    default:
      throw new UnreadableError(`${request}: unknown event ${clean(JSON.stringify(type))} in the watch`);
  }
}
