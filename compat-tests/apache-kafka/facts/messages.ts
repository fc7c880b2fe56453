/** Converts the message definitions in Kafka's jars to the lines of messages.txt. */
import {
  formatVersions,
  intersectVersions,
  type VersionRange,
} from '../../../test/support/kafka-facts';

/** The parts of Kafka's JSON format that affect the encoding. */
export interface MessageDefinition {
  readonly name: string;
  readonly validVersions: string;
  readonly flexibleVersions: string;
  readonly fields: readonly FieldDefinition[];
  readonly commonStructs?: readonly Pick<FieldDefinition, 'name' | 'fields'>[];
}

interface FieldDefinition {
  readonly name: string;
  readonly type: string;
  /** A tagged field may have only `taggedVersions`. */
  readonly versions?: string;
  readonly nullableVersions?: string;
  readonly taggedVersions?: string;
  readonly flexibleVersions?: string;
  readonly tag?: number | string;
  /** Kafka's code generator ignores `null`. Only the string "null" makes null the default. */
  readonly default?: string | number | boolean | null;
  readonly ignorable?: boolean | string;
  readonly fields?: readonly FieldDefinition[] | undefined;
}

/** Formats the current messages, including their versions that only the old release has. */
export function formatMessages(
  messages: readonly MessageDefinition[],
  oldMessages: readonly MessageDefinition[],
): string[] {
  // Kafka has renamed these. A removed API keeps its definition, with no valid version.
  const renamedMessages = oldMessages.filter((old) => !findByName(messages, old.name));
  return [...messages, ...renamedMessages]
    .filter(({ validVersions }) => validVersions !== 'none')
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((message) => formatMessage(message, findByName(oldMessages, message.name)));
}

function formatMessage(message: MessageDefinition, oldMessage = message): string[] {
  const currentVersions = parseVersions(message.validVersions);
  const first = Math.min(currentVersions.first, parseVersions(oldMessage.validVersions).first);
  const { last } = currentVersions;
  const { name, flexibleVersions } = message;
  const flexibleSince =
    flexibleVersions === 'none' ? 'never' : parseVersions(flexibleVersions).first;
  const fields = addRemovedFields(
    resolveStructs(message, message.fields),
    resolveStructs(oldMessage, oldMessage.fields),
    currentVersions.first,
  );
  return [
    `${name} ${first}-${last} ${flexibleSince}`,
    ...fields.flatMap((field) => formatField(field, { first, last })),
  ];
}

/** Copies the fields of each common struct to the places that refer to it by its name. */
function resolveStructs(
  message: MessageDefinition,
  fields: readonly FieldDefinition[],
): FieldDefinition[] {
  return fields.map((field) => {
    const commonStruct = findByName(message.commonStructs ?? [], field.type.replace('[]', ''));
    const children = field.fields ?? commonStruct?.fields;
    return { ...field, fields: children && resolveStructs(message, children) };
  });
}

/** Kafka deletes a field from a definition when it removes the last version that has the field. */
function addRemovedFields(
  fields: readonly FieldDefinition[],
  oldFields: readonly FieldDefinition[],
  firstCurrentVersion: number,
): FieldDefinition[] {
  const allFields: FieldDefinition[] = fields.map((field) => {
    if (field.fields === undefined) return field;
    const oldChildren = findByName(oldFields, field.name)?.fields ?? [];
    return { ...field, fields: addRemovedFields(field.fields, oldChildren, firstCurrentVersion) };
  });
  for (const [oldIndex, oldField] of oldFields.entries()) {
    if (findByName(fields, oldField.name)) continue;
    // A field that current versions still have was renamed, not removed.
    if (parseFieldVersions(oldField).last >= firstCurrentVersion) continue;
    const previousIndex = allFields.findIndex(({ name }) => name === oldFields[oldIndex - 1]?.name);
    allFields.splice(previousIndex + 1, 0, oldField);
  }
  return allFields;
}

function formatField(field: FieldDefinition, parentVersions: VersionRange): string[] {
  const versions = intersectVersions(parseFieldVersions(field), parentVersions);
  const name = field.name.replace(/^./, (letter) => letter.toLowerCase());
  const type = field.fields === undefined ? field.type : field.type.replace(/\w+/, 'struct');
  const words = [name, type, formatVersions(versions, parentVersions)];
  if (field.nullableVersions !== undefined) {
    const nullableVersions = intersectVersions(parseVersions(field.nullableVersions), versions);
    words.push(`?${formatVersions(nullableVersions, versions)}`);
  }
  if (field.taggedVersions !== undefined) {
    const { first } = parseVersions(field.taggedVersions);
    words.push(first > versions.first ? `@${field.tag}:${first}+` : `@${field.tag}`);
  }
  words.push(formatDefault(String(field.default ?? '')));
  if (String(field.ignorable) === 'true') words.push('~');
  if (field.flexibleVersions === 'none') words.push('inflexible');
  const ownLine = words.filter((word) => word !== '').join(' ');
  const childLines = (field.fields ?? []).flatMap((child) => formatField(child, versions));
  return [ownLine, ...childLines].map((line) => ` ${line}`);
}

/** Omits a default that equals the implicit one. */
function formatDefault(value: string): string {
  if (['', '0', 'false'].includes(value)) return '';
  return `=${value.startsWith('0x') ? BigInt(value) : value}`;
}

function parseFieldVersions(field: FieldDefinition): VersionRange {
  return parseVersions(field.versions ?? field.taggedVersions ?? '');
}

/** Parses `3`, `3-5` or `3+`. */
function parseVersions(range: string): VersionRange {
  const match = /^(\d+)(?:-(\d+)|\+)?$/.exec(range);
  if (match === null) throw new Error(`'${range}' is not a range of versions`);
  const [, first, last = first] = match;
  return { first: Number(first), last: range.endsWith('+') ? Infinity : Number(last) };
}

function findByName<T extends { name: string }>(items: readonly T[], name: string): T | undefined {
  return items.find((item) => item.name === name);
}
