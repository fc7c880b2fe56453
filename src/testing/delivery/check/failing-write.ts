/**
 * Chooses the errors with which a check fails a service's writes to one topic. A single error is
 * not enough, because the client library would retry and the service would never see it.
 */
import { Errors } from '../../../protocol/errors';
import * as batch from '../../../protocol/records/batch';
import { CorruptRecordError } from '../../../protocol/records/corrupt-record-error';
import {
  INLINE_DECOMPRESSED_BYTES,
  isSmallBatch,
  readAllRecords,
} from '../../../protocol/records/record';
import type { ClientTraits } from './clients';

/** The format of record batches (KIP-98), as opposed to the older message sets. */
const RECORD_BATCH_MAGIC = 2;

/** What identifies a batch of a Produce request as the retry of another one. */
export interface Attempt {
  readonly partition: number;
  readonly isIdempotent: boolean;
  /** The key and value of each record. Empty if the batch is too large to read, or invalid. */
  readonly contents: readonly string[];
}

export type FailureScope = 'one write' | 'all writes';

/**
 * Fails one write and its retries, until the client passes an error to the service. Other writes
 * succeed, so that they can overtake it. With the scope `all writes`, every attempt fails.
 */
export class FailingWrite {
  readonly #failedContents = new Set<string>();
  #firstAttempt: Attempt | undefined;
  #errorCount = 0;
  #lastErrorMs: number | undefined;
  #backoffMs = 0;
  #acceptsRetries = false;

  constructor(
    private readonly clientTraits: ClientTraits,
    private readonly scope: FailureScope,
  ) {}

  /** The time between the last two failed attempts, or 0 once retries succeed. */
  get backoffMs(): number {
    return this.#backoffMs;
  }

  /** The number of distinct records that have failed. It stays 0 for the scope `all writes`. */
  get failedRecordCount(): number {
    return this.#failedContents.size;
  }

  /** Records an attempt, and returns its error code or NONE. The first is the write that fails. */
  onAttempt(attempt: Attempt, nowMs: number): number {
    if (this.scope === 'all writes') {
      this.#measureBackoff(nowMs);
      return this.clientTraits.outageErrorCode;
    }

    this.#firstAttempt ??= attempt;
    if (this.#acceptsRetries || !this.#mustFail(attempt, this.#firstAttempt)) return Errors.NONE;
    this.#measureBackoff(nowMs);
    for (const content of attempt.contents) this.#failedContents.add(content);
    this.#errorCount += 1;
    if (this.#errorCount <= this.#maxRetriableErrors) return Errors.NOT_ENOUGH_REPLICAS;

    // This client would retry for minutes, so a fatal error makes it give up.
    this.acceptRetries();
    return Errors.INVALID_RECORD;
  }

  /** Lets all later attempts succeed. Has no effect on the scope `all writes`. */
  acceptRetries(): void {
    if (this.scope === 'all writes') return;
    this.#acceptsRetries = true;
    this.#backoffMs = 0;
  }

  get #maxRetriableErrors(): number {
    const { retriableErrors, fastRetries } = this.clientTraits;
    const isFast = fastRetries !== undefined && this.#backoffMs < fastRetries.maxBackoffMs;
    return isFast ? fastRetries.retriableErrors : retriableErrors;
  }

  #measureBackoff(nowMs: number): void {
    this.#backoffMs = nowMs - (this.#lastErrorMs ?? nowMs);
    this.#lastErrorMs = nowMs;
  }

  /**
   * Whether the attempt retries the failed write. Every write to its partition counts as a retry if
   * sequence numbers keep them in order, or if the failed records could not be read.
   */
  #mustFail(attempt: Attempt, firstAttempt: Attempt): boolean {
    // A client may batch its retry differently, so the first record stands for the write.
    const [failedContent] = firstAttempt.contents;
    const mustStayInOrder = firstAttempt.isIdempotent && !this.clientTraits.reusesFailedSequence;
    if (mustStayInOrder || failedContent === undefined) {
      return attempt.partition === firstAttempt.partition;
    }
    return attempt.contents.includes(failedContent);
  }
}

/** Reads a batch that the broker has not validated yet. A damaged or large one has no contents. */
export function readAttempt(partition: number, records: Uint8Array | null): Attempt {
  const unreadableAttempt = { partition, isIdempotent: false, contents: [] };
  if (records === null || !isReadableBatch(records)) return unreadableAttempt;

  try {
    const contents = readAllRecords(records, 0, INLINE_DECOMPRESSED_BYTES).map(
      ({ key, value }) => `${key?.toString('base64')} ${value?.toString('base64')}`,
    );
    return { partition, isIdempotent: batch.hasProducerId(records, 0), contents };
  } catch (error) {
    if (error instanceof CorruptRecordError) return unreadableAttempt;
    throw error;
  }
}

function isReadableBatch(records: Uint8Array): boolean {
  return (
    records.length >= batch.BATCH_OVERHEAD &&
    batch.sizeInBytes(records, 0) === records.length &&
    batch.magic(records, 0) === RECORD_BATCH_MAGIC &&
    isSmallBatch(records)
  );
}
