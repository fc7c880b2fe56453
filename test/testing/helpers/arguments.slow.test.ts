import { connectBroker, type RunningBroker, startBroker, type TestHelpers } from '../../../src';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { channelTo, LONG_TIMEOUT } from './support';

let broker: RunningBroker;

beforeAll(async () => {
  const settings = { 'ottla.request.journal.size': 3 };
  broker = await startBroker({ control: true, topics: ['a', 'b', 'c'], settings });
});
afterAll(() => broker.stop());

describe.each(['in this process', 'over the control port'])('%s', (place) => {
  let helpers: TestHelpers;
  beforeEach(async () => {
    await broker.reset();
    const { controlUrl, controlToken: token } = broker;
    helpers = place === 'in this process' ? broker : await connectBroker(controlUrl, { token });
  });

  test('requests rejects only if a dropped request matches the filter', async () => {
    const channel = await channelTo(broker);
    for (const name of 'aabb') await channel.request(Metadata, 9, { topics: [{ name }] });
    await expect(helpers.requests({ topic: 'a' })).rejects.toThrow('has dropped');
    await expect(helpers.requests()).rejects.toThrow('has dropped');
    expect(await helpers.requests({ api: 'Metadata', topic: 'b' })).toHaveLength(2);
    expect(await helpers.requests({ api: 'Metadata', topic: 'c' })).toEqual([]);
  });

  const one = [{ value: 'x' }];
  test.each<[keyof TestHelpers, unknown[]]>([
    ['produce', ['a', one]],
    ['messages', ['a']],
    ['waitForMessages', ['a', 1]],
    ['groups', []],
    ['waitForGroup', ['g']],
    ['waitForIdle', ['g']],
    ['moveLeader', ['a', 0]],
    ['moveCoordinator', []],
    ['requests', []],
  ])('%s rejects wrong options', async (name, values) => {
    for (const options of [5, null, [], { timeout: NaN }, { timeout: null }, { as: 'text' }]) {
      const result = Reflect.apply(helpers[name], helpers, [...values, options]);
      await expect(result).rejects.toThrow(/must be|is unknown/);
    }
  });

  test('a mistyped field of a filter is rejected even if it is undefined', async () => {
    const mistyped: object = { topik: undefined };
    await expect(helpers.requests(mistyped)).rejects.toThrow("'topik' is unknown");
    await expect(helpers.inject({ ...mistyped, latency: 1 })).rejects.toThrow("'topik' is unknown");
  });

  test.each([new Map([[1, 2]]), new Set([1]), Promise.resolve(), /a/, NaN, 1n, new Date(NaN)])(
    'produce rejects a nested %p',
    async (part) => {
      const value = { order: { part } };
      for (const message of [{ value }, { value: null, key: value }]) {
        await expect(helpers.produce('a', [message])).rejects.toThrow("'part' in messages[0] must");
      }
      await expect(helpers.produce('a', [{ value: [part] }])).rejects.toThrow('a JSON value');
    },
  );

  test('produce accepts dates, toJSON, null and missing fields', async () => {
    const tags = Object.assign(new Set(['x']), { toJSON: () => ['x'] });
    const value = { at: new Date(0), tags, none: null, missing: undefined };
    await helpers.produce('a', [{ value }], LONG_TIMEOUT);
    const messages = await helpers.messages('a', { as: 'string', ...LONG_TIMEOUT });
    expect(messages).toMatchObject([{ value: JSON.stringify(value) }]);
  });
});
