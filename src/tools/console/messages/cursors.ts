/**
 * The text form of a cursor, the position where a page of records starts. The Messages view keeps
 * it in its URL. It needs no escaping, because topic names contain neither `:` nor `,`.
 */

import type { Offset } from '../../../base/ids';
import type { Cursor } from '../../admin/browse/page';
import { createArgumentError, readString, type Source } from '../arguments';

/** Matches `offset:OFFSET` and `time:MILLISECONDS`. Up to 15 digits are always a safe integer. */
const NUMBER_CURSOR = /^(offset|time):(\d{1,15})$/;
/** Matches `row:TOPIC:PARTITION:OFFSET:TIMESTAMP`. The timestamp can be any int64. */
const ROW_CURSOR = /^row:([\w.-]+):(\d{1,9}):(\d{1,15}):(-?\d{1,19})$/;
/** Matches one entry of `offsets:PARTITION_NAME:OFFSET,PARTITION_NAME:OFFSET`. */
const OFFSET_ENTRY = /^([\w.-]+):(\d{1,15})$/;
const OFFSETS_PREFIX = 'offsets:';

/** Formats a cursor as the text that `readCursor` accepts. */
export function formatCursor(cursor: Cursor): string {
  switch (cursor.kind) {
    case 'earliest':
    case 'latest':
      return cursor.kind;
    case 'offset':
    case 'time':
      return `${cursor.kind}:${cursor.value}`;
    case 'row':
      return `row:${cursor.topic}:${cursor.partition}:${cursor.offset}:${cursor.timestamp}`;
    case 'offsets': {
      const entries = Array.from(cursor.values, ([name, offset]) => `${name}:${offset}`);
      return OFFSETS_PREFIX + entries.join(',');
    }
  }
}

/** Reads a cursor from an argument. Throws an HttpError with status 400 if it is malformed. */
export function readCursor(source: Source, name: string): Cursor {
  const text = readString(source, name);
  if (text === 'earliest' || text === 'latest') return { kind: text };

  const cursor = parseNumberCursor(text) ?? parseRowCursor(text) ?? parseOffsetsCursor(text);
  if (cursor !== undefined) return cursor;
  // The message names only the forms that users write by hand.
  throw createArgumentError(name, 'earliest, latest, offset:NUMBER or time:MILLISECONDS');
}

function parseNumberCursor(text: string): Cursor | undefined {
  const [, kind, value] = NUMBER_CURSOR.exec(text) ?? [];
  if (kind !== 'offset' && kind !== 'time') return undefined;
  return { kind, value: Number(value) };
}

function parseRowCursor(text: string): Cursor | undefined {
  const [, topic, partition, offset, time] = ROW_CURSOR.exec(text) ?? [];
  if (topic === undefined || time === undefined) return undefined;
  // 19 digits can exceed an int64, which the protocol could not encode. Only a cursor that was
  // edited by hand has such a timestamp, so it may simply wrap around.
  const timestamp = BigInt.asIntN(64, BigInt(time));
  return { kind: 'row', topic, partition: Number(partition), offset: Number(offset), timestamp };
}

function parseOffsetsCursor(text: string): Cursor | undefined {
  if (!text.startsWith(OFFSETS_PREFIX)) return undefined;

  const values = new Map<string, Offset>();
  for (const entry of text.slice(OFFSETS_PREFIX.length).split(',')) {
    if (entry === '') continue;
    const [, partitionName, offset] = OFFSET_ENTRY.exec(entry) ?? [];
    if (partitionName === undefined) return undefined;
    values.set(partitionName, Number(offset));
  }
  return { kind: 'offsets', values };
}
