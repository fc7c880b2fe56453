/** Reads a range of a partition, including its markers and aborted records. */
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
import { type ClusterClient, checked, isTemporary, partitionName } from '../cluster-client';
import { partitionsOf } from '../partitions';
import type { Filter } from './filter';
import type { FormatChoice } from './formats/formats';
import { type Batches, type Progress, type RecordSelection, type Row, scanTask } from './scan';
import type { SchemaLookup } from './schema-lookup';
import type { Source } from './sources';

export interface Reader {
  readonly client: ClusterClient;
  readonly offload: Offload;
  readonly filter: Filter;
  readonly formats: readonly FormatChoice[];
  readonly columns?: readonly Field[] | undefined;
  /** Undefined without a schema registry. */
  readonly schemas?: SchemaLookup | undefined;
}

type FetchTarget = Pick<Source, 'topic' | 'partition' | 'leader'>;

export const MAX_FETCH_BYTES = 1024 * 1024;
/** The event loop reads this much itself, unless it is compressed. Most pages need no worker. */
const INLINE_BYTES = 32 * 1024;
/** Sending bytes to the worker thread copies their whole buffer in one turn. */
const MAX_COPIED_BYTES = 2 * MAX_FETCH_BYTES;

/** Whole batches from `from` on: at least one, and more up to `maxBytes`. Follows a new leader. */
export async function fetchBatches(
  client: ClusterClient,
  target: FetchTarget,
  from: Offset,
  maxBytes: number,
): Promise<Pick<Batches, 'bytes' | 'aborted'>> {
  const { topic, partition } = target;
  const fetch = async (isolationLevel: number) => {
    const partitions = [{ partition, fetchOffset: BigInt(from), partitionMaxBytes: maxBytes }];
    const request = { maxWaitMs: 0, minBytes: 1, isolationLevel, topics: [{ topic, partitions }] };
    const { responses } = await client.toBroker(target.leader, Fetch, request);
    return checked(responses[0]?.partitions[0], `partition ${partitionName(target)}`);
  };
  // Only a `read_committed` Fetch lists the aborted transactions.
  const stable = await fetch(1).catch(async (error: unknown) => {
    if (!isTemporary(error)) throw error;
    target.leader = (await partitionsOf(client, topic, partition))[0]?.leader ?? -1;
    return fetch(1);
  });
  if (stable.records?.length) {
    return { bytes: stable.records, aborted: stable.abortedTransactions ?? [] };
  }
  return { bytes: (await fetch(0)).records ?? NO_BYTES, aborted: undefined };
}

/** Runs a task for those of the batches that start before `to`, in its own event loop turn. */
export function runScanTask<Input extends Batches, Output extends Progress>(
  reader: Reader,
  task: OffloadTask<Input, Output>,
  input: Input,
): Promise<Output> {
  if (reader.schemas === undefined) return runOnce(reader, task, input);
  return reader.schemas.run(input.topic, (schemas) => runOnce(reader, task, { ...input, schemas }));
}

async function runOnce<Input extends Batches, Output>(
  reader: Reader,
  task: OffloadTask<Input, Output>,
  input: Input,
): Promise<Output> {
  const { client, offload } = reader;
  await nextTurn(client.platform.clock);
  const { bytes, to, aborted } = input;
  const positions = batchPositions(bytes);
  // Without a list of aborted transactions, the markers after the range show how they ended.
  const end = aborted && positions.find((at) => batch.baseOffset(bytes, at) > to);
  const needed = { ...input, bytes: bytes.subarray(0, end) };
  const isPlain = (at: number) => at >= needed.bytes.length || batch.compressionId(bytes, at) === 0;
  // Each of these reads every record once more.
  const passes = 1 + reader.filter.conditions.length + (reader.columns?.length ?? 0);
  const decodes = reader.formats.length > 0 || Boolean(input.schemas?.known.size);
  const isCheap = passes * needed.bytes.length <= INLINE_BYTES && !decodes;
  if (isCheap && positions.every(isPlain)) return task.work(needed);
  const isSmall = bytes.buffer.byteLength <= MAX_COPIED_BYTES;
  const sent = isSmall ? needed : { ...needed, bytes: await shared(reader, needed.bytes) };
  const mutex = mutexes.get(offload) ?? new Mutex();
  mutexes.set(offload, mutex);
  return mutex.run(() => runOffloaded(offload, task, sent));
}

const TOO_LARGE = { problem: 'Decoding this record and its neighbours needs too much memory.' };
const TOO_SLOW = { problem: 'Decoding this record and its neighbours took too long.' };

/**
 * A task with schemas runs in a worker process, because a schema can need any amount of memory or
 * time. If it needs too much, a worker thread runs the task again and leaves the records undecoded.
 */
async function runOffloaded<Input extends Batches, Output>(
  offload: Offload,
  task: OffloadTask<Input, Output>,
  input: Input,
): Promise<Output> {
  const schemas = [...(input.schemas?.known ?? [])];
  if (schemas.every(([, schema]) => 'problem' in schema)) return offload.run(task, input);
  try {
    return await offload.run(task, input, { client: 'scans' });
  } catch (error) {
    const isTooSlow = error instanceof WorkerTimeoutError;
    if (!isTooSlow && !(error instanceof WorkerCrashError)) throw error;
    const known = new Map(schemas.map(([id]) => [id, isTooSlow ? TOO_SLOW : TOO_LARGE]));
    return offload.run(task, { ...input, schemas: { known, mayFetch: [] } });
  }
}

/** A hostile batch can need much time and memory, so readers run one at a time. */
const mutexes = new WeakMap<Offload, Mutex>();

/** V8 frees shared memory late, so a reader reuses its buffer. It runs one task at a time. */
const sharedMemory = new WeakMap<Reader, Uint8Array>();

/** Copies the bytes, over several turns, to memory that is shared with the worker thread. */
async function shared(reader: Reader, bytes: Uint8Array): Promise<Uint8Array> {
  let memory = sharedMemory.get(reader);
  if (memory === undefined || memory.length < bytes.length) {
    memory = new Uint8Array(new SharedArrayBuffer(2 * bytes.length));
  }
  sharedMemory.set(reader, memory);
  for (let at = 0; at < bytes.length; at += MAX_FETCH_BYTES) {
    memory.set(bytes.subarray(at, at + MAX_FETCH_BYTES), at);
    await nextTurn(reader.client.platform.clock);
  }
  return memory.subarray(0, bytes.length);
}

/**
 * Scans the records in [`from`, `to`). `next` is where it stopped, and is greater than `from`. With
 * `floor`, it also scans earlier records of the first batch, down to that offset.
 */
export async function readRows(
  reader: Reader,
  target: FetchTarget,
  range: { from: Offset; to: Offset; floor?: Offset; maxBytes: number },
  wanted: RecordSelection,
) {
  const { client, filter, formats, columns } = reader;
  const { topic, partition } = target;
  const { to, floor = range.from } = range;
  const { bytes, aborted } = await fetchBatches(client, target, range.from, range.maxBytes);
  const [first] = batchPositions(bytes);
  const firstOffset = first === undefined ? range.from : batch.baseOffset(bytes, first);
  const from = Math.max(floor, Math.min(firstOffset, range.from));
  const input = { topic, partition, bytes, aborted, from, to, filter, formats, columns, ...wanted };
  const scanned = await runScanTask(reader, scanTask, input);
  await markOpen(client, target, scanned.rows);
  const isEmpty = first === undefined || batch.magic(bytes, first) < 2;
  return {
    ...scanned,
    from,
    // The response is empty if compaction has removed the rest of the partition.
    next: scanned.next > range.from ? scanned.next : to,
    /** The greatest timestamp of the first batch. */
    timestamp: isEmpty ? undefined : batch.maxTimestamp(bytes, 0),
    /** How many of the fetched bytes were before `to`. */
    usedBytes:
      batchPositions(bytes).find((at) => batch.baseOffset(bytes, at) >= to) ?? bytes.length,
  };
}

async function markOpen(
  client: ClusterClient,
  target: FetchTarget,
  rows: readonly Row[],
): Promise<void> {
  const undecided = rows.filter(({ transaction }) => transaction?.outcome === 'unknown');
  if (undecided.length === 0) return;
  const topics = [{ name: target.topic, partitionIndexes: [target.partition] }];
  const response = await client.toBroker(target.leader, DescribeProducers, { topics });
  const found = checked(response.topics[0]?.partitions[0], `partition ${partitionName(target)}`);
  const starts = new Map(
    found.activeProducers.map((one) => [one.producerId, one.currentTxnStartOffset]),
  );
  for (const { transaction, offset } of undecided) {
    const start = starts.get(Number(transaction?.producerId)) ?? -1;
    if (transaction && start >= 0 && start <= offset) transaction.outcome = 'open';
  }
}

/** The record at this offset, ignoring the filter. Undefined if there is none. */
export async function readRow(
  reader: Reader,
  target: FetchTarget,
  offset: Offset,
  hasDetail: boolean,
) {
  const range = { from: offset, to: offset + 1, maxBytes: INLINE_BYTES };
  const wanted = { limit: 1, keeps: 'first', hasDetail, includesAll: true } as const;
  return (await readRows(reader, target, range, wanted)).rows[0];
}
