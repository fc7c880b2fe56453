/** `ottla log dump`: the contents of a file as entries, and entries as text. */
import { isUtf8 } from 'node:buffer';
import { basename, dirname, resolve } from 'node:path';
import { METADATA_TOPIC } from '../../base/ids';
import * as batch from '../../protocol/records/batch';
import { parsePartitionDir } from '../../storage/files/names';
import { decodeEpochs } from '../../storage/log/leader-epochs';
import { decodePartitionMetadata } from '../../storage/log/partition-metadata';
import { readMetaProperties } from '../../storage/log-dir/meta-properties';
import { decodeOffsets } from '../../storage/log-dir/offset-checkpoints';
import { hasProducerId, leaderEpoch } from '../../storage/segment/batch-header';
import { table, timeOf } from '../admin/command';
import { ExitError, USAGE } from '../shared/output';
import {
  disk,
  problemOf,
  readBatches,
  readOffsetIndex,
  readProducerSnapshot,
  readTimeIndex,
  readTransactionIndex,
} from './files';
import { type DecodedRecord, decodeBatch } from './records';

export interface DumpOptions {
  readonly json?: boolean | undefined;
  /** Shows the headers of batches instead of their records. */
  readonly batches?: boolean | undefined;
  /** By default, the name of the file's directory says which topic it is. */
  readonly topic?: string | undefined;
}

type Report = (problem: string) => void;
type Reader = (path: string, options: DumpOptions, report: Report) => Iterable<object>;

const READERS: readonly (readonly [RegExp, Reader])[] = [
  [/\.(log|checkpoint)$/, segmentEntries],
  [/\.index$/, readOffsetIndex],
  [/\.timeindex$/, readTimeIndex],
  [/\.txnindex$/, readTransactionIndex],
  [/\.snapshot$/, readProducerSnapshot],
  [/^leader-epoch-checkpoint$/, (path) => decodeEpochs(disk.readFile(path))],
  [/-offset-checkpoint$/, checkpointEntries],
  [/^partition\.metadata$/, (path) => [{ topicId: decodePartitionMetadata(disk.readFile(path)) }]],
  [/^meta\.properties$/, (path) => [{ ...readMetaProperties(disk, dirname(path)) }]],
  [
    /^(quorum-state|\.kafka_cleanshutdown)$/,
    (path) => [{ ...JSON.parse(`${disk.readFile(path)}`) }],
  ],
];

/** A segment does not fit into memory as a string, so each table has at most about this size. */
const TABLE_ROWS = 1000;
const TABLE_CHARACTERS = 1024 * 1024;
/** One long cell would make all rows wide. Only the last column is never cut. */
const CELL_CHARACTERS = 200;

/** Yields the text for a file, as far as it can be read. Throws ExitError for an unknown type. */
export function* dumpFile(file: string, options: DumpOptions, report: Report): Generator<string> {
  const name = basename(file).replace(/\.(deleted|cleaned|swap|part|tmp)$/, '');
  const read = READERS.find(([pattern]) => pattern.test(name))?.[1];
  if (read === undefined) {
    const advice = 'Name files of a log directory, for example ottla-data/orders-0/*.log.';
    throw new ExitError(
      USAGE,
      `ottla: ${file} is not a segment, index, snapshot or checkpoint. ${advice}`,
    );
  }
  const entries = untilCorruption(() => read(file, options, report), report);
  if (options.json === true) {
    for (const entry of entries) yield JSON.stringify(plain({ file, ...entry }));
  } else {
    yield `${file}:`;
    yield* tables(entries);
  }
}

function* untilCorruption(read: () => Iterable<object>, report: Report): Generator<object> {
  try {
    yield* read();
  } catch (error) {
    report(problemOf(error));
  }
}

function checkpointEntries(path: string): object[] {
  return Array.from(decodeOffsets(disk.readFile(path)), ([key, offset]) => {
    const [topic, partition] = key.split(' ');
    return { topic, partition: Number(partition), offset };
  });
}

function* segmentEntries(path: string, options: DumpOptions, report: Report): Generator<object> {
  const ofDir = parsePartitionDir(basename(dirname(resolve(path))))?.topic ?? '';
  const topic = basename(path).includes('.checkpoint') ? METADATA_TOPIC : (options.topic ?? ofDir);
  for (const { position, bytes } of readBatches(path)) {
    const { records, problem } = decodeBatch(bytes, topic);
    if (problem !== undefined) report(`the batch at position ${position} ${problem}`);
    const header = { position, ...headerOf(bytes), isValid: problem === undefined };
    if (options.batches === true) yield header;
    else if (options.json === true) yield { ...header, records };
    else if (records.length === 0)
      yield { offset: header.lastOffset, type: 'batch', value: header };
    else yield* records.map((record) => recordRow(record, bytes));
  }
}

function headerOf(bytes: Buffer) {
  const magic = batch.magic(bytes, 0);
  if (magic < 2)
    return { lastOffset: batch.baseOffset(bytes, 0), sizeInBytes: bytes.length, magic };
  const {
    position: _position,
    attributes: _attributes,
    lastOffsetDelta: _delta,
    ...header
  } = batch.readBatchHeader(bytes, 0);
  return header;
}

const recordRow = (
  { offset, timestamp, type, key, headers, value }: DecodedRecord,
  bytes: Buffer,
) => ({
  offset,
  time: timeOf(timestamp),
  epoch: leaderEpoch(bytes, 0),
  producer: hasProducerId(bytes, 0) ? batch.exactProducerId(bytes, 0) : undefined,
  type,
  key,
  headers: headers.length > 0 ? headers : undefined,
  value,
});

type Row = Record<string, string | undefined>;

function* tables(entries: Iterable<object>): Generator<string> {
  const rows: Row[] = [];
  let characters = 0;
  for (const entry of entries) {
    const cells = Object.entries(entry).map(([name, value], at, all) => {
      const text = textOf(plain(value));
      characters += text?.length ?? 0;
      const isCut = at < all.length - 1 && text !== undefined && text.length > CELL_CHARACTERS;
      return [name, isCut ? `${text.slice(0, CELL_CHARACTERS)}…` : text];
    });
    rows.push(Object.fromEntries(cells));
    if (rows.length < TABLE_ROWS && characters < TABLE_CHARACTERS) continue;
    yield tableOf(rows.splice(0));
    characters = 0;
  }
  if (rows.length > 0) yield tableOf(rows);
}

/** Leaves out the columns that no row uses. */
function tableOf(rows: readonly Row[]): string {
  const names = rows
    .map(Object.keys)
    .reduce((most, next) => (next.length > most.length ? next : most));
  return table(
    rows,
    names.filter((name) => rows.some((row) => row[name] !== undefined)),
  );
}

const textOf = (value: unknown): string | undefined =>
  typeof value === 'string' ? value : JSON.stringify(value);

/** Bytes become a string, or `{ base64 }` if not UTF-8. Numbers beyond 2^53 become strings. */
function plain(value: unknown): unknown {
  if (typeof value === 'bigint')
    return Number.isSafeInteger(Number(value)) ? Number(value) : `${value}`;
  if (typeof value !== 'object' || value === null) return value;
  if (ArrayBuffer.isView(value)) {
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    return isUtf8(bytes) ? bytes.toString() : { base64: bytes.toString('base64') };
  }
  if (Symbol.iterator in value) return Array.from(value as Iterable<unknown>, plain);
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, plain(part)]));
}
