import { SchemaError } from '../../../src/registry/formats/format';
import { parseJsonSchema } from '../../../src/registry/formats/json-schema';

interface Cases {
  schemas: { type: string; name: string; schema: string; stored: string; normalized: string }[];
  pairs: { type: string; name: string; old: string; new: string; backward: boolean }[];
}
const cases: Cases = require('../registry-cases.json');
const ROLES = { reader: 'the new schema', writer: 'the old schema' };

const textOf = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value));
const parse = (schema: unknown, references: Record<string, unknown> = {}) =>
  parseJsonSchema({
    type: 'JSON',
    text: textOf(schema),
    references: Object.entries(references).map(([name, text]) => ({ name, text: textOf(text) })),
  });
const problems = (old: unknown, now: unknown) => parse(now).problemsReading(parse(old), ROLES);

describe("the verdicts of Confluent's registry", () => {
  test.each(cases.schemas.filter(({ type }) => type === 'JSON'))('schema: $name', (sample) => {
    for (const form of ['stored', 'normalized'] as const) {
      const print = () => parse(sample.schema).print(form);
      if (sample[form] === null) expect(print).toThrow(SchemaError);
      else expect(print()).toBe(sample[form]);
    }
  });

  test.each(cases.pairs.filter(({ type }) => type === 'JSON'))('pair: $name', (pair) => {
    expect(problems(pair.old, pair.new).length === 0).toBe(pair.backward);
  });
});
