/**
 * Makes the fields of a log line safe to write. Clients choose many of their values, so a value can
 * be huge, or contain characters that forge another line or control the operator's terminal.
 */
import { types } from 'node:util';
import { OperatorError } from '../../base/operator-error';
import type { LogFields } from '../platform';

const MAX_TEXT_LENGTH = 1_000;
const MAX_STACK_LENGTH = 2_000;
const MAX_KEY_LENGTH = 100;
/** The maximum number of entries of an array or object. */
const MAX_ENTRIES = 50;
const MAX_DEPTH = 5;
/** Once the values of a line total this many characters, the remaining ones are truncated. */
const LINE_LENGTH = 4_000;
/** A field keeps this much even then, so that a long value does not hide the ones after it. */
const MIN_TEXT_LENGTH = 200;
/** The length that is charged for punctuation or a number. */
const ENTRY_LENGTH = 10;

/** Control characters, line separators, lone surrogates, and bidirectional marks. */
const UNPRINTABLE = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/** At most `maxLength` characters of the text, with escapes such as `\u000a`, and its length. */
export function safeString(text: string, maxLength = MAX_TEXT_LENGTH): string {
  const escaped = text
    .slice(0, maxLength + 1)
    .replace(UNPRINTABLE, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`);
  if (escaped.length <= maxLength) return escaped;
  const note = `… (${text.length} characters)`;
  return escaped.slice(0, maxLength - note.length) + note;
}

/** Values that are short and printable are not copied. */
export function safeFields(fields: LogFields): LogFields {
  return new Line().object(fields, 0);
}

class Line {
  #lengthLeft = LINE_LENGTH;

  object(object: object, depth: number): LogFields {
    const entries: [string, unknown][] = [];
    let isSame = true;
    for (const key of Object.keys(object)) {
      if (entries.length >= MAX_ENTRIES || (depth > 0 && this.#lengthLeft <= 0)) {
        return Object.fromEntries([...entries, ['…', 'more']]);
      }
      const value = (object as LogFields)[key];
      const entry: [string, unknown] = [this.#text(key, MAX_KEY_LENGTH), this.#value(value, depth)];
      isSame &&= entry[0] === key && Object.is(entry[1], value);
      entries.push(entry);
    }
    return isSame ? (object as LogFields) : Object.fromEntries(entries);
  }

  #value(value: unknown, depth: number): unknown {
    this.#lengthLeft -= ENTRY_LENGTH;
    if (typeof value === 'string') return this.#text(value, MAX_TEXT_LENGTH);
    if (typeof value !== 'object' || value === null) return value;
    if (ArrayBuffer.isView(value)) return `${value.byteLength} bytes`;
    if (depth >= MAX_DEPTH) return '…';
    if (Array.isArray(value)) return this.#array(value, depth + 1);
    // Its message says what to do. A stack would hide that, and look like a bug.
    if (value instanceof OperatorError) return this.#text(value.message, MAX_TEXT_LENGTH);
    if (types.isNativeError(value)) return this.#error(value, depth + 1);
    return this.object(value, depth + 1);
  }

  #text(text: string, maxLength: number): string {
    const safe = safeString(text, Math.min(maxLength, Math.max(this.#lengthLeft, MIN_TEXT_LENGTH)));
    this.#lengthLeft -= safe.length;
    return safe;
  }

  #array(array: readonly unknown[], depth: number): readonly unknown[] {
    const kept: unknown[] = [];
    for (const element of array) {
      if (kept.length >= MAX_ENTRIES || this.#lengthLeft <= 0) {
        return [...kept, `… (${array.length} elements)`];
      }
      kept.push(this.#value(element, depth));
    }
    return kept.every((element, index) => Object.is(element, array[index])) ? array : kept;
  }

  /** The stack repeats the message. Only the lines after it keep their line breaks. */
  #error(error: Error, depth: number): unknown {
    const { name, cause, errors, stack = '' } = error as Error & { readonly errors?: unknown };
    const parts = { message: error.message, ...(error as object), cause, errors };
    const safe = this.object(parts, depth);
    const messageAt = stack.indexOf(error.message);
    const afterMessage = messageAt < 0 ? '' : stack.slice(messageAt + error.message.length);
    const calls = afterMessage.slice(0, Math.min(MAX_STACK_LENGTH, Math.max(this.#lengthLeft, 0)));
    this.#lengthLeft -= calls.length;
    if (safe === parts && messageAt >= 0 && calls === afterMessage) return error;
    const copy = new Error(String(safe.message), { cause: safe.cause });
    const { cause: _cause, ...properties } = safe;
    return Object.assign(copy, properties, { name, stack: `${name}: ${copy.message}${calls}` });
  }
}
