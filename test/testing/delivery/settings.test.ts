import { resolveSettings } from '../../../src/testing/delivery/check/settings';

test('a dead letter topic that is listed twice counts once', () => {
  const { deadLetters } = resolveSettings({
    group: 'billing',
    guarantee: 'at-least-once',
    outputs: ['invoices'],
    deadLetters: ['failed', 'retry', 'failed'],
  });
  expect(deadLetters).toEqual(['failed', 'retry']);
});
