/** What a coordinator stores for a transactional id, and how it works through many of them. */
import { recordCodec } from '../../src/state-machine/record-codec';
import { TRANSACTION_RECORDS } from '../../src/transaction/records';
import {
  EXPIRATION_TIMER,
  markerId,
  markersTimer,
  TIMEOUT_CHECK_TIMER,
} from '../../src/transaction/timers';
import {
  NO_TIMEOUT_MS,
  newTransaction,
  type Transaction,
  withPartitions,
} from '../../src/transaction/transaction';
import { transactionRecord } from '../../src/transaction/transaction-record';
import { runInputs } from '../support/stories';
import { TransactionStory } from '../support/transaction-story';

/** A new coordinator whose log contains these transactions. They date from long ago. */
function storyOf(...transactions: Partial<Transaction>[]): TransactionStory {
  const story = new TransactionStory();
  story.runner.close();
  for (const [index, fields] of transactions.entries()) {
    story.log.append([transactionRecord({ ...newTransaction(`T${index}`, index), ...fields }, 2)]);
  }
  story.begin();
  return story;
}

test('adding many partitions copies those of a topic only once, and keeps the old state', () => {
  const old = new Set([0]);
  const added = [1, 2, 3].map((partition) => ({ topic: 'a', partition }));
  const iterations = jest.spyOn(Set.prototype, Symbol.iterator as never);
  const all = withPartitions(new Map([['a', old]]), added);
  const copies = iterations.mock.calls.length;
  iterations.mockRestore();
  expect(copies).toBe(1);
  expect(all).toEqual(new Map([['a', new Set([0, 1, 2, 3])]]));
  expect(old).toEqual(new Set([0]));
});

describe('the record of a transactional id', () => {
  test.each([
    ['A commits', 2],
    ['A commits version=0', 2],
    ['B inits', 1],
    ['B inits', 2],
  ])('has the times of start and last change, with "%s" and version %i', async (end, version) => {
    const story = storyOf();
    story.transactionVersion = version;
    const startMs = story.clock.wallMs;
    const inputs = ['A inits', 'A adds t-0', 'A adds t-1', end, 'partitions answer', 'A inits'];
    for (const input of [...inputs, 'A aborts']) await runInputs(story.runInput, input, 'time 1ms');
    const values = story.log.entries.flatMap(({ record }) => record?.value ?? []);
    const elapsed = (atMs: number) => (atMs === -1 ? 'never' : atMs - startMs);
    const starts = values.map((value) => elapsed(value.transactionStartTimestampMs));
    const updates = values.map((value) => elapsed(value.transactionLastUpdateTimestampMs));
    expect(starts).toEqual(['never', 1, 1, 1, 1, 'never', 6, 6]);
    expect(updates).toEqual([0, 1, 2, 3, 4, 5, 6, 6]);
  });

  test('has null as its partitions and no tagged fields before the first transaction', () => {
    const transaction = { ...newTransaction('T', 7), producerEpoch: 3, timeoutMs: 16 };
    const { value } = recordCodec(TRANSACTION_RECORDS).encode(transactionRecord(transaction, 1));
    const producer = '0000000000000007' + '0003';
    const never = 'ff'.repeat(8);
    const fields = ['0001', producer, '00000010', '00', '00', never, never, '00'];
    expect(value?.toString('hex')).toBe(fields.join(''));
  });

  test("has Kafka's number for the status", () => {
    const statuses = [
      'Ongoing',
      'PrepareCommit',
      'PrepareAbort',
      'CompleteCommit',
      'CompleteAbort',
    ] as const;
    const records = statuses.map((status) =>
      transactionRecord({ ...newTransaction('T', 7), status }, 2),
    );
    expect(records.map(({ value }) => value?.transactionStatus)).toEqual([1, 2, 3, 4, 5]);
  });
});

test('DescribeTransactions has the start of a transaction, and not its last change', async () => {
  const { runInput, runner, machine, clock } = storyOf();
  await runInputs(runInput, 'A inits', 'A adds t-0', 'time 1s', 'A adds t-1');
  expect(await runner.request((ticket) => machine.decider.describe('T', ticket))).toMatchObject({
    response: { transactionStartTimeMs: clock.wallMs - 1000 },
  });
  expect(await runInput('A lists longer=999ms')).toEqual(['A lists: T=Ongoing(1000)']);
});

test('a coordinator with an empty log lists its transactions at once', async () => {
  expect(await storyOf().runInput('A lists')).toEqual(['A lists: nothing']);
});

test('a two-phase transaction from the log never times out', async () => {
  const story = storyOf({ status: 'Ongoing', timeoutMs: NO_TIMEOUT_MS });
  await story.runInput('time 1min');
  expect(story.machine.state.get('T0')?.status).toBe('Ongoing');
});

test('if loading is retried, markers that were sent in between are not sent again', async () => {
  const story = storyOf();
  await runInputs(story.runInput, 'A inits', 'A adds t-0', 'A commits');
  const { effects } = story.machine.decider.onLoaded(story.now());
  expect(effects.filter(({ kind }) => kind === 'send')).toEqual([]);
});

test.each([
  ['an unknown id', []],
  ['an open transaction', ['A inits', 'A adds t-0']],
  [
    'a partition that has its marker',
    ['A inits', 'A adds t-0 t-1', 'A commits', 'partition t-0 answers'],
  ],
])('a late response or retry of a marker does nothing for %s', async (_, inputs) => {
  const story = storyOf();
  await runInputs(story.runInput, ...inputs);
  const { decider } = story.machine;
  const id = markerId('T', { topic: 't', partition: 0 });
  const nothing = { records: [], effects: [] };
  const result = { kind: 'response', response: { kind: 'deleted' } } as const;
  expect(decider.onResponse(id, result, story.now())).toMatchObject(nothing);
  expect(decider.onTimer(markersTimer('T'), story.now())).toMatchObject(nothing);
});

test('nothing stays in memory after a transaction has ended and its id has expired', async () => {
  const { runInput, machine } = storyOf();
  await runInputs(runInput, 'A inits', 'A adds t-0', 'A commits', 'partitions answer');
  expect([...machine.state.unfinished(), ...machine.soft.deadlines]).toEqual([]);
  expect(machine.soft.pendingMarkersOf('T')).toBeUndefined();
  await runInputs(runInput, 'wall +7d', 'time 1h');
  expect(machine.soft.lastEpochOf('T')).toBe(-1);
});

test('the search for expired ids pauses after many ids, and soon continues from there', async () => {
  const recent = { updatedAtMs: storyOf().clock.wallMs };
  const { runner, clock, machine } = storyOf(...new Array(2500).fill(recent), {
    transactionalId: 'old',
  });
  runner.timers.expireNow(EXPIRATION_TIMER);
  expect(machine.state.get('old')).toBeDefined();
  await clock.advance(100);
  expect(machine.state.get('old')).toBeUndefined();
  expect(machine.soft.expiration).toBeUndefined();
});

test.each([
  ['a long id', { transactionalId: 'x'.repeat(1000) }],
  ['many partitions', { partitions: new Map([['t', new Set(new Array(250).keys())]]) }],
])('the abort of a transaction with %s fills a small batch', async (_, fields) => {
  const story = storyOf({ status: 'Ongoing', ...fields }, { status: 'Ongoing' });
  await story.clock.advance(1);
  const env = { ...story.now(), partBytes: 1000 };
  const { records } = story.machine.decider.onTimer(TIMEOUT_CHECK_TIMER, env);
  expect(new Set(records.map(({ value }) => value?.producerId))).toEqual(new Set([0]));
});
