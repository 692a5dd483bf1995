/** Removes the entries whose keys are not in `keys`. */
export function keepOnly<Key, Value>(
  map: Map<Key, Value>,
  keys: { has(key: Key): boolean },
  onRemove?: (value: Value) => void,
): void {
  map.forEach((value, key) => {
    if (keys.has(key)) return;
    map.delete(key);
    onRemove?.(value);
  });
}

/** Returns the value for a key, and first stores a new one if there is none. */
export function getOrCreate<Key, Value>(
  map: { get(key: Key): Value | undefined; set(key: Key, value: Value): unknown },
  key: Key,
  create: () => NoInfer<Value>,
): Value {
  let value = map.get(key);
  if (value === undefined) {
    value = create();
    map.set(key, value);
  }
  return value;
}
