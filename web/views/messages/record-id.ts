/** Identifies a record as `topic:partition:offset`. Topic names cannot contain a colon. */
import type { Row } from './types';

/** The parts of an id. They come from the URL and stay strings, which the server validates. */
interface RecordLocation {
  readonly topic: string;
  readonly partition: string;
  readonly offset: string;
}

/** Builds the id that serves as the key of a row and as the URL parameter `record`. */
export function formatRecordId(row: Pick<Row, 'topic' | 'partition' | 'offset'>): string {
  return `${row.topic}:${row.partition}:${row.offset}`;
}

/** Splits an id. The missing parts of a malformed one are empty. */
export function parseRecordId(id: string): RecordLocation {
  const [topic = '', partition = '', offset = ''] = id.split(':');
  return { topic, partition, offset };
}
