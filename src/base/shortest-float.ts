/** Prints 32-bit floats without the spurious digits of their conversion to double. */

/** The number with the fewest digits that is the same float: 0.1, not 0.10000000149011612. */
export function shortestFloat(float: number): number {
  for (let digits = 1; digits < 10 && float !== 0; digits++) {
    const short = Number(float.toPrecision(digits));
    if (Math.fround(short) === float) return short;
  }
  return float;
}
