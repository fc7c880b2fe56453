/** Turns a `FileDescriptorProto` into text without a layout, which the parser then reads. */
import { isFieldSet, type Message, type Registry } from '@bufbuild/protobuf';
import { nestedTypes } from '@bufbuild/protobuf/reflect';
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
  FieldDescriptorProto_Type as Type,
} from '@bufbuild/protobuf/wkt';
import { SchemaError } from '../format';
import { quote, unquote } from './literals';
import { parseText } from './parse';
import { printValue } from './print';
import { isMessage } from './tree';

const OPTION_SCHEMAS = [...nestedTypes(file_google_protobuf_descriptor)].filter(
  (type) => type.kind === 'message' && type.name.endsWith('Options'),
);
const FIELD = FieldDescriptorProtoSchema.field;

/** Any other text could change the meaning of what follows it. */
function word(text: string): string {
  if (/^[\w.+-]+$/.test(text)) return text;
  throw new SchemaError(`The descriptor has the invalid name ${quote(text.slice(0, 40))}.`);
}

const each = <Item>(items: readonly Item[], text: (item: Item) => string): string =>
  items.map(text).join('\n');
const block = (kind: string, name: string, ...parts: string[]) =>
  `${kind} ${word(name)} { ${parts.join(' ')} }`;
const range = (start: number, end: number) => (start === end ? start : `${start} to ${end}`);
const inBrackets = (items: string[]) => (items.length === 0 ? '' : `[${items.join()}]`);

/** A descriptor has only the numbers of custom options. It loses those that `registry` lacks. */
export function textOfDescriptor(file: FileDescriptorProto, registry?: () => Registry): string {
  const isProto3 = file.syntax === 'proto3';

  function options(message: Message | undefined): string[] {
    const schema = OPTION_SCHEMAS.find(({ typeName }) => typeName === message?.$typeName);
    if (message === undefined || schema?.kind !== 'message') return [];
    const text = toText(schema, message, { registry: message.$unknown && registry?.() });
    const values = parseText(`option all = {${text}};`).options[0]?.value;
    if (!isMessage(values)) return [];
    const names = new Set([...schema.fields.map(({ name }) => name), ...values.keys()]);
    return [...names].flatMap((name) =>
      [values.get(name) ?? []].flat().map((value) => {
        // Confluent's registry writes these as lists, even if they have only one item.
        if (name.startsWith('[confluent.') && isMessage(value)) {
          for (const [key, item] of value) if (key !== 'doc') value.set(key, [item].flat());
        }
        return `${name.replace(/^\[(.*)]$/, '($1)')} = ${printValue(value)}`;
      }),
    );
  }

  const statements = (message: Message | undefined) =>
    each(options(message), (option) => `option ${option};`);

  /** Takes the body of a group out of `nested`. */
  function field(proto: FieldDescriptorProto, nested: Map<string, DescriptorProto>): string {
    const { type, typeName, defaultValue, proto3Optional } = proto;
    const all = options(proto.options);
    if (!isProto3 && isFieldSet(proto, FIELD.defaultValue)) {
      const bytes = type === Type.BYTES ? unquote(`"${defaultValue}"`) : defaultValue;
      const isText = type === Type.STRING || type === Type.BYTES;
      all.push(`default = ${isText ? quote(bytes) : word(defaultValue)}`);
    }
    if (isFieldSet(proto, FIELD.jsonName)) all.push(`json_name = ${quote(proto.jsonName)}`);
    const isPlain = isProto3 ? proto.label !== Label.REPEATED : isFieldSet(proto, FIELD.oneofIndex);
    const label = isPlain && !proto3Optional ? '' : word(Label[proto.label] ?? '').toLowerCase();
    const end = `= ${proto.number} ${inBrackets(all)}`;
    if (type !== Type.GROUP) {
      const name = typeName || (isFieldSet(proto, FIELD.type) && Type[type]?.toLowerCase()) || '';
      return `${label} ${word(name)} ${word(proto.name)} ${end};`;
    }
    const group = nested.get(typeName.slice(typeName.lastIndexOf('.') + 1));
    if (group === undefined) throw new SchemaError(`The group ${word(proto.name)} has no type.`);
    nested.delete(group.name);
    return `${label} group ${word(group.name)} ${end} { ${message(group)} }`;
  }

  /** What files and messages have in common. It must run after their fields. */
  function definitions(
    owner: FileDescriptorProto | DescriptorProto,
    nested: Map<string, DescriptorProto>,
  ): string {
    const extended = new Map<string, string>();
    for (const proto of owner.extension) {
      extended.set(proto.extendee, (extended.get(proto.extendee) ?? '') + field(proto, nested));
    }
    return `${statements(owner.options)}
      ${each([...extended], ([name, fields]) => block('extend', name, fields))}
      ${each([...nested.values()], (type) => block('message', type.name, message(type)))}
      ${each(owner.enumType, enumeration)}`;
  }

  function message(proto: DescriptorProto): string {
    const nested = byName(proto.nestedType);
    const members = proto.oneofDecl.map(() => '');
    let fields = '';
    for (const item of proto.field) {
      if (item.proto3Optional || !isFieldSet(item, FIELD.oneofIndex)) fields += field(item, nested);
      else if (item.oneofIndex in members) members[item.oneofIndex] += field(item, nested);
      else throw new SchemaError(`The field ${word(item.name)} is in an unknown oneof.`);
    }
    const oneofs = proto.oneofDecl.map(
      ({ name, options }, index) =>
        members[index] && block('oneof', name, statements(options), members[index]),
    );
    const extensions = proto.extensionRange.map(
      (item) =>
        `extensions ${range(item.start, item.end - 1)} ${inBrackets(options(item.options))};`,
    );
    const rest = [...oneofs, ...extensions, definitions(proto, nested)];
    return `${reserved(proto, 1)} ${fields} ${rest.join(' ')}`;
  }

  function enumeration(proto: EnumDescriptorProto): string {
    const values = each(
      proto.value,
      (value) => `${word(value.name)} = ${value.number} ${inBrackets(options(value.options))};`,
    );
    return block('enum', proto.name, reserved(proto, 0), statements(proto.options), values);
  }

  const rpc = (proto: MethodDescriptorProto) =>
    `rpc ${word(proto.name)} (${proto.clientStreaming ? 'stream' : ''} ${word(proto.inputType)})
      returns (${proto.serverStreaming ? 'stream' : ''} ${word(proto.outputType)})
      { ${statements(proto.options)} }`;

  const services = each(file.service, ({ name, options, method }) =>
    block('service', name, statements(options), each(method, rpc)),
  );
  const [publics, weaks] = [new Set(file.publicDependency), new Set(file.weakDependency)];
  const modifier = (index: number) =>
    publics.has(index) ? 'public' : weaks.has(index) ? 'weak' : '';
  return `${file.syntax && `syntax = ${quote(file.syntax)};`}
    ${file.package && `package ${word(file.package)};`}
    ${file.dependency.map((path, index) => `import ${modifier(index)} ${quote(path)};`).join('')}
    ${definitions(file, byName(file.messageType))}
    ${services}`;
}

function byName(messages: readonly DescriptorProto[]): Map<string, DescriptorProto> {
  const all = new Map(messages.map((message) => [message.name, message]));
  if (all.size === messages.length) return all;
  throw new SchemaError('The descriptor has two messages with the same name.');
}

/** The range of a message excludes its end, and that of an enum includes it. */
const reserved = (proto: DescriptorProto | EnumDescriptorProto, behind: number): string =>
  [
    ...proto.reservedRange.map(({ start, end }) => `reserved ${range(start, end - behind)};`),
    ...proto.reservedName.map((name) => `reserved ${quote(name)};`),
  ].join('');
