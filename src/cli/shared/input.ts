/** Reads the standard input of a command. */
import { ExitError, USAGE } from './output';

const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;
/** The default of `socket.request.max.bytes`. */
const MAX_LINE_BYTES = 100 * 1024 * 1024;

/** Yields the lines that have arrived, without their ends. They can be binary. */
export async function* linesOf(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer[]> {
  let parts: Buffer[] = [];
  for await (const chunk of input) {
    const lines: Buffer[] = [];
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, start)) {
      const line = Buffer.concat([...parts, chunk.subarray(start, end)]);
      lines.push(line.at(-1) === CARRIAGE_RETURN ? line.subarray(0, -1) : line);
      parts = [];
      start = end + 1;
    }
    if (start < chunk.length) parts.push(chunk.subarray(start));
    yield lines;
    if (parts.reduce((sum, { length }) => sum + length, 0) > MAX_LINE_BYTES) {
      throw new ExitError(USAGE, 'ottla: a line of the input is longer than 100 MiB.');
    }
  }
  if (parts.length > 0) yield [Buffer.concat(parts)];
}
