/**
 * Turns the syntax tree of a .proto file into a `FileDescriptorProto`, for clients and for decoding
 * records. The result is what protoc would build, except that the messages of groups and maps
 * follow the declared messages. That is how Confluent's serializers count nested messages.
 */
import {
  create,
  createFileRegistry,
  type DescMessage,
  type FileRegistry,
  type MessageShape,
  mergeFromBinary,
  toBinary,
} from '@bufbuild/protobuf';
import { fromText } from '@bufbuild/protobuf/txtpb';
import * as wkt from '@bufbuild/protobuf/wkt';
import { invariant } from '../../../../base/invariant';
import { MAX_INT32 } from '../../../../base/limits';
import { errorMessage } from '../../../../base/system-error';
import { SchemaError } from '../format';
import { escapeToAscii, normalizeNumber, unquote } from './literals';
import type { Names } from './names';
import { normalizeOptions } from './normalize';
import { printValue } from './print';
import {
  type Block,
  type Field,
  type File,
  findOption,
  getSignature,
  listChildren,
  listGroups,
  MAP_KEY_NUMBER,
  MAP_VALUE_NUMBER,
  MAX_FIELD_NUMBER,
  nestValue,
  type Option,
  PSEUDO_OPTIONS,
  type Range,
} from './tree';

const { FieldDescriptorProto_Label: Label, FieldDescriptorProto_Type: Type } = wkt;

/** What Confluent's registry calls the file of the schema itself. */
export const MAIN_FILE_PATH = 'default';

/** What both files and messages can declare. */
interface Definitions {
  readonly messages: wkt.DescriptorProto[];
  readonly enums: wkt.EnumDescriptorProto[];
  readonly extensions: wkt.FieldDescriptorProto[];
}

interface TypeReference {
  readonly type: wkt.FieldDescriptorProto_Type;
  /** A scalar type has no name. */
  readonly typeName?: string;
}

/**
 * Links the descriptors of the main file and of all files that it needs. Throws a SchemaError if
 * they are not valid.
 */
export function buildRegistry(names: Names): FileRegistry {
  const files: wkt.FileDescriptorProto[] = [];
  const visitedPaths = new Set<string>();
  const addAfterDependencies = (path: string): void => {
    if (visitedPaths.has(path)) return;
    visitedPaths.add(path);
    const file = buildDescriptor(path, names);
    file.dependency.forEach(addAfterDependencies);
    files.push(file);
  };
  addAfterDependencies(MAIN_FILE_PATH);

  try {
    return createFileRegistry(create(wkt.FileDescriptorSetSchema, { file: files }));
  } catch (error) {
    throw new SchemaError(`The schema has no valid descriptor: ${errorMessage(error)}.`);
  }
}

/**
 * Builds the descriptor of a file in `names`, or throws a SchemaError if the file is not valid.
 *
 * Encoding custom options needs a registry, which is itself made of descriptors. So without
 * `registry`, the result is meant for `buildRegistry`: it lacks custom options, and each field has
 * a JSON name. With `registry`, it is meant for clients.
 */
export function buildDescriptor(
  path: string,
  names: Names,
  registry?: FileRegistry,
): wkt.FileDescriptorProto {
  const file = names.findFile(path);
  invariant(file !== undefined, 'descriptors are built only for known files');
  return new DescriptorBuilder(file, names, registry).build(path);
}

class DescriptorBuilder {
  /** The import paths of the files whose types the descriptor has used so far. */
  readonly #usedPaths = new Set<string>();

  constructor(
    private readonly file: File,
    private readonly names: Names,
    private readonly registry: FileRegistry | undefined,
  ) {}

  build(path: string): wkt.FileDescriptorProto {
    const { file } = this;
    const { messages, enums, extensions } = this.#buildDefinitions(file);
    const proto = create(wkt.FileDescriptorProtoSchema, {
      name: path,
      messageType: messages,
      enumType: enums,
      extension: extensions,
      service: listChildren(file, 'service').map((service) => this.#buildService(service)),
      options: this.#buildOptions(wkt.FileOptionsSchema, file),
    });
    if (file.name !== '') proto.package = file.name;
    if (file.syntax !== '') proto.syntax = file.syntax;
    this.#addDeclaredImports(proto);
    // This comes last, because building the definitions and services fills `#usedPaths`.
    this.#addMissingImports(proto);
    return proto;
  }

  /** Whether the descriptor is meant for clients, as opposed to `buildRegistry`. */
  get #isForClients(): boolean {
    return this.registry !== undefined;
  }

  /** Leaves out duplicates, and the imports of files that do not exist. */
  #addDeclaredImports(proto: wkt.FileDescriptorProto): void {
    const modifiers = new Map(this.file.imports.map(({ path, modifier }) => [path, modifier]));
    for (const [path, modifier] of modifiers) {
      if (this.names.findFile(path) === undefined) continue;
      const index = proto.dependency.length;
      proto.dependency.push(path);
      if (modifier === 'public') proto.publicDependency.push(index);
      if (modifier === 'weak') proto.weakDependency.push(index);
    }
  }

  /** The text may use a type without importing its file, but a descriptor may not. */
  #addMissingImports(proto: wkt.FileDescriptorProto): void {
    const visiblePaths = new Set(proto.dependency);
    // The loop also visits the paths that it adds, and so follows chains of public imports.
    for (const visiblePath of visiblePaths) {
      for (const { modifier, path } of this.names.findFile(visiblePath)?.imports ?? []) {
        if (modifier === 'public') visiblePaths.add(path);
      }
    }
    for (const path of this.#usedPaths) {
      if (path !== proto.name && !visiblePaths.has(path)) proto.dependency.push(path);
    }
  }

  #buildDefinitions(block: Block): Definitions {
    const extendBlocks = listChildren(block, 'extend');
    const fields = [...listAllFields(block), ...extendBlocks.flatMap((child) => child.fields)];
    const messageBlocks = [...listChildren(block, 'message'), ...listGroups(fields)];
    const messages = messageBlocks.map((message) => this.#buildMessage(message));
    for (const field of fields) {
      if (field.keyType === undefined) continue;
      messages.push(this.#buildMapEntry(block, field, field.keyType));
    }
    return {
      messages,
      enums: listChildren(block, 'enum').map((child) => this.#buildEnum(child)),
      extensions: extendBlocks.flatMap((child) => this.#buildExtensions(child)),
    };
  }

  #buildMessage(message: Block): wkt.DescriptorProto {
    checkFields(message);
    const { messages, enums, extensions } = this.#buildDefinitions(message);
    const proto = create(wkt.DescriptorProtoSchema, {
      name: message.name,
      field: message.fields.map((field) => this.#buildField(message, field)),
      nestedType: messages,
      enumType: enums,
      extension: extensions,
      reservedName: listReservedNames(message),
      // In a descriptor, the ranges of a message exclude their ends, unlike those of an enum.
      reservedRange: listReservedRanges(message).map(({ start, end }) => ({ start, end: end + 1 })),
      extensionRange: this.#buildExtensionRanges(message),
      options: this.#buildOptions(wkt.MessageOptionsSchema, message),
    });
    for (const oneof of listChildren(message, 'oneof')) this.#addOneof(proto, message, oneof);
    addSyntheticOneofs(proto);
    return proto;
  }

  #addOneof(proto: wkt.DescriptorProto, message: Block, oneof: Block): void {
    if (oneof.fields.length === 0) return;
    for (const field of oneof.fields) {
      const fieldProto = this.#buildField(message, field);
      fieldProto.oneofIndex = proto.oneofDecl.length;
      proto.field.push(fieldProto);
    }
    const options = this.#buildOptions(wkt.OneofOptionsSchema, oneof);
    proto.oneofDecl.push(create(wkt.OneofDescriptorProtoSchema, { name: oneof.name, options }));
  }

  #buildExtensionRanges(message: Block): wkt.DescriptorProto_ExtensionRange[] {
    const isMessageSet = findOption(message.options, 'message_set_wire_format') === 'true';
    return message.extensions.flatMap((statement) => {
      const options = this.#buildOptions(
        wkt.ExtensionRangeOptionsSchema,
        message,
        statement.options,
      );
      return statement.ranges.map((range) => {
        const last = range.end ?? range.start;
        // In a message set, `max` stands for a higher number.
        const end = isMessageSet && last === MAX_FIELD_NUMBER ? MAX_INT32 : last + 1;
        return create(wkt.DescriptorProto_ExtensionRangeSchema, {
          start: range.start,
          end,
          options,
        });
      });
    });
  }

  #buildExtensions(block: Block): wkt.FieldDescriptorProto[] {
    const extendee = this.#resolveAndTrackName(block, block.name);
    const fields = block.fields.map((field) => this.#buildField(block, field));
    for (const field of fields) field.extendee = extendee;
    return fields;
  }

  #buildField(block: Block, field: Field): wkt.FieldDescriptorProto {
    const proto = create(wkt.FieldDescriptorProtoSchema, {
      name: field.name,
      number: field.number,
      label: toLabel(field),
      ...this.#resolveAndTrackType(block, field.type),
      options: this.#buildOptions(wkt.FieldOptionsSchema, block, field.options),
    });
    if (field.group !== undefined) proto.type = Type.GROUP;
    if (field.keyType !== undefined) {
      proto.type = Type.MESSAGE;
      proto.typeName = `${block.scope}.${toMapEntryName(field)}`;
    }
    if (this.file.syntax === 'proto3' && field.label === 'optional') proto.proto3Optional = true;

    const jsonName = findOption(field.options, 'json_name');
    if (typeof jsonName === 'string') proto.jsonName = toDescriptorText(jsonName, Type.STRING);
    else if (!this.#isForClients) proto.jsonName = toCamelCase(field.name);

    const defaultValue = findOption(field.options, 'default');
    if (typeof defaultValue === 'string') {
      proto.defaultValue = toDescriptorText(defaultValue, proto.type);
    }
    return proto;
  }

  #buildMapEntry(block: Block, map: Field, keyType: string): wkt.DescriptorProto {
    const fields: Field[] = [
      { label: '', type: keyType, name: 'key', number: MAP_KEY_NUMBER, options: [] },
      { label: '', type: map.type, name: 'value', number: MAP_VALUE_NUMBER, options: [] },
    ];
    return create(wkt.DescriptorProtoSchema, {
      name: toMapEntryName(map),
      field: fields.map((field) => this.#buildField(block, field)),
      options: { mapEntry: true },
    });
  }

  #buildEnum(block: Block): wkt.EnumDescriptorProto {
    if (block.fields.length === 0) throw new SchemaError(`The enum ${block.name} has no values.`);
    const values = this.file.syntax === 'proto3' ? moveZeroToFront(block.fields) : block.fields;
    return create(wkt.EnumDescriptorProtoSchema, {
      name: block.name,
      value: values.map(({ name, number, options }) => ({
        name,
        number,
        options: this.#buildOptions(wkt.EnumValueOptionsSchema, block, options),
      })),
      reservedName: listReservedNames(block),
      reservedRange: listReservedRanges(block),
      options: this.#buildOptions(wkt.EnumOptionsSchema, block),
    });
  }

  #buildService(service: Block): wkt.ServiceDescriptorProto {
    return create(wkt.ServiceDescriptorProtoSchema, {
      name: service.name,
      method: service.blocks.map((rpc) => this.#buildMethod(rpc)),
      options: this.#buildOptions(wkt.ServiceOptionsSchema, service),
    });
  }

  #buildMethod(rpc: Block): wkt.MethodDescriptorProto {
    const { request, response } = getSignature(rpc);
    const proto = create(wkt.MethodDescriptorProtoSchema, {
      name: rpc.name,
      inputType: this.#resolveAndTrackName(rpc, request.type),
      outputType: this.#resolveAndTrackName(rpc, response.type),
      options: this.#buildOptions(wkt.MethodOptionsSchema, rpc),
    });
    // An explicit `false` would be serialized, so these stay unset otherwise.
    if (request.label === 'stream') proto.clientStreaming = true;
    if (response.label === 'stream') proto.serverStreaming = true;
    return proto;
  }

  /** Builds a message such as `FieldOptions`. Returns undefined if it would have no option. */
  #buildOptions<Schema extends DescMessage>(
    schema: Schema,
    block: Block,
    options: readonly Option[] = block.options,
  ): MessageShape<Schema> | undefined {
    const encodableOptions = options.filter((option) => this.#canEncode(option));
    let message: MessageShape<Schema> | undefined;
    for (const option of normalizeOptions(encodableOptions, block, this.names)) {
      const text = this.#toTextFormat(option, block);
      try {
        const bytes = toBinary(schema, fromText(schema, text, { registry: this.registry }));
        message = mergeFromBinary(schema, message ?? create(schema), bytes);
      } catch {
        // The parser accepts options that are unknown or have the wrong type, but a descriptor
        // cannot hold them, so they are left out. The library has no error class for these cases.
      }
    }
    return message;
  }

  #canEncode({ path: [name] }: Option): boolean {
    const isCustom = name.startsWith('(');
    return isCustom ? this.#isForClients : !PSEUDO_OPTIONS.includes(name);
  }

  #toTextFormat(option: Option, block: Block): string {
    const [key, ...innerKeys] = option.path.map((name) => this.names.toTextFormatKey(block, name));
    // The sign of NaN has no meaning.
    const value = option.value === '-nan' ? 'nan' : option.value;
    return `${key}: ${printValue(nestValue(innerKeys, value))}`;
  }

  /** The parser also accepts a scalar type where a message belongs. That gives an empty name. */
  #resolveAndTrackName(block: Block, name: string): string {
    return this.#resolveAndTrackType(block, name).typeName ?? '';
  }

  /** Resolves a type, and adds the file that defines it to `#usedPaths`. */
  #resolveAndTrackType(block: Block, name: string): TypeReference {
    const { name: typeName, definition } = this.names.resolveType(block, name);
    // Only scalar types lack a definition, and `Type` has all their names in upper case.
    if (definition === undefined) return { type: Type[name.toUpperCase() as keyof typeof Type] };
    this.#usedPaths.add(definition.importPath);
    return { typeName, type: definition.block.kind === 'enum' ? Type.ENUM : Type.MESSAGE };
  }
}

/** Like protoc, gives each optional field of proto3 a oneof of its own with an unused name. */
function addSyntheticOneofs(message: wkt.DescriptorProto): void {
  const usedNames = new Set([...message.field, ...message.oneofDecl].map(({ name }) => name));
  for (const field of message.field) {
    if (!field.proto3Optional) continue;
    let name = field.name.startsWith('_') ? field.name : `_${field.name}`;
    while (usedNames.has(name)) name = `X${name}`;
    usedNames.add(name);
    field.oneofIndex = message.oneofDecl.length;
    message.oneofDecl.push(create(wkt.OneofDescriptorProtoSchema, { name }));
  }
}

/** Rejects duplicate fields and invalid numbers. The parser accepts them, as Confluent's does. */
function checkFields(message: Block): void {
  const names = new Set<string>();
  const numbers = new Set<number>();
  for (const { name, number } of listAllFields(message)) {
    if (names.has(name) || numbers.has(number) || number < 1 || number > MAX_FIELD_NUMBER) {
      throw new SchemaError(
        `The field ${message.name}.${name} needs a name of its own, and a number of its own from ` +
          `1 to ${MAX_FIELD_NUMBER}.`,
      );
    }
    names.add(name);
    numbers.add(number);
  }
}

/** An enum of proto3 must start with zero, but normalizing moves negative values before it. */
function moveZeroToFront(values: readonly Field[]): Field[] {
  const zeros = values.filter(({ number }) => number === 0);
  return zeros.concat(values.filter(({ number }) => number !== 0));
}

/** Returns the fields of the message, including those of its oneofs. */
function listAllFields(message: Block): Field[] {
  return [message, ...listChildren(message, 'oneof')].flatMap((block) => block.fields);
}

function listReservedNames(block: Block): string[] {
  const literals = block.reserved.flat().filter((item) => typeof item === 'string');
  return literals.map((literal) => unquote(literal).toString());
}

function listReservedRanges(block: Block): Required<Range>[] {
  const ranges = block.reserved.flat().filter((item) => typeof item !== 'string');
  return ranges.map(({ start, end }) => ({ start, end: end ?? start }));
}

function toLabel(field: Field): wkt.FieldDescriptorProto_Label {
  if (field.label === 'repeated' || field.keyType !== undefined) return Label.REPEATED;
  return field.label === 'required' ? Label.REQUIRED : Label.OPTIONAL;
}

/** A descriptor has strings as they are, bytes with escapes, and numbers in decimal. */
function toDescriptorText(literal: string, type: wkt.FieldDescriptorProto_Type): string {
  if (!literal.startsWith('"')) return normalizeNumber(literal);
  const bytes = unquote(literal);
  return type === Type.BYTES ? escapeToAscii(bytes) : bytes.toString();
}

/** Returns `UnitPricesEntry` for the map `unit_prices`. */
function toMapEntryName(map: Field): string {
  const pascalCaseName = toCamelCase(`_${map.name}`);
  return `${pascalCaseName}Entry`;
}

/** Drops underscores, and capitalizes the character after them. */
function toCamelCase(name: string): string {
  return name.replace(/_+(.?)/g, (_match, letter: string) => letter.toUpperCase());
}
