/**
 * A format turns the bytes of a key, a value or a header into text for the console. This file has
 * the interface and what the formats share. `formats.ts` lists them.
 */
import { shortestFloat } from '../../../../base/shortest-float';

export interface Format {
  /** The name that the user sees. */
  readonly title: string;
  /** Whether `decode` returns JSON. Otherwise it returns plain text. */
  readonly isJson?: boolean;
  /**
   * Converts bytes to text, possibly in a worker. Throws a FormatError if they are not in this
   * format. `recordKey` is the key of their record, or undefined if the bytes are that key.
   */
  decode(bytes: Buffer, recordKey: Buffer | null | undefined): string;
}

/** Reports unsuitable bytes. The console shows its message after "This does not fit the format". */
export class FormatError extends Error {
  override readonly name = 'FormatError';
}

// A scan reports one of these instead of the decoded data if its schemas exceed a limit.
export const TOO_LARGE = {
  problem: 'Decoding this record and its neighbours needs too much memory.',
};
export const TOO_SLOW = { problem: 'Decoding this record and its neighbours took too long.' };

/** Formats bytes as `{"$hex":"00ff"}`. JSON has no bytes, and a string would look like text. */
export const formatBytes = (bytes: Uint8Array): string =>
  `{"$hex":"${Buffer.from(bytes).toString('hex')}"}`;

/** Formats a 64-bit float. Unlike `String`, it keeps the sign of a negative zero. */
export const formatDouble = (value: number): string =>
  Object.is(value, -0) ? '-0' : String(value);

/** Formats a 32-bit float with the fewest digits that identify it. */
export const formatFloat = (value: number): string => formatDouble(shortestFloat(value));
