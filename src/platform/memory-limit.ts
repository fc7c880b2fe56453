/** How much memory one task may use for records, so that a small container is not killed. */
import type * as V8 from 'node:v8';

/** Two threads can each hold several copies of what they read. */
const SHARE = 1 / 16;

/**
 * In bytes: 32 MiB in a container of 512 MiB. Without a container's limit, it follows from the
 * heap limit, for which V8 takes about half of a small machine.
 */
export function maxRecordMemoryBytes(): number {
  const { getHeapStatistics }: typeof V8 = require('node:v8');
  const containerBytes = process.constrainedMemory?.() || Infinity;
  return Math.floor(SHARE * Math.min(containerBytes, 2 * getHeapStatistics().heap_size_limit));
}
