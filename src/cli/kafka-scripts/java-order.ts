/**
 * Reproduces the orders of Java's collections. Kafka's scripts print in these orders, and shell
 * scripts that parse the output can depend on them.
 */
import type { TopicPartition } from '../../base/ids';
import { inHashMapOrder, javaHash, tableSize } from '../../base/java-hash-map';

/** The initial number of buckets of a `new HashMap()`. */
const DEFAULT_CAPACITY = 16;
/** The prime with which Java combines the hash codes of an object's fields. */
const HASH_MULTIPLIER = 31;

/** Returns the items in the order in which a `new HashMap()` iterates over them as its keys. */
export function sortLikeHashMap<Item>(
  items: readonly Item[],
  hash: (item: Item) => number,
): readonly Item[] {
  return inHashMapOrder(items, hash, tableSize(items.length, DEFAULT_CAPACITY));
}

/** Applies `sortLikeHashMap` to strings. */
export function sortNamesLikeHashMap(names: readonly string[]): readonly string[] {
  return sortLikeHashMap(names, javaHash);
}

/** Computes `Objects.hash()` from the hash codes of the fields, with Java's 32-bit overflow. */
export function combineHashes(fieldHashes: readonly number[]): number {
  return fieldHashes.reduce((hash, field) => (Math.imul(hash, HASH_MULTIPLIER) + field) | 0, 1);
}

/** Computes `TopicPartition.hashCode()`. */
export function hashPartition({ topic, partition }: TopicPartition): number {
  return combineHashes([partition, javaHash(topic)]);
}

/** Compares UTF-16 code units as `String.compareTo()` does, so capital letters come first. */
export function compareStrings(left: string, right: string): number {
  if (left === right) return 0;
  return left < right ? -1 : 1;
}

/** Compares partitions by topic, and then by number. */
export function comparePartitions(left: TopicPartition, right: TopicPartition): number {
  return compareStrings(left.topic, right.topic) || left.partition - right.partition;
}
