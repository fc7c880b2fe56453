import { parseJaasConfig } from '../../../src/security/sasl/jaas';

const MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule';
const optionsOf = (options: string) =>
  Object.fromEntries(parseJaasConfig('jaas', `${MODULE} required ${options}`).options);

test('a login module has a name and options', () => {
  const text = `${MODULE} required username="broker" password="secret" user_alice='her secret';`;
  const { name, options } = parseJaasConfig('jaas', text);
  expect(name).toBe('PlainLoginModule');
  expect([...options]).toEqual([
    ['username', 'broker'],
    ['password', 'secret'],
    ['user_alice', 'her secret'],
  ]);
});

test('values may contain spaces, symbols, escapes and letters of any language', () => {
  expect(
    optionsOf(String.raw`a="x = 1; // no comment" b="a\"b\\c" c="tab\t\101" d="ключ";`),
  ).toEqual({
    a: 'x = 1; // no comment',
    b: 'a"b\\c',
    c: 'tab\tA',
    d: 'ключ',
  });
});

test('names may contain dashes and dots, and others must be in quotes', () => {
  expect(optionsOf('user_a-b.c="1" "user_x@example.com"="2";')).toEqual({
    'user_a-b.c': '1',
    'user_x@example.com': '2',
  });
});

test('words need no quotes, and comments and line breaks are ignored', () => {
  expect(optionsOf('\n /* all\nusers */ user_a=one // the first\n user_b = two;')).toEqual({
    user_a: 'one',
    user_b: 'two',
  });
});

test.each([
  ['', 'login module'],
  [`${MODULE} user_a="s3cret";`, "'required' is missing"],
  [`${MODULE} required user_a="s3cret"`, 'semicolon'],
  [`${MODULE} required user_a=5ecret;`, 'option 1'],
  [`${MODULE} required user_a="x" user_s3cret;`, 'option 2'],
  [`${MODULE} required user_a="s3cret"; ${MODULE} required;`, 'more than one'],
])('%s is rejected without showing a secret', (text, reason) => {
  const parse = () => parseJaasConfig('sasl.jaas.config', text);
  expect(parse).toThrow(reason);
  expect(parse).toThrow('sasl.jaas.config');
  expect(parse).not.toThrow(/s3cret|5ecret/);
});
