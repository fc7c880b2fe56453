/** Names the parts of the server's responses that the components of the Messages view share. */
import type { messages, record } from '../../../src/tools/console/messages';
import type { ResponseOf } from '../../lib/api';

/** A line of the stream that fills the list. */
export type StreamLine = ResponseOf<typeof messages>;
/** Reports the records that a page or search has found since the previous line. */
export type ProgressLine = Extract<StreamLine, { kind: 'progress' }>;
/** Completes a page, and has the cursors of the adjacent pages. */
export type EndLine = Extract<StreamLine, { kind: 'end' }>;
/** Reports changes after the page is complete. Only the live list gets such lines. */
export type LiveLine = Extract<StreamLine, { kind: 'live' }>;

/** An entry of the list: a record, a transaction marker or an unreadable batch. */
export type Row = ProgressLine['rows'][number];
/** A short excerpt of a key, value or header. */
export type PayloadPreview = NonNullable<Row['value']>;

/** A row with its full content, and the titles of the formats in which it can be read. */
export type LoadedRecord = ResponseOf<typeof record>;
/** The key, value, headers and batch of a record. */
export type RecordDetail = NonNullable<LoadedRecord['detail']>;
export type RecordHeader = RecordDetail['headers'][number];
/** The bytes of a key, a value or a header value, and how the server has decoded them. */
export type Payload = NonNullable<RecordDetail['value']>;
/** The parts of a record that can have a schema. */
export type KeyOrValue = 'key' | 'value';
