import { closest } from '../../src/base/closest';

test.each([
  ['NOT_LEADER', 'NOT_LEADER_OR_FOLLOWER'],
  ['not_controler', 'NOT_CONTROLLER'],
])('the suggestion for %s is %s', (name, meant) => {
  expect(closest(name, ['NOT_CONTROLLER', 'NOT_LEADER_OR_FOLLOWER'])).toBe(meant);
});
