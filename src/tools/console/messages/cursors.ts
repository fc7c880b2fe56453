/** Formats and parses cursors, which the page keeps in its URL. Topic names have no `:` or `,`. */
import type { Cursor } from '../../admin/browse/page';
import { invalidArgument, type Source, string } from '../arguments';

const NUMBER = /^(offset|time):(\d{1,15})$/;
const ROW = /^row:([\w.-]+):(\d{1,9}):(\d{1,15}):(-?\d{1,19})$/;
const OFFSET = /^([\w.-]+):(\d{1,15})$/;

export function formatCursor(cursor: Cursor): string {
  if (cursor.kind === 'offsets') {
    return `offsets:${Array.from(cursor.values, (entry) => entry.join(':'))}`;
  }
  if (cursor.kind === 'row') {
    return `row:${cursor.topic}:${cursor.partition}:${cursor.offset}:${cursor.timestamp}`;
  }
  return 'value' in cursor ? `${cursor.kind}:${cursor.value}` : cursor.kind;
}

export function cursor(source: Source, name: string): Cursor {
  const given = string(source, name);
  if (given === 'earliest' || given === 'latest') return { kind: given };
  const [, kind, value] = NUMBER.exec(given) ?? [];
  if (kind === 'offset' || kind === 'time') return { kind, value: Number(value) };
  const [, topic, partition, offset, time = ''] = ROW.exec(given) ?? [];
  if (topic !== undefined) {
    const timestamp = BigInt.asIntN(64, BigInt(time));
    return { kind: 'row', topic, partition: Number(partition), offset: Number(offset), timestamp };
  }
  const parts = given.slice('offsets:'.length).split(',').filter(Boolean);
  const entries = parts.map((part) => OFFSET.exec(part)).filter((entry) => entry !== null);
  if (given.startsWith('offsets:') && entries.length === parts.length) {
    const values = new Map(entries.map(([, name = '', offset]) => [name, Number(offset)]));
    return { kind: 'offsets', values };
  }
  throw invalidArgument(name, 'earliest, latest, offset:NUMBER or time:MILLISECONDS');
}
