/**
 * Parses the input of `kafka-console-producer` as Kafka's LineMessageReader does. With
 * `parse.headers`, `parse.key` and the default separators, a line is `h1:v1,h2:v2\tkey\tvalue`.
 */
import type { Properties } from '../../../settings/settings';
import type { Header, NewMessage } from '../../../tools/admin/messages';
import { UsageError } from '../arguments';
import { ToolError } from '../java-errors';
import { getBooleanProperty } from '../properties';

const DEFAULT_SEPARATORS = {
  'key.separator': '\t',
  'headers.delimiter': '\t',
  'headers.separator': ',',
  'headers.key.separator': ':',
};
type SeparatorName = keyof typeof DEFAULT_SEPARATORS;

/** The text on both sides of a separator. */
interface SplitText {
  readonly before: string;
  readonly after: string;
}

/** Turns lines into messages. It counts the lines for its error messages. */
export class LineReader {
  /** The text that stands for a null key or value, or for a message without headers. */
  readonly #nullMarker: string | undefined;
  /** As in Kafka, this is the only separator that is a regular expression. */
  readonly #headerSeparator: RegExp;
  #lineNumber = 0;

  /** Checks the properties, and throws a UsageError if the separators are ambiguous or invalid. */
  constructor(private readonly properties: Properties) {
    this.#nullMarker = properties.get('null.marker');
    this.#checkSeparators();
    try {
      this.#headerSeparator = new RegExp(this.#getSeparator('headers.separator'));
    } catch (error) {
      throw new UsageError('headers.separator must be a regular expression', { cause: error });
    }
  }

  /** Parses a line. Throws a ToolError if a separator is missing, unless `ignore.error` is true. */
  read(line: string): NewMessage {
    this.#lineNumber += 1;

    const headerSplit = this.#isEnabled('parse.headers')
      ? this.#split(line, 'headers.delimiter')
      : undefined;
    const body = headerSplit?.after ?? line;
    const keySplit = this.#isEnabled('parse.key') ? this.#split(body, 'key.separator') : undefined;

    return {
      key: this.#toBytes(keySplit?.before),
      value: this.#toBytes(keySplit?.after ?? body),
      headers: this.#parseHeaders(headerSplit?.before),
      timestamp: Date.now(),
    };
  }

  #checkSeparators(): void {
    const headerSeparators = [
      this.#getSeparator('headers.delimiter'),
      this.#getSeparator('headers.separator'),
      this.#getSeparator('headers.key.separator'),
    ];
    const hasDuplicate = new Set(headerSeparators).size < headerSeparators.length;
    const allSeparators = [...headerSeparators, this.#getSeparator('key.separator')];
    if (hasDuplicate || allSeparators.some((separator) => separator === this.#nullMarker)) {
      throw new UsageError('the separators of headers and null.marker must all be different');
    }
  }

  #parseHeaders(text: string | undefined): Header[] {
    if (text === undefined || text === this.#nullMarker) return [];

    const pairs = text.split(this.#headerSeparator);
    // Java's `split` drops empty parts at the end, unless the whole text is empty.
    while (text !== '' && pairs.at(-1) === '') pairs.pop();
    return pairs.map((pair) => this.#parseHeader(pair));
  }

  #parseHeader(pair: string): Header {
    const parts = this.#split(pair, 'headers.key.separator');
    const key = parts?.before ?? pair;
    if (key === this.#nullMarker) {
      throw new ToolError(`the key of a header on line ${this.#lineNumber} is the null marker`);
    }
    return { key, value: this.#toBytes(parts?.after) };
  }

  /** Splits at the first separator. With `ignore.error`, returns undefined if there is none. */
  #split(text: string, separatorName: SeparatorName): SplitText | undefined {
    const separator = this.#getSeparator(separatorName);
    const index = text.indexOf(separator);
    if (index >= 0) {
      return { before: text.slice(0, index), after: text.slice(index + separator.length) };
    }
    if (this.#isEnabled('ignore.error')) return undefined;
    throw new ToolError(`line ${this.#lineNumber} has no ${separatorName}: '${text}'`);
  }

  #isEnabled(property: 'parse.headers' | 'parse.key' | 'ignore.error'): boolean {
    return getBooleanProperty(this.properties, property) ?? false;
  }

  #getSeparator(name: SeparatorName): string {
    return this.properties.get(name) ?? DEFAULT_SEPARATORS[name];
  }

  #toBytes(text: string | undefined): Buffer | null {
    return text === undefined || text === this.#nullMarker ? null : Buffer.from(text);
  }
}
