import { type KubeObject, keyOf, type Stored } from './objects.ts';

/** A change of one object. */
export type Change<T extends KubeObject> =
  | { readonly type: 'added'; readonly object: Stored<T> }
  | { readonly type: 'modified'; readonly object: Stored<T>; readonly previous: Stored<T> }
  /** Carries the last known state of the object. */
  | { readonly type: 'deleted'; readonly object: Stored<T> };

/** Maps each index name to a function that returns an object's index values, such as its owner's uid. */
export type Indexers<T extends KubeObject> = Readonly<
  Record<string, (object: Stored<T>) => readonly string[]>
>;

/** The last known state of the objects of one kind, keyed by `namespace/name`. */
export class Store<T extends KubeObject> {
  readonly #objects = new Map<string, Stored<T>>();
  readonly #indexers: Indexers<T>;
  /** Keyed by index name, then by index value. */
  readonly #indexes = new Map<string, Map<string, Set<string>>>();

  constructor(indexers: Indexers<T> = {}) {
    this.#indexers = indexers;
    for (const name of Object.keys(indexers)) this.#indexes.set(name, new Map());
  }

  get size(): number {
    return this.#objects.size;
  }

  /** @param key `namespace/name` */
  get(key: string): Stored<T> | undefined {
    return this.#objects.get(key);
  }

  values(): IterableIterator<Stored<T>> {
    return this.#objects.values();
  }

  /** Returns the objects with this index value. @throws Error if the index does not exist */
  find(index: string, value: string): Stored<T>[] {
    const found = this.#indexes.get(index);
    if (found === undefined) throw new Error(`no index ${index}`);
    return [...(found.get(value) ?? [])].flatMap((key) => this.#objects.get(key) ?? []);
  }

  /** Stores the current state of an object. Returns the changes in order. */
  set(object: Stored<T>): Change<T>[] {
    const key = keyOf(object);
    const previous = this.#objects.get(key);
    if (previous?.metadata.resourceVersion === object.metadata.resourceVersion) return [];
    this.#put(key, object);
    if (previous === undefined) return [{ type: 'added', object }];
    // The object was deleted and recreated between two lists.
    if (previous.metadata.uid !== object.metadata.uid) {
      return [
        { type: 'deleted', object: previous },
        { type: 'added', object },
      ];
    }
    return [{ type: 'modified', object, previous }];
  }

  /** @param object its final state */
  remove(object: Stored<T>): Change<T>[] {
    const key = keyOf(object);
    if (!this.#objects.has(key)) return [];
    this.#drop(key);
    return [{ type: 'deleted', object }];
  }

  /** Stores a whole list, and deletes the objects that are not in it. */
  replaceAll(objects: readonly Stored<T>[]): Change<T>[] {
    const listed = new Set(objects.map(keyOf));
    const gone = [...this.#objects].filter(([key]) => !listed.has(key)).map(([, object]) => object);
    return [
      ...gone.flatMap((object) => this.remove(object)),
      ...objects.flatMap((object) => this.set(object)),
    ];
  }

  #put(key: string, object: Stored<T>): void {
    this.#drop(key);
    this.#objects.set(key, object);
    for (const [index, value] of this.#indexEntriesOf(object))
      index.getOrInsertComputed(value, () => new Set()).add(key);
  }

  #drop(key: string): void {
    const object = this.#objects.get(key);
    if (object === undefined) return;
    this.#objects.delete(key);
    for (const [index, value] of this.#indexEntriesOf(object)) {
      const keys = index.get(value);
      keys?.delete(key);
      if (keys?.size === 0) index.delete(value);
    }
  }

  #indexEntriesOf(object: Stored<T>): (readonly [index: Map<string, Set<string>>, value: string])[] {
    return [...this.#indexes].flatMap(([name, index]) =>
      (this.#indexers[name]?.(object) ?? []).map((value) => [index, value] as const),
    );
  }
}
