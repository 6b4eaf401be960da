/** The methods that `Map` and `WeakMap` have in common. */
type KeyValueStore<K, V> = {
  has(key: K): boolean;
  get(key: K): V | undefined;
  set(key: K, value: V): unknown;
};

/** Returns the value of a key. If the map lacks the key, it first stores what `create` returns. */
export function getOrInsert<K, V>(map: KeyValueStore<K, V>, key: K, create: () => NoInfer<V>): V {
  if (!map.has(key)) map.set(key, create());
  return map.get(key) as V;
}
