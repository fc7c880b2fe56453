/**
 * Turns a `FileDescriptorProto` into the text of a .proto file. Clients may register either, and
 * this way both pass through the same parser. Only that parser reads the text, so it has no layout.
 */
import { isFieldSet, type Message, type Registry } from '@bufbuild/protobuf';
import { toText } from '@bufbuild/protobuf/txtpb';
import {
  type DescriptorProto,
  type EnumDescriptorProto,
  type FieldDescriptorProto,
  FieldDescriptorProtoSchema,
  type FileDescriptorProto,
  file_google_protobuf_descriptor,
  FieldDescriptorProto_Label as Label,
  type MethodDescriptorProto,
  type ServiceDescriptorProto,
  FieldDescriptorProto_Type as Type,
} from '@bufbuild/protobuf/wkt';
import { addTo } from '../../../../base/group-by';
import { invariant } from '../../../../base/invariant';
import { SchemaError } from '../format';
import { quote, unquote } from './literals';
import { parseFile } from './parse';
import { printValue } from './print';
import { isMessageValue, type MessageValue, type OptionValue, toList } from './tree';

const DESCRIPTOR_SCHEMAS = new Map(
  file_google_protobuf_descriptor.messages.map((schema) => [schema.typeName, schema]),
);
const SAFE_WORD = /^[\w.+-]+$/;
const MAX_QUOTED_NAME_LENGTH = 40;

/**
 * The messages of a file or a message that are still to be printed, by name. A group removes its
 * message, because that is printed as part of the field.
 */
type PendingMessages = Map<string, DescriptorProto>;

/**
 * Returns the text of the file, or throws a SchemaError if the descriptor is malformed. A
 * descriptor has only the numbers of custom options, so `loadRegistry` supplies their definitions.
 * It is called only if there are custom options. The text lacks those without a definition.
 */
export function printDescriptor(file: FileDescriptorProto, loadRegistry?: () => Registry): string {
  return new DescriptorPrinter(file, loadRegistry).print();
}

class DescriptorPrinter {
  constructor(
    private readonly file: FileDescriptorProto,
    private readonly loadRegistry: (() => Registry) | undefined,
  ) {}

  print(): string {
    const { file } = this;
    const services = file.service.map((service) => this.#printService(service));
    const header = printHeader(file);
    const definitions = this.#printDefinitions(file, indexMessages(file.messageType));
    return [...header, ...definitions, ...services].join('\n');
  }

  get #isProto3(): boolean {
    return this.file.syntax === 'proto3';
  }

  /**
   * Prints what files and messages have in common. Print a message's fields first, because that
   * removes their groups from `pendingMessages`.
   */
  #printDefinitions(
    parent: FileDescriptorProto | DescriptorProto,
    pendingMessages: PendingMessages,
  ): string[] {
    const fieldsByExtendee = new Map<string, string[]>();
    for (const field of parent.extension) {
      addTo(fieldsByExtendee, field.extendee, this.#printField(field, pendingMessages));
    }
    return [
      ...this.#printOptionStatements(parent.options),
      ...Array.from(fieldsByExtendee, ([name, fields]) => printBlock('extend', name, fields)),
      ...Array.from(pendingMessages, ([name, message]) =>
        printBlock('message', name, this.#printMessageBody(message)),
      ),
      ...parent.enumType.map((enumType) => this.#printEnum(enumType)),
    ];
  }

  #printMessageBody(message: DescriptorProto): string[] {
    const nestedMessages = indexMessages(message.nestedType);
    const fields = this.#printFieldsAndOneofs(message, nestedMessages);
    // In a descriptor, the ranges of a message exclude their ends, unlike those of an enum.
    const extensionRanges = message.extensionRange.map(({ start, end, options }) => {
      const optionList = wrapInBrackets(this.#printOptions(options));
      return `extensions ${printRange(start, end - 1)} ${optionList};`;
    });
    return [
      ...message.reservedRange.map(({ start, end }) => `reserved ${printRange(start, end - 1)};`),
      ...message.reservedName.map(printReservedName),
      ...fields,
      ...extensionRanges,
      ...this.#printDefinitions(message, nestedMessages),
    ];
  }

  #printFieldsAndOneofs(message: DescriptorProto, nestedMessages: PendingMessages): string[] {
    const statements: string[] = [];
    const fieldsByOneof = new Map<number, string[]>();
    for (const field of message.field) {
      // An optional field of proto3 is in a synthetic oneof, which the text does not have.
      if (field.proto3Optional || !hasAttribute(field, 'oneofIndex')) {
        statements.push(this.#printField(field, nestedMessages));
      } else if (message.oneofDecl[field.oneofIndex] !== undefined) {
        addTo(fieldsByOneof, field.oneofIndex, this.#printField(field, nestedMessages));
      } else {
        throw new SchemaError(`The field ${checkWord(field.name)} is in an unknown oneof.`);
      }
    }

    for (const [index, oneof] of message.oneofDecl.entries()) {
      const fields = fieldsByOneof.get(index);
      if (fields === undefined) continue;
      const options = this.#printOptionStatements(oneof.options);
      statements.push(printBlock('oneof', oneof.name, [...options, ...fields]));
    }
    return statements;
  }

  /** For a group, this also prints its message, and removes that from `pendingMessages`. */
  #printField(field: FieldDescriptorProto, pendingMessages: PendingMessages): string {
    const assignment = `= ${field.number} ${wrapInBrackets(this.#printFieldOptions(field))}`;
    const label = this.#printLabel(field);
    if (field.type !== Type.GROUP) {
      return `${label} ${printFieldType(field)} ${checkWord(field.name)} ${assignment};`;
    }

    const group = takeGroupMessage(field, pendingMessages);
    const header = `${label} group ${checkWord(group.name)} ${assignment}`;
    return `${header} ${wrapInBraces(this.#printMessageBody(group))}`;
  }

  #printLabel(field: FieldDescriptorProto): string {
    const needsLabel = this.#isProto3
      ? field.label === Label.REPEATED
      : !hasAttribute(field, 'oneofIndex');
    return needsLabel || field.proto3Optional ? toKeyword(Label[field.label]) : '';
  }

  #printFieldOptions(field: FieldDescriptorProto): string[] {
    const options = this.#printOptions(field.options);
    if (!this.#isProto3 && hasAttribute(field, 'defaultValue')) {
      options.push(`default = ${printDefault(field)}`);
    }
    if (hasAttribute(field, 'jsonName')) options.push(`json_name = ${quote(field.jsonName)}`);
    return options;
  }

  #printEnum(enumType: EnumDescriptorProto): string {
    const values = enumType.value.map(
      ({ name, number, options }) =>
        `${checkWord(name)} = ${number} ${wrapInBrackets(this.#printOptions(options))};`,
    );
    return printBlock('enum', enumType.name, [
      ...enumType.reservedRange.map(({ start, end }) => `reserved ${printRange(start, end)};`),
      ...enumType.reservedName.map(printReservedName),
      ...this.#printOptionStatements(enumType.options),
      ...values,
    ]);
  }

  #printService(service: ServiceDescriptorProto): string {
    return printBlock('service', service.name, [
      ...this.#printOptionStatements(service.options),
      ...service.method.map((method) => this.#printRpc(method)),
    ]);
  }

  #printRpc(method: MethodDescriptorProto): string {
    const name = checkWord(method.name);
    const inputType = checkWord(method.inputType);
    const outputType = checkWord(method.outputType);
    const request = method.clientStreaming ? `stream ${inputType}` : inputType;
    const response = method.serverStreaming ? `stream ${outputType}` : outputType;
    const body = wrapInBraces(this.#printOptionStatements(method.options));
    return `rpc ${name} (${request}) returns (${response}) ${body}`;
  }

  #printOptionStatements(options: Message | undefined): string[] {
    return this.#printOptions(options).map((option) => `option ${option};`);
  }

  /** Returns `name = value` for each value in a message such as `FieldOptions`. */
  #printOptions(options: Message | undefined): string[] {
    if (options === undefined) return [];
    const schema = DESCRIPTOR_SCHEMAS.get(options.$typeName);
    invariant(schema !== undefined, 'descriptor.proto defines each message of options');
    // The library keeps custom options as unknown fields.
    const registry = options.$unknown === undefined ? undefined : this.loadRegistry?.();
    const values = parseTextFormat(toText(schema, options, { registry }));

    // The standard options come first, in the order in which descriptor.proto declares them.
    const keys = new Set([...schema.fields.map((field) => field.name), ...values.keys()]);
    const assignments: string[] = [];
    for (const key of keys) {
      const value = values.get(key);
      if (value === undefined) continue;
      for (const item of toList(value)) assignments.push(printOption(key, item));
    }
    return assignments;
  }
}

/** Removes the message of a group from `pendingMessages`, and returns it. */
function takeGroupMessage(
  field: FieldDescriptorProto,
  pendingMessages: PendingMessages,
): DescriptorProto {
  const name = field.typeName.slice(field.typeName.lastIndexOf('.') + 1);
  const group = pendingMessages.get(name);
  if (group === undefined) throw new SchemaError(`The group ${checkWord(field.name)} has no type.`);
  pendingMessages.delete(name);
  return group;
}

function printHeader(file: FileDescriptorProto): string[] {
  const statements: string[] = [];
  if (file.syntax !== '') statements.push(`syntax = ${quote(file.syntax)};`);
  if (file.package !== '') statements.push(`package ${checkWord(file.package)};`);

  const publicIndexes = new Set(file.publicDependency);
  const weakIndexes = new Set(file.weakDependency);
  for (const [index, path] of file.dependency.entries()) {
    if (publicIndexes.has(index)) statements.push(`import public ${quote(path)};`);
    else if (weakIndexes.has(index)) statements.push(`import weak ${quote(path)};`);
    else statements.push(`import ${quote(path)};`);
  }
  return statements;
}

/** Reads a message in Protobuf's text format, which is also the syntax of an option's value. */
function parseTextFormat(text: string): MessageValue {
  const value = parseFile(`option message = {${text}};`).options[0]?.value;
  invariant(isMessageValue(value), 'a value in braces is a message');
  return value;
}

/** The text format has an extension in square brackets, where an option has parentheses. */
function printOption(key: string, value: OptionValue): string {
  const name = key.startsWith('[') ? `(${key.slice(1, -1)})` : key;
  const isConfluentMeta = name.startsWith('(confluent.') && isMessageValue(value);
  const printedValue = printValue(isConfluentMeta ? restoreMetaLists(value) : value);
  return `${name} = ${printedValue}`;
}

/** Confluent's registry writes all fields of its `Meta` but `doc` as lists, even of one item. */
function restoreMetaLists(meta: MessageValue): MessageValue {
  return new Map(Array.from(meta, ([key, value]) => [key, key === 'doc' ? value : toList(value)]));
}

function printFieldType(field: FieldDescriptorProto): string {
  const isScalar = field.typeName === '' && hasAttribute(field, 'type');
  return isScalar ? toKeyword(Type[field.type]) : checkWord(field.typeName);
}

/** A descriptor has the default of a string as it is, and that of bytes with escapes. */
function printDefault({ type, defaultValue }: FieldDescriptorProto): string {
  if (type === Type.STRING) return quote(defaultValue);
  // The untrusted text is escaped anew, so that a bare quote in it cannot end the literal.
  if (type === Type.BYTES) return quote(unquote(`"${defaultValue}"`));
  return checkWord(defaultValue);
}

function printBlock(keyword: string, name: string, statements: readonly string[]): string {
  return `${keyword} ${checkWord(name)} ${wrapInBraces(statements)}`;
}

function printRange(first: number, last: number): string {
  return first === last ? String(first) : `${first} to ${last}`;
}

function printReservedName(name: string): string {
  return `reserved ${quote(name)};`;
}

function wrapInBraces(statements: readonly string[]): string {
  return `{ ${statements.join(' ')} }`;
}

function wrapInBrackets(options: readonly string[]): string {
  return options.length === 0 ? '' : `[${options.join(', ')}]`;
}

/** Tells an attribute that the descriptor sets from one that merely has its default value. */
function hasAttribute(
  field: FieldDescriptorProto,
  name: 'type' | 'oneofIndex' | 'defaultValue' | 'jsonName',
): boolean {
  return isFieldSet(field, FieldDescriptorProtoSchema.field[name]);
}

function indexMessages(messages: readonly DescriptorProto[]): PendingMessages {
  const messagesByName = new Map(messages.map((message) => [message.name, message]));
  if (messagesByName.size === messages.length) return messagesByName;
  throw new SchemaError('The descriptor has two messages with the same name.');
}

/** Spells a label or a type. One with an unknown number has no name, and is rejected as empty. */
function toKeyword(enumName: string | undefined): string {
  return checkWord(enumName ?? '').toLowerCase();
}

/**
 * Returns the text if it is a single word. The descriptor is untrusted, and any other text could
 * inject statements.
 */
function checkWord(text: string): string {
  if (SAFE_WORD.test(text)) return text;
  const quotedText = quote(text.slice(0, MAX_QUOTED_NAME_LENGTH));
  throw new SchemaError(`The descriptor has the invalid name ${quotedText}.`);
}
