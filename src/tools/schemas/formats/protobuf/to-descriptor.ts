/**
 * Builds the `FileDescriptorProto` that protoc would build, except that the types of maps and
 * groups follow the declared messages. That is how Confluent's serializers count nested messages.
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
import { SchemaError } from '../format';
import { plainNumber, quote, unquote } from './literals';
import type { Names } from './names';
import { keyOf, nested, normalizeOptions } from './normalize';
import { printValue } from './print';
import {
  type Block,
  childrenOf,
  type Field,
  type File,
  MAX_FIELD_NUMBER,
  MAX_INT32,
  type Option,
  optionOf,
} from './tree';

const { FieldDescriptorProto_Label: Label, FieldDescriptorProto_Type: Type } = wkt;
/** What Confluent's registry calls the file of the schema itself. */
export const OWN_PATH = 'default';

/** The file at `OWN_PATH` and all that it needs. Throws a SchemaError. */
export function registryOf(names: Names): FileRegistry {
  const files: wkt.FileDescriptorProto[] = [];
  const seen = new Set<string>();
  function add(path: string): void {
    if (seen.has(path)) return;
    seen.add(path);
    const proto = descriptorOf(path, names);
    proto.dependency.forEach(add);
    files.push(proto);
  }
  add(OWN_PATH);
  try {
    return createFileRegistry(create(wkt.FileDescriptorSetSchema, { file: files }));
  } catch (error) {
    throw new SchemaError(`The schema has no valid descriptor: ${(error as Error).message}.`);
  }
}

const camelCase = (name: string): string =>
  name.replace(/_+(.?)/g, (_, letter: string) => letter.toUpperCase());
const entryNameOf = ({ name }: Field): string => `${camelCase(`_${name}`)}Entry`;
const membersOf = (message: Block): Field[] =>
  [message, ...childrenOf(message, 'oneof')].flatMap(({ fields }) => fields);

/**
 * Without `registry`, the result is for `registryOf`, and all fields have a JSON name. With it, the
 * result is for clients, and has the custom options.
 */
export function descriptorOf(
  path: string,
  names: Names,
  registry?: FileRegistry,
): wkt.FileDescriptorProto {
  const file = names.file(path) as File;
  const isProto3 = file.syntax === 'proto3';
  const usedPaths = new Set<string>();

  function optionsOf<Desc extends DescMessage>(
    schema: Desc,
    user: Block,
    all: readonly Option[] = user.options,
  ) {
    let options: MessageShape<Desc> | undefined;
    const wanted = all.filter(({ path: [name] }) =>
      name.startsWith('(') ? registry : name !== 'default' && name !== 'json_name',
    );
    for (const option of normalizeOptions(wanted, user, names)) {
      const [first, ...rest] = option.path.map((name) => keyOf(name, user, names));
      const value = option.value === '-nan' ? 'nan' : option.value;
      const text = `${first}: ${printValue(nested(rest, value))}`;
      try {
        const bytes = toBinary(schema, fromText(schema, text, { registry }));
        options = mergeFromBinary(schema, options ?? create(schema), bytes);
      } catch {
        // The text may have options that are unknown or do not fit. A descriptor cannot hold them.
      }
    }
    return options;
  }

  function typeOf(user: Block, name: string) {
    const { name: typeName, definition } = names.type(user, name);
    if (definition === undefined) return { type: Type[name.toUpperCase() as keyof typeof Type] };
    usedPaths.add(definition.path);
    return { typeName, type: definition.block.kind === 'enum' ? Type.ENUM : Type.MESSAGE };
  }

  function fieldOf(user: Block, field: Field): wkt.FieldDescriptorProto {
    const { name, number, label } = field;
    const proto = create(wkt.FieldDescriptorProtoSchema, {
      name,
      number,
      label: Label[(label || 'optional').toUpperCase() as keyof typeof Label],
      ...typeOf(user, field.type),
      options: optionsOf(wkt.FieldOptionsSchema, user, field.options),
    });
    if (field.group !== undefined) proto.type = Type.GROUP;
    if (field.keyType !== undefined) {
      const typeName = `${user.scope}.${entryNameOf(field)}`;
      Object.assign(proto, { label: Label.REPEATED, type: Type.MESSAGE, typeName });
    }
    if (isProto3 && label === 'optional') proto.proto3Optional = true;
    const jsonName = contentOf(field.options, 'json_name', false);
    if (jsonName !== undefined || !registry) proto.jsonName = jsonName ?? camelCase(name);
    const fallback = contentOf(field.options, 'default', proto.type === Type.BYTES);
    if (fallback !== undefined) proto.defaultValue = fallback;
    return proto;
  }

  function entryOf(user: Block, field: Field): wkt.DescriptorProto {
    const part = (name: string, number: number, type = field.type) =>
      fieldOf(user, { label: '', type, name, number, options: [] });
    return create(wkt.DescriptorProtoSchema, {
      name: entryNameOf(field),
      field: [part('key', 1, field.keyType), part('value', 2)],
      options: { mapEntry: true },
    });
  }

  /** What files and messages have in common. */
  function definitionsOf(block: Block) {
    const extended = childrenOf(block, 'extend');
    const fields = [...membersOf(block), ...extended.flatMap(({ fields }) => fields)];
    const groups = fields.flatMap(({ group }) => group ?? []);
    return {
      messages: [
        ...[...childrenOf(block, 'message'), ...groups].map(messageOf),
        ...fields.filter(({ keyType }) => keyType).map((field) => entryOf(block, field)),
      ],
      enumType: childrenOf(block, 'enum').map(enumOf),
      extension: extended.flatMap((user) => {
        const extendee = typeOf(user, user.name).typeName ?? '';
        return user.fields.map((field) => Object.assign(fieldOf(user, field), { extendee }));
      }),
    };
  }

  function messageOf(block: Block): wkt.DescriptorProto {
    const taken = checkFields(block);
    // In such a message, `max` is higher.
    const isSet = optionOf(block.options, 'message_set_wire_format') === 'true';
    const { messages, ...definitions } = definitionsOf(block);
    const proto = create(wkt.DescriptorProtoSchema, {
      name: block.name,
      field: block.fields.map((field) => fieldOf(block, field)),
      nestedType: messages,
      ...definitions,
      ...reservedOf(block, 1),
      extensionRange: block.extensions.flatMap((statement) => {
        const options = optionsOf(wkt.ExtensionRangeOptionsSchema, block, statement.options);
        return statement.ranges.map(({ start, end = start }) => {
          return { start, end: isSet && end === MAX_FIELD_NUMBER ? MAX_INT32 : end + 1, options };
        });
      }),
      options: optionsOf(wkt.MessageOptionsSchema, block),
    });
    function addOneof(
      name: string,
      fields: wkt.FieldDescriptorProto[],
      options?: wkt.OneofOptions,
    ) {
      for (const field of fields) field.oneofIndex = proto.oneofDecl.length;
      proto.oneofDecl.push(create(wkt.OneofDescriptorProtoSchema, { name, options }));
      taken.add(name);
    }
    for (const oneof of childrenOf(block, 'oneof').filter(({ fields }) => fields.length > 0)) {
      const fields = oneof.fields.map((field) => fieldOf(block, field));
      addOneof(oneof.name, fields, optionsOf(wkt.OneofOptionsSchema, oneof));
      for (const field of fields) proto.field.push(field);
    }
    for (const field of proto.field.filter(({ proto3Optional }) => proto3Optional)) {
      let name = field.name.replace(/^_?/, '_');
      while (taken.has(name)) name = `X${name}`;
      addOneof(name, [field]);
    }
    return proto;
  }

  function enumOf(block: Block): wkt.EnumDescriptorProto {
    if (block.fields.length === 0) throw new SchemaError(`The enum ${block.name} has no values.`);
    // Normalizing moves negative values before the default.
    const rank = ({ number }: Field) => Number(isProto3 && number !== 0);
    const fields = [...block.fields].sort((a, b) => rank(a) - rank(b));
    return create(wkt.EnumDescriptorProtoSchema, {
      name: block.name,
      value: fields.map(({ name, number, options }) => ({
        name,
        number,
        options: optionsOf(wkt.EnumValueOptionsSchema, block, options),
      })),
      ...reservedOf(block, 0),
      options: optionsOf(wkt.EnumOptionsSchema, block),
    });
  }

  function methodOf(rpc: Block) {
    const [request, response] = rpc.fields as [Field, Field];
    return {
      name: rpc.name,
      inputType: typeOf(rpc, request.type).typeName ?? '',
      outputType: typeOf(rpc, response.type).typeName ?? '',
      ...(request.label === 'stream' && { clientStreaming: true }),
      ...(response.label === 'stream' && { serverStreaming: true }),
      options: optionsOf(wkt.MethodOptionsSchema, rpc),
    };
  }

  const { messages, ...definitions } = definitionsOf(file);
  const service = file.blocks
    .filter(({ kind }) => kind === 'service')
    .map((block) => ({
      name: block.name,
      method: block.blocks.map(methodOf),
      options: optionsOf(wkt.ServiceOptionsSchema, block),
    }));
  usedPaths.delete(path);
  return create(wkt.FileDescriptorProtoSchema, {
    name: path,
    ...(file.name && { package: file.name }),
    ...(file.syntax && { syntax: file.syntax }),
    ...dependenciesOf(file, names, usedPaths),
    messageType: messages,
    ...definitions,
    service,
    options: optionsOf(wkt.FileOptionsSchema, file),
  });
}

/** Leaves out the imports that do not exist, and adds those that the text omits. */
function dependenciesOf(file: File, names: Names, usedPaths: ReadonlySet<string>) {
  const known = file.imports.filter(({ path }) => names.file(path) !== undefined);
  const imports = [...new Map(known.map(({ path, modifier }) => [path, modifier]))];
  const paths = imports.map(([path]) => path);
  const visible = new Set(paths);
  for (const path of visible) {
    const publicImports = names.file(path)?.imports.filter(({ modifier }) => modifier === 'public');
    for (const item of publicImports ?? []) visible.add(item.path);
  }
  const indexesOf = (wanted: string) =>
    imports.flatMap(([, modifier], index) => (modifier === wanted ? index : []));
  return {
    dependency: [...paths, ...[...usedPaths].filter((path) => !visible.has(path))],
    publicDependency: indexesOf('public'),
    weakDependency: indexesOf('weak'),
  };
}

/** The text may break these rules, but then records have no clear meaning. Returns the names. */
function checkFields(message: Block): Set<string> {
  const [names, numbers] = [new Set<string>(), new Set<number>()];
  for (const { name, number } of membersOf(message)) {
    if (names.has(name) || numbers.has(number) || number < 1 || number > MAX_FIELD_NUMBER) {
      throw new SchemaError(
        `The field ${message.name}.${name} needs a name of its own, and a number of its own from ` +
          `1 to ${MAX_FIELD_NUMBER}.`,
      );
    }
    names.add(name);
    numbers.add(number);
  }
  return names;
}

/** The range of a message excludes its end, and that of an enum includes it. */
function reservedOf(block: Block, behind: number) {
  const items = block.reserved.flat();
  return {
    reservedName: items.flatMap((item) => (typeof item === 'string' ? `${unquote(item)}` : [])),
    reservedRange: items.flatMap((item) =>
      typeof item === 'string' ? [] : { start: item.start, end: (item.end ?? item.start) + behind },
    ),
  };
}

/** A descriptor has strings as they are, and bytes with escapes. */
function contentOf(options: readonly Option[], name: string, isBytes: boolean): string | undefined {
  const value = optionOf(options, name);
  if (typeof value !== 'string') return undefined;
  if (!value.startsWith('"')) return plainNumber(value);
  return isBytes ? quote(unquote(value), true).slice(1, -1) : unquote(value).toString();
}
