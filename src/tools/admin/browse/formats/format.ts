/** The interface of a format, and helpers that formats share. `formats.ts` lists them. */
import { shortestFloat } from '../../../../base/shortest-float';

export interface Format {
  readonly title: string;
  /** Whether `decode` returns JSON. Otherwise it returns plain text. */
  readonly isJson?: boolean;
  /**
   * Throws a FormatError if the bytes are not in this format. It can run in a worker.
   * `recordKey` is undefined if the bytes are the key.
   */
  decode(bytes: Buffer, recordKey: Buffer | null | undefined): string;
}

/** Its message continues the sentence "This does not fit the format …:". */
export class FormatError extends Error {
  override readonly name = 'FormatError';
}

/** JSON has no bytes, and a string could be mistaken for text. */
export const bytesAsJson = (bytes: Uint8Array): string =>
  `{"$hex":"${Buffer.from(bytes).toString('hex')}"}`;

export const formatDouble = (value: number): string =>
  Object.is(value, -0) ? '-0' : String(value);

export const formatFloat = (value: number): string => formatDouble(shortestFloat(value));
