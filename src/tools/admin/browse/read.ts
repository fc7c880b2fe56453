/**
 * Reads a range of a partition, including its markers and aborted records. It fetches the batches,
 * and runs a task of `scan.ts` on them: on the event loop if that is cheap, or else in a worker.
 */
import type { Offset } from '../../../base/ids';
import { Mutex } from '../../../base/mutex';
import { nextTurn } from '../../../base/next-turn';
import type { Field } from '../../../base/record-filter';
import type { Offload, OffloadTask } from '../../../platform/platform';
import { WorkerCrashError, WorkerTimeoutError } from '../../../platform/workers/worker-lost-error';
import { DescribeProducers } from '../../../protocol/apis/describe-producers';
import { Fetch } from '../../../protocol/apis/fetch';
import * as batch from '../../../protocol/records/batch';
import { batchPositions } from '../../../protocol/records/batches';
import { NO_BYTES } from '../../../protocol/schema';
import {
  type ClusterClient,
  checkResult,
  isRetriableError,
  toPartitionName,
} from '../cluster-client';
import { fetchPartitionStates, ISOLATION_LEVELS, NO_LEADER } from '../partitions';
import type { Filter } from './filter';
import { type FetchedBatches, isLegacyBatch } from './find-records';
import { TOO_LARGE, TOO_SLOW } from './formats/format';
import type { FormatChoice } from './formats/formats';
import type { Row, RowOptions } from './rows';
import {
  type RecordSelection,
  type ScanInput,
  type ScannedRows,
  type ScanOutput,
  scanTask,
} from './scan';
import type { SchemaLookup } from './schema-lookup';
import type { Source } from './sources';

/** What one request of the console reads with: the cluster, the workers and the user's query. */
export interface Reader {
  readonly client: ClusterClient;
  readonly offload: Offload;
  readonly filter: Filter;
  readonly formats: readonly FormatChoice[];
  readonly columns?: readonly Field[] | undefined;
  /** Undefined without a schema registry. */
  readonly schemas?: SchemaLookup | undefined;
}

/** A partition to fetch. `fetchBatches` updates its `leader` in place. */
type FetchTarget = Pick<Source, 'topic' | 'partition' | 'leader'>;

interface FetchRange {
  readonly from: Offset;
  /** The exclusive end. */
  readonly to: Offset;
  /** If the first batch starts before `from`, its records are scanned too, down to this offset. */
  readonly minOffset?: Offset;
  readonly maxBytes: number;
}

export interface ReadResult extends ScannedRows {
  /** The offset at which the scan started. */
  readonly from: Offset;
  /** The greatest timestamp of the first batch. Undefined for an empty or legacy response. */
  readonly firstBatchTimestampMs: number | undefined;
  /** How many of the fetched bytes were before the end of the range. */
  readonly usedBytes: number;
}

export const MAX_FETCH_BYTES = 1024 * 1024;
/** The event loop reads this much itself, unless it is compressed. Most pages need no worker. */
const MAX_INLINE_BYTES = 32 * 1024;
/** Larger buffers go through shared memory, as sending one to a thread copies it in one turn. */
const MAX_COPIED_BYTES = 2 * MAX_FETCH_BYTES;
const NO_COMPRESSION = 0;
/** The start offset that DescribeProducers reports for a producer without an open transaction. */
const NO_TRANSACTION = -1;

/** A hostile batch can need much time and memory, so the workers run one scan at a time. */
const mutexes = new WeakMap<Offload, Mutex>();
/** V8 frees shared memory late, so the tasks of a reader, which never overlap, share a buffer. */
const sharedMemory = new WeakMap<Reader, Uint8Array>();

/** Fetches once, and scans the range. The result's `nextOffset` is always after `range.from`. */
export async function readRows(
  reader: Reader,
  target: FetchTarget,
  range: FetchRange,
  selection: RecordSelection,
): Promise<ReadResult> {
  const { client, filter, formats, columns } = reader;
  const { topic, partition } = target;
  const { to, minOffset = range.from } = range;
  const { bytes, aborted } = await fetchBatches(client, target, range.from, range.maxBytes);
  const positions = batchPositions(bytes);
  const isEmpty = positions.length === 0;
  const firstOffset = isEmpty ? range.from : batch.baseOffset(bytes, 0);
  const from = Math.max(minOffset, Math.min(firstOffset, range.from));

  const input = { topic, partition, bytes, aborted, from, to, filter, formats, columns };
  const output = await runScanTask(reader, scanTask, { ...input, ...selection });
  await markOpenTransactions(client, target, output.rows);

  const endPosition = positions.find((position) => batch.baseOffset(bytes, position) >= to);
  return {
    ...output,
    from,
    // The response is empty if compaction has removed the rest of the partition.
    nextOffset: output.nextOffset > range.from ? output.nextOffset : to,
    firstBatchTimestampMs:
      isEmpty || isLegacyBatch(bytes, 0) ? undefined : batch.maxTimestamp(bytes, 0),
    usedBytes: endPosition ?? bytes.length,
  };
}

/** Reads the record at an offset, whether or not it matches. Returns undefined if there is none. */
export async function readRow(
  reader: Reader,
  target: FetchTarget,
  offset: Offset,
  options: RowOptions = {},
): Promise<Row | undefined> {
  // A response of this size can often be scanned without a worker.
  const range = { from: offset, to: offset + 1, maxBytes: MAX_INLINE_BYTES };
  const selection: RecordSelection = {
    ...options,
    limit: 1,
    keeps: 'first',
    includesNonMatching: true,
  };
  const { rows } = await readRows(reader, target, range, selection);
  return rows[0];
}

/**
 * Fetches whole batches from `from` on: at least one, and more up to `maxBytes`. After a temporary
 * error, it updates `target.leader` and tries once more.
 */
export async function fetchBatches(
  client: ClusterClient,
  target: FetchTarget,
  from: Offset,
  maxBytes: number,
): Promise<FetchedBatches> {
  const { topic, partition } = target;
  const sendFetch = async (isolationLevel: number) => {
    const partitions = [{ partition, fetchOffset: BigInt(from), partitionMaxBytes: maxBytes }];
    const request = { maxWaitMs: 0, minBytes: 1, isolationLevel, topics: [{ topic, partitions }] };
    const { responses } = await client.sendToBroker(target.leader, Fetch, request);
    return checkResult(responses[0]?.partitions[0], `partition ${toPartitionName(target)}`);
  };

  // Only a `read_committed` Fetch lists the aborted transactions.
  const stableData = await sendFetch(ISOLATION_LEVELS.committed).catch(async (error: unknown) => {
    if (!isRetriableError(error)) throw error;
    const [state] = await fetchPartitionStates(client, topic, partition);
    target.leader = state?.leader ?? NO_LEADER;
    return sendFetch(ISOLATION_LEVELS.committed);
  });
  if (stableData.records?.length) {
    return { bytes: stableData.records, aborted: stableData.abortedTransactions ?? [] };
  }

  // Records after the last stable offset are visible only with `read_uncommitted`.
  const { records } = await sendFetch(ISOLATION_LEVELS.uncommitted);
  return { bytes: records ?? NO_BYTES, aborted: undefined };
}

/** Runs a task in its own turn of the event loop, and again if it needs more schemas. */
export function runScanTask<Input extends ScanInput, Output extends ScanOutput>(
  reader: Reader,
  task: OffloadTask<Input, Output>,
  input: Input,
): Promise<Output> {
  if (reader.schemas === undefined) return runOnce(reader, task, input);
  return reader.schemas.run(input.topic, (schemas) => runOnce(reader, task, { ...input, schemas }));
}

async function runOnce<Input extends ScanInput, Output>(
  reader: Reader,
  task: OffloadTask<Input, Output>,
  input: Input,
): Promise<Output> {
  const { client, offload } = reader;
  await nextTurn(client.platform.clock);
  const trimmedInput = { ...input, bytes: trimToRange(input) };
  if (canRunInline(reader, trimmedInput)) return task.work(trimmedInput);

  const isLarge = trimmedInput.bytes.buffer.byteLength > MAX_COPIED_BYTES;
  const bytes = isLarge ? await copyToSharedMemory(reader, trimmedInput.bytes) : trimmedInput.bytes;
  const mutex = mutexes.get(offload) ?? new Mutex();
  mutexes.set(offload, mutex);
  return mutex.run(() => runOffloaded(offload, task, { ...input, bytes }));
}

/** Drops the batches that start after `to`, to copy less. The scan applies the exact range. */
function trimToRange({ bytes, to, aborted }: ScanInput): Uint8Array {
  // Without a list of aborted transactions, the markers after the range show how they ended.
  if (aborted === undefined) return bytes;
  // A batch that starts at `to` stays, so that the scan advances over a gap before it.
  const end = batchPositions(bytes).find((position) => batch.baseOffset(bytes, position) > to);
  return bytes.subarray(0, end);
}

function canRunInline(reader: Reader, { bytes, schemas }: ScanInput): boolean {
  // Decoding can expand a few bytes to megabytes.
  const hasSchemas = schemas !== undefined && schemas.byId.size > 0;
  if (reader.formats.length > 0 || hasSchemas) return false;
  // Each condition and each column reads every record once more.
  const passes = 1 + reader.filter.conditions.length + (reader.columns?.length ?? 0);
  if (passes * bytes.length > MAX_INLINE_BYTES) return false;
  return batchPositions(bytes).every(
    (position) => batch.compressionId(bytes, position) === NO_COMPRESSION,
  );
}

/**
 * A task with schemas runs in a worker process, because a schema can need any amount of memory or
 * time. If that process fails, a worker thread repeats the task without decoding the records.
 */
async function runOffloaded<Input extends ScanInput, Output>(
  offload: Offload,
  task: OffloadTask<Input, Output>,
  input: Input,
): Promise<Output> {
  const schemas = [...(input.schemas?.byId ?? [])];
  const hasUsableSchema = schemas.some(([, schema]) => !('problem' in schema));
  if (!hasUsableSchema) return offload.run(task, input);
  try {
    // The option `client`, which is unrelated to Kafka clients, selects a worker process.
    return await offload.run(task, input, { client: 'scans' });
  } catch (error) {
    const isTooSlow = error instanceof WorkerTimeoutError;
    if (!isTooSlow && !(error instanceof WorkerCrashError)) throw error;
    const byId = new Map(schemas.map(([id]) => [id, isTooSlow ? TOO_SLOW : TOO_LARGE]));
    return offload.run(task, { ...input, schemas: { byId, fetchableParts: [] } });
  }
}

/** Copies over several turns, so that a large batch does not block the event loop. */
async function copyToSharedMemory(reader: Reader, bytes: Uint8Array): Promise<Uint8Array> {
  let memory = sharedMemory.get(reader);
  if (memory === undefined || memory.length < bytes.length) {
    // The spare room saves another allocation if a later batch is somewhat larger.
    memory = new Uint8Array(new SharedArrayBuffer(2 * bytes.length));
    sharedMemory.set(reader, memory);
  }
  for (let start = 0; start < bytes.length; start += MAX_FETCH_BYTES) {
    memory.set(bytes.subarray(start, start + MAX_FETCH_BYTES), start);
    await nextTurn(reader.client.platform.clock);
  }
  return memory.subarray(0, bytes.length);
}

/** Changes the outcome `unknown` to `open` where the leader reports an open transaction. */
async function markOpenTransactions(
  client: ClusterClient,
  target: FetchTarget,
  rows: readonly Row[],
): Promise<void> {
  if (!rows.some(({ transaction }) => transaction?.outcome === 'unknown')) return;

  const topics = [{ name: target.topic, partitionIndexes: [target.partition] }];
  const response = await client.sendToBroker(target.leader, DescribeProducers, { topics });
  const { activeProducers } = checkResult(
    response.topics[0]?.partitions[0],
    `partition ${toPartitionName(target)}`,
  );
  const startOffsets = new Map(
    activeProducers.map((producer) => [producer.producerId, producer.currentTxnStartOffset]),
  );

  for (const { transaction, offset } of rows) {
    if (transaction?.outcome !== 'unknown') continue;
    // The response has its producer ids as numbers, so ids above 2^53 are not compared exactly.
    const startOffset = startOffsets.get(Number(transaction.producerId)) ?? NO_TRANSACTION;
    if (startOffset !== NO_TRANSACTION && startOffset <= offset) transaction.outcome = 'open';
  }
}
