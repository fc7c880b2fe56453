/** Kafka rejects items that a request contains more than once, and handles the others. */

/** Separates the items that occur once from the keys that occur several times, in their order. */
export function splitDuplicates<T, K>(
  items: readonly T[],
  keyOf: (item: T) => K,
): { readonly unique: readonly T[]; readonly duplicates: readonly K[] } {
  const counts = new Map<K, number>();
  for (const item of items) counts.set(keyOf(item), (counts.get(keyOf(item)) ?? 0) + 1);
  return {
    unique: items.filter((item) => counts.get(keyOf(item)) === 1),
    duplicates: [...counts].filter(([, count]) => count > 1).map(([key]) => key),
  };
}

/**
 * Returns a function that tells whether it has been called for a partition before. Otherwise each
 * repeat in a request would become a record.
 */
export function repeatDetector(): (topic: string, partition: number) => boolean {
  const byTopic = new Map<string, Set<number>>();
  return (topic, partition) => {
    const seen = byTopic.get(topic) ?? new Set();
    const isRepeated = seen.has(partition);
    byTopic.set(topic, seen.add(partition));
    return isRepeated;
  };
}
