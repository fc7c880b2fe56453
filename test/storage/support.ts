/**
 * Shared by the storage tests: a simulated machine with a log, and functions that build batches.
 */
import { METADATA_TOPIC_ID, type Offset } from '../../src/base/ids';
import type { Disk } from '../../src/platform/platform';
import { readBatchHeader } from '../../src/protocol/records/batch';
import { batchPositions } from '../../src/protocol/records/batches';
import { type BatchOptions, buildBatch, type RecordIn } from '../../src/protocol/records/builder';
import { readAllRecords } from '../../src/protocol/records/record';
import { StorageContext } from '../../src/storage/context';
import type { Log, LogOptions, LogRead } from '../../src/storage/log/log';
import { createLog, openLogSync } from '../../src/storage/log/open';
import { LogDir } from '../../src/storage/log-dir/log-dir';
import { writeMetaProperties } from '../../src/storage/log-dir/meta-properties';
import { type LogSettings, logSettings } from '../../src/storage/settings';
import { topicSettings } from '../support/settings';
import { type TestMachine, TestWorld } from '../support/world';

export const DIR = '/data';
export const TOPIC_ID = 'vWQ2Zv5cSfyvN8x_sjnLPA';
export const DIRECTORY_ID = 'R4mbT3ckSRyR4mbT3ckSRw';
const PARTITION = { topic: 'orders', partition: 3 };
export const PARTITION_PATH = `${DIR}/orders-3`;

/** A machine with a simulated clock and one log directory. */
export class StorageFixture {
  readonly world: TestWorld;
  readonly machine: TestMachine;
  context: StorageContext;
  dir: LogDir;

  constructor(disk?: Disk) {
    this.world = new TestWorld();
    this.machine = this.world.machine('host', disk);
    this.machine.disk.makeDir(DIR);
    this.context = newContext(this.machine);
    this.dir = new LogDir(DIR, DIRECTORY_ID);
  }

  get disk(): Disk {
    return this.machine.disk;
  }

  create(settings: Partial<LogSettings> = {}): Log {
    return createLog(
      this.context,
      this.dir,
      PARTITION,
      PARTITION_PATH,
      TOPIC_ID,
      withDefaults(settings),
    );
  }

  /** Opens the log again like a new process, after a crash or (`isClean`) a clean shutdown. */
  reopen(settings: Partial<LogSettings> = {}, options: Partial<LogOptions> = {}): Log {
    this.context = newContext(this.machine);
    this.dir = new LogDir(DIR, DIRECTORY_ID);
    return openLogSync(this.context, this.dir, logOptions(settings, options));
  }

  done<Value>(promise: Promise<Value>): Promise<Value> {
    return this.world.outcome(promise);
  }
}

function newContext(machine: TestMachine): StorageContext {
  return new StorageContext(machine, { producerIdExpirationMs: 86_400_000 });
}

export function withDefaults(settings: Partial<LogSettings>): LogSettings {
  return { ...logSettings(topicSettings()), ...settings };
}

export function logOptions(
  settings: Partial<LogSettings>,
  options: Partial<LogOptions> = {},
): LogOptions {
  return {
    ...PARTITION,
    path: PARTITION_PATH,
    settings: withDefaults(settings),
    recoveryPoint: 0,
    startOffset: 0,
    highWatermark: 0,
    isClean: false,
    ...options,
  };
}

/** A batch of `count` records. */
export function batchOf(
  count: number,
  timestamps: number | readonly number[] = 1000,
  options: BatchOptions & { readonly valueBytes?: number } = {},
): Buffer {
  const { valueBytes = 10, ...rest } = options;
  const records = Array.from({ length: count }, (_, index): RecordIn => {
    const timestamp = typeof timestamps === 'number' ? timestamps : (timestamps[index] ?? -1);
    return { timestamp, key: `k${index}`, value: Buffer.alloc(valueBytes, index) };
  });
  return buildBatch(records, rest);
}

/** A batch of an idempotent producer. */
export function batchBy(
  producerId: number,
  producerEpoch: number,
  baseSequence: number,
  count = 1,
  timestamp = 1000,
  options: BatchOptions = {},
): Buffer {
  return batchOf(count, timestamp, { producerId, producerEpoch, baseSequence, ...options });
}

/** A transaction marker. */
export function markerBy(
  producerId: number,
  producerEpoch: number,
  kind: 'abort' | 'commit',
  coordinatorEpoch: number,
  timestamp = 1000,
): Buffer {
  const key = Buffer.from([0, 0, 0, kind === 'commit' ? 1 : 0]);
  const value = Buffer.alloc(6);
  value.writeInt32BE(coordinatorEpoch, 2);
  const options = { producerId, producerEpoch, isTransactional: true, isControl: true };
  return buildBatch([{ timestamp, key, value }], options);
}

/** Reads the bytes of a slice and releases it. */
export function bytesOf(read: LogRead | undefined): Buffer {
  if (read?.slice === undefined) return Buffer.alloc(0);
  const { file, position, length } = read.slice;
  const bytes = Buffer.alloc(length);
  const count = file.read(bytes, 0, length, position);
  read.slice.release();
  return bytes.subarray(0, count);
}

/** The offsets of all records from `from` on. */
export function offsetsOf(log: Log, from: Offset = log.startOffset, maxBytes = 1024): Offset[] {
  const offsets: Offset[] = [];
  for (let next = from; next < log.endOffset; ) {
    const read = log.readBytes(next, { maxBytes, atLeastOneBatch: true });
    if (read === undefined || read.bytes.length === 0) break;
    for (const at of batchPositions(read.bytes)) {
      for (const { offset } of readAllRecords(read.bytes, at))
        if (offset >= next) offsets.push(offset);
    }
    next = read.nextOffset;
  }
  return offsets;
}

export function headersOf(bytes: Buffer) {
  return batchPositions(bytes).map((at) => readBatchHeader(bytes, at));
}

/** The names of the files and directories in a directory. */
export const namesIn = (disk: Disk, path: string): string[] =>
  disk.list(path).map(({ name }) => name);

/** Creates a formatted log directory. */
export async function format(disk: Disk, dir: string, directoryId: string): Promise<void> {
  disk.makeDir(dir);
  await writeMetaProperties(disk, dir, { clusterId: METADATA_TOPIC_ID, nodeId: 1, directoryId });
}

export const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, index) => from + index);
