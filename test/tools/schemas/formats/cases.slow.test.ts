/** The verdicts and texts of Confluent's registry 8.3.1, for all three formats. */
import { SchemaError, type SchemaType } from '../../../../src/tools/schemas/formats/format';
import { JOBS } from '../../../../src/tools/schemas/formats/jobs';

type Case = { type: SchemaType; name: string };
interface Cases {
  schemas: (Case & { schema: string; stored: string | null; normalized: string | null })[];
  pairs: (Case & { old: string; new: string; backward: boolean })[];
}

const cases: Cases = require('../registry-cases.json');
const source = (type: SchemaType, text: string) => ({ type, text, references: [] });

test.each(cases.schemas)('the $type schema "$name" gets the same texts', (given) => {
  for (const form of ['stored', 'normalized'] as const) {
    const print = () => {
      const { text, validationError } = JOBS.identify(source(given.type, given.schema), form);
      if (validationError !== undefined) throw new SchemaError(validationError);
      return text;
    };
    if (given[form] === null) expect(print).toThrow(SchemaError);
    else expect(print()).toBe(given[form]);
  }
  if (given.stored === null) return;
  expect(JOBS.print(source(given.type, given.stored), 'stored')).toBe(given.stored);
});

test.each(cases.pairs)('the $type change "$name" gets the same verdict', (pair) => {
  const [reader, writer] = [source(pair.type, pair.new), source(pair.type, pair.old)];
  const problems = JOBS.findIncompatibilities(reader, writer, { reader: 'new', writer: 'old' });
  expect(problems.length === 0).toBe(pair.backward);
});
