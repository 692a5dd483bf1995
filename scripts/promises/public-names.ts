/**
 * Reads the names of the public interface from a version's files. Other tests keep the schemas, and the docs' lists of
 * keys and metrics, equal to what the programs do.
 */
import { load } from 'js-yaml';
import { parseSync } from 'rolldown/utils';
import { fieldsOf, type Schema } from './schema-fields.ts';

type Source = readonly [kind: string, read: (text: string) => readonly string[], file: string];

const matches = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, name = '']) => name);

const keysOf = (member: string) => (text: string) => Object.keys(JSON.parse(text)[member] ?? {});
const schemaFields = (text: string): string[] => fieldsOf(JSON.parse(text));
const parts = (text: string): string[] => matches(text, /^ {2}[{ ] name: '([\w-]+)'/gm);

/** The flags that a help text explains. */
const flagsInHelp = (text: string): string[] =>
  matches(text, /^ {2}(--.+?)(?: {2}|$)/gm).flatMap((usage) => matches(usage, /(--[\w-]+)/g));

const keysOfCfg = (file: string) => (text: string) =>
  matches(text.split(`<!-- keys of ${file} -->`)[1]?.split('<!--')[0] ?? '', /^\| `(\w+)`/gm);

/** The columns of `/api/caches`, which are only appended. */
const positions = (text: string): string[] =>
  JSON.parse(text).components.schemas.CacheRow.prefixItems.map(
    ({ title }: { title: string }, index: number) => `${title} at ${index}`,
  );

const exportedNames = (text: string): string[] =>
  parseSync('module.ts', text).module.staticExports.flatMap(({ entries }) =>
    entries.flatMap(({ exportName }) => exportName.name ?? []),
  );

function metrics(text: string): string[] {
  const items = text.matchAll(/^- `(\w+)(\{.*?\})?` \((?:gauge|counter|histogram)/gm);
  const ofProcess = text.matchAll(/^`((?:process|nodejs)_\w+)`/gm);
  return [...items, ...ofProcess].flatMap(([, name = '', labels = '']) => [
    name,
    ...matches(labels, /(\w+)/g).map((label) => `${name}{${label}}`),
  ]);
}

function crdFields(text: string): string[] {
  const { spec } = load(text) as {
    spec: { versions: { name: string; schema: { openAPIV3Schema: Schema } }[] };
  };
  return spec.versions.flatMap(({ name, schema }) =>
    fieldsOf(schema.openAPIV3Schema).map((field) => `${name} ${field}`),
  );
}

interface Operation {
  readonly parameters?: readonly { readonly name: string }[];
  readonly responses: { readonly 200?: { readonly content?: Readonly<Record<string, { schema?: Schema }>> } };
}

/** Each route with its parameters, and the fields of its response. */
function routes(text: string): string[] {
  const document: { paths: Record<string, { get: Operation }> } = JSON.parse(text);
  return Object.entries(document.paths).flatMap(([route, { get }]) => [
    route,
    ...(get.parameters ?? []).map(({ name }) => `${route}?${name}`),
    ...Object.values(get.responses[200]?.content ?? {})
      .flatMap(({ schema }) => fieldsOf(schema, document))
      .map((field) => `${route} ${field}`),
  ]);
}

const sources: readonly Source[] = [
  ['command', keysOf('bin'), 'package.json'],
  ['npm script', keysOf('scripts'), 'package.json'],
  ['part of npm test', parts, 'scripts/phases.ts'],
  ['flag of the monitor', flagsInHelp, 'monitor/config/arguments.ts'],
  ['flag of status', flagsInHelp, 'monitor/commands/status/arguments.ts'],
  ['flag of compare', flagsInHelp, 'monitor/commands/compare/arguments.ts'],
  ['flag of the demo', flagsInHelp, 'sim/demo.ts'],
  ['flag of the simulator', flagsInHelp, 'sim/main.ts'],
  ['key of traffic_monitor.cfg', keysOfCfg('traffic_monitor.cfg'), 'docs/reference/configuration.md'],
  ['key of traffic_ops.cfg', keysOfCfg('traffic_ops.cfg'), 'docs/reference/configuration.md'],
  ['key of the CDN file', schemaFields, 'schemas/cdn.schema.json'],
  ['key of an assignment', schemaFields, 'docs/assignment.schema.json'],
  ['route', routes, 'schemas/openapi.json'],
  ['position in /api/caches', positions, 'schemas/openapi.json'],
  ['metric', metrics, 'docs/reference/metrics.md'],
  ['chart value', schemaFields, 'helm/traffic-monitor/values.schema.json'],
  ['CRD field', crdFields, 'crds/trafficmonitorgroups.yaml'],
  ['export of the simulator', exportedNames, 'sim/index.ts'],
  ['export for formats', exportedNames, 'monitor/parse/format-api.ts'],
];

export const kindsOfNames: readonly string[] = sources.map(([kind]) => kind);

/** Returns lines such as `npm script: test`. */
export const publicNames = (readFile: (file: string) => string): ReadonlySet<string> =>
  new Set(sources.flatMap(([kind, read, file]) => read(readFile(file)).map((name) => `${kind}: ${name}`)));
