/** The JSON schema of a CDN file, for editors. Rules that involve several keys are left to `--check`. */
import {
  CACHE_KEYS,
  CACHEGROUP_KEYS,
  type Key,
  type Keys,
  MONITOR_KEYS,
  PARAMETER_KEYS,
  PROFILE_KEYS,
  TOP_KEYS,
} from '../../common/snapshot/cdn-file/keys.ts';
import type { Fields, Schema } from '../../monitor/api/shapes.ts';
import { inAnyCase } from './settings-schema.ts';

export function cdnFileSchema(): Schema {
  const cachegroup = mapping(CACHEGROUP_KEYS, {
    caches: byName('The caches, by name.', {
      ...mapping(CACHE_KEYS),
      anyOf: requiredOf('ip', 'ip6', 'fqdn'),
    }),
    monitors: byName('The monitors in this place, by host name.', {
      ...mapping(MONITOR_KEYS),
      anyOf: requiredOf('ip', 'fqdn'),
    }),
  });
  const profile = { ...mapping(PROFILE_KEYS), anyOf: requiredOf('health.polling.url', 'health.service.url') };
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    $comment: 'Made from common/snapshot/cdn-file by "npm run generate": change it there.',
    title: 'cdn.yaml',
    description:
      'The caches that Traffic Monitor watches. "traffic-monitor --cdn FILE --check" also checks how the keys fit together.',
    ...mapping(TOP_KEYS, {
      profiles: byName('How caches are polled and judged, by name.', profile),
      cachegroups: byName('The places of the CDN, by name.', { ...cachegroup, type: OR_EMPTY }),
      parameters: { description: "The monitors' parameters.", ...mapping(PARAMETER_KEYS), type: OR_EMPTY },
    }),
    required: ['name', 'profiles', 'cachegroups'],
  };
}

const OR_EMPTY = ['object', 'null'];

const requiredOf = (...names: readonly string[]): Schema[] => names.map((name) => ({ required: [name] }));

const byName = (description: string, item: Schema): Schema => ({
  description,
  type: OR_EMPTY,
  additionalProperties: item,
});

function mapping({ named, prefixed, ignored }: Keys, sections: Fields = {}): Schema {
  const schemas = (keys: Keys['named'], nameOf: (name: string) => string): Fields =>
    Object.fromEntries(Object.entries(keys).map(([name, key]) => [nameOf(name), keySchema(key)]));
  return {
    type: 'object',
    properties: { ...schemas(named, (name) => name), ...sections },
    ...(prefixed && {
      patternProperties: schemas(prefixed, (prefix) => `^${prefix.replaceAll('.', '\\.')}.`),
    }),
    ...(ignored && { patternProperties: { [ignored.source]: { description: 'Holds anchors.' } } }),
    additionalProperties: false,
  };
}

function keySchema({ meaning: description, range, names, isList, isDuration }: Key): Schema {
  if (range !== undefined) {
    const number = { type: range.isWhole ? 'integer' : 'number', minimum: range.min, maximum: range.max };
    const pattern = isDuration
      ? String.raw`^\s*(\+?[\d.]+([eE][+-]?\d+)?|([\d.]+ ?(${['ms', 's', 'min', 'm', 'h'].map(inAnyCase).join('|')}) ?)+)\s*$`
      : String.raw`^\s*[+-]?[\d.]+([eE][+-]?\d+)?\s*%?\s*$`;
    return { description, anyOf: [number, { type: 'string', pattern }] };
  }
  if (names === undefined) return { description, type: ['string', 'number', ...(isList ? ['array'] : [])] };
  // Editors offer the first list, and the pattern allows other spellings.
  const offered = names.map((name) => (name === 'true' || name === 'false' ? name === 'true' : name));
  return {
    description,
    anyOf: [{ enum: offered }, { type: 'string', pattern: `^(${names.map(inAnyCase).join('|')})$` }],
  };
}
