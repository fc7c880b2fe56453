/**
 * The tasks that turn fetched batches into rows for the console, or into the lines of an export.
 * They take and return plain data, so that `read.ts` can run them in a worker thread or process.
 */
import type { Offset, TopicPartition } from '../../../base/ids';
import { compactJson } from '../../../base/json-tokens';
import type { OffloadTask } from '../../../platform/platform';
import * as batch from '../../../protocol/records/batch';
import { CorruptRecordError } from '../../../protocol/records/corrupt-record-error';
import type { BatchRecord } from '../../../protocol/records/record';
import { formatExactJson } from '../message-json';
import { type Filter, Matcher } from './filter';
import { type BatchRange, findRecords, type RecordMatch, type ScanProgress } from './find-records';
import { type FormatChoice, TopicFormats } from './formats/formats';
import type * as SchemaModule from './formats/schemas';
import { type Row, type RowOptions, toRow } from './rows';

export interface ScanInput extends BatchRange {
  readonly filter: Filter;
  readonly formats: readonly FormatChoice[];
  /** Undefined without a schema registry. */
  readonly schemas?: SchemaModule.Schemas;
}

export interface RecordSelection extends RowOptions {
  /** The maximum number of rows, at least 1. */
  readonly limit: number;
  /** Which rows to return if there are more than `limit`. */
  readonly keeps: 'first' | 'last';
  /** Whether to return records that do not match, too. The filter then only marks matches. */
  readonly includesNonMatching?: boolean;
}

export interface ScanOutput extends ScanProgress {
  /** How many records the filter could not check, because their schema did not decode them. */
  readonly undecodedCount: number;
  /** The schema ids in the batches, if a schema was missing. The task should then run again. */
  readonly neededIds?: SchemaModule.NeededIds;
}

export interface ScannedRows extends ScanOutput {
  /** The rows in the order of their offsets. */
  readonly rows: Row[];
  /** Whether `keeps: 'last'` left out matches. `undecodedCount` then omits their range too. */
  readonly hasEarlierMatches: boolean;
  /** The offset of the first record that `undecodedCount` counts. */
  readonly undecodedOffset: Offset | undefined;
}

export interface ExportedLines extends ScanOutput {
  readonly lines: string;
  /** Why the record after the last line cannot be exported. */
  readonly problem: string | undefined;
}

const MAX_EXPORTED_HEADERS = 100_000;
/** A larger record is refused without the cost of formatting it. */
const MAX_EXPORTED_RECORD_BYTES = 8 * 1024 * 1024;
const MAX_LINE_CHARACTERS = 8 * 1024 * 1024;
/** An export task ends with the line that exceeds this length. */
const MAX_EXPORT_CHARACTERS = 1024 * 1024;
const LINE_TOO_LONG = {
  problem: 'the record has more than 8 MiB as JSON. Use ottla consume --json',
};

/** Returns the matching records as rows. */
export const scanTask = createTask('scan records', scanRows);

/** Returns the matching, committed records as lines of JSON. */
export const exportTask = createTask('export records', exportRecords);

function scanRows(input: ScanInput & RecordSelection, matcher: Matcher): ScannedRows {
  const { limit, keeps } = input;
  // `findRecords` updates this in place, so it is also correct after leaving the loop early.
  const progress = { nextOffset: input.from, scannedBytes: 0 };
  const matches: RecordMatch[] = [];
  let matchCount = 0;
  const selectingMatcher = input.includesNonMatching ? undefined : matcher;
  for (const match of findRecords(input, progress, selectingMatcher)) {
    matchCount += 1;
    matches.push(match);
    if (matches.length === limit && keeps === 'first') break;
    // Dropping old matches in bulk is cheaper than shifting the array for each new one.
    if (matches.length === 2 * limit) matches.splice(0, limit);
  }

  const rows = matches.slice(-limit).map((match) => toRow(input, matcher, match));
  const hasEarlierMatches = matchCount > limit;
  // The scan that returns the earlier matches will count the undecoded records among them.
  const firstOffset = hasEarlierMatches && rows[0] ? rows[0].offset : input.from;
  const undecodedOffsets = matcher.undecodedOffsets.filter((offset) => offset >= firstOffset);
  return {
    ...progress,
    rows,
    hasEarlierMatches,
    undecodedCount: undecodedOffsets.length,
    undecodedOffset: undecodedOffsets[0],
  };
}

function exportRecords(input: ScanInput, matcher: Matcher): ExportedLines {
  const progress = { nextOffset: input.from, scannedBytes: 0 };
  let lines = '';
  let problem: string | undefined;
  // A record outside of a transaction has no outcome, and counts as committed.
  for (const { position, outcome = 'committed', record } of findRecords(input, progress, matcher)) {
    if (outcome !== 'committed' || batch.isControl(input.bytes, position)) continue;
    const result = exportRecord(input, matcher, record);
    if ('problem' in result) {
      problem = result.problem;
      break;
    }
    lines += result.line;
    if (lines.length >= MAX_EXPORT_CHARACTERS) break;
  }
  return { ...progress, lines, problem, undecodedCount: matcher.undecodedOffsets.length };
}

function exportRecord(
  partition: TopicPartition,
  matcher: Matcher,
  record: BatchRecord | CorruptRecordError,
): { line: string } | { problem: string } {
  if (record instanceof CorruptRecordError) return { problem: record.message };
  if (record.headerCount > MAX_EXPORTED_HEADERS) {
    return { problem: `more than ${MAX_EXPORTED_HEADERS} headers` };
  }
  if (record.sizeInBytes > MAX_EXPORTED_RECORD_BYTES) return LINE_TOO_LONG;
  const line = formatLine(partition, matcher, record);
  return line.length > MAX_LINE_CHARACTERS ? LINE_TOO_LONG : { line };
}

/** Joins the JSON as text, because parsing the decoded parts would round their 64-bit numbers. */
function formatLine(partition: TopicPartition, matcher: Matcher, record: BatchRecord): string {
  const decodedParts: { key?: string; value?: string } = {};
  let schemaMembers = '';
  for (const part of ['key', 'value'] as const) {
    const content = matcher.readWithSchema(record, part);
    if (content?.schema === undefined) continue;
    const { schema, decodeError, text } = content;
    schemaMembers += `,"${part}Schema":${JSON.stringify({ ...schema, problem: decodeError })}`;
    if (decodeError === undefined) decodedParts[part] = compactJson(text);
  }
  const unclosedObject = formatExactJson(partition, record, decodedParts).slice(0, -1);
  return `${unclosedObject}${schemaMembers}}\n`;
}

/** Wraps `scan` in a task that gives it a matcher, and reports missing schemas. */
function createTask<Input extends ScanInput, Output extends ScanOutput>(
  name: string,
  scan: (input: Input, matcher: Matcher) => Output,
): OffloadTask<Input, Output> {
  const work = (input: Input): Output => {
    const decoder = input.schemas && createSchemaDecoder(input.schemas);
    const formats = new TopicFormats(input.topic, input.formats, decoder);
    const runScan = () => scan(input, new Matcher(input.filter, input.partition, formats));
    if (decoder === undefined) return runScan();

    const output = decoder.runWithTimeLimit(runScan);
    if (!decoder.needsSchemas) return output;
    // With more schemas, the filter can reach records and parts that it has not read this time.
    return { ...output, neededIds: decoder.collectIds(readAllRecords(input)) };
  };
  return { name, isSlow: true, work };
}

/** Loads the decoder on first use, because a scan without a registry does not need its code. */
function createSchemaDecoder(schemas: SchemaModule.Schemas): SchemaModule.SchemaDecoder {
  const { SchemaDecoder }: typeof SchemaModule = require('./formats/schemas');
  return new SchemaDecoder(schemas);
}

function* readAllRecords(range: BatchRange): Generator<BatchRecord> {
  for (const { record } of findRecords(range, { nextOffset: range.from, scannedBytes: 0 })) {
    if (!(record instanceof CorruptRecordError)) yield record;
  }
}
