/**
 * Frees the buffers that decompression leaves behind. V8 lets 32 MiB or more of them pile up on
 * each thread, so a small request with many compressed batches would take that much memory.
 * An embedded broker accepts that, because the heap and V8's flags belong to its host program.
 */
import type * as V8 from 'node:v8';
import type * as Vm from 'node:vm';
import { isOwnProcess } from '../../../base/own-process';

/** `minor` collects young objects. `major` collects all, and is too slow for the main thread. */
type Collection = 'minor' | 'major';
type Collector = (options?: { readonly type: 'minor' }) => void;

/** Decompressing this much takes many times as long as collecting the young objects. */
const MAX_GARBAGE_BYTES = 8 * 1024 * 1024;

/**
 * Native modules return a buffer for each block. Above this size, the decoders in JavaScript write
 * all blocks into one buffer instead, which takes half the memory.
 */
export const MAX_JOINED_BYTES = 2 * 1024 * 1024;

let garbageBytes = 0;
let collector: Collector | undefined;

/** Records that buffers of this size will soon be unused. */
export function trackGarbage(bytes: number): void {
  garbageBytes += bytes;
}

/** Collects the garbage of this thread, if enough has accumulated and the process is ottla's. */
export function collectIfDue(type: Collection): void {
  if (garbageBytes < MAX_GARBAGE_BYTES || !isOwnProcess()) return;
  garbageBytes = 0;
  collector ??= loadCollector();
  // Node.js 20 treats `{ type: 'major' }` as a request to collect only the young objects.
  if (type === 'major') collector?.();
  else collector?.({ type });
}

/**
 * V8 gives its collector only to contexts that are created while a flag is set. Undefined if
 * another thread has cleared the flag in between; the next call then tries again.
 */
function loadCollector(): Collector | undefined {
  const { setFlagsFromString }: typeof V8 = require('node:v8');
  const { runInNewContext }: typeof Vm = require('node:vm');
  const findCollector = (): Collector | undefined => runInNewContext('globalThis.gc');
  // If the user has started Node.js with the flag, it must stay set.
  const existing = findCollector();
  if (existing !== undefined) return existing;
  setFlagsFromString('--expose-gc');
  const loaded = findCollector();
  setFlagsFromString('--no-expose-gc');
  return loaded;
}
