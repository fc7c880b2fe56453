/** Exact decimal numbers, for what a double would round. */

/** The number is `unscaled` × 10^-`scale`, as in Java's BigDecimal. */
export interface Decimal {
  readonly unscaled: bigint;
  readonly scale: number;
}

/** The digits of the exponent are limited, because 1e999999999 would fill the memory. */
const DECIMAL = /^(-?\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,4}))?$/;

/** Reads a number in the syntax of JSON. Undefined for any other text. */
export function parseDecimal(text: string): Decimal | undefined {
  const [, whole, fraction = '', exponent = '0'] = DECIMAL.exec(text) ?? [];
  if (whole === undefined) return undefined;
  return { unscaled: BigInt(whole + fraction), scale: fraction.length - Number(exponent) };
}

/** The unscaled value at another scale. Undefined if digits would get lost. */
export function atScale({ unscaled, scale }: Decimal, wanted: number): bigint | undefined {
  const factor = 10n ** BigInt(Math.abs(wanted - scale));
  if (wanted >= scale) return unscaled * factor;
  return unscaled % factor === 0n ? unscaled / factor : undefined;
}
