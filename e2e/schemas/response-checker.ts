/** Checks responses against the OpenAPI description, and records which parts of it they have confirmed. */
import assert from 'node:assert/strict';
import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js';
import type { OpenApiDocument } from '../../monitor/api/document.ts';
import type { Content, Operation } from '../../monitor/api/operation.ts';
import type { Fields, Schema } from '../../monitor/api/shapes.ts';

export interface Received {
  readonly status: number;
  readonly contentType: string | undefined;
  readonly text: string;
}

export class ResponseChecker {
  /** Responses, parameters, members and elements that no response has had yet. Null does not count. */
  readonly unseen = new Set<string>();
  readonly #document: OpenApiDocument;
  readonly #ajv = new Ajv2020({
    strictTuples: false,
    allowUnionTypes: true,
    inlineRefs: false,
    code: { optimize: false },
    formats: { int64: true, double: true, 'date-time': /^\d{4}-\d\d-\d\dT[\d:.]+Z$/ },
  });
  readonly #validators = new Map<Schema, ValidateFunction>();

  constructor(document: OpenApiDocument) {
    this.#document = document;
    const validate = (place: string, value: unknown): boolean => {
      if (value !== null) this.unseen.delete(place);
      return true;
    };
    this.#ajv.addKeyword({ keyword: 'place', validate });
    for (const [name, schema] of Object.entries(document.components.schemas))
      this.#ajv.addSchema(this.#closed(schema, name), name);
    for (const [path, { get }] of Object.entries(document.paths)) {
      for (const { name, in: where } of get.parameters ?? [])
        if (where === 'query' && !path.endsWith('}')) this.unseen.add(`${path}?${name}`);
      for (const [status, { content = {} }] of Object.entries(get.responses)) {
        this.unseen.add(`${path} ${status}`);
        for (const { schema, 'x-itemSchema': item = schema } of Object.values(content))
          if (status === '200') this.#validators.set(item, this.#ajv.compile(this.#closed(item, path)));
      }
    }
  }

  /** Returns the described path that a URL belongs to. */
  pathOf(url: string): string {
    const [plain = ''] = url.split('?');
    const isTemplate = (path: string): boolean =>
      path.replace(/\{\w+\}$/, '*') === plain.replace(/[^/]+$/, '*');
    const found = plain in this.#document.paths ? plain : Object.keys(this.#document.paths).find(isTemplate);
    return found ?? assert.fail(`${plain} is not described: add it in monitor/api`);
  }

  operationOf(url: string): Operation {
    return this.#document.paths[this.pathOf(url)]?.get ?? assert.fail(url);
  }

  /** @throws AssertionError if the description lacks the status, the content type, or any part of the body */
  check(url: string, { status, contentType = '', text }: Received): void {
    const [path, { responses, parameters = [] }] = [this.pathOf(url), this.operationOf(url)];
    const response = responses[status] ?? assert.fail(`${url}: status ${status} is not described: ${text}`);
    this.unseen.delete(`${path} ${status}`);
    if (response.content === undefined) return;
    const [mediaType = ''] = contentType.split(';');
    const content = response.content[mediaType] ?? assert.fail(`${url}: ${mediaType} is not described`);
    if (status !== 200) return;
    for (const name of new URLSearchParams(url.split('?')[1]).keys()) {
      assert.ok(
        parameters.some((parameter) => parameter.name === name) ||
          JSON.parse(text).ignoredParameters?.includes(name),
        `${url}: the parameter ${name} is not described`,
      );
      this.unseen.delete(`${path}?${name}`);
    }
    const validate = this.#validators.get(content['x-itemSchema'] ?? content.schema) ?? assert.fail(url);
    for (const value of valuesIn(text, mediaType, content))
      if (!validate(value))
        assert.fail(`${url}: ${JSON.stringify(validate.errors)} in ${JSON.stringify(value)}`);
  }

  /** Returns a schema that refuses what it does not describe, and reports each place that has a value. */
  #closed(schema: Schema, place: string): Schema {
    const { $ref, anyOf, properties, additionalProperties, items, prefixItems } = schema as {
      readonly [key in 'anyOf' | 'prefixItems']?: readonly Schema[];
    } & { $ref?: string; properties?: Fields; additionalProperties?: Schema; items?: Schema };
    const part = (inner: Schema, name: string): Schema => {
      this.unseen.add(`${place}${name}`);
      return { ...this.#closed(inner, `${place}${name}`), place: `${place}${name}` };
    };
    const members = Object.entries(properties ?? {}).map(([name, inner]) => [name, part(inner, `.${name}`)]);
    return {
      ...schema,
      ...($ref && { $ref: $ref.split('/').at(-1) }),
      ...(anyOf && { anyOf: anyOf.map((choice) => this.#closed(choice, place)) }),
      ...(properties && { properties: Object.fromEntries(members), additionalProperties: false }),
      ...(additionalProperties && { additionalProperties: part(additionalProperties, '.*') }),
      ...(items && { items: part(items, '[]') }),
      ...(prefixItems && {
        prefixItems: prefixItems.map((cell) => part(cell, `.${cell['title']}`)),
        items: false,
      }),
    };
  }
}

function valuesIn(text: string, mediaType: string, content: Content[string]): readonly unknown[] {
  if (mediaType === 'application/json') return [JSON.parse(text)];
  if (content['x-itemSchema'] === undefined) return [text];
  const line = mediaType === 'text/event-stream' ? /(?<=^data: ).+(?=\n)/gm : /.+/g;
  return (text.match(line) ?? []).map((json) => JSON.parse(json));
}
