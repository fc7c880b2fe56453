/** Checks that all violations of transactional guarantees are detected. */
import {
  createOutput,
  inputName,
  offsetKey,
  type TrackedTransaction,
  TransactionHistory,
} from './transactions/transaction-history';
import type { ReadRecord } from './world/history';

const INPUT = 'input-0';
const OUTPUT = 'output-0';

/** A transaction that processed `count` inputs, beginning with `from`. */
function transactionIn(
  history: TransactionHistory,
  { incarnation = 't/1', number = 1, from = 0, count = 2 } = {},
): { readonly transaction: TrackedTransaction; readonly values: readonly string[] } {
  const transaction = history.begin(incarnation, number);
  const values = Array.from({ length: count }, (_, index) =>
    createOutput(transaction.name, index, inputName(INPUT, from + index)),
  );
  for (const value of values) transaction.sent.set(value, OUTPUT);
  transaction.offsets.set(offsetKey('group', INPUT), from + count);
  return { transaction, values };
}

function committedIn(
  history: TransactionHistory,
  options?: Parameters<typeof transactionIn>[1],
): readonly string[] {
  const { transaction, values } = transactionIn(history, options);
  transaction.committing();
  transaction.committed();
  return values;
}

const recordsOf = (values: readonly string[]): readonly ReadRecord[] =>
  values.map((value, offset) => ({ offset, value }));

const verify = (history: TransactionHistory, values: readonly string[], end: number) => () =>
  history.verify(new Map([[OUTPUT, recordsOf(values)]]), new Map([[INPUT, end]]));

test('a correct history has no violations', () => {
  const history = new TransactionHistory();
  const values = [
    ...committedIn(history),
    ...committedIn(history, { incarnation: 't/2', from: 2 }),
    'plain:1+0',
  ];
  expect(verify(history, values, 4)).not.toThrow();
  expect(history.counts).toEqual({ committed: 2, aborted: 0, unknown: 0, fenced: 0 });
});

test.each(['open', 'aborted'] as const)(
  'a record of a transaction that is %s is detected',
  (how) => {
    const history = new TransactionHistory();
    const { transaction, values } = transactionIn(history);
    if (how === 'aborted') transaction.aborted();
    const [value = ''] = values;
    expect(() => history.read(OUTPUT, { offset: 0, value })).toThrow(how);
  },
);

test('a transaction that is aborted after it was visible is detected', () => {
  const history = new TransactionHistory();
  const { transaction, values } = transactionIn(history);
  transaction.committing();
  history.read(OUTPUT, { offset: 0, value: values[0] ?? '' });
  expect(() => transaction.aborted()).toThrow('was seen');
});

test.each(['committed', 'seen', 'known by its offsets'])(
  'an incomplete transaction that is %s is detected',
  (how) => {
    const history = new TransactionHistory();
    const { transaction, values } = transactionIn(history);
    transaction.committing();
    if (how === 'committed') transaction.committed();
    if (how === 'known by its offsets') history.offsetFetched('group', INPUT, 2, []);
    const shown = how === 'known by its offsets' ? [] : values.slice(0, 1);
    expect(verify(history, shown, 0)).toThrow('lacks');
  },
);

test('an input with two outputs or none is detected', () => {
  const history = new TransactionHistory();
  const once = committedIn(history);
  const again = committedIn(history, { number: 2 });
  expect(verify(history, [...once, ...again], 2)).toThrow('has two outputs');
  const other = new TransactionHistory();
  expect(verify(other, committedIn(other), 3)).toThrow('input-0@2 has no output');
});

test('records in the wrong order or partition are detected', () => {
  const history = new TransactionHistory();
  const first = committedIn(history);
  const second = committedIn(history, { number: 2, from: 2 });
  expect(verify(history, [...second, ...first], 4)).toThrow('out of order');
  const [value = ''] = first;
  expect(() => history.read(OUTPUT, { offset: 9, value })).toThrow('has two outputs');
  expect(() => history.read('output-1', { offset: 0, value })).toThrow('but was not sent there');
});

test('a record that was read and then disappeared is detected', () => {
  const history = new TransactionHistory();
  const { transaction, values } = transactionIn(history, { count: 1 });
  transaction.committing();
  history.read(OUTPUT, { offset: 0, value: values[0] ?? '' });
  expect(verify(history, [], 0)).toThrow('is gone');
});

test('an offset that was not committed, or that is too old, is detected', () => {
  const history = new TransactionHistory();
  const { transaction } = transactionIn(history);
  expect(() => history.offsetFetched('group', INPUT, 2, history.committed())).toThrow(
    'never committed',
  );
  transaction.committing();
  expect(() => history.offsetFetched('group', INPUT, -1, history.committed())).not.toThrow();
  const before = history.committed();
  transaction.committed();
  expect(() => history.offsetFetched('group', INPUT, -1, before)).not.toThrow();
  expect(() => history.offsetFetched('group', INPUT, 2, history.committed())).not.toThrow();
  expect(() => history.offsetFetched('group', INPUT, -1, history.committed())).toThrow(
    'committed 2',
  );
});

test('an epoch that is used twice is detected', () => {
  const history = new TransactionHistory();
  history.producerIdAssigned('t/1', 7, 0);
  history.producerIdAssigned('t/1', 7, 1);
  expect(() => history.producerIdAssigned('t/2', 7, 1)).toThrow(
    '7/1 was assigned to t/1 and to t/2',
  );
});

test('a last stable offset that decreases or exceeds the high watermark is detected', () => {
  const history = new TransactionHistory();
  const [one, other] = [{}, {}];
  const told = (by: object, epoch: number, stable: number, highWatermark = 10) =>
    history.stableOffsetReported(OUTPUT, by, { epoch, stable, highWatermark });
  told(one, 1, 5);
  told(one, 2, 3);
  told(other, 1, 4);
  expect(() => told(one, 1, 4)).toThrow('had the last stable offset 5, and now 4');
  expect(() => told(one, 1, 11)).toThrow('above 10');
});
