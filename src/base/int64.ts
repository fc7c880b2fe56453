/** Converts the 64-bit integers of the protocol to numbers. */

export const MAX_INT64 = 2n ** 63n - 1n;

const HALVES = new DataView(new ArrayBuffer(8));

/**
 * The same as `Number(value)`, for a value that fits into an int64. In Node.js 20, `Number` calls
 * into V8's runtime, which is slower.
 */
export function int64ToNumber(value: bigint): number {
  HALVES.setBigInt64(0, value);
  return HALVES.getInt32(0) * 0x1_0000_0000 + HALVES.getUint32(4);
}
