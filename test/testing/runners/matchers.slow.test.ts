import { connectBroker, type RunningBroker, startBroker } from '../../../src';
import '../../../src/testing/runners/jest/matchers';
import { checkAllAwaited } from '../../../src/testing/runners/matchers';
import { LONG_TIMEOUT, ONCE, withValues } from '../helpers/support';

const NOW = { during: 0 };
let broker: RunningBroker;

beforeEach(async () => {
  broker = await startBroker({ topics: ['orders', 'empty'], control: true });
  await broker.produce('orders', [{ key: 'a', value: { amount: 6 } }], LONG_TIMEOUT);
});
afterEach(() => broker.stop());

test('toHaveMessage waits for a message, also of a topic that is created later', async () => {
  const waiting = expect(broker).toHaveMessage('later', { value: /^t/ }, LONG_TIMEOUT);
  await broker.produce('later', withValues('cake', 'tea'), LONG_TIMEOUT);
  await waiting;
  await expect(broker).toHaveMessage('orders');
});

test.each([{ during: 0 }, { groups: [] }, { ignoreGroups: ['a'] }, { ignoreTopics: ['a'] }])(
  'toHaveMessage without .not refuses %j',
  (options) => {
    const message = `the option '${Object.keys(options)[0]}' does not apply`;
    expect(() => expect(broker).toHaveMessage('orders', {}, options)).toThrow(message);
  },
);

test('a function can have a type for JSON values', async () => {
  type Order = { amount: number };
  const json = { as: 'json', ...LONG_TIMEOUT } as const;
  const now = { ...json, ...NOW };
  await expect(broker).toHaveMessage<Order>('orders', ({ value }) => value.amount === 6, json);
  // @ts-expect-error an order has no price
  await expect(broker).toHaveMessageCount<Order>('orders', 0, ({ value }) => value.price > 0, now);
});

test('a failure shows how the closest message differs', async () => {
  await expect(
    expect(broker).toHaveMessage('orders', { key: 'a', value: { amount: 5 } }, ONCE),
  ).rejects.toThrow(`key 'a', value '{"amount":6}'\n    - value.amount: 5\n    + value.amount: 6`);
});

test('a message that arrives while a matcher watches makes it fail', async () => {
  const watch = { during: LONG_TIMEOUT.timeout };
  const failures = Promise.all([
    expect(expect(broker).not.toHaveMessage('orders', { key: 'b' }, watch)).rejects.toThrow(
      "found 1:\n  offset 1 of orders-0: key 'b', value 'late'",
    ),
    expect(expect(broker).toHaveMessageCount('orders', 1, {}, watch)).rejects.toThrow('found 2'),
  ]);
  await broker.produce('orders', [{ key: 'b', value: 'late' }], LONG_TIMEOUT);
  await failures;
});

test('the option timeout does not change how long .not watches', async () => {
  const expectMessages = jest.fn(async () => []);
  await expect({ ...broker, expectMessages }).not.toHaveMessage('empty', {}, { timeout: 9000 });
  expect(expectMessages).toHaveBeenCalledWith('empty', 0, { where: {}, timeout: 9000 });
});

test('a failed comparison prints each Buffer in one line, and JSON stays the same', async () => {
  await broker.produce('orders', [{ value: Buffer.from([0, 255]) }], LONG_TIMEOUT);
  const messages = await broker.messages('orders');
  expect(() => expect(messages).toEqual([])).toThrow(/<Buffer a>.*<Buffer 0x00ff>/s);
  expect(messages[0]?.key).toStrictEqual(Buffer.from('a'));
  expect(JSON.stringify(messages[0]?.key)).toBe(JSON.stringify(Buffer.from('a')));
  await expect(expect(broker).not.toHaveMessage('orders')).rejects.toThrow('<Buffer 00 ff>');
});

test('the count must be exact', async () => {
  await expect(broker).toHaveMessageCount('orders', 1, {}, NOW);
  await expect(broker).toHaveMessageCount('empty', 0, {}, NOW);
  await expect(broker).not.toHaveMessage('empty', {}, NOW);
  await expect(expect(broker).toHaveMessageCount('orders', 2, {}, ONCE)).rejects.toThrow('1 of 2');
  await expect(expect(broker).toHaveMessageCount('orders', 0)).rejects.toThrow('found 1');
});

test.each<[unknown[], string]>([
  [['ordres', {}, NOW], 'topic ordres does not exist'],
  [[undefined, {}, NOW], 'topic must be a non-empty string'],
  [['empty', undefined], 'the fields are undefined'],
  [['empty', { key: undefined }], 'where.key must be omitted'],
  [['empty', 'tea'], 'where must be a function or fields'],
  [['empty', { timeout: 5 }], "'timeout' is unknown in where"],
  [['empty', {}, { where: {} }], 'pass the fields first, and then options'],
  [['empty', {}, { during: '1s' }], 'must be in milliseconds'],
  [['orders', ({ key }: { key: unknown }) => key === 'a', NOW], "with { as: 'string' }"],
])('.not.toHaveMessage does not pass because of the mistake in %j', async (values, message) => {
  const negated = async () => expect(broker).not.toHaveMessage(...(values as [string]));
  await expect(negated()).rejects.toThrow(message);
});

test('.not does not pass without a running broker, or with a count', async () => {
  expect(() => expect({}).not.toHaveMessage('empty')).toThrow('needs a broker');
  expect(() => expect(broker).not.toHaveMessageCount('empty', 1)).toThrow('pass too early');
  await broker.kill();
  await expect(expect(broker).not.toHaveMessage('empty', {}, ONCE)).rejects.toThrow('no broker');
});

describe.each(['local', 'remote'])('the stack for a %s broker', (kind) => {
  let subject: unknown;
  beforeEach(async () => {
    const { controlUrl, controlToken: token } = broker;
    subject = kind === 'local' ? broker : await connectBroker(controlUrl, { token });
  });

  const getFirstFrame = (assertion: Promise<void>) =>
    assertion.catch((error: Error) => error.stack?.match(/^ +at .*/m)?.[0]);
  const json = { as: 'json', ...NOW } as const;

  test.each<[string, () => Promise<void>]>([
    ['a missing topic', () => expect(subject).not.toHaveMessage('ordres', {}, NOW)],
    ['a missing topic with a count', () => expect(subject).toHaveMessageCount('ordres', 0)],
    ['an invalid topic', () => expect(subject).toHaveMessage('')],
    ['an invalid count', () => expect(subject).toHaveMessageCount('orders', -1)],
    ['an invalid option', () => expect(subject).not.toHaveMessage('empty', {}, { during: -1 })],
    ['an asynchronous predicate', () => expect(subject).toHaveMessage('orders', async () => true)],
    [
      'a value that is not JSON',
      async () => {
        await broker.produce('empty', withValues('tea'), LONG_TIMEOUT);
        await expect(subject).not.toHaveMessage('empty', () => true, json);
      },
    ],
    [
      'a stopped broker',
      async () => {
        await broker.stop();
        await expect(subject).toHaveMessage('orders');
      },
    ],
  ])('starts in the test after %s', async (_cause, assert) => {
    expect(await getFirstFrame(assert())).toContain(__filename);
  });

  test('starts in a predicate that throws', async () => {
    function brokenPredicate(): never {
      throw Object.assign(new Error('a bug in the test'), { text: 'a field of its own' });
    }
    const assertion = expect(subject).not.toHaveMessage('orders', brokenPredicate, NOW);
    expect(await getFirstFrame(assertion)).toContain('brokenPredicate');
  });
});

test('a matcher that nobody awaits is reported once, at the end of its test', async () => {
  const forgotten = expect(broker).toHaveMessage('empty', {}, ONCE);
  expect(() => checkAllAwaited(expect.getState())).toThrow("Is an 'await' missing?");
  await forgotten;
});
