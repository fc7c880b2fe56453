/** Prepares a key, value or header value for display as JSON, text or bytes. */
import { useMemo } from 'preact/hooks';
import type { Field } from '../../../../src/base/record-filter';
import { decodeUtf8, fromBase64 } from '../bytes';
import { type JsonTree, parseJsonTree } from '../json-tree';
import { type Mark, parseMarks } from '../marks';
import type { LoadedRecord, Payload } from '../types';

interface ParsedContent {
  readonly bytes: Uint8Array;
  /** Whether the payload is shown as bytes instead of text. */
  readonly isBinary: boolean;
  /** The text that the server has decoded, or else the bytes as UTF-8. Empty for binary data. */
  readonly text: string;
  /** Present if the text is shown as JSON. */
  readonly jsonTree: JsonTree | undefined;
}

export interface ParsedPayload extends Omit<Payload, 'marks'>, ParsedContent {
  /** The matches of the search: in `bytes` for binary data, and otherwise in `text`. */
  readonly marks: readonly Mark[];
}

/** The props of the components that show a payload. */
export interface PayloadProps {
  record: LoadedRecord;
  /** Which part of the record the payload is. */
  field: Field;
  payload: ParsedPayload;
}

/** Parses a payload. Each poll brings a new object, so it parses again only if the data differs. */
export function useParsedPayload(payload: Payload): ParsedPayload {
  const { base64, format, encoding, decoded } = payload;
  const content = useMemo(() => parseContent(payload), [base64, format, encoding, decoded]);
  return { ...payload, ...content, marks: parseMarks(payload.marks) };
}

/** Drops the decoding of a payload, so that it is shown as bytes. */
export function toRawPayload({ base64, size, isText, encoding, marks }: Payload): Payload {
  // Positions in decoded text do not apply to the bytes.
  const byteMarks = encoding === 'bytes' ? marks : [];
  return { base64, size, isText, encoding: 'bytes', marks: byteMarks };
}

function parseContent(payload: Payload): ParsedContent {
  const bytes = fromBase64(payload.base64);
  if (payload.encoding === 'bytes') return { bytes, isBinary: true, text: '', jsonTree: undefined };

  const text = payload.decoded ?? decodeUtf8(bytes);
  return { bytes, isBinary: false, text, jsonTree: detectJson(text, payload) };
}

function detectJson(text: string, { format, encoding }: Payload): JsonTree | undefined {
  if (format === 'text') return undefined;
  const tree = parseJsonTree(text);
  if (!tree.isComplete) return undefined;
  // A lone number or `true` is valid JSON too, but is more likely meant as text.
  const isObjectOrArray = tree.tokens.length > 1;
  return encoding === 'json' || isObjectOrArray ? tree : undefined;
}
