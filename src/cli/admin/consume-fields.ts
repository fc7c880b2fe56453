/** Decodes and filters messages for `ottla consume`. */
import { ArgumentError } from '../../base/argument-error';
import { type Condition, fieldText, type Operator, parseCondition } from '../../base/record-filter';
import type { StepClock } from '../../base/steps';
import {
  canBe,
  describeTypes,
  type Form,
  formsOf,
  isLogical,
  typesAtPath,
  type ValueType,
} from '../../base/value-types';
import type { BatchRecord } from '../../protocol/records/record';
import { type Filter, Matcher } from '../../tools/admin/browse/filter';
import {
  type Content,
  type RecordPart,
  TopicFormats,
} from '../../tools/admin/browse/formats/formats';
import { isText } from '../../tools/admin/message-json';
import type { Message } from '../../tools/admin/messages';
import { PARTS, type Part } from '../../tools/schemas/frame';
import {
  type DecodedParts,
  decodeWithSchemas,
  jsonIn,
  problemIn,
} from '../../tools/schemas/messages';
import { ExitError, FAILED, printError, USAGE } from '../shared/output';
import { cell } from './command';
import { REGISTRY_HINT, type RegistryArgs, registryOf } from './registry';

export interface FieldArgs extends RegistryArgs {
  topic: string;
  where?: string[];
  search?: string;
  encoding?: BufferEncoding;
}

export type DecodedMessage = Message & { readonly decoded?: DecodedParts };

const OPPOSITES: { [operator in Operator]?: Operator } = { '!=': '=', missing: 'exists' };

export class FieldReader {
  readonly #codec;
  readonly #conditions: Condition[];
  /** The first problem of each part. */
  readonly #problems = new Map<Part, string>();
  #hasTextKeys = false;
  /** Why no message so far could match a condition. Undefined if one could. */
  readonly #mismatches = new Map<Condition, string | undefined>();
  readonly #reported = new Set<Condition>();

  constructor(
    private readonly args: FieldArgs,
    private readonly clock: StepClock,
  ) {
    this.#codec = registryOf(args)?.codec ?? `It seems to have a schema id. ${REGISTRY_HINT}`;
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
    const { search, encoding } = this.args;
    const filter = { text: search, conditions: this.#conditions };
    const isFiltering = Boolean(search) || filter.conditions.length > 0;
    if (encoding !== undefined && !isFiltering) return given;
    const all = await decodeWithSchemas(this.clock, this.#codec, given);
    for (const message of all) this.#recordProblems(message);
    if (!isFiltering) return all;
    const found = all.filter((message) => {
      this.#recordMismatches(message);
      return this.#matches(message, filter);
    });
    // With --follow, `checkComplete` never runs, so report it now.
    for (const [condition, mismatch] of this.#mismatches) {
      if (mismatch === undefined || this.#reported.has(condition)) continue;
      this.#reported.add(condition);
      printError(`ottla: in the messages so far, ${cell(mismatch)}`);
    }
    return found;
  }

  #matches(message: DecodedMessage, filter: Filter): boolean {
    const formats = new DecodedFormats(this.args.topic, message);
    return new Matcher(filter, message.partition, formats).matches(recordOf(message));
  }

  #recordMismatches(message: DecodedMessage): void {
    for (const condition of this.#conditions) {
      const part = PARTS.find((name) => name === condition.field.source);
      if (part === undefined || message[part] === null) continue;
      if (this.#mismatches.has(condition) && this.#mismatches.get(condition) === undefined)
        continue;
      const found = message.decoded?.[part];
      const mismatch =
        found && 'type' in found ? findSchemaMismatch(condition, found.type) : undefined;
      // A record can hold a value that its schema does not define, such as a new enum number.
      const operator = OPPOSITES[condition.operator] ?? condition.operator;
      const isReal =
        mismatch && !this.#matches(message, { conditions: [{ ...condition, operator }] });
      this.#mismatches.set(condition, isReal ? mismatch : undefined);
    }
  }

  #recordProblems(message: DecodedMessage): void {
    const { key, decoded, offset, partition } = message;
    this.#hasTextKeys ||= key !== null && decoded?.key === undefined && isText(key);
    for (const part of PARTS) {
      const why = problemIn(message, part);
      if (why === undefined || this.#problems.has(part)) continue;
      const place = `the ${part} at offset ${offset} of ${this.args.topic}-${partition}`;
      const problem = `${place} cannot be decoded. ${cell(why)}`;
      this.#problems.set(part, problem);
      // Many binary keys start with a zero byte like a schema id, so they get no warning.
      if (part === 'value') printError(`ottla: ${problem}`);
    }
  }

  /** Throws if a search may have missed a message. That must not look like an empty result. */
  checkComplete(): void {
    const isSearched = (part: Part) => this.#conditions.some(({ field }) => field.source === part);
    if (this.#problems.has('value') && (isSearched('value') || this.args.search)) {
      throw new ExitError(FAILED, 'ottla: the search could not decode all values.');
    }
    if (this.#problems.has('key') && isSearched('key') && !this.#hasTextKeys) {
      throw new ExitError(FAILED, `ottla: ${this.#problems.get('key')}`);
    }
    const [impossible] = [...this.#mismatches].find(([, mismatch]) => mismatch) ?? [];
    if (impossible === undefined) return;
    const field = cell(fieldText(impossible.field));
    throw new ExitError(
      FAILED,
      `ottla: the condition on ${field} matches none of the messages' schemas.`,
    );
  }
}

/** Returns the reason if the schema lacks the field, or does not allow the operand. */
function findSchemaMismatch({ field, operator, operand, isQuoted }: Condition, type: ValueType) {
  const typesOf = (length: number) => typesAtPath([type], field.path.slice(0, length));
  const sentence = (length: number, end: string) => {
    const name = fieldText({ ...field, path: field.path.slice(0, length) });
    return `${name} is ${describeTypes(typesOf(length), operand)} in the schema, ${end}.`;
  };
  const known = field.path.findIndex((_, at) => typesOf(at + 1).length === 0);
  if (known >= 0) return sentence(known, `so there is no ${fieldText(field)}`);
  const isTombstone = field.path.length === 0 && operand === 'null';
  if ((operator !== '=' && operator !== '!=') || isTombstone) return undefined;
  const fits = (form: Form) => {
    if (form.kind === 'enum') return form.values.map(String).includes(operand);
    if (form.kind === 'any') return true;
    if (!isQuoted && operand === 'null') return form.kind === 'null';
    if ('of' in form || 'fields' in form || form.kind === 'bytes') return /^[[{]/.test(operand);
    if (form.kind === 'string' || form.kind === 'null') return form.kind === 'string';
    if (isLogical(form.kind)) return canBe(form, operand);
    if (form.kind === 'boolean') return !isQuoted && /^(true|false)$/.test(operand);
    return (!isQuoted && canBe(form, operand)) || /^(NaN|-?Infinity)$/.test(operand);
  };
  if (typesOf(field.path.length).flatMap(formsOf).some(fits)) return undefined;
  return sentence(field.path.length, `and never ${isQuoted ? JSON.stringify(operand) : operand}`);
}

/** Passes the decoded fields of a message to the console's search, instead of its bytes. */
class DecodedFormats extends TopicFormats {
  constructor(
    topic: string,
    private readonly message: DecodedMessage,
  ) {
    super(topic, []);
  }

  override formatOf(place: RecordPart, bytes: Buffer, record: BatchRecord) {
    const hasFields = jsonIn(this.message, place.source as Part) !== undefined;
    return hasFields ? 'schema' : super.formatOf(place, bytes, record);
  }

  override read(place: RecordPart, bytes: Buffer, record: BatchRecord): Content {
    const found = this.message.decoded?.[place.source as Part];
    if (found === undefined || 'problem' in found) return super.read(place, bytes, record);
    return { encoding: 'json', text: found.json, type: found.type, isDecoded: true };
  }
}

function recordOf({ key, value, offset, timestamp, headers }: DecodedMessage): BatchRecord {
  const eachHeader: BatchRecord['eachHeader'] = () => headers;
  return { key, value, offset, exactTimestamp: BigInt(timestamp), eachHeader } as BatchRecord;
}
