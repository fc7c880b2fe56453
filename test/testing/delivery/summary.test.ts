import { summarize } from '../../../src/testing/delivery/summary';

const got = (group: string, repeated: number, aborted = 0) => ({ group, repeated, aborted });

test('the summary adds up each group over all brokers, and leaves out idle groups', () => {
  const all = [got('mail', 2, 2), got('billing', 9), got('idle', 0), got('mail', 3, 3)];
  expect(summarize(all)).toEqual({
    line: 'ottla: delivered 14 records twice: billing 9, mail 5 (5 after an aborted transaction).',
    isFailure: false,
  });
});

test.each([[[]], [[got('billing', 0)]]])('a run that repeats nothing fails: %j', (all) => {
  expect(summarize(all)).toEqual({
    line: expect.stringMatching(/^ottla: delivered no record twice\..* its lag.*startBroker\(\)/),
    isFailure: true,
  });
});

test('each chosen group must have received a record twice, from any of the brokers', () => {
  const all = [got('billing', 0), got('billing', 1), got('mail', 0)];
  expect(summarize(all, ['billing']).isFailure).toBe(false);
  expect(summarize(all, ['billing', 'mail', 'typo'])).toEqual({
    line: expect.stringContaining(
      '1 record twice: billing 1. No record was redelivered to mail, typo.',
    ),
    isFailure: true,
  });
});
