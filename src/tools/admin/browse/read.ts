/** Reads one piece of a partition, including its markers and aborted records. */
import type { Offset } from '../../../base/ids';
import { Mutex } from '../../../base/mutex';
import { nextTurn } from '../../../base/next-turn';
import type { Field } from '../../../base/record-filter';
import type { Offload, OffloadTask } from '../../../platform/platform';
import { WorkerCrashError } from '../../../platform/worker-lost-error';
import { DescribeProducers } from '../../../protocol/apis/describe-producers';
import { Fetch } from '../../../protocol/apis/fetch';
import * as batch from '../../../protocol/records/batch';
import { batchPositions } from '../../../protocol/records/batches';
import { NO_BYTES } from '../../../protocol/schema';
import { type ClusterClient, checked, isTemporary, partitionName } from '../cluster-client';
import { partitionsOf } from '../partitions';
import type { Filter } from './filter';
import type { FormatChoice } from './formats/formats';
import { type Batches, type Progress, type Row, scanTask, type Wanted } from './scan';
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

type Place = Pick<Source, 'topic' | 'partition' | 'leader'>;

export const MAX_FETCH_BYTES = 1024 * 1024;
/** The event loop reads this much itself, unless it is compressed. Most pages need no worker. */
const INLINE_BYTES = 32 * 1024;
/** Sending bytes to the worker thread copies their whole buffer in one turn. */
const MAX_COPIED_BYTES = 2 * MAX_FETCH_BYTES;

/** Whole batches from `from` on: at least one, and more up to `maxBytes`. Follows a new leader. */
export async function fetchBatches(
  client: ClusterClient,
  place: Place,
  from: Offset,
  maxBytes: number,
): Promise<Pick<Batches, 'bytes' | 'aborted'>> {
  const { topic, partition } = place;
  const fetch = async (isolationLevel: number) => {
    const partitions = [{ partition, fetchOffset: BigInt(from), partitionMaxBytes: maxBytes }];
    const request = { maxWaitMs: 0, minBytes: 1, isolationLevel, topics: [{ topic, partitions }] };
    const { responses } = await client.toBroker(place.leader, Fetch, request);
    return checked(responses[0]?.partitions[0], `partition ${partitionName(place)}`);
  };
  // Only a Fetch of committed records lists the aborted transactions.
  const stable = await fetch(1).catch(async (error: unknown) => {
    if (!isTemporary(error)) throw error;
    place.leader = (await partitionsOf(client, topic, partition))[0]?.leader ?? -1;
    return fetch(1);
  });
  if (stable.records?.length) {
    return { bytes: stable.records, aborted: stable.abortedTransactions ?? [] };
  }
  return { bytes: (await fetch(0)).records ?? NO_BYTES, aborted: undefined };
}

/** Runs a task for those of the batches that start before `to`, in a turn of its own. */
export function runOn<Input extends Batches, Output extends Progress>(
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
  // Without a list of aborted transactions, the markers behind the range say how they ended.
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

const TOO_LARGE = { problem: 'Decoding this record and those beside it needs too much memory.' };

/**
 * A task with schemas runs in a worker process, because a schema can need any amount of memory. If
 * it needs too much, a worker thread runs the task again and leaves the records undecoded.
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
    if (!(error instanceof WorkerCrashError)) throw error;
    const known = new Map(schemas.map(([id]) => [id, TOO_LARGE]));
    return offload.run(task, { ...input, schemas: { known, mayAsk: [] } });
  }
}

/** A hostile batch can need much time and memory, so readers take turns. */
const mutexes = new WeakMap<Offload, Mutex>();

/** V8 frees shared memory late, so a reader keeps using the same. It runs one task at a time. */
const sharedMemory = new WeakMap<Reader, Uint8Array>();

/** Copies the bytes in turns to memory that the worker thread can read without a further copy. */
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
 * Looks at records from `from` on, and before `to`. `next` says how far it came, and is greater
 * than `from`. With `floor`, it also looks at earlier records of the first batch, down to there.
 */
export async function readRows(
  reader: Reader,
  place: Place,
  range: { from: Offset; to: Offset; floor?: Offset; maxBytes: number },
  wanted: Wanted,
) {
  const { client, filter, formats, columns } = reader;
  const { topic, partition } = place;
  const { to, floor = range.from } = range;
  const { bytes, aborted } = await fetchBatches(client, place, range.from, range.maxBytes);
  const [first] = batchPositions(bytes);
  const firstOffset = first === undefined ? range.from : batch.baseOffset(bytes, first);
  const from = Math.max(floor, Math.min(firstOffset, range.from));
  const input = { topic, partition, bytes, aborted, from, to, filter, formats, columns, ...wanted };
  const scanned = await runOn(reader, scanTask, input);
  await markOpen(client, place, scanned.rows);
  const isEmpty = first === undefined || batch.magic(bytes, first) < 2;
  return {
    ...scanned,
    from,
    // Nothing comes back if compaction has removed the rest of the partition.
    next: scanned.next > range.from ? scanned.next : to,
    /** The greatest timestamp of the first batch. */
    timestamp: isEmpty ? undefined : batch.maxTimestamp(bytes, 0),
    /** How many of the fetched bytes were before `to`. */
    usedBytes:
      batchPositions(bytes).find((at) => batch.baseOffset(bytes, at) >= to) ?? bytes.length,
  };
}

async function markOpen(client: ClusterClient, place: Place, rows: readonly Row[]): Promise<void> {
  const undecided = rows.filter(({ transaction }) => transaction?.outcome === 'unknown');
  if (undecided.length === 0) return;
  const topics = [{ name: place.topic, partitionIndexes: [place.partition] }];
  const response = await client.toBroker(place.leader, DescribeProducers, { topics });
  const found = checked(response.topics[0]?.partitions[0], `partition ${partitionName(place)}`);
  const starts = new Map(
    found.activeProducers.map((one) => [one.producerId, one.currentTxnStartOffset]),
  );
  for (const { transaction, offset } of undecided) {
    const start = starts.get(Number(transaction?.producerId)) ?? -1;
    if (transaction && start >= 0 && start <= offset) transaction.outcome = 'open';
  }
}

/** The record at this offset, whatever the filter says. Undefined if there is none. */
export async function readRow(reader: Reader, place: Place, offset: Offset, hasDetail: boolean) {
  const range = { from: offset, to: offset + 1, maxBytes: INLINE_BYTES };
  const wanted = { limit: 1, keeps: 'first', hasDetail, takesAll: true } as const;
  return (await readRows(reader, place, range, wanted)).rows[0];
}
