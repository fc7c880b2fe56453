/**
 * A format turns the bytes of a key, a value or a header into text for the console. This file has
 * the interface and what the formats share. `formats.ts` lists them.
 */
import { shortestFloat } from '../../../../base/shortest-float';
import type { BatchRecord } from '../../../../protocol/records/record';

export interface Format {
  /** The name that the user sees. */
  readonly title: string;
  /** Whether `decode` returns JSON. Otherwise it returns plain text. */
  readonly isJson?: boolean;
  /** Converts bytes to text. Throws a FormatError if they are not in this format. */
  decode(bytes: Buffer, context: DecodeContext): string;
}

/** Where the bytes come from. In an internal topic, the key determines the layout of the value. */
export interface DecodeContext {
  /** Whether the bytes are the record's key. */
  readonly isKey: boolean;
  readonly recordKey: Buffer | null;
}

/** The members of a record that formats and filters read. */
export type SearchableRecord = Pick<
  BatchRecord,
  'key' | 'value' | 'offset' | 'exactTimestamp' | 'eachHeader'
>;

/** Reports unsuitable bytes. The console shows its message after "This does not fit the format". */
export class FormatError extends Error {
  override readonly name = 'FormatError';
}

/** Replaces the decoded data of a scan whose worker process has crashed. */
export const TOO_LARGE = {
  problem: 'Decoding this record and its neighbours needs too much memory.',
};
/** Replaces the decoded data of a scan that has exceeded its time limit. */
export const TOO_SLOW = { problem: 'Decoding this record and its neighbours took too long.' };

/** Formats bytes as `{"$hex":"00ff"}`. JSON has no bytes, and a string would look like text. */
export const formatBytes = (bytes: Uint8Array): string =>
  `{"$hex":"${Buffer.from(bytes).toString('hex')}"}`;

/** Formats a 64-bit float. Unlike `String`, it keeps the sign of a negative zero. */
export const formatDouble = (value: number): string =>
  Object.is(value, -0) ? '-0' : String(value);

/** Formats a 32-bit float with the fewest digits that identify it. */
export const formatFloat = (value: number): string => formatDouble(shortestFloat(value));
