/**
 * Writes the lines of a file to a topic, one batch after the other. An import is not atomic, so it
 * reports how far it got, and which lines are in doubt, to tell the user where to continue.
 */
import { RequestError } from '../../../lib/api';
import { formatNumber, pluralize } from '../../../lib/format';
import { isNetworkError } from '../../../lib/hooks';
import { type ProduceOptions, type ProduceResult, produceLines } from '../target';
import { InvalidLineError } from './line-batches';

/** Sends the batches of one import, and counts what has been written. */
export class Importer {
  readonly #options: ProduceOptions;
  readonly #onProgress: (status: string) => void;
  #writtenRecordCount = 0;
  /** How many lines from the start of the file a retry can skip. */
  #completedLineCount = 0;

  constructor(options: ProduceOptions, onProgress: (status: string) => void) {
    this.#options = options;
    this.#onProgress = onProgress;
  }

  /** A sentence that says how many records have been written so far. */
  get summary(): string {
    return `Wrote ${pluralize(this.#writtenRecordCount, 'record')} to ${this.#options.topic}.`;
  }

  /** Writes the next lines and reports the progress. Throws unless all of them were written. */
  async writeBatch(lines: readonly string[]): Promise<void> {
    const { written, invalid, failure } = await this.#send(lines);
    for (const { messages } of written) this.#writtenRecordCount += messages;
    if (failure) {
      this.#reportPartialWrite(lines, written);
      throw RequestError.fromFailure(failure);
    }

    // `invalid.line` is an index into the batch, and so the number of valid lines before it.
    this.#completedLineCount += invalid?.line ?? lines.length;
    this.#reportCompletedLines();
    if (invalid) throw new InvalidLineError(this.#completedLineCount + 1, invalid.why);
  }

  async #send(lines: readonly string[]): Promise<ProduceResult> {
    try {
      return await produceLines(lines, this.#options);
    } catch (error) {
      // The server may have written the batch before the connection failed.
      if (isNetworkError(error)) {
        const range = this.#formatLineRange(lines);
        this.#onProgress(`${this.summary} The server may also have written lines ${range}.`);
      }
      throw error;
    }
  }

  #reportCompletedLines(): void {
    const records = pluralize(this.#writtenRecordCount, 'record');
    const lines = pluralize(this.#completedLineCount, 'line');
    this.#onProgress(`Wrote ${records} to ${this.#options.topic}, from the first ${lines}.`);
  }

  #reportPartialWrite(lines: readonly string[], written: ProduceResult['written']): void {
    const range = this.#formatLineRange(lines);
    const counts = written.map(
      ({ messages, partition }) => `the first ${formatNumber(messages)} of partition ${partition}`,
    );
    const countList = counts.length > 0 ? counts.join(', ') : 'none';
    this.#onProgress(`${this.summary} Of lines ${range}, that includes ${countList}.`);
  }

  /** Formats the line numbers of the current batch, for example `1,001 to 2,000`. */
  #formatLineRange(lines: readonly string[]): string {
    const firstLine = formatNumber(this.#completedLineCount + 1);
    const lastLine = formatNumber(this.#completedLineCount + lines.length);
    return `${firstLine} to ${lastLine}`;
  }
}
