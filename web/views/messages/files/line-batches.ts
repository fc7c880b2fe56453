/** Splits a file into batches of lines for an import, without loading all of it into memory. */
import { formatBytes, formatNumber } from '../../../lib/format';

/** The server's limit for the number of lines in one request. */
const MAX_BATCH_LINES = 1000;
/** Keeps requests small. A line that exceeds this gets a batch of its own. */
const MAX_BATCH_CHARACTERS = 200_000;
/** The server's limit for a whole request, so it can also reject a slightly shorter line. */
const MAX_LINE_BYTES = 3 * 1024 * 1024;
const NEWLINE = 0x0a;

/** Without `fatal`, the import would silently replace invalid bytes. */
const strictDecoder = new TextDecoder('utf-8', { fatal: true });

/** A line of the file cannot be imported. `lineNumber` counts from 1. */
export class InvalidLineError extends Error {
  constructor(lineNumber: number, reason: string, options?: ErrorOptions) {
    super(`Line ${formatNumber(lineNumber)} is invalid: ${reason}.`, options);
  }
}

/**
 * Yields the lines of a file in batches, one for each request. Only the first can be empty.
 * If a line is too long or not UTF-8, it yields all lines before that one, and then throws.
 */
export async function* readLineBatches(file: Blob): AsyncGenerator<string[]> {
  let batch: string[] = [];
  let batchCharacters = 0;
  try {
    for await (const line of readLines(file)) {
      const isFull =
        batch.length === MAX_BATCH_LINES || batchCharacters + line.length > MAX_BATCH_CHARACTERS;
      if (isFull) {
        yield batch;
        batch = [];
        batchCharacters = 0;
      }
      batch.push(line);
      batchCharacters += line.length;
    }
  } catch (error) {
    if (error instanceof InvalidLineError) yield batch;
    throw error;
  }
  yield batch;
}

async function* readLines(file: Blob): AsyncGenerator<string> {
  let lineNumber = 1;
  let position = 0;
  while (position < file.size) {
    // With chunks of this size, a chunk without a newline reveals a line that is too long.
    const buffer = await file.slice(position, position + MAX_LINE_BYTES).arrayBuffer();
    const chunk = new Uint8Array(buffer);
    const isLastChunk = position + chunk.length === file.size;
    // A partial line at the end is read again as the start of the next chunk.
    const completeLength = isLastChunk ? chunk.length : chunk.lastIndexOf(NEWLINE) + 1;
    if (completeLength === 0) {
      throw new InvalidLineError(lineNumber, `it is longer than ${formatBytes(MAX_LINE_BYTES)}`);
    }

    for (const lineBytes of splitLines(chunk.subarray(0, completeLength))) {
      yield decodeLine(lineBytes, lineNumber);
      lineNumber += 1;
    }
    position += completeLength;
  }
}

/** Yields each line without its newline, which the last line may lack. */
function* splitLines(bytes: Uint8Array): Generator<Uint8Array> {
  let start = 0;
  while (start < bytes.length) {
    const newlineIndex = bytes.indexOf(NEWLINE, start);
    const end = newlineIndex < 0 ? bytes.length : newlineIndex;
    yield bytes.subarray(start, end);
    start = end + 1;
  }
}

function decodeLine(bytes: Uint8Array, lineNumber: number): string {
  try {
    return strictDecoder.decode(bytes);
  } catch (cause) {
    throw new InvalidLineError(lineNumber, 'it is not UTF-8', { cause });
  }
}
