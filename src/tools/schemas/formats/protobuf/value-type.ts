/** Describes the JSON that decoding gives for Protobuf, so that searches know its types. */
import {
  type DescEnum,
  type DescFile,
  type DescMessage,
  type FileRegistry,
  ScalarType,
} from '@bufbuild/protobuf';
import { type Form, integerForm, tableOf, type ValueType } from '../../../../base/value-types';
import {
  type ElementType,
  getElementType,
  getFieldTable,
  getIntegerLayout,
  getJsonKey,
  type RecordField,
  UNKNOWN_FIELDS_KEY,
} from './fields';
import { listMessages } from './message-indexes';
import { ANY_TYPE_NAME, isBoxedInAny, NULL_TYPE_NAME, SHORT_FORMS } from './well-known';

/**
 * Anything that gets a row in the table of types. `untyped` stands for arbitrary JSON, and
 * `envelope` for a record with the `ENVELOPE_KEYS`.
 */
type TypeNode = ElementType | RecordField | 'untyped' | 'envelope';
type GetRow = (node: TypeNode) => number;

/** The keys that an `Any` has beside the fields of its message, or in their place. */
const ENVELOPE_KEYS = ['@type', 'type_url', 'value'];

const NON_INTEGER_FORMS = new Map<ScalarType, Form>([
  [ScalarType.DOUBLE, { kind: 'number' }],
  [ScalarType.FLOAT, { kind: 'float' }],
  [ScalarType.BOOL, { kind: 'boolean' }],
  [ScalarType.STRING, { kind: 'string' }],
  [ScalarType.BYTES, { kind: 'bytes' }],
]);

/** Returns the type of each message in the file. All of them share one table. */
export function buildValueTypes(
  registry: FileRegistry,
  file: DescFile,
): Map<DescMessage, ValueType> {
  const messages = listMessages(file);
  const table = tableOf<TypeNode>(messages, (node, getRow) => toForm(node, registry, getRow));
  // `tableOf` gives the first rows to `messages`, in their order.
  return new Map(messages.map((message, row) => [message, { table, row }]));
}

function toForm(node: TypeNode, registry: FileRegistry, getRow: GetRow): Form {
  if (node === 'untyped') return { kind: 'any' };
  if (node === 'envelope') {
    return { kind: 'record', fields: ENVELOPE_KEYS.map((key) => [key, getRow('untyped')]) };
  }
  // `ScalarType` is a numeric enum. All remaining nodes are descriptors.
  if (typeof node === 'number') return toScalarForm(node);
  if (node.kind === 'field' || node.kind === 'extension') {
    return toFieldForm(node, registry, getRow);
  }
  if (node.typeName === NULL_TYPE_NAME) return { kind: 'null' };
  if (node.kind === 'enum') return toEnumForm(node);
  if (node.typeName === ANY_TYPE_NAME) return toAnyForm(registry, getRow);
  return toMessageForm(node, registry, getRow);
}

function toScalarForm(type: ScalarType): Form {
  const form = NON_INTEGER_FORMS.get(type);
  if (form !== undefined) return form;
  const { bits, isSigned } = getIntegerLayout(type);
  return integerForm(bits, isSigned);
}

function toFieldForm(field: RecordField, registry: FileRegistry, getRow: GetRow): Form {
  const type = getElementType(field);
  if (field.fieldKind === 'list') return { kind: 'array', of: getRow(type) };
  if (field.fieldKind === 'map') return { kind: 'map', of: getRow(type) };
  return toForm(type, registry, getRow);
}

/** If a number has several names, decoding gives only the one in the index `type.value`. */
function toEnumForm(type: DescEnum): Form {
  return { kind: 'enum', values: Object.values(type.value).map(({ name }) => name) };
}

/** An `Any` can have the fields of each message that the schema or its imports define. */
function toAnyForm(registry: FileRegistry, getRow: GetRow): Form {
  const messages = [...registry].filter((descriptor) => descriptor.kind === 'message');
  const inlinedMessages = messages.filter((message) => !isBoxedInAny(message));
  return { kind: 'union', of: [getRow('envelope'), ...inlinedMessages.map(getRow)] };
}

function toMessageForm(message: DescMessage, registry: FileRegistry, getRow: GetRow): Form {
  const shortForm = SHORT_FORMS.get(message.typeName);
  if (shortForm?.kind !== undefined) return { kind: shortForm.kind };
  // A wrapper has the type of its only field, so this union has a single branch.
  if (shortForm !== undefined) return { kind: 'union', of: message.fields.map(getRow) };

  // `getFieldTable` lists each field under several keys.
  const uniqueFields = new Set(getFieldTable(registry, message).values());
  const fields = Array.from(uniqueFields, (field) => [getJsonKey(field), getRow(field)] as const);
  fields.push([UNKNOWN_FIELDS_KEY, getRow(ScalarType.BYTES)]);
  return { kind: 'record', fields };
}
