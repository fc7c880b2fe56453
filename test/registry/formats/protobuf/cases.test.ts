/** The verdicts and texts of Confluent's registry 8.3.1. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SchemaError } from '../../../../src/registry/formats/format';
import { parseProtobuf } from '../../../../src/registry/formats/protobuf';

interface Cases {
  schemas: {
    type: string;
    name: string;
    schema: string;
    stored: string | null;
    normalized: string;
  }[];
  pairs: { type: string; name: string; old: string; new: string; backward: boolean }[];
}
const cases: Cases = JSON.parse(readFileSync(join(__dirname, '../../registry-cases.json'), 'utf8'));
const isProtobuf = ({ type }: { type: string }) => type === 'PROTOBUF';
const parse = (text: string) => parseProtobuf({ type: 'PROTOBUF', text, references: [] });

test.each(cases.schemas.filter(isProtobuf))('the schema "$name" gets the same texts', (item) => {
  if (item.stored === null) return expect(() => parse(item.schema)).toThrow(SchemaError);
  const schema = parse(item.schema);
  expect(schema.print('stored')).toBe(item.stored);
  expect(schema.print('normalized')).toBe(item.normalized);
  expect(parse(item.stored).print('stored')).toBe(item.stored);
});

test.each(cases.pairs.filter(isProtobuf))('the change "$name" gets the same verdict', (item) => {
  const problems = parse(item.new).problemsReading(parse(item.old), { reader: 'a', writer: 'b' });
  expect(problems.length === 0).toBe(item.backward);
});
