/**
 * Counts work instead of measuring time, so that results are the same on every machine. It wraps
 * the built-in functions through which code visits collections, fills buffers and makes promises.
 * So it needs a process of its own.
 */
import { promiseHooks } from 'node:v8';

export const meter = {
  /** One step is about one visit of an element, or one lookup in a Map. */
  steps: 0,
  /** Bytes of new buffers, without those of `Buffer.concat`, which the simulated network uses. */
  allocatedBytes: 0,
};

/** V8 hashes longer strings only by their length, so they are compared with all other keys. */
const LONGEST_HASHED = 16_383;
const HASHED_BYTES_PER_STEP = 256;
const COMPARED_BYTES_PER_STEP = 2048;
const PROMISE_STEPS = 4;

type Cost<This> = (self: This, first: unknown) => number;

function wrap<This>(owner: object, names: readonly PropertyKey[], cost: Cost<This>): void {
  for (const name of names) {
    const original = Reflect.get(owner, name);
    Reflect.set(owner, name, function (this: This, ...parameters: unknown[]) {
      meter.steps += cost(this, parameters[0]);
      return Reflect.apply(original, this, parameters);
    });
  }
}

/** How many keys each collection has been given that V8 does not hash. */
const longKeys = new WeakMap<object, number>();

const lookup =
  (isInsert: boolean): Cost<Set<unknown>> =>
  (collection, key) => {
    if (typeof key !== 'string') return 1;
    if (key.length <= LONGEST_HASHED) return 1 + key.length / HASHED_BYTES_PER_STEP;
    const comparisons = 1 + Math.min(collection.size, longKeys.get(collection) ?? 0);
    if (isInsert) longKeys.set(collection, comparisons);
    return (comparisons * key.length) / COMPARED_BYTES_PER_STEP;
  };

/** Starts counting. It cannot be undone. */
export function startMeter(): void {
  const iterating = [Symbol.iterator, 'forEach', 'keys', 'values', 'entries'];
  const visiting = ['map', 'flatMap', 'filter', 'reduce', 'join', 'concat', 'sort', 'includes'];
  const searching = ['indexOf', 'find', 'findIndex', 'findLast', 'some', 'every'];
  wrap<unknown[]>(Array.prototype, [...iterating, ...visiting, ...searching], (all) => all.length);
  wrap(Map.prototype, ['get'], lookup(false));
  wrap(Map.prototype, ['set'], lookup(true));
  wrap(Set.prototype, ['add'], lookup(true));
  for (const { prototype } of [Map, Set]) {
    wrap(prototype, ['has', 'delete'], lookup(false));
    wrap<Set<unknown>>(prototype, iterating, ({ size }) => size);
  }
  wrap(Buffer.prototype, ['toString', 'write'], () => 1);
  wrap(Buffer, ['alloc', 'allocUnsafe', 'allocUnsafeSlow', 'from'], (_, first) => {
    const bytes = typeof first === 'number' ? first : ((first as ArrayLike<unknown>).length ?? 0);
    meter.allocatedBytes += bytes;
    return 1;
  });
  const { concat } = Buffer;
  Buffer.concat = (parts, length) => {
    const { allocatedBytes } = meter;
    const joined = concat(parts, length);
    meter.allocatedBytes = allocatedBytes;
    return joined;
  };
  promiseHooks.onInit(() => {
    meter.steps += PROMISE_STEPS;
  });
}
