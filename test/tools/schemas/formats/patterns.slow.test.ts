import { SchemaError } from '../../../../src/tools/schemas/formats/format';
import { parseJsonSchema } from '../../../../src/tools/schemas/formats/json-schema';
import { Pattern } from '../../../../src/tools/schemas/formats/json-schema/pattern';
import { HOSTILE_PATTERNS, schemasWithPattern } from '../../../support/hostile-patterns';

const parse = (text: string) => parseJsonSchema({ type: 'JSON', text, references: [] });

// The formats run without their time limit here, so each pattern must end on its own.
test.each(Object.entries(HOSTILE_PATTERNS))('%s get a verdict or a refusal', (_, pattern) => {
  const { first, second } = schemasWithPattern(pattern);
  let outcome: unknown;
  try {
    outcome = parse(second).problemsReading(parse(first), { reader: 'a', writer: 'b' });
  } catch (error) {
    outcome = error;
  }
  expect(Array.isArray(outcome) || outcome instanceof SchemaError).toBe(true);
});

test.each(['^.*$', '^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==)?$', '\\w+$'])(
  '%s can search a string of 1 MB',
  (pattern) => expect(new Pattern(pattern).isFoundIn('abcd'.repeat(250_000))).toBe(true),
);
