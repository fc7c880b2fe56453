/** Decodes and filters messages for `ottla consume`. */
import { Matcher } from '../../admin/browse/filter';
import { TopicFormats } from '../../admin/browse/formats/formats';
import { isText } from '../../admin/message-json';
import type { Message } from '../../admin/messages';
import { ArgumentError } from '../../base/argument-error';
import { unquoted } from '../../base/json-tokens';
import { type Condition, parseCondition } from '../../base/record-filter';
import { ExitError, FAILED, printError, USAGE } from '../../command/output';
import type { BatchRecord } from '../../protocol/records/record';
import { PARTS, type Part } from '../../registry/frame';
import { type DecodedParts, jsonIn, problemIn, withDecoded } from '../../registry/messages';
import { cell } from './command';
import { ASK_FOR_REGISTRY, type RegistryArgs, registryOf } from './registry';

export interface FieldArgs extends RegistryArgs {
  topic: string;
  where?: string[];
  search?: string;
  encoding?: BufferEncoding;
}

export type DecodedMessage = Message & { readonly decoded?: DecodedParts };

export class FieldReader {
  readonly #codec;
  readonly #conditions: Condition[];
  /** The first problem of each part. */
  readonly #problems = new Map<Part, string>();
  #hasTextKeys = false;

  constructor(private readonly args: FieldArgs) {
    this.#codec = registryOf(args)?.codec ?? `It seems to have a schema id. ${ASK_FOR_REGISTRY}`;
    try {
      this.#conditions = (args.where ?? []).map(parseCondition);
    } catch (error) {
      throw error instanceof ArgumentError
        ? new ExitError(USAGE, `ottla: ${error.message}`)
        : error;
    }
  }

  /** The messages that match. With `--encoding`, they are printed as bytes. */
  async select<Given extends Message>(given: readonly Given[]): Promise<readonly Given[]> {
    const { topic, search, encoding } = this.args;
    const filter = { text: search, conditions: this.#conditions };
    const isFiltering = Boolean(search) || filter.conditions.length > 0;
    if (encoding !== undefined && !isFiltering) return given;
    const all = await withDecoded(this.#codec, given);
    for (const message of all) this.#noteProblems(message);
    if (!isFiltering) return all;
    const formats = new TopicFormats(topic, []);
    return all.filter((message) =>
      new Matcher(filter, message.partition, formats).matches(recordOf(message)),
    );
  }

  #noteProblems(message: DecodedMessage): void {
    const { key, decoded, offset, partition } = message;
    this.#hasTextKeys ||= key !== null && decoded?.key === undefined && isText(key);
    for (const part of PARTS) {
      const why = problemIn(message, part);
      if (why === undefined || this.#problems.has(part)) continue;
      const place = `the ${part} at offset ${offset} of ${this.args.topic}-${partition}`;
      const problem = `${place} cannot be decoded. ${cell(why)}`;
      this.#problems.set(part, problem);
      // Many binary keys start with a zero, so they get no warning.
      if (part === 'value') printError(`ottla: ${problem}`);
    }
  }

  /** Throws if a search may have missed a message. It must not look as if there were none. */
  checkComplete(): void {
    const isSearched = (part: Part) => this.#conditions.some(({ field }) => field.source === part);
    if (this.#problems.has('value') && (isSearched('value') || this.args.search)) {
      throw new ExitError(FAILED, 'ottla: the search could not look into all values.');
    }
    if (this.#problems.has('key') && isSearched('key') && !this.#hasTextKeys) {
      throw new ExitError(FAILED, `ottla: ${this.#problems.get('key')}`);
    }
  }
}

/** What the console's search reads of a record, with JSON in the place of decoded bytes. */
function recordOf(message: DecodedMessage): BatchRecord {
  const { offset, timestamp, headers } = message;
  const [key, value] = PARTS.map((part) => {
    const json = jsonIn(message, part);
    // A string is compared without its quotes, like any other text.
    return json === undefined ? message[part] : Buffer.from(unquoted(json));
  });
  const eachHeader: BatchRecord['eachHeader'] = () => headers;
  return { key, value, offset, exactTimestamp: BigInt(timestamp), eachHeader } as BatchRecord;
}
