/** Describes the JSON that decoding gives for an Avro schema, so that searches know its types. */
import { type Form, integerForm, tableOf, type ValueType } from '../../../../base/value-types';
import { findLogicalType } from './logical';
import { INTEGER_BITS } from './numbers';
import type { Type } from './types';

/** Returns a table with one row for each type in the schema. The first row is that of `root`. */
export function toValueType(root: Type): ValueType {
  return { table: tableOf([root], toForm), row: 0 };
}

function toForm(type: Type, getRow: (innerType: Type) => number): Form {
  const logicalType = findLogicalType(type);
  if (logicalType !== undefined) return logicalType.form;

  switch (type.kind) {
    case 'record':
      return {
        kind: 'record',
        fields: Array.from(type.fields.values(), (field) => [field.name, getRow(field.type)]),
      };
    case 'union':
      return { kind: 'union', of: type.branches.map(getRow) };
    case 'array':
    case 'map':
      return { kind: type.kind, of: getRow(type.itemType) };
    case 'enum':
      return { kind: 'enum', values: type.symbols };
    case 'int':
    case 'long':
      return integerForm(INTEGER_BITS[type.kind]);
    case 'double':
      return { kind: 'number' };
    case 'fixed':
      return { kind: 'bytes' };
    case 'null':
    case 'boolean':
    case 'float':
    case 'bytes':
    case 'string':
      return { kind: type.kind };
  }
}
