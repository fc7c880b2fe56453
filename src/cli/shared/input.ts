/** Reads the standard input of a command. */

import { sum } from '../../base/sum';
import { ExitError, USAGE } from './output';

const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;
/** The default of `socket.request.max.bytes`. */
const MAX_LINE_BYTES = 100 * 1024 * 1024;

/**
 * For each chunk of the input, yields the lines that it completes, without their line breaks. Lines
 * can be binary. Throws ExitError if a line grows beyond what a broker accepts by default.
 */
export async function* readLineBatches(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer[]> {
  // These are the parts of a line whose end has not arrived yet.
  let pendingParts: Buffer[] = [];
  for await (const chunk of input) {
    const lines: Buffer[] = [];
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, start)) {
      const line = Buffer.concat([...pendingParts, chunk.subarray(start, end)]);
      lines.push(line.at(-1) === CARRIAGE_RETURN ? line.subarray(0, -1) : line);
      pendingParts = [];
      start = end + 1;
    }
    if (start < chunk.length) pendingParts.push(chunk.subarray(start));
    yield lines;

    const pendingBytes = sum(pendingParts.map((part) => part.length));
    if (pendingBytes > MAX_LINE_BYTES) {
      throw new ExitError(USAGE, 'ottla: a line of the input is longer than 100 MiB.');
    }
  }
  if (pendingParts.length > 0) yield [Buffer.concat(pendingParts)];
}
