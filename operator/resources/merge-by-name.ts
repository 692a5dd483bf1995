/** Any JSON value. */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };

/** Lists of a pod spec that are merged, and the key of their entries. Other lists are replaced. */
const mergeKeys: Readonly<Record<string, string>> = {
  containers: 'name',
  initContainers: 'name',
  volumes: 'name',
  imagePullSecrets: 'name',
  env: 'name',
  volumeMounts: 'mountPath',
  ports: 'containerPort',
  topologySpreadConstraints: 'topologyKey',
  hostAliases: 'ip',
};

/**
 * Merges `overrides` into a copy of `base`, as a strategic merge does: objects key by key, the lists of
 * `mergeKeys` entry by entry. New entries are appended, and everything else is replaced.
 *
 * Null removes a key. `kubectl apply` drops nulls before the API server gets them, so there are also the
 * directives of strategic merges: `$patch: delete` removes an object or the entry of a list, `$patch: replace`
 * keeps nothing of the base.
 */
export function mergeByName(base: Json, overrides: Json): Json {
  if (!isObject(overrides)) return overrides;
  const isReplaced = overrides['$patch'] === 'replace';
  const merged: Record<string, Json> = isReplaced || !isObject(base) ? {} : { ...base };
  for (const [key, value] of Object.entries(overrides)) {
    if (key === '$patch' && isReplaced) continue;
    if (value === null || isDeletion(value)) delete merged[key];
    else merged[key] = mergeMember(key, merged[key] ?? null, value);
  }
  return merged;
}

function mergeMember(key: string, base: Json, value: Json): Json {
  const mergeKey = mergeKeys[key];
  if (mergeKey === undefined || !isList(value)) return mergeByName(base, value);
  // An entry without a merge key applies to the whole list.
  const isForList = (entry: Json): boolean =>
    isObject(entry) && entry['$patch'] === 'replace' && entry[mergeKey] === undefined;
  const merged = isList(base) && !value.some(isForList) ? [...base] : [];
  for (const entry of value.filter((one) => !isForList(one))) {
    const place = merged.findIndex(
      (known) => isObject(known) && isObject(entry) && known[mergeKey] === entry[mergeKey],
    );
    if (isDeletion(entry)) merged.splice(place, place < 0 ? 0 : 1);
    else if (place < 0) merged.push(mergeByName(null, entry));
    else merged[place] = mergeByName(merged[place] ?? null, entry);
  }
  return merged;
}

const isDeletion = (value: Json): boolean => isObject(value) && value['$patch'] === 'delete';

const isObject = (value: Json): value is { readonly [key: string]: Json } =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const isList = (value: Json): value is readonly Json[] => Array.isArray(value);
