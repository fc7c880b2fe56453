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
/** Freeing a smaller buffer costs more than collecting it, and it may be part of Node's pool. */
const MIN_FREED_BYTES = 32 * 1024;

let garbageBytes = 0;
let collector: Collector | undefined;
let closedPort: InstanceType<typeof MessagePort> | undefined;

/** Records that buffers of this size will soon be unused. */
export function trackGarbage(bytes: number): void {
  garbageBytes += bytes;
}

/**
 * Frees the whole buffer behind `bytes` at once; the caller must be its only user. V8 starts a
 * major collection for every few megabytes of buffers, and their replacements cause page faults.
 */
export function freeBuffer({ buffer, length }: Uint8Array): void {
  if (length < MIN_FREED_BYTES || !isOwnProcess()) return;
  if (closedPort === undefined) {
    closedPort = new MessageChannel().port1;
    closedPort.close();
  }
  // A closed port takes the buffer and drops it. Node.js 20 lacks `buffer.transfer(0)`.
  closedPort.postMessage(undefined, [buffer as ArrayBuffer]);
  garbageBytes = Math.max(garbageBytes - length, 0);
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
