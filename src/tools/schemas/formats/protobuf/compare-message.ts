/**
 * Confluent's rules for two versions of one Protobuf message. Fields match by number, and oneofs
 * and nested messages by name. Nested, imported and group messages are returned as dependencies,
 * which `compare.ts` then follows. A plain field is one that is not in a oneof.
 *
 * The types of a field are compared only if it is plain in both versions, or in the same oneof.
 */
import type { Incompatibility, Roles } from '../format';
import type { Definition, FieldType, Names } from './names';
import {
  type Block,
  type BlockKind,
  type Field,
  type File,
  isMapEntry,
  listChildren,
} from './tree';

/** The main file of a schema, and the names that it can use. */
export interface ComparedSchema {
  readonly file: File;
  readonly names: Names;
}

export interface ComparisonContext {
  readonly reader: ComparedSchema;
  readonly writer: ComparedSchema;
  readonly roles: Roles;
}

/** Two versions of a message. A file counts as a message that has only nested messages. */
export interface MessagePair {
  readonly reader: Definition;
  readonly writer: Definition;
}

/** Another pair that must be compatible too. */
interface Dependency {
  readonly pair: MessagePair;
  /** The problem of the field that uses `pair`, to be reported if `pair` is incompatible. */
  readonly problem?: Incompatibility;
}

interface ComparisonResult {
  readonly problems: Incompatibility[];
  readonly dependencies: Dependency[];
}

interface ResolvedField {
  readonly label: Field['label'];
  readonly isGroup: boolean;
  readonly type: FieldType;
}

/** An incompatible change of a field, with the type or label that each side has. */
interface FieldChange {
  readonly errorType: string;
  readonly inReader: string;
  readonly inWriter: string;
}

/** Scalar types with the same encoding can read each other. Floats and doubles each stand alone. */
const SHARED_ENCODINGS = new Map([
  ['bool', 'varint'],
  ['int32', 'varint'],
  ['int64', 'varint'],
  ['uint32', 'varint'],
  ['uint64', 'varint'],
  ['sint32', 'zigzag'],
  ['sint64', 'zigzag'],
  ['fixed32', 'fixed32'],
  ['sfixed32', 'fixed32'],
  ['fixed64', 'fixed64'],
  ['sfixed64', 'fixed64'],
  ['string', 'bytes'],
  ['bytes', 'bytes'],
]);

/** Returns the problems of the pair itself, and the other pairs on which its verdict depends. */
export function compareMessages(pair: MessagePair, context: ComparisonContext): ComparisonResult {
  return new MessageComparison(pair, context).run();
}

class MessageComparison {
  readonly #problems: Incompatibility[] = [];
  readonly #dependencies: Dependency[] = [];
  readonly #reader: Definition;
  readonly #writer: Definition;
  readonly #context: ComparisonContext;

  constructor({ reader, writer }: MessagePair, context: ComparisonContext) {
    this.#reader = reader;
    this.#writer = writer;
    this.#context = context;
  }

  run(): ComparisonResult {
    if (this.#writer.block.kind === 'file') this.#comparePackages();
    this.#compareOneofs();
    this.#comparePlainFields();
    this.#compareNestedMessages();
    return { problems: this.#problems, dependencies: this.#dependencies };
  }

  #comparePackages(): void {
    const { reader, writer, roles } = this.#context;
    if (reader.file.name === writer.file.name) return;
    const reason =
      `The package is "${reader.file.name}" in ${roles.reader}, ` +
      `but "${writer.file.name}" in ${roles.writer}.`;
    this.#report('PACKAGE_CHANGED', '', reason);
  }

  #compareOneofs(): void {
    const plainWriterFields = indexFieldsByNumber(this.#writer.block);
    const writerOneofs = indexChildrenByName(this.#writer.block, 'oneof');
    const writerOneofFields = [...writerOneofs.values()].flatMap((oneof) => oneof.fields);
    const writerOneofNumbers = new Set(writerOneofFields.map((field) => field.number));
    for (const readerOneof of listChildren(this.#reader.block, 'oneof')) {
      const movedNames = takeMovedFields(readerOneof, plainWriterFields);
      this.#checkMovedFields(readerOneof, movedNames, writerOneofNumbers);
      const writerOneof = writerOneofs.get(readerOneof.name);
      if (writerOneof !== undefined) this.#compareOneofFields(readerOneof, writerOneof);
    }
  }

  /** A reader keeps one field of a oneof, so it loses data if the writer can set two of them. */
  #checkMovedFields(
    oneof: Block,
    movedNames: readonly string[],
    writerOneofNumbers: ReadonlySet<number>,
  ): void {
    if (movedNames.length === 0) return;

    const { roles } = this.#context;
    const reason =
      `In ${roles.reader}, the oneof ${getLocalName(this.#reader)}.${oneof.name} also contains ` +
      `${movedNames.join(' and ')}, so it has fields that ${roles.writer} can set ` +
      'at the same time.';
    if (movedNames.length > 1) {
      this.#report('MULTIPLE_FIELDS_MOVED_TO_ONEOF', oneof.name, reason);
    } else if (oneof.fields.some(({ number }) => writerOneofNumbers.has(number))) {
      this.#report('FIELD_MOVED_TO_EXISTING_ONEOF', oneof.name, reason);
    }
  }

  #compareOneofFields(readerOneof: Block, writerOneof: Block): void {
    const { roles } = this.#context;
    const readerFields = indexFieldsByNumber(readerOneof);
    for (const writerField of writerOneof.fields) {
      const path = `${writerOneof.name}/${writerField.number}`;
      const readerField = readerFields.get(writerField.number);
      if (readerField !== undefined) {
        this.#compareField(readerField, writerField, path);
      } else {
        const reason =
          `The oneof ${writerOneof.name} has the field ${this.#formatField(writerField)} ` +
          `in ${roles.writer}, but not in ${roles.reader}.`;
        this.#report('ONEOF_FIELD_REMOVED', path, reason);
      }
    }
  }

  #comparePlainFields(): void {
    const writerFields = indexFieldsByNumber(this.#writer.block);
    // A field that has moved to a oneof must not count as removed.
    for (const oneof of listChildren(this.#reader.block, 'oneof')) {
      for (const { number } of oneof.fields) writerFields.delete(number);
    }

    const { roles } = this.#context;
    const readerFields = indexFieldsByNumber(this.#reader.block);
    for (const [number, writerField] of writerFields) {
      const readerField = readerFields.get(number);
      if (readerField !== undefined) {
        this.#compareField(readerField, writerField, String(number));
      } else if (writerField.label === 'required') {
        const reason =
          `The required field ${this.#formatField(writerField)} is in ${roles.writer}, ` +
          `but not in ${roles.reader}.`;
        this.#report('REQUIRED_FIELD_REMOVED', String(number), reason);
      }
    }

    for (const [number, readerField] of readerFields) {
      if (readerField.label !== 'required' || writerFields.has(number)) continue;
      const reason =
        `The required field ${this.#formatField(readerField)} is in ${roles.reader}, ` +
        `but not in ${roles.writer}.`;
      this.#report('REQUIRED_FIELD_ADDED', String(number), reason);
    }
  }

  #compareField(readerField: Field, writerField: Field, path: string): void {
    const { roles } = this.#context;
    const writer = resolveField(writerField, this.#writer.block, this.#context.writer.names);
    const reader = resolveField(readerField, this.#reader.block, this.#context.reader.names);
    const change = findFieldChange(reader, writer);
    if (change !== undefined) {
      const reason =
        `The field ${this.#formatField(readerField)} is ${change.inReader} in ${roles.reader}, ` +
        `but ${change.inWriter} in ${roles.writer}.`;
      this.#report(change.errorType, path, reason);
      return;
    }

    const pair = this.#findFieldDependency(reader, writer);
    if (pair === undefined) return;
    const reason =
      `The field ${this.#formatField(readerField)} has the type ${formatType(reader.type)}, ` +
      `which in ${roles.reader} cannot read that of ${roles.writer}.`;
    const problem = this.#createProblem('FIELD_NAMED_TYPE_CHANGED', path, reason);
    this.#dependencies.push({ pair, problem });
  }

  /**
   * The messages of the main files are compared where they are declared. Only groups and imported
   * messages are reached through the fields that use them.
   */
  #findFieldDependency(
    readerField: ResolvedField,
    writerField: ResolvedField,
  ): MessagePair | undefined {
    const reader = getMessage(readerField.type);
    const writer = getMessage(writerField.type);
    if (reader === undefined || writer === undefined) return undefined;
    const isImported =
      reader.file !== this.#context.reader.file || writer.file !== this.#context.writer.file;
    return isImported || writerField.isGroup ? { reader, writer } : undefined;
  }

  #compareNestedMessages(): void {
    const { roles } = this.#context;
    const readerBlocks = indexChildrenByName(this.#reader.block, 'message');
    for (const [name, writerBlock] of indexChildrenByName(this.#writer.block, 'message')) {
      if (isMapEntry(writerBlock)) continue;
      const writer = { block: writerBlock, file: this.#writer.file };
      const readerBlock = readerBlocks.get(name);
      if (readerBlock !== undefined) {
        const reader = { block: readerBlock, file: this.#reader.file };
        this.#dependencies.push({ pair: { reader, writer } });
      } else {
        const message = getLocalName(writer);
        const reason = `The message ${message} is in ${roles.writer}, but not in ${roles.reader}.`;
        this.#report('MESSAGE_REMOVED', name, reason);
      }
    }
  }

  #formatField({ name, number }: Field): string {
    return `${getLocalName(this.#writer)}.${name} (number ${number})`;
  }

  #report(errorType: string, relativePath: string, reason: string): void {
    this.#problems.push(this.#createProblem(errorType, relativePath, reason));
  }

  /** Puts the path of the message before `relativePath`, as in `#/Order/Item/2`. */
  #createProblem(errorType: string, relativePath: string, reason: string): Incompatibility {
    const steps = [...getLocalName(this.#writer).split('.'), relativePath];
    const path = steps.filter((step) => step !== '').join('/');
    return { errorType, path: `#/${path}`, reason };
  }
}

/** Returns the names of moved fields, and removes them so that a duplicate number counts once. */
function takeMovedFields(oneof: Block, plainWriterFields: Map<number, Field>): string[] {
  const movedNames: string[] = [];
  for (const { name, number } of oneof.fields) {
    const hasMoved = plainWriterFields.delete(number);
    if (hasMoved) movedNames.push(name);
  }
  return movedNames;
}

function findFieldChange(reader: ResolvedField, writer: ResolvedField): FieldChange | undefined {
  if (reader.isGroup !== writer.isGroup) {
    return {
      errorType: 'FIELD_KIND_CHANGED',
      inReader: reader.isGroup ? 'a group' : formatType(reader.type),
      inWriter: writer.isGroup ? 'a group' : formatType(writer.type),
    };
  }

  const errorType = classifyTypeChange(reader.type, writer.type);
  if (errorType !== undefined) {
    return { errorType, inReader: formatType(reader.type), inWriter: formatType(writer.type) };
  }

  // Repeated numbers can be packed into one value, which the reader of a single one cannot parse.
  const isNumeric = !isMessage(reader.type) && getEncoding(reader.type) !== 'bytes';
  // Confluent's registry reports any change between two explicit labels, and no other.
  const hasLabelChanged =
    reader.label !== '' && writer.label !== '' && reader.label !== writer.label;
  if (!isNumeric || !hasLabelChanged) return undefined;
  return {
    errorType: 'FIELD_NUMERIC_LABEL_CHANGED',
    inReader: reader.label,
    inWriter: writer.label,
  };
}

/** Returns Confluent's error type, or undefined if the types match. */
function classifyTypeChange(reader: FieldType, writer: FieldType): string | undefined {
  if (isMap(reader) !== isMap(writer)) return 'FIELD_KIND_CHANGED';
  if (isMessage(reader) !== isMessage(writer)) return 'FIELD_KIND_CHANGED';
  if (getKeyEncoding(reader) !== getKeyEncoding(writer)) return 'FIELD_SCALAR_KIND_CHANGED';

  const readerMessage = getMessage(reader);
  const writerMessage = getMessage(writer);
  if (readerMessage !== undefined && writerMessage !== undefined) {
    const hasSameName = getLocalName(readerMessage) === getLocalName(writerMessage);
    return hasSameName ? undefined : 'FIELD_NAMED_TYPE_CHANGED';
  }
  return getEncoding(reader) === getEncoding(writer) ? undefined : 'FIELD_SCALAR_KIND_CHANGED';
}

function resolveField(field: Field, message: Block, names: Names): ResolvedField {
  const type = names.resolveFieldType(message, field);
  return { label: field.label, isGroup: field.group !== undefined, type };
}

function isMap(type: FieldType): boolean {
  return type.keyType !== undefined;
}

function isMessage(type: FieldType): boolean {
  return type.definition?.block.kind === 'message';
}

function getMessage(type: FieldType): Definition | undefined {
  return isMessage(type) ? type.definition : undefined;
}

function getEncoding({ name, definition }: FieldType): string {
  if (definition?.block.kind === 'enum') return 'varint';
  return SHARED_ENCODINGS.get(name) ?? name;
}

function getKeyEncoding({ keyType }: FieldType): string | undefined {
  return keyType === undefined ? undefined : getEncoding({ name: keyType });
}

function formatType({ name, keyType }: FieldType): string {
  const valueType = name.startsWith('.') ? name.slice(1) : name;
  return keyType === undefined ? valueType : `map<${keyType}, ${valueType}>`;
}

/** Returns the name without the package, like `Order.Item`. It is empty for a file. */
function getLocalName({ block, file }: Definition): string {
  return block.scope.slice(file.scope.length + 1);
}

function indexFieldsByNumber(block: Block): Map<number, Field> {
  return new Map(block.fields.map((field) => [field.number, field]));
}

function indexChildrenByName(block: Block, kind: BlockKind): Map<string, Block> {
  return new Map(listChildren(block, kind).map((child) => [child.name, child]));
}
