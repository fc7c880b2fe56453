import { OperatorError } from '../../../src/base/operator-error';
import { principalMapper } from '../../../src/security/tls/principal-mapping';

const ALICE = 'CN=Alice,OU=Sales,O=Example,C=DE';

// Apache Kafka 4.4 maps the names in the same way.
test.each([
  ['DEFAULT', ALICE],
  ['', undefined],
  ['RULE:^CN=(.*?),.*$/$1/', 'Alice'],
  ['RULE:^CN=(.*?),.*$/$1/L', 'alice'],
  ['RULE:^CN=(.*?),.*$/$1/U', 'ALICE'],
  ['RULE:^CN=(.*?),OU=(.*?),.*$/$1@$2/', 'Alice@Sales'],
  ['RULE:^CN=Bob.*$/bob/, DEFAULT', ALICE],
  ['RULE:^CN=Bob.*$/bob/ , RULE:^CN=(.*?),.*$/$1/L', 'alice'],
  ['RULE:^CN=Bob.*$/bob/', undefined],
  // The expression must match the whole name.
  ['RULE:CN=Alice/alice/', undefined],
  ['RULE:^CN=(.*?),.*$/$1\\/x/', 'Alice/x'],
  // There is no group 12, and no group 2.
  ['RULE:^CN=(.*?),.*$/$12/', 'Alice2'],
  ['RULE:^CN=(.*?),.*$/$1$2/', 'Alice$2'],
  // The expression matches the empty string at the end too.
  ['RULE:.*/x/', 'xx'],
])('%s', (rules, name) => {
  expect(principalMapper(rules)(ALICE)).toBe(name);
});

test.each(['RULE:^CN=(.*?)', 'DEFAULTS', 'RULE:a/b/X', 'RULE:(a/b/', 'alice'])(
  '%s is rejected',
  (rules) => {
    expect(() => principalMapper(rules)).toThrow(OperatorError);
  },
);

test('a reference to a named group is rejected, so that not all clients become one user', () => {
  expect(() => principalMapper(`RULE:^CN=(?<cn>.*?),.*$/\${cn}/`)).toThrow('by its number');
});

test('a hostile name cannot make an expression slow', () => {
  const map = principalMapper('RULE:^(CN=)?(a+)+$/$2/,DEFAULT');
  const name = `CN=${'a'.repeat(4000)}!`;
  expect(map(name)).toBe(name);
  expect(map(name + name)).toBeUndefined();
});
