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
