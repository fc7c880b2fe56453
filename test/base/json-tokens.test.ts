import { compactJson, compareNumbers, jsonAt, jsonTokens } from '../../src/base/json-tokens';

const isJson = (read: () => unknown): boolean => {
  try {
    read();
    return true;
  } catch {
    return false;
  }
};

test('it accepts exactly the strings that JSON.parse accepts', () => {
  const parts = ['{', '}', '[', ']', ',', '"a":', '"\\u00e4"', '-1.5e3', '0', ' '];
  let texts = [''];
  for (let length = 0; length < 3; length++) {
    texts = texts.flatMap((text) => ['', ...parts].map((part) => text + part));
  }
  const wrapped = texts.flatMap((text) => [text, `[${text}]`, `{${text}}`]);
  const odd = [
    '"\n"',
    '"\\x"',
    '"\\u12"',
    '"a',
    '01',
    '1.',
    'nul',
    'truefalse',
    '{"a" 1}',
    '{1:1}',
  ];
  const differing = [...new Set(wrapped), ...odd].filter(
    (text) => isJson(() => JSON.parse(text)) !== isJson(() => [...jsonTokens(text)]),
  );
  expect(differing).toEqual([]);
});

test('numbers keep their digits, and keys keep their order and duplicates', () => {
  const source = '{"a": {"2": 9223372036854775807, "1": [1.10, {}], "1": "x"}, "b/~": [0, 1e400]}';
  const at = (...path: (string | null)[]) =>
    Array.from(jsonAt(source, path), ({ text }) => compactJson(text));
  expect(at('a')).toEqual(['{"2":9223372036854775807,"1":[1.10,{}],"1":"x"}']);
  expect(at('a', '1')).toEqual(['[1.10,{}]', '"x"']);
  expect(at('b/~', '1')).toEqual(['1e400']);
  expect(at(null, '1', null)).toEqual(['1.10', '{}']);
  expect([...at('c'), ...at('1'), ...at('a', '2', '0')]).toEqual([]);
  for (const { text, at } of jsonTokens(source)) expect(source.startsWith(text, at)).toBe(true);
});

test('numbers compare exactly, however they are written', () => {
  const rising = [
    ['-1e400'],
    ['-9223372036854775808'],
    ['-9223372036854775807'],
    ['-0.5', '-5E-1'],
    ['0', '-0', '0.00', '0e9'],
    ['0.0999999999999999999'],
    ['0.1', '0.10'],
    ['100', '1e2', '100.0', '0.001e+5'],
    ['9007199254740992'],
    ['9007199254740993'],
    ['1e999999999'],
  ].flatMap((same, rank) => same.map((text) => ({ text, rank })));
  const wrong = rising.flatMap((a) =>
    rising.filter(
      (b) => Math.sign(compareNumbers(a.text, b.text)) + 0 !== Math.sign(a.rank - b.rank),
    ),
  );
  expect(wrong).toEqual([]);
  expect(compareNumbers('007', '7')).toBeNaN();
});

test('deep nesting is a syntax error, not a stack overflow', () => {
  expect(() => [...jsonTokens('['.repeat(1e6))]).toThrow('at most 1000 levels');
});
