/**
 * Kafka's text format for checkpoints: a line with version 0, a line with the number of entries,
 * then one line for each entry.
 */
import { OperatorError } from '../../base/operator-error';

/** A checkpoint or a similar small file does not have the expected format. */
export class CheckpointError extends OperatorError {
  override readonly name = 'CheckpointError';
}

export function encodeCheckpoint(entries: readonly string[]): Buffer {
  return Buffer.from(`0\n${entries.length}\n${entries.map((entry) => `${entry}\n`).join('')}`);
}

/** Returns the fields of each entry. Every entry must have `fieldCount` of them. */
export function decodeCheckpoint(bytes: Buffer, fieldCount: number): string[][] {
  const lines = bytes.toString('utf8').split('\n');
  if (lines[lines.length - 1] === '') lines.pop();
  const [version, count, ...entries] = lines;
  if (version?.trim() !== '0') throw malformed(version ?? '');
  if (parseNumber(count?.trim()) !== entries.length) throw malformed(`${count} entries`);
  return entries.map((line) => {
    const words = line.trim().split(/\s+/);
    if (words.length !== fieldCount) throw malformed(line);
    return words;
  });
}

/** Throws CheckpointError for anything but a non-negative integer. */
export function parseNumber(text: string | undefined): number {
  if (text === undefined || !/^\d{1,16}$/.test(text)) throw malformed(text ?? '');
  return Number(text);
}

const malformed = (text: string): CheckpointError =>
  new CheckpointError(`the checkpoint has a malformed line: ${JSON.stringify(text)}`);
