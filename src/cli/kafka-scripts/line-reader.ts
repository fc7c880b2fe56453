/** Turns a line of the console producer's input into a message: headers, key and value. */
import type { Properties } from '../../settings/settings';
import type { Header, NewMessage } from '../../tools/admin/messages';
import { UsageError } from './arguments';
import { isTrue } from './console-options';
import { ToolError } from './java-errors';

const SEPARATORS = {
  'key.separator': '\t',
  'headers.delimiter': '\t',
  'headers.separator': ',',
  'headers.key.separator': ':',
};
type Separator = keyof typeof SEPARATORS;

export class LineReader {
  readonly #nullMarker: string | undefined;
  readonly #betweenHeaders: RegExp;
  #lineNumber = 0;

  /** Throws a UsageError if the separators cannot be told apart. */
  constructor(private readonly properties: Properties) {
    this.#nullMarker = properties.get('null.marker');
    const all = (Object.keys(SEPARATORS) as Separator[]).map((name) => this.#separator(name));
    if (new Set(all.slice(1)).size < 3 || all.some((one) => one === this.#nullMarker)) {
      throw new UsageError('the separators of headers and null.marker must all be different');
    }
    try {
      this.#betweenHeaders = new RegExp(this.#separator('headers.separator'));
    } catch {
      throw new UsageError('headers.separator must be a regular expression');
    }
  }

  /** Throws a ToolError if a separator is missing, unless `ignore.error` is true. */
  read(line: string): NewMessage {
    this.#lineNumber += 1;
    const cut = (text: string, property: string, separator: Separator) =>
      isTrue(this.properties, property) ? this.#split(text, separator) : undefined;
    const [headers, rest = line] = cut(line, 'parse.headers', 'headers.delimiter') ?? [];
    const [key, value = rest] = cut(rest, 'parse.key', 'key.separator') ?? [];
    const hasHeaders = headers !== undefined && headers !== this.#nullMarker;
    return {
      key: this.#bytesOf(key),
      value: this.#bytesOf(value),
      headers: hasHeaders ? this.#headersOf(headers) : [],
      timestamp: Date.now(),
    };
  }

  #headersOf(text: string): Header[] {
    const pairs = text.split(this.#betweenHeaders);
    // Java's `split` drops empty parts at the end.
    while (text !== '' && pairs.at(-1) === '') pairs.pop();
    return pairs.map((pair) => {
      const [key = pair, value] = this.#split(pair, 'headers.key.separator') ?? [];
      if (key !== this.#nullMarker) return { key, value: this.#bytesOf(value) };
      throw new ToolError(`the key of a header on line ${this.#lineNumber} is the null marker`);
    });
  }

  #split(text: string, name: Separator): [before: string, after: string] | undefined {
    const separator = this.#separator(name);
    const at = text.indexOf(separator);
    if (at >= 0) return [text.slice(0, at), text.slice(at + separator.length)];
    if (isTrue(this.properties, 'ignore.error')) return undefined;
    throw new ToolError(`line ${this.#lineNumber} has no ${name}: '${text}'`);
  }

  #separator(name: Separator): string {
    return this.properties.get(name) ?? SEPARATORS[name];
  }

  #bytesOf(text: string | undefined): Buffer | null {
    return text === undefined || text === this.#nullMarker ? null : Buffer.from(text);
  }
}
