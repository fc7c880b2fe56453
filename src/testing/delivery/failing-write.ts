/** Chooses the errors for a service's writes to one topic. */
import { Errors } from '../../protocol/errors';
import * as batch from '../../protocol/records/batch';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import {
  INLINE_DECOMPRESSED_BYTES,
  isSmallBatch,
  readAllRecords,
} from '../../protocol/records/record';

/** KafkaJS gives up after five retries. Others retry for minutes, so a fatal error follows. */
const RETRIABLE_ERRORS = 6;
/** With NODE_ENV=test, KafkaJS tries more often. INVALID_RECORD would stop its consumer. */
const IN_TESTS = { errors: 16, maxBackoffMs: 5000 };

/** A batch of a Produce request. */
export interface Attempt {
  readonly partition: number;
  readonly isIdempotent: boolean;
  /** The key and value of each record. Empty if the batch is too large to read, or invalid. */
  readonly contents: readonly string[];
}

/**
 * Fails one write and its retries, until the client passes an error to the service. Other writes
 * succeed, so that they can overtake it. In an outage, all writes fail for as long as it lasts.
 */
export class FailingWrite {
  /** The time between the last two attempts. 0 when no error is left. */
  backoffMs = 0;
  /** The contents of the records that have failed, except in an outage. */
  readonly failedRecords = new Set<string>();
  #first: Attempt | undefined;
  #errors = 0;
  #lastMs: number | undefined;
  #isOver = false;

  constructor(
    private readonly isKafkaJs: boolean,
    private readonly isOutage = false,
  ) {}

  /** The error for an attempt that arrives now. The first attempt is the write that fails. */
  nextError(attempt: Attempt, nowMs: number): number {
    this.#first ??= attempt;
    if (!this.isOutage && (this.#isOver || !this.#mustFail(attempt, this.#first))) {
      return Errors.NONE;
    }
    this.backoffMs = nowMs - (this.#lastMs ?? nowMs);
    this.#lastMs = nowMs;
    if (this.isOutage) return this.isKafkaJs ? Errors.NOT_ENOUGH_REPLICAS : Errors.INVALID_RECORD;

    for (const content of attempt.contents) this.failedRecords.add(content);
    this.#errors += 1;
    const allowsMoreRetries = this.isKafkaJs && this.backoffMs < IN_TESTS.maxBackoffMs;
    const limit = allowsMoreRetries ? IN_TESTS.errors : RETRIABLE_ERRORS;
    if (this.#errors <= limit) return Errors.NOT_ENOUGH_REPLICAS;
    this.end();
    return Errors.INVALID_RECORD;
  }

  end(): void {
    if (this.isOutage) return;
    this.#isOver = true;
    this.backoffMs = 0;
  }

  #mustFail(attempt: Attempt, first: Attempt): boolean {
    const [content] = first.contents;
    // Idempotent writes must stay in order. But KafkaJS reuses the sequence of a failed write.
    const isOrdered = first.isIdempotent && !this.isKafkaJs;
    if (isOrdered || content === undefined) return attempt.partition === first.partition;
    return attempt.contents.includes(content);
  }
}

export function attemptOf(partition: number, records: Uint8Array | null): Attempt {
  const unreadable = { partition, isIdempotent: false, contents: [] };
  if (records === null || records.length < batch.BATCH_OVERHEAD) return unreadable;
  const isComplete = batch.sizeInBytes(records, 0) === records.length;
  if (batch.magic(records, 0) !== 2 || !isComplete || !isSmallBatch(records)) return unreadable;
  try {
    const contents = readAllRecords(records, 0, INLINE_DECOMPRESSED_BYTES).map(
      ({ key, value }) => `${key?.toString('base64')} ${value?.toString('base64')}`,
    );
    return { partition, isIdempotent: batch.hasProducerId(records, 0), contents };
  } catch (error) {
    if (error instanceof CorruptRecordError) return unreadable;
    throw error;
  }
}
