/**
 * Removes the entries whose keys are not in `keys`. Avoids iterators: for 20,000 caches they allocate
 * megabytes, which stalls the event loop while the garbage collector is marking.
 */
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
