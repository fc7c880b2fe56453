import { isTurnedOff, resolveScope } from '../../../src/testing/idle/scope';

const DEFAULTS = { groups: undefined, ignoreGroups: [], ignoreTopics: [] };
const BILLING = { groups: ['billing'] };
const MAILER = { groups: ['mailer'] };
const BOTH = { groups: ['billing', 'mailer'] };
const NONE = { groups: [] };
const NOT_BILLING = { ignoreGroups: ['bill*'] };

test.each([
  [{}, NOT_BILLING, { groups: undefined }],
  [BOTH, {}, BOTH],
  [MAILER, {}, MAILER],
  [MAILER, BILLING, BILLING],
  [BILLING, MAILER, MAILER],
  [BILLING, NONE, NONE],
  [NONE, BILLING, BILLING],
  [BOTH, NOT_BILLING, MAILER],
  [BILLING, NOT_BILLING, NONE],
  [{ ...BOTH, ...NOT_BILLING }, {}, MAILER],
  [{}, { ...BOTH, ...NOT_BILLING }, MAILER],
  [NOT_BILLING, BILLING, BILLING],
])('%j of the broker and %j of a call result in %j', (ofBroker, ofCall, expected) => {
  const scope = resolveScope({ ...DEFAULTS, ...ofBroker }, ofCall);
  expect(scope).toMatchObject(expected);
  expect(isTurnedOff(scope)).toBe(expected === NONE);
});

test('the ignored names of a call add to those of the broker', () => {
  const defaults = { groups: undefined, ignoreGroups: ['a'], ignoreTopics: ['b'] };
  const scope = resolveScope(defaults, { ignoreGroups: ['c'], ignoreTopics: ['d'] });
  const names = ['a', 'b', 'c', 'd', 'e'];
  expect(names.filter(scope.ignoresGroup)).toEqual(['a', 'c']);
  expect(names.filter(scope.ignoresTopic)).toEqual(['b', 'd']);
  expect(names.filter(resolveScope(defaults, BILLING).ignoresTopic)).toEqual(['b']);
});

test.each([
  ['bill', 'billing', false],
  ['ling', 'billing', false],
  ['Billing', 'billing', false],
  ['billin.', 'billing', false],
  ['billing*', 'billing', true],
  ['*ll**g', 'billing', true],
  ['a*b', 'a\nb', true],
  ['\\^$.+?(a)[b]c{1}|', '\\^$.+?(a)[b]c{1}|', true],
  ['a|b', 'a', false],
])('the pattern %j matches %j: %s', (pattern, name, isMatch) => {
  expect(resolveScope(DEFAULTS, { ignoreGroups: [pattern] }).ignoresGroup(name)).toBe(isMatch);
});
