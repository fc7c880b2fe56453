/** How much memory the process has, and how much of it one task may use for records. */
import type * as Os from 'node:os';
import type * as V8 from 'node:v8';

/**
 * The limit of the container in bytes, or else the memory of the machine. Without a limit, Node.js
 * reports undefined, 0 or a number near 2⁶³ or 2⁶⁴, depending on its version and the system.
 */
export function processMemoryBytes(): number {
  const { totalmem }: typeof Os = require('node:os');
  return Math.min(...[process.constrainedMemory?.(), totalmem()].filter((bytes) => bytes > 0));
}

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
