import { compilePattern } from '../../src/protocol/patterns';

test.each([
  ['(^orders-.*)|(^payments$)', 'payments'],
  ['(?i)t-([0-9a-f]{4}-){2}[[:alpha:]]{1,200}', 'T-00ff-1234-x'],
  ['(a+)+\\Q{1000}\\E', 'aa{1000}'],
])('%s matches %s, but not a longer string', (pattern, text) => {
  const { matches } = compilePattern(pattern);
  expect([matches(text), matches(`-${text}`)]).toEqual([true, false]);
});

const LONG = 'x'.repeat(100);

test.each([
  ['many repetitions', 'a{1000}'.repeat(20)],
  ['a repeated group', `(${LONG}){1,1000}`],
  ['nested repetitions', `((${LONG}){30}){30,}`],
  ['a parenthesis in a class', `(${LONG}[](]){1000}`],
  ['an escaped parenthesis', `(${LONG}\\(){1000}`],
  ['a quoted parenthesis', `(${LONG}\\Q(\\E){1000}`],
  ['flags before the repetition', `(${LONG})(?i){1000}`],
  ['many Unicode classes', '\\pL'.repeat(1000)],
  ['large ranges that ignore case', `(?i)${'[B-\\x{1E942}]'.repeat(100)}`],
])('an expensive expression is rejected before it is compiled: %s', (_, pattern) => {
  expect(() => compilePattern(pattern)).toThrow('too expensive');
});
