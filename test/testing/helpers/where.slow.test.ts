import {
  connectBroker,
  type MessagesOptions,
  type RunningBroker,
  startBroker,
  type TestHelpers,
} from '../../../src';
import { LONG_TIMEOUT, ONCE } from './support';

let broker: RunningBroker;
const at = new Date(0);
class Order {
  constructor(readonly item: string) {}
}
/** Like the matchers of `expect.extend`, it does not tell which type it expects. */
const isTea = { asymmetricMatch: (value?: Order) => value?.item === 'tea' };

beforeAll(async () => {
  broker = await startBroker({ control: true, topics: ['empty'] });
  await broker.produce('orders', [
    { key: 'alice', value: { item: 'tea', n: 1, tags: ['a'], at }, headers: { try: 1 } },
    { key: 'bob', value: { item: 'cake', n: 2 }, headers: { via: ['x', 'y'] } },
    { key: 7, value: null },
    { value: 'null' },
  ]);
  await broker.produce('mixed', [{ value: 'broken' }, { value: { item: 'tea' } }]);
  await broker.produce('binary', [{ key: 'a', value: Buffer.from([0, 255]) }]);
  await broker.produce('counts', [{ value: 'broken' }, { value: 0 }]);
});
afterAll(() => broker.stop());

describe.each(['in this process', 'over the control port'])('%s', (place) => {
  let helpers: TestHelpers;
  beforeAll(async () => {
    const { controlUrl, controlToken: token } = broker;
    helpers = place === 'in this process' ? broker : await connectBroker(controlUrl, { token });
  });

  test.each<[object, number[]]>([
    [{}, [0, 1, 2, 3]],
    [{ key: 'alice' }, [0]],
    [{ key: Buffer.from('bob') }, [1]],
    [{ key: 7 }, [2]],
    [{ key: null }, [3]],
    [{ key: /^[ab]/g }, [0, 1]],
    [{ key: expect.any(Buffer) }, [0, 1, 2]],
    [{ key: expect.any(String) }, [0, 1, 2]],
    [{ key: expect.stringContaining('li') }, [0]],
    [{ key: expect.not.stringContaining('li') }, [1, 2, 3]],
    [{ value: null }, [2]],
    [{ value: /cake/ }, [1]],
    [{ value: expect.stringContaining('cake') }, [1]],
    [{ value: expect.stringMatching(/cake/) }, [1]],
    [{ value: '{"item":"cake","n":2}' }, [1]],
    [{ value: { item: 'tea' } }, [0]],
    [{ value: { item: 'milk' } }, []],
    [{ value: { item: /^c/, n: expect.any(Number) } }, [1]],
    [{ value: { tags: [] } }, []],
    [{ value: { tags: expect.arrayContaining(['a']) } }, [0]],
    [{ value: { at } }, [0]],
    [{ value: { at: new Date(1) } }, []],
    [{ value: { toString: expect.anything() } }, []],
    [{ value: new Order('cake') }, [1]],
    [{ value: expect.objectContaining({ n: 2 }) }, [1]],
    [{ headers: { try: 1 } }, [0]],
    [{ headers: { via: 'x' } }, [1]],
    [{ headers: { via: ['x', 'y'] } }, [1]],
    [{ headers: { via: ['x'] } }, []],
    [{ headers: { via: expect.arrayContaining(['y']) } }, [1]],
    [{ headers: expect.objectContaining({ try: '1' }) }, [0]],
    [{ offset: expect.any(Number), partition: 0, key: 'bob' }, [1]],
  ])('%p matches the offsets %j, however the messages are returned', async (where, offsets) => {
    for (const options of [{}, { as: 'buffer' }, { as: 'string' }, { as: 'json' }] as const) {
      const found = await helpers.messages('orders', { ...options, where });
      expect(found.map(({ offset }) => offset)).toEqual(offsets);
    }
  });

  const circle: Record<string, unknown> = {};
  circle.self = circle;
  test.each<[unknown, string]>([
    [async () => false, 'cannot be async'],
    [{ key: undefined }, 'where.key must be omitted or have a value'],
    [{ value: { a: [{ id: undefined }] } }, 'where.value.a[0].id must be omitted'],
    [{ headers: { trace: undefined } }, 'where.headers.trace must be omitted'],
    [{ headers: new Map([['a', 'b']]) }, 'where.headers must be an object'],
    [{ value: new Set([1]) }, 'where.value must be a string'],
    [{ value: Promise.resolve(1) }, 'where.value must be a string'],
    [{ value: () => true }, 'where.value must be a string'],
    [{ value: new (class Hidden {})() }, 'where.value must be a string'],
    [{ value: { n: Number.NaN } }, 'where.value.n must be a number below'],
    [{ value: { id: 2 ** 63 } }, 'where.value.id must be a number below'],
    [{ value: { at: expect.any(Date) } }, 'where.value.at must be expect.any() of one of'],
    [{ value: { at: expect.any(Buffer) } }, 'where.value.at must be expect.any() of one of'],
    [{ value: expect.any(Order) }, 'where.value must be expect.any() of one of'],
    [{ value: expect.objectContaining({ at }) }, 'where.value.at must be a plain JSON value'],
    [{ value: expect.objectContaining({ id: 1n }) }, 'where.value.id must be a plain JSON value'],
    [{ value: expect.objectContaining({ id: undefined }) }, 'where.value.id must be omitted'],
    [{ value: expect.arrayContaining([/a/]) }, 'where.value[0] must be a plain JSON value'],
    [{ headers: expect.objectContaining({ a: Buffer.from('a') }) }, 'must be a plain JSON value'],
    [{ value: circle }, 'contains itself'],
    [{ item: 'tea' }, "'item' is unknown in where"],
    [/tea/, 'where must be a function or fields'],
    [Promise.resolve({}), 'where must be a function or fields'],
    [null, 'where must be a function or fields'],
    [expect.objectContaining({ key: 'a' }), 'cannot be a matcher as a whole'],
  ])('%p is rejected, even if the topic is empty', async (where, message) => {
    await expect(helpers.messages('empty', { where } as never)).rejects.toThrow(message);
    await expect(helpers.waitForMessages('empty', 1, { where } as never)).rejects.toThrow(message);
  });

  test.each<[string, object, string]>([
    ['orders', { where: () => Promise.resolve(false) }, 'cannot be async'],
    ['orders', { where: ({ item }: Order) => item }, "has no field 'item'"],
    ['orders', { where: (one: { value?: Order }) => one.value?.item, as: 'string' }, "'json'"],
    ['orders', { where: { value: isTea } }, "with { as: 'json' }"],
    ['orders', { where: { key: 'bob' }, as: 'base64' }, "with { as: 'string' }"],
    ['orders', { from: { '00': 1 } }, 'from must be offsets by partition'],
    ['orders', { where: ({ key }: { key: unknown }) => key === 'bob' }, "with { as: 'string' }"],
    ['orders', { where: ({ value }: { value?: Order }) => value?.item }, "with { as: 'json' }"],
    ['binary', { where: { value: { id: 1 } } }, 'the value at offset 0 of binary-0 is not JSON'],
    ['orders', { where: { partition: 1 } }, 'there is no partition 1'],
    ['orders', { from: { 1: 0 } }, 'there is no partition 1'],
    ['orders', { from: { 0: 5 } }, 'orders-0 ends at offset 4'],
    ['orders', { from: { 0: -1 } }, 'from must be offsets by partition'],
    ['orders', { from: new Map([[0, 4]]) }, 'from must be offsets by partition'],
  ])('a mistake does not look as if nothing was sent: %s, %p', async (topic, options, message) => {
    await expect(helpers.messages(topic, options)).rejects.toThrow(message);
    await expect(helpers.waitForMessages(topic, 1, { ...options, ...ONCE })).rejects.toThrow(
      message,
    );
  });

  test('a valid filter may match nothing', async () => {
    expect(await helpers.messages('orders', { from: { 0: 4 } })).toEqual([]);
    const where = ({ key }: { key: Buffer | null }) => key?.equals(Buffer.from('eve'));
    expect(await helpers.messages('orders', { where })).toEqual([]);
    expect(await helpers.messages('binary', { where: { key: 'b', value: { id: 1 } } })).toEqual([]);
  });

  test.each<[string, MessagesOptions]>([
    ['mixed', { where: { value: { item: 'cake' } } }],
    ['counts', { where: { value: 1 } }],
    ['orders', { where: ({ headers }) => headers.retry }],
    ['orders', { where: ({ value }) => structuredClone(value) === 'milk', as: 'json' }],
    ['orders', { where: (message) => message.headers.retry, as: 'string' }],
    ['orders', { where: ({ value }) => (value as { error?: string })?.error, as: 'json' }],
    ['mixed', { where: ({ value }) => !/broken|tea/.test(String(value)) }],
  ])('other messages do not make a valid filter fail: %s, %p', async (topic, options) => {
    expect(await helpers.messages(topic, options)).toEqual([]);
  });

  test('a caller without types can give a setting as a bigint', async () => {
    const target = helpers as RunningBroker;
    const topic = place.replaceAll(' ', '-');
    await target.createTopics([{ topic, settings: { 'retention.ms': (2n ** 63n - 1n) as never } }]);
    expect(await helpers.messages(topic)).toEqual([]);
  });

  test('an option cannot replace an argument, and null is no filter', async () => {
    await expect(helpers.waitForGroup('g', { group: 'h' } as never)).rejects.toThrow('is unknown');
    await expect(helpers.requests(null as never)).rejects.toThrow('must be an object');
    await expect(helpers.requests({ api: { toString: 1 } } as never)).rejects.toThrow('Kafka API');
  });

  test('a wait for 0 messages is rejected, because it cannot fail', async () => {
    await expect(helpers.waitForMessages('orders', 0)).rejects.toThrow('always reached');
  });

  test('a timeout shows the closest message first, and how it differs', async () => {
    const where = { key: 'alice', value: { item: 'tea', n: expect.any(String) } };
    await expect(helpers.waitForMessages('orders', 1, { where, ...ONCE })).rejects.toThrow(
      /4 more did not match 'where'; the closest.*\n {2}offset 0 of orders-0: key 'alice'.*\n {4}- value.n: Any\(String\)\n {4}\+ value.n: 1\n/,
    );
  });

  test.each([
    [Buffer.from('alicia'), "- key: 'alicia'"],
    [Buffer.of(0, 1), '- key: <Buffer 00 01>'],
  ])('a timeout shows bytes in hex only if they are binary: %p', async (key, line) => {
    const wait = helpers.waitForMessages('orders', 1, { where: { key }, ...ONCE });
    await expect(wait).rejects.toThrow(line);
  });

  test('repeated headers come back, and can be written again', async () => {
    const [bob] = await helpers.messages('orders', { where: { key: 'bob' } });
    const [position] = await helpers.produce('copies', [{ value: '', headers: bob?.headers }]);
    const from = { 0: position?.offset ?? 0 };
    const [copy] = await helpers.waitForMessages('copies', 1, {
      ...LONG_TIMEOUT,
      as: 'string',
      from,
    });
    expect(copy?.headers).toEqual({ via: ['x', 'y'] });
  });

  test('JSON values can have a type', async () => {
    const where = { key: 'bob' };
    const [order] = await helpers.messages<Order>('orders', { as: 'json', where });
    expect(order?.value.item).toBe('cake');
    const texts = { as: 'json', where: { value: expect.any(String) } } as const;
    expect(await helpers.messages('orders', texts)).toEqual([]);
    // @ts-expect-error An order has no such field.
    expect(order?.value.price).toBeUndefined();
  });
});
