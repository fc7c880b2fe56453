/** A state machine's log in a partition of an internal topic. Converts records and batches. */
import type { Offset } from '../../base/ids';
import type { Clock } from '../../platform/platform';
import { Errors } from '../../protocol/errors';
import * as batch from '../../protocol/records/batch';
import { walkBatches } from '../../protocol/records/batches';
import { writeBatch } from '../../protocol/records/builder';
import { buildTransactionMarker, transactionMarkerOf } from '../../protocol/records/control';
import { readRecords } from '../../protocol/records/record';
import type { Partition } from '../../replication/partition/partition';
import type { LoadStep, MachineLog, Marker, Producer } from '../../state-machine/machine';
import { AppendRejected } from '../../state-machine/machine';
import type { RecordCodec, RecordOf, RecordTable } from '../../state-machine/record-codec';
import { CorruptLogError } from '../../storage/errors';
import type { AppendOptions, Log } from '../../storage/log/log';

/** How much of the log each step reads. A larger batch is read as a whole. */
const STEP_BYTES = 1 << 18;

/** Appends with acks=all. */
export class CoordinatorLog<Table extends RecordTable> implements MachineLog<RecordOf<Table>> {
  constructor(
    private readonly partition: Partition,
    private readonly codec: RecordCodec<Table>,
    private readonly clock: Pick<Clock, 'wallMs'>,
    private readonly mayExceedMaxBytes: (record: RecordOf<Table>) => boolean = () => false,
  ) {}

  append(records: readonly RecordOf<Table>[], as?: Producer): Offset {
    const producer = as === undefined ? {} : transactional(as);
    const bytes = writeBatch(records, this.codec, this.clock.wallMs(), producer);
    const limit = this.partition.settings.validation.maxMessageBytes;
    if (bytes.length > limit && !records.every(this.mayExceedMaxBytes)) {
      throw new AppendRejected(
        'too-large',
        `the batch has ${bytes.length} bytes, max.message.bytes is ${limit}`,
      );
    }
    const verification = as?.verification as AppendOptions['verification'];
    return this.#write(bytes, verification === undefined ? undefined : { verification });
  }

  appendMarker({ outcome, transactionVersion = 0, ...marker }: Marker): Offset {
    const timestampMs = this.clock.wallMs();
    const bytes = buildTransactionMarker({ ...marker, type: outcome, timestampMs });
    return this.#write(bytes, { transactionVersion });
  }

  get highWatermark(): Offset {
    return this.partition.highWatermark;
  }

  #write(bytes: Buffer, checks?: AppendOptions): Offset {
    const outcome = this.partition.appendAsCoordinator(bytes, checks);
    if (outcome.kind === 'appended') return outcome.baseOffset;
    throw new AppendRejected(rejectionFor(outcome.errorCode), outcome.message);
  }
}

type ReadableLog = Pick<Log, 'startOffset' | 'endOffset' | 'path' | 'read'>;

/**
 * Reads the log from its start to its current end. Skips records of types that this release does
 * not know. Throws StorageError, CorruptLogError, CorruptRecordError or MalformedFrameError if the
 * log cannot be read.
 */
export function* loadSteps<Table extends RecordTable>(
  log: ReadableLog,
  codec: RecordCodec<Table>,
): Generator<LoadStep<RecordOf<Table>>> {
  const until = log.endOffset;
  let offset = log.startOffset;
  while (offset < until) {
    const read = log.read(offset, { maxBytes: STEP_BYTES, until, atLeastOneBatch: true });
    if (read?.slice === undefined) return;
    const bytes = Buffer.allocUnsafe(read.slice.length);
    let length = 0;
    try {
      length = read.slice.file.read(bytes, 0, bytes.length, read.slice.position);
    } finally {
      read.slice.release();
    }
    yield* stepsOf(bytes.subarray(0, length), codec, log);
    offset = read.nextOffset;
  }
}

function* stepsOf<Table extends RecordTable>(
  bytes: Buffer,
  codec: RecordCodec<Table>,
  log: ReadableLog,
): Generator<LoadStep<RecordOf<Table>>> {
  const positions: number[] = [];
  const walk = walkBatches(bytes, 0, bytes.length, (position) => positions.push(position));
  if (walk.rest !== 'none') {
    throw new CorruptLogError(`${log.path} contains bytes that are not a batch`);
  }
  for (const position of positions) {
    const step = stepOf(bytes, position, codec);
    if (step !== undefined) yield step;
  }
}

function stepOf<Table extends RecordTable>(
  bytes: Buffer,
  position: number,
  codec: RecordCodec<Table>,
): LoadStep<RecordOf<Table>> | undefined {
  const baseOffset = batch.baseOffset(bytes, position);
  const producer = {
    producerId: batch.producerId(bytes, position),
    producerEpoch: batch.producerEpoch(bytes, position),
  };
  if (batch.isControl(bytes, position)) {
    const marker = transactionMarkerOf(bytes, position);
    if (marker === undefined) return undefined;
    const { type: outcome, coordinatorEpoch } = marker;
    const offset = batch.lastOffset(bytes, position);
    return { kind: 'marker', offset, marker: { ...producer, outcome, coordinatorEpoch } };
  }
  const records: { offsetDelta: number; record: RecordOf<Table> }[] = [];
  for (const { offset, key, value } of readRecords(bytes, position)) {
    const decoded = codec.decode(key, value);
    if (decoded.kind === 'record') {
      records.push({ offsetDelta: offset - baseOffset, record: decoded.record });
    }
  }
  const isTransactional = batch.isTransactional(bytes, position);
  return { kind: 'records', baseOffset, records, ...(isTransactional ? { producer } : {}) };
}

const transactional = ({ producerId, producerEpoch }: Producer) => ({
  producerId,
  producerEpoch,
  baseSequence: 0,
  isTransactional: true,
});

function rejectionFor(errorCode: number): AppendRejected['rejection'] {
  switch (errorCode) {
    case Errors.KAFKA_STORAGE_ERROR:
      return 'storage';
    case Errors.NOT_ENOUGH_REPLICAS:
      return 'not-enough-replicas';
    case Errors.MESSAGE_TOO_LARGE:
    case Errors.RECORD_LIST_TOO_LARGE:
      return 'too-large';
    case Errors.INVALID_PRODUCER_EPOCH:
      return 'producer-fenced';
    case Errors.INVALID_TXN_STATE:
      return 'not-in-transaction';
    case Errors.TRANSACTION_COORDINATOR_FENCED:
      return 'coordinator-fenced';
    default:
      return 'not-leader';
  }
}
