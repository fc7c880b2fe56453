/**
 * The CSV format that `--reset-offsets` writes with `--export` and reads with `--from-file`. A line
 * is `group,topic,partition,offset`. If the command has exactly one `--group`, the export omits
 * the group, and the file may omit it.
 */
import { readFileSync } from 'node:fs';
import { errorMessage } from '../../../base/system-error';
import type { NewOffset } from '../../../tools/admin/offsets';
import { type Arguments, parseSignedInteger, UsageError } from '../arguments';

/** The offset that a reset gives to a group in one partition. */
export interface ResetRow extends NewOffset {
  readonly group: string;
}

/**
 * Matches a quoted field, in which `""` stands for a quote, or else all up to the next comma. An
 * empty field does not match, so it counts as omitted.
 */
const FIELD = /"(?:[^"]|"")*"|[^,]+/g;

/** Kafka's CSV library quotes every longer value. */
const MAX_UNQUOTED_LENGTH = 24;
/** That library also quotes a value with any character that precedes the hyphen in ASCII. */
const NEEDS_QUOTES = /[^\x2d-\uffff]/;

/** Returns the lines for `--export`. As in Kafka, the last one is empty. */
export function formatResetCsv(rows: readonly ResetRow[], args: Arguments): string[] {
  const omitsGroup = findSingleGroup(args) !== undefined;
  const lines = rows.map(({ group, topic, partition, newOffset }) => {
    const fields = `${quote(topic)},${partition},${newOffset}`;
    return omitsGroup ? fields : `${quote(group)},${fields}`;
  });
  return [...lines, ''];
}

/** Reads the file of `--from-file`. Throws a UsageError if it is unreadable or malformed. */
export function readResetCsv(args: Arguments): ResetRow[] {
  const file = args.getRequired('from-file');
  const defaultGroup = findSingleGroup(args);
  const rows: ResetRow[] = [];
  for (const [index, line] of readLines(file).entries()) {
    if (line !== '') rows.push(parseLine(line, `line ${index + 1} of ${file}`, defaultGroup));
  }
  return rows;
}

function findSingleGroup(args: Arguments): string | undefined {
  const groups = args.getAll('group');
  return groups.length === 1 ? groups[0] : undefined;
}

function readLines(file: string): string[] {
  try {
    return readFileSync(file, 'utf8').split(/\r?\n/);
  } catch (error) {
    throw new UsageError(`--from-file cannot be read: ${errorMessage(error)}`);
  }
}

function parseLine(line: string, location: string, defaultGroup: string | undefined): ResetRow {
  const fields = line.match(FIELD)?.map(unquote) ?? [];
  // The fields are read from the end, because the first one is optional.
  const [offset = '', partition = '', topic, group = defaultGroup, extraField] = fields.reverse();
  if (topic === undefined || group === undefined || extraField !== undefined) {
    throw new UsageError(`${location} must be group,topic,partition,offset`);
  }
  return {
    group,
    topic,
    partition: parseSignedInteger(`the partition in ${location}`, partition.trim()),
    newOffset: parseSignedInteger(`the offset in ${location}`, offset.trim()),
  };
}

function quote(value: string): string {
  const needsQuotes = value.length > MAX_UNQUOTED_LENGTH || NEEDS_QUOTES.test(value);
  return needsQuotes ? `"${value.replaceAll('"', '""')}"` : value;
}

function unquote(field: string): string {
  return field.startsWith('"') ? field.slice(1, -1).replaceAll('""', '"') : field;
}
