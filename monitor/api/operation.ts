/** Turns the short description of a route into an OpenAPI operation. */
import { list, type Schema, string } from './shapes.ts';

export interface Parameter {
  readonly name: string;
  readonly in: 'query' | 'path' | 'header';
  readonly description: string;
  readonly required?: true;
  readonly schema?: Schema;
  readonly content?: Content;
  readonly explode?: false;
  readonly allowEmptyValue?: true;
}

/** Schemas by media type. For NDJSON and event streams, `x-itemSchema` is that of one line or event. */
export type Content = Readonly<Record<string, { readonly schema: Schema; readonly 'x-itemSchema'?: Schema }>>;

export interface Response {
  readonly description: string;
  readonly headers?: Readonly<Record<string, { readonly description: string; readonly schema: Schema }>>;
  readonly content?: Content;
}

export interface RouteDescription {
  readonly path: string;
  /** The name of its method in a generated client, so it must not change. */
  readonly id: string;
  readonly summary: string;
  readonly description?: string;
  readonly parameters?: readonly Parameter[];
  readonly body: Content;
  readonly headers?: Response['headers'];
  readonly errors?: Readonly<Partial<Record<400 | 404, Response>>>;
  /** The reasons for 503, each a sentence. */
  readonly unavailable?: readonly string[];
  /** Its responses can have an ETag. */
  readonly hasEtag?: true;
  readonly isOnSitePort?: true;
}

export interface Operation {
  readonly operationId: string;
  readonly tags: readonly string[];
  readonly summary: string;
  readonly description?: string;
  readonly parameters?: readonly Parameter[];
  readonly responses: Readonly<Record<string, Response>>;
  readonly 'x-site-port'?: true;
}

export const NOT_READY =
  'The monitor is not ready: some caches have no verdict yet, or it is cut off from the caches.';
export const NO_QUORUM = 'Fewer peers than `peer_optimistic_quorum_min` are available.';
export const NO_PLAN = 'The monitor has no snapshot or no assignment yet.';
export const BUSY = 'The monitor is answering too many requests.';

export const json = (schema: Schema): Content => ({ 'application/json': { schema } });

export const text = (mediaType = 'text/plain', description?: string): Content => ({
  [mediaType]: { schema: string(description) },
});

export const lines = (line: Schema): Content => ({
  'application/x-ndjson': { schema: string('One JSON value per line.'), 'x-itemSchema': line },
});

export const textError = (description: string): Response => ({ description, content: text() });

export const NOT_DISTRIBUTED = textError('The monitor is in legacy mode.');

/** See `badRequest` in monitor/serve/http/reply.ts. */
export const goError = (description: string): Response => ({
  description: `${description} As in the Go monitor, the body is plain text despite its content type.`,
  content: text('application/json'),
});

export const query = (name: string, description: string, schema: Schema = string()): Parameter => ({
  name,
  in: 'query',
  description,
  schema,
});

export const required = (parameter: Parameter): Parameter => ({ ...parameter, required: true });

/** A comma-separated list. */
export const queryList = (name: string, description: string, item = string()): Parameter => ({
  ...query(name, description, list(item)),
  explode: false,
});

/** Only its presence counts, so `false` is not offered. */
export const flag = (name: string, description: string): Parameter => ({
  ...query(name, description, { type: 'boolean', enum: [true] }),
  allowEmptyValue: true,
});

export const inPath = (name: string, description: string, schema: Schema = string()): Parameter => ({
  name,
  in: 'path',
  required: true,
  description,
  schema,
});

/** Returns a route, and its variant with one name in the path. */
export const withNameInPath = (route: RouteDescription, noun: string): readonly RouteDescription[] => [
  route,
  {
    ...route,
    path: `${route.path}/{name}`,
    id: `${route.id}ByName`,
    summary: `${route.summary}, selected by name`,
    parameters: [inPath('name', `The ${noun} to select.`), ...(route.parameters ?? [])],
  },
];

const SITE_REFUSAL: Response = {
  description: 'Only on the site port: the client certificate is not accepted. The body says why.',
  headers: { 'certificate-problem': { description: 'The error code of the TLS check.', schema: string() } },
};

export function operationOf(route: RouteDescription, tag: string): Operation {
  const { id, summary, parameters, body, headers, errors, unavailable, hasEtag, isOnSitePort } = route;
  const description = [route.description, isOnSitePort && 'The site port serves this route too.']
    .filter(Boolean)
    .join('\n\n');
  const retryAfter = { description: 'Seconds to wait, if the monitor is overloaded.', schema: string() };
  return {
    operationId: id,
    tags: [tag],
    summary,
    ...(description !== '' && { description }),
    ...(parameters && { parameters }),
    responses: {
      200: { description: `${summary}.`, ...(headers && { headers }), content: body },
      ...(hasEtag && { 304: { description: '`If-None-Match` has the ETag of the current response.' } }),
      ...errors,
      ...(isOnSitePort && { 403: SITE_REFUSAL }),
      ...(unavailable && {
        503: {
          ...textError(unavailable.join(' Or: ')),
          ...(unavailable.includes(BUSY) && { headers: { 'Retry-After': retryAfter } }),
        },
      }),
    },
    ...(isOnSitePort && { 'x-site-port': true }),
  };
}
