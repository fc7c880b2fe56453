/**
 * Implements `ottla log dump`. A reader for each type of file turns its contents into entries,
 * which are plain objects. They are then printed as tables or as JSON lines.
 */
import { isUtf8 } from 'node:buffer';
import { basename, dirname, resolve } from 'node:path';
import { METADATA_TOPIC, type Offset } from '../../base/ids';
import * as batch from '../../protocol/records/batch';
import { parsePartitionDir } from '../../storage/files/names';
import { decodeEpochs } from '../../storage/log/leader-epochs';
import { decodePartitionMetadata } from '../../storage/log/partition-metadata';
import { readMetaProperties } from '../../storage/log-dir/meta-properties';
import { decodeOffsets } from '../../storage/log-dir/offset-checkpoints';
import { hasProducerId, leaderEpoch } from '../../storage/segment/batch-header';
import { formatIsoTime, formatTable } from '../admin/command';
import { ExitError, USAGE } from '../shared/output';
import {
  describeReadError,
  disk,
  readBatches,
  readJsonFile,
  readOffsetIndex,
  readProducerSnapshot,
  readTimeIndex,
  readTransactionIndex,
} from './files';
import { type DecodedRecord, decodeBatch, isLegacyBatch } from './records';

export interface DumpOptions {
  /** Prints one JSON object for each entry instead of tables. */
  readonly json?: boolean | undefined;
  /** Shows the headers of batches instead of their records. */
  readonly batches?: boolean | undefined;
  /** The topic of a segment, which decides how to decode it. The default is from its path. */
  readonly topic?: string | undefined;
}

type ReportProblem = (problem: string) => void;
/** One item of a file, such as a record. Its fields depend on the file, and all are printed. */
type Entry = object;
type Row = Record<string, string | undefined>;

interface FileReader {
  readonly namePattern: RegExp;
  read(path: string, options: DumpOptions, report: ReportProblem): Iterable<Entry>;
}

const READERS: readonly FileReader[] = [
  { namePattern: /\.(log|checkpoint)$/, read: readSegment },
  { namePattern: /\.index$/, read: readOffsetIndex },
  { namePattern: /\.timeindex$/, read: readTimeIndex },
  { namePattern: /\.txnindex$/, read: readTransactionIndex },
  { namePattern: /\.snapshot$/, read: readProducerSnapshot },
  { namePattern: /^leader-epoch-checkpoint$/, read: (path) => decodeEpochs(disk.readFile(path)) },
  { namePattern: /-offset-checkpoint$/, read: readOffsetCheckpoint },
  {
    namePattern: /^partition\.metadata$/,
    read: (path) => [{ topicId: decodePartitionMetadata(disk.readFile(path)) }],
  },
  {
    namePattern: /^meta\.properties$/,
    // The reader takes a directory, so for a temporary copy it shows the file in use.
    read: (path) => [{ ...readMetaProperties(disk, dirname(path)) }],
  },
  {
    namePattern: /^(quorum-state|\.kafka_cleanshutdown)$/,
    read: (path) => [Object.assign({}, readJsonFile(path))],
  },
];

/** A broker appends one of these to the name of a file while it writes or deletes it. */
const TEMPORARY_SUFFIX = /\.(deleted|cleaned|swap|part|tmp)$/;

// A segment does not fit into one string, so a new table begins at either of these two limits.
const MAX_TABLE_ROWS = 1000;
const MAX_TABLE_CHARACTERS = 1024 * 1024;
/** One long cell would make all rows wide. Only the last column is never truncated. */
const MAX_CELL_CHARACTERS = 200;

/**
 * Yields the output for a file, as far as it can be read, and passes any corruption to `report`.
 * Throws ExitError if the file's name is not one that a broker uses.
 */
export function* dumpFile(
  file: string,
  options: DumpOptions,
  report: ReportProblem,
): Generator<string> {
  const entries = readUntilCorruption(findReader(file), file, options, report);
  if (options.json) {
    for (const entry of entries) yield JSON.stringify(toJsonValue({ file, ...entry }));
  } else {
    yield `${file}:`;
    yield* formatTables(entries);
  }
}

function findReader(file: string): FileReader {
  const name = basename(file).replace(TEMPORARY_SUFFIX, '');
  const reader = READERS.find(({ namePattern }) => namePattern.test(name));
  if (reader !== undefined) return reader;
  throw new ExitError(
    USAGE,
    `ottla: ${file} is not a segment, index, snapshot or checkpoint. ` +
      'Name files of a log directory, for example ottla-data/orders-0/*.log.',
  );
}

function* readUntilCorruption(
  reader: FileReader,
  path: string,
  options: DumpOptions,
  report: ReportProblem,
): Generator<Entry> {
  try {
    yield* reader.read(path, options, report);
  } catch (error) {
    report(describeReadError(error));
  }
}

function readOffsetCheckpoint(path: string): Entry[] {
  return Array.from(decodeOffsets(disk.readFile(path)), ([key, offset]) => {
    // The key is `topic partition`.
    const [topic, partition] = key.split(' ');
    return { topic, partition: Number(partition), offset };
  });
}

function* readSegment(path: string, options: DumpOptions, report: ReportProblem): Generator<Entry> {
  const topic = findTopic(path, options);
  for (const { position, bytes } of readBatches(path)) {
    const { records, problem } = decodeBatch(bytes, topic);
    if (problem !== undefined) report(`the batch at position ${position} ${problem}`);

    const header = { position, ...readHeader(bytes), isValid: problem === undefined };
    if (options.batches) {
      yield header;
    } else if (options.json) {
      yield { ...header, records };
    } else if (records.length === 0) {
      // A table has a row for each record, so this batch would otherwise be invisible.
      yield { offset: header.lastOffset, type: 'batch', value: header };
    } else {
      yield* records.map((record) => toRecordEntry(record, bytes));
    }
  }
}

/** Returns the topic that decides how records are decoded, or undefined if it is unknown. */
function findTopic(path: string, options: DumpOptions): string | undefined {
  // A temporary suffix can follow the extension.
  const isMetadataSnapshot = basename(path).includes('.checkpoint');
  if (isMetadataSnapshot) return METADATA_TOPIC;
  const dirName = basename(dirname(resolve(path)));
  return options.topic ?? parsePartitionDir(dirName)?.topic;
}

function readHeader(bytes: Buffer): { readonly lastOffset: Offset } & Record<string, unknown> {
  if (isLegacyBatch(bytes)) {
    const magic = batch.magic(bytes, 0);
    // These formats store the last offset where the current one has the base offset.
    return { lastOffset: batch.baseOffset(bytes, 0), sizeInBytes: bytes.length, magic };
  }
  // The caller adds the position in the file. Decoded fields replace the attributes and the delta.
  const {
    position: _position,
    attributes: _attributes,
    lastOffsetDelta: _delta,
    ...header
  } = batch.readBatchHeader(bytes, 0);
  return header;
}

function toRecordEntry(record: DecodedRecord, batchBytes: Buffer): Entry {
  return {
    offset: record.offset,
    time: formatIsoTime(record.timestamp),
    epoch: leaderEpoch(batchBytes, 0),
    producer: hasProducerId(batchBytes, 0) ? batch.exactProducerId(batchBytes, 0) : undefined,
    type: record.type,
    key: record.key,
    headers: record.headers.length > 0 ? record.headers : undefined,
    value: record.value,
  };
}

function* formatTables(entries: Iterable<Entry>): Generator<string> {
  let rows: Row[] = [];
  let characterCount = 0;
  for (const entry of entries) {
    const row: Row = {};
    const lastColumn = Object.keys(entry).at(-1);
    for (const [column, value] of Object.entries(entry)) {
      const text = formatCell(value);
      characterCount += text?.length ?? 0;
      row[column] = column === lastColumn ? text : truncateCell(text);
    }
    rows.push(row);

    if (rows.length >= MAX_TABLE_ROWS || characterCount >= MAX_TABLE_CHARACTERS) {
      yield formatRows(rows);
      rows = [];
      characterCount = 0;
    }
  }
  if (rows.length > 0) yield formatRows(rows);
}

/** Formats a table with the columns of its widest row, except those that no row has a value for. */
function formatRows(rows: readonly Row[]): string {
  // Only segments mix shapes: the rows of empty and legacy batches lack some of the columns.
  let columns: string[] = [];
  for (const rowColumns of rows.map(Object.keys)) {
    if (rowColumns.length > columns.length) columns = rowColumns;
  }
  const usedColumns = columns.filter((column) => rows.some((row) => row[column] !== undefined));
  return formatTable(rows, usedColumns);
}

/** Returns undefined for a missing value, as `JSON.stringify` does. */
function formatCell(value: unknown): string | undefined {
  const jsonValue = toJsonValue(value);
  return typeof jsonValue === 'string' ? jsonValue : JSON.stringify(jsonValue);
}

function truncateCell(text: string | undefined): string | undefined {
  if (text === undefined || text.length <= MAX_CELL_CHARACTERS) return text;
  return `${text.slice(0, MAX_CELL_CHARACTERS)}…`;
}

/** Bytes become a string, or `{ base64 }` if not UTF-8. Numbers beyond 2^53 become strings. */
function toJsonValue(value: unknown): unknown {
  if (typeof value === 'bigint') {
    return Number.isSafeInteger(Number(value)) ? Number(value) : `${value}`;
  }
  if (typeof value !== 'object' || value === null) return value;
  if (ArrayBuffer.isView(value)) {
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    return isUtf8(bytes) ? bytes.toString() : { base64: bytes.toString('base64') };
  }
  if (isIterable(value)) return Array.from(value, toJsonValue);
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [name, toJsonValue(field)]),
  );
}

function isIterable(value: object): value is Iterable<unknown> {
  return Symbol.iterator in value;
}
