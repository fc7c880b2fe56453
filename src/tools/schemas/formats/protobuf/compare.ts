/** Confluent's rules for compatibility: messages match by name, and fields by number. */
import type { Incompatibility, Roles } from '../format';
import type { Definition, FieldType, Names } from './names';
import { type Block, childrenOf, type Field, type File, isMapEntry } from './tree';

export interface Side {
  readonly file: File;
  readonly names: Names;
}

/** Two versions of a message. */
interface Pair {
  readonly writer: Definition;
  readonly reader: Definition;
  /** The pairs that break if this one does, and the problem that they then have. */
  readonly users: { readonly pair: Pair; readonly problem?: Incompatibility | undefined }[];
}

/** Scalar types with the same encoding can read each other. */
function encodingOf({ name, definition }: FieldType): string {
  if (definition !== undefined || /^(u?int|bool)/.test(name)) return 'varint';
  return name
    .replace(/^sint.*/, 'sint')
    .replace('sfixed', 'fixed')
    .replace('string', 'bytes');
}
const isScalar = ({ definition }: FieldType) => definition?.block.kind !== 'message';
const shown = ({ name, keyType }: FieldType): string =>
  keyType === undefined ? name.replace(/^\./, '') : `map<${keyType}, ${shown({ name })}>`;
/** The name without the package. */
const localName = ({ block, file }: Definition) => block.scope.slice(file.scope.length + 1);
const byNumber = ({ fields }: Block) => new Map(fields.map((field) => [field.number, field]));
const byName = (block: Block, kind: Block['kind']) =>
  new Map(childrenOf(block, kind).map((child) => [child.name, child]));

/** Works through a list, because a chain of imported messages can be longer than the stack. */
export function problemsReading(reader: Side, writer: Side, roles: Roles): Incompatibility[] {
  const problems: Incompatibility[] = [];
  const pairs = new Map<string, Pair>();
  const broken = new Set<Pair>();

  function pairOf(older: Definition, newer: Definition): Pair {
    const key = `${older.block.scope} ${newer.block.scope}`;
    const pair = pairs.get(key) ?? { writer: older, reader: newer, users: [] };
    pairs.set(key, pair);
    return pair;
  }

  function problemOf(pair: Pair, errorType: string, steps: unknown[], reason: string) {
    const path = [...localName(pair.writer).split('.').filter(Boolean), ...steps].join('/');
    return { errorType, path: `#/${path}`, reason };
  }

  function report(...args: Parameters<typeof problemOf>): void {
    problems.push(problemOf(...args));
    broken.add(args[0]);
  }

  const titleOf = (pair: Pair, { name, number }: Field) =>
    `field ${localName(pair.writer)}.${name} (number ${number})`;

  function compareField(pair: Pair, steps: unknown[], older: Field, newer: Field): void {
    const from = writer.names.typeOfField(pair.writer.block, older);
    const to = reader.names.typeOfField(pair.reader.block, newer);
    const change = (before: string, after: string) =>
      `The ${titleOf(pair, newer)} is ${differently(before, after)}.`;
    const changed = (errorType: string) =>
      report(pair, errorType, steps, change(shown(from), shown(to)));
    if (!older.group !== !newer.group) {
      const [before, after] = older.group ? ['a group', shown(to)] : [shown(from), 'a group'];
      report(pair, 'FIELD_KIND_CHANGED', steps, change(before, after));
    } else if (!from.keyType !== !to.keyType || isScalar(from) !== isScalar(to)) {
      changed('FIELD_KIND_CHANGED');
    } else if (
      encodingOf({ name: from.keyType ?? '' }) !== encodingOf({ name: to.keyType ?? '' })
    ) {
      changed('FIELD_SCALAR_KIND_CHANGED');
    } else if (isScalar(from) || from.definition === undefined || to.definition === undefined) {
      const hasOtherLabel = older.label && newer.label && older.label !== newer.label;
      if (encodingOf(from) !== encodingOf(to)) changed('FIELD_SCALAR_KIND_CHANGED');
      else if (hasOtherLabel && encodingOf(to) !== 'bytes') {
        report(pair, 'FIELD_NUMERIC_LABEL_CHANGED', steps, change(older.label, newer.label));
      }
    } else if (localName(from.definition) !== localName(to.definition)) {
      changed('FIELD_NAMED_TYPE_CHANGED');
    } else if (
      older.group ||
      from.definition.file !== writer.file ||
      to.definition.file !== reader.file
    ) {
      const reason =
        `The ${titleOf(pair, newer)} has the type ${shown(to)}, which in ${roles.reader} ` +
        `cannot read that of ${roles.writer}.`;
      const problem = problemOf(pair, 'FIELD_NAMED_TYPE_CHANGED', steps, reason);
      pairOf(from.definition, to.definition).users.push({ pair, problem });
    }
  }

  /** Removes the fields that have moved into a oneof from `olderFields`. */
  function compareOneofs(pair: Pair, olderFields: Map<number, Field>): void {
    const olderOneofs = byName(pair.writer.block, 'oneof');
    const members = new Set(
      [...olderOneofs.values()].flatMap((item) => [...byNumber(item).keys()]),
    );
    for (const oneof of childrenOf(pair.reader.block, 'oneof')) {
      const { name, fields } = oneof;
      const moved = fields.filter(({ number }) => olderFields.delete(number));
      if (
        moved.length > 1 ||
        (moved.length === 1 && fields.some(({ number }) => members.has(number)))
      ) {
        report(
          pair,
          moved.length > 1 ? 'MULTIPLE_FIELDS_MOVED_TO_ONEOF' : 'FIELD_MOVED_TO_EXISTING_ONEOF',
          [name],
          `In ${roles.reader}, the oneof ${localName(pair.reader)}.${name} also contains ` +
            `${moved.map((field) => field.name).join(' and ')}, so it has fields that ` +
            `${roles.writer} can set at the same time.`,
        );
      }
      const newerFields = byNumber(oneof);
      for (const older of olderOneofs.get(name)?.fields ?? []) {
        const [newer, steps] = [newerFields.get(older.number), [name, older.number]];
        const reason = `The oneof ${name} has the ${titleOf(pair, older)} ${onlyIn('writer')}.`;
        if (newer === undefined) report(pair, 'ONEOF_FIELD_REMOVED', steps, reason);
        else compareField(pair, steps, older, newer);
      }
    }
  }

  const differently = (before: string, after: string) =>
    `${after} in ${roles.reader}, but ${before} in ${roles.writer}`;
  const onlyIn = (role: keyof Roles) =>
    `in ${roles[role]}, but not in ${roles[role === 'reader' ? 'writer' : 'reader']}`;

  function compareMessage(pair: Pair): void {
    const [olderFields, newerFields] = [byNumber(pair.writer.block), byNumber(pair.reader.block)];
    compareOneofs(pair, olderFields);
    for (const [number, field] of new Map([...olderFields, ...newerFields])) {
      const older = olderFields.get(number);
      if (older !== undefined && newerFields.has(number))
        compareField(pair, [number], older, field);
      else if (field.label === 'required') {
        const errorType = older ? 'REQUIRED_FIELD_REMOVED' : 'REQUIRED_FIELD_ADDED';
        const where = onlyIn(older ? 'writer' : 'reader');
        report(pair, errorType, [number], `The required ${titleOf(pair, field)} is ${where}.`);
      }
    }
    const newerMessages = byName(pair.reader.block, 'message');
    for (const [name, block] of byName(pair.writer.block, 'message')) {
      const [older, newer] = [{ ...pair.writer, block }, newerMessages.get(name)];
      if (isMapEntry(block)) continue;
      const reason = `The message ${localName(older)} is ${onlyIn('writer')}.`;
      if (newer === undefined) report(pair, 'MESSAGE_REMOVED', [name], reason);
      else pairOf(older, { ...pair.reader, block: newer }).users.push({ pair });
    }
  }

  const whole = ({ file }: Side): Definition => ({ block: file, file, path: '' });
  const files = pairOf(whole(writer), whole(reader));
  if (writer.file.name !== reader.file.name) {
    const change = differently(`"${writer.file.name}"`, `"${reader.file.name}"`);
    report(files, 'PACKAGE_CHANGED', [], `The package is ${change}.`);
  }
  // Both loops also visit what is added while they run.
  for (const pair of pairs.values()) compareMessage(pair);
  for (const { users } of broken) {
    for (const { pair, problem } of users) {
      if (problem !== undefined) problems.push(problem);
      broken.add(pair);
    }
  }
  return problems;
}
