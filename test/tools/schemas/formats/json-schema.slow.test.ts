import { parseJsonSchema } from '../../../../src/tools/schemas/formats/json-schema';

test('a comparison that would try each branch against each other one is rejected', () => {
  const choices = (values: number[], title: string) => {
    const text = JSON.stringify({ oneOf: values.map((value) => ({ const: value, title })) });
    return parseJsonSchema({ type: 'JSON', text, references: [] });
  };
  const values = Array.from({ length: 1000 }, (_, index) => index);
  const [old, now] = [choices(values, 'old'), choices([...values].reverse(), 'new')];
  expect(() => now.findIncompatibilities(old, { reader: 'a', writer: 'b' })).toThrow('too complex');
});
