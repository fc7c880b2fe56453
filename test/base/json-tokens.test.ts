import { jsonAt, jsonTokens } from '../../src/base/json-tokens';

const isJson = (read: () => unknown): boolean => {
  try {
    read();
    return true;
  } catch {
    return false;
  }
};

test('it accepts exactly the texts that JSON.parse accepts', () => {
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

test('numbers keep their digits, and keys their order and repetitions', () => {
  const source = '{"a": {"2": 9223372036854775807, "1": [1.10, {}], "1": "x"}, "b/~": [0, 1e400]}';
  expect(jsonAt(source, ['/a', '/a/1', '/b~1~0/1', '/c'])).toEqual([
    '{"2":9223372036854775807,"1":[1.10,{}],"1":"x"}',
    '"x"',
    '1e400',
    undefined,
  ]);
});

test('deep nesting is an error of syntax, not of the stack', () => {
  expect(() => [...jsonTokens('['.repeat(1e6))]).toThrow('at most 1000 levels');
});
