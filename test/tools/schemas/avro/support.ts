import { parseAvro } from '../../../../src/tools/schemas/formats/avro';
import type { Schema } from '../../../../src/tools/schemas/formats/format';
import { parseJson } from '../../../../src/tools/schemas/formats/json';

export const ROLES = { reader: 'the new schema', writer: 'the old schema' };

export const schemaOf = (type: unknown, ...references: unknown[]): Schema =>
  parseAvro({
    type: 'AVRO',
    text: JSON.stringify(type),
    references: references.map((text) => ({ name: 'unused', text: JSON.stringify(text) })),
  });

/** `defaults` are by the names of the fields. */
export function record(name: string, types: object, defaults: Record<string, unknown> = {}) {
  const fields = Object.entries(types).map(([name, type]) => ({
    name,
    type,
    ...(Object.hasOwn(defaults, name) && { default: defaults[name] }),
  }));
  return { type: 'record', name, fields };
}

export const arrayOf = (items: unknown) => ({ type: 'array', items });
export const mapOf = (values: unknown) => ({ type: 'map', values });

export const encoded = (type: unknown, json: string): string =>
  schemaOf(type).encode(parseJson(json)).toString('hex');
export const decoded = (type: unknown, hex: string): string =>
  schemaOf(type).decode(Buffer.from(hex, 'hex'));
