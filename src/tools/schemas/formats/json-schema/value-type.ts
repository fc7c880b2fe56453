/** The types that a schema names. They allow more than the schema does: they have no limits. */
import { type Form, tableOf, type ValueType } from '../../../../base/value-types';
import type { Node, Type } from './nodes';

/** A node, one of the types that it names, or any value. */
type Part = Node | { readonly node: Node; readonly only: Type } | undefined;

const saysType = (node: Node) =>
  node.type ??
  node.enum ??
  node.const ??
  node.properties ??
  node.$ref ??
  node.allOf ??
  branches(node);
const branches = (node: Node) => node.anyOf ?? node.oneOf;

function formOf(part: Part, rowOf: (inner: Part) => number): Form {
  if (part === undefined) return { kind: 'any' };
  if ('only' in part) return formOfType(part.node, part.only, rowOf);
  const strings = part.const === undefined ? [...(part.enum ?? [])] : [part.const];
  if (strings.length > 0 && strings.every((text) => /^("|[a-z]|-?\d{1,15}$)/.test(text))) {
    return { kind: 'enum', values: strings.map((text) => JSON.parse(text)) };
  }
  const own = [part.type ?? (part.properties ? 'object' : [])].flat();
  const parts: Part[] = [
    ...own.map((only) => ({ node: part, only })),
    ...[part.$ref ?? [], part.allOf ?? [], part.then ?? [], part.else ?? []]
      .flat()
      .filter(saysType),
  ];
  // Beside other types, a branch that names none only adds a condition.
  const others = (branches(part) ?? []).filter((branch) => parts.length === 0 || saysType(branch));
  const all = [...parts, ...others];
  return all.length === 0 ? { kind: 'any' } : { kind: 'union', of: all.map(rowOf) };
}

function formOfType(node: Node, kind: Type, rowOf: (inner: Part) => number): Form {
  if (kind === 'array') return { kind, of: rowOf(node.items) };
  if (kind === 'string' && node.format === 'date-time') return { kind: 'timestamp', isHint: true };
  if (kind === 'string' && node.format === 'date') return { kind: 'date', isHint: true };
  if (kind !== 'object') return kind === 'integer' ? { kind, scale: 0 } : { kind };
  const rest = node.patternProperties ? undefined : node.additionalProperties;
  if (rest && rest.json !== false && !node.properties) return { kind: 'map', of: rowOf(rest) };
  const fields = [...(node.properties ?? [])].map(([name, field]) => [name, rowOf(field)] as const);
  return { kind: 'record', fields, isOpen: rest?.json !== false };
}

export const valueTypeOf = (root: Node): ValueType => ({ table: tableOf([root], formOf), row: 0 });
