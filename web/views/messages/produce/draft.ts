/**
 * A draft is a key, value or header value as the user types it into the produce form. This file
 * creates drafts from existing records, and turns drafts into the line of JSON that both the server
 * and `ottla produce --input json` accept.
 */

import { invariant } from '../../../../src/base/invariant';
import { compactJson } from '../../../../src/base/json-tokens';
import { decodeUtf8, fromBase64, fromHex, toBase64, toHex } from '../bytes';
import type { Payload } from '../types';

/** How the text becomes bytes. With `schema`, the text is JSON that a schema encodes. */
export type DraftFormat = 'text' | 'hex' | 'base64' | 'null' | 'schema';

export interface Draft {
  readonly format: DraftFormat;
  readonly text: string;
  /** The exact bytes of a copied record with a schema. Any edit clears them. */
  readonly originalBase64?: string | undefined;
}

export interface HeaderDraft extends Draft {
  readonly name: string;
}

export interface RecordDraft {
  readonly key: Draft;
  readonly value: Draft;
  readonly headers: readonly HeaderDraft[];
  /** The partition number as typed. If it is empty, the key chooses the partition. */
  readonly partition: string;
}

/** What an error message calls the invalid part of a record. */
type PartName = 'key' | 'value' | 'header';

/** Larger binary data is edited as base64, which is more compact. */
const MAX_HEX_BYTES = 1024;

/** Creates a draft that reproduces the exact bytes of a payload, as text where possible. */
export function createDraft(
  payload: Payload | null,
  { isMultiline }: { isMultiline: boolean },
): Draft {
  if (payload === null) return { format: 'null', text: '' };

  const bytes = fromBase64(payload.base64);
  const text = decodeUtf8(bytes);
  // A text area normalizes carriage returns, and a single-line input drops all line breaks.
  const alteredCharacters = isMultiline ? /\r/ : /[\r\n]/;
  if (payload.isText && !alteredCharacters.test(text)) return { format: 'text', text };
  if (bytes.length > MAX_HEX_BYTES) return { format: 'base64', text: payload.base64 };
  return { format: 'hex', text: toHex(bytes) };
}

/** Tells whether a schema must still turn the draft into bytes. */
export function needsSchemaEncoding({ format, originalBase64 }: Draft): boolean {
  return format === 'schema' && originalBase64 === undefined;
}

/**
 * Formats a record as a line of JSON. A line has one encoding, so if any part is binary, all parts
 * are written in base64. Throws if a draft is invalid, or if one still needs its schema while
 * another is binary. Only a command has that limit: the form encodes such drafts before it submits.
 */
export function formatRecordLine({ key, value, headers, partition }: RecordDraft): string {
  const drafts = [key, value, ...headers];
  const usesBase64 = drafts.some(isBinary);
  if (usesBase64 && drafts.some(needsSchemaEncoding)) {
    throw new Error('One line cannot mix schema fields and raw bytes.');
  }

  const toJson = (draft: Draft, partName: PartName): string => {
    if (draft.format === 'null') return 'null';
    if (needsSchemaEncoding(draft)) return compactJson(draft.text);
    return JSON.stringify(usesBase64 ? encodeAsBase64(draft, partName) : draft.text);
  };

  // The line is assembled as text, because parsing the user's JSON would round 64-bit integers.
  const members = [`"key":${toJson(key, 'key')}`, `"value":${toJson(value, 'value')}`];
  if (partition !== '') members.push(`"partition":${JSON.stringify(Number(partition))}`);
  if (headers.length > 0) {
    const pairs = headers.map(
      (header) => `[${JSON.stringify(header.name)},${toJson(header, 'header')}]`,
    );
    members.push(`"headers":[${pairs.join(',')}]`);
  }
  if (usesBase64) members.push('"encoding":"base64"');
  return `{${members.join(',')}}`;
}

function isBinary({ format, originalBase64 }: Draft): boolean {
  return format === 'hex' || format === 'base64' || originalBase64 !== undefined;
}

function encodeAsBase64({ format, text, originalBase64 }: Draft, partName: PartName): string {
  if (originalBase64 !== undefined) return originalBase64;
  if (format === 'text') return toBase64(new TextEncoder().encode(text));

  invariant(format === 'hex' || format === 'base64', 'null and schema drafts are written as JSON');
  try {
    return toBase64(format === 'hex' ? fromHex(text) : fromBase64(text));
  } catch (cause) {
    throw new Error(`The ${partName} is not valid ${format}.`, { cause });
  }
}
