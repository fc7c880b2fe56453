import { parseAvro } from '../../../src/registry/formats/avro';
import { SchemaError } from '../../../src/registry/formats/format';
import { ROLES } from './support';

interface Cases {
  schemas: { type: string; name: string; schema: string; stored: string; normalized: string }[];
  pairs: { type: string; name: string; old: string; new: string; backward: boolean }[];
}

const cases: Cases = require('../registry-cases.json');
const schemas = cases.schemas.filter(({ type }) => type === 'AVRO');
const parse = (text: string) => parseAvro({ type: 'AVRO', text, references: [] });

describe("Avro gets the verdicts of Confluent's registry 8.3", () => {
  test.each(schemas.filter(({ stored }) => stored !== null))('valid: $name', (given) => {
    expect(parse(given.schema).print('stored')).toBe(given.stored);
    expect(parse(given.schema).print('normalized')).toBe(given.normalized);
  });

  test.each(schemas.filter(({ stored }) => stored === null))('invalid: $name', ({ schema }) => {
    expect(() => parse(schema).print('stored')).toThrow(SchemaError);
    expect(() => parse(schema).print('normalized')).toThrow(SchemaError);
  });

  test.each(cases.pairs.filter(({ type }) => type === 'AVRO'))('pair: $name', (pair) => {
    const problems = parse(pair.new).problemsReading(parse(pair.old), ROLES);
    expect(problems.length === 0).toBe(pair.backward);
  });
});
