/** The orders in which Kafka's tools print things. Scripts that parse them can depend on it. */
import type { TopicPartition } from '../../base/ids';
import { inHashMapOrder, javaHash, tableSize } from '../../base/java-hash-map';

/** The order of the keys of a `new HashMap()`. */
export const inHashOrder = <T>(
  items: readonly T[],
  hashOf = (item: T): number => javaHash(String(item)),
): readonly T[] => inHashMapOrder(items, hashOf, tableSize(items.length, 16));

/** `TopicPartition.hashCode()`. */
export const partitionHash = ({ topic, partition }: TopicPartition): number =>
  (31 * (31 + partition) + javaHash(topic)) | 0;

/** `String.compareTo()`. */
export const byCodeUnits = (one: string, other: string): number =>
  Number(one > other) - Number(one < other);
