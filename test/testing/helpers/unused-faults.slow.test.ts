import { connectBroker, type RemoteBroker, type RunningBroker, startBroker } from '../../../src';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { PLUMBING } from '../../../src/testing/plumbing';
import { channelTo } from './support';

let broker: RunningBroker;
let printed: string[];

beforeEach(async () => {
  const settings = { 'ottla.request.journal.size': 5 };
  broker = await startBroker({ control: true, topics: ['orders'], settings });
  printed = [];
  jest.spyOn(process.stderr, 'write').mockImplementation((line) => printed.push(`${line}`) > 0);
});
afterEach(async () => {
  await broker.stop();
  jest.restoreAllMocks();
});

async function askForOrders(times: number): Promise<void> {
  const channel = await channelTo(broker);
  for (let count = 0; count < times; count++) {
    await channel.request(Metadata, 9, { topics: [{ name: 'orders' }] });
  }
}

describe.each(['in this process', 'over the control port'])('%s', (place) => {
  let helpers: RemoteBroker;
  beforeEach(async () => {
    const { controlUrl, controlToken: token } = broker;
    helpers = place === 'in this process' ? broker : await connectBroker(controlUrl, { token });
  });

  test('a handle counts the hits of its fault, also when the fault is over', async () => {
    const fault = helpers.inject({ topic: 'orders', nth: 2, times: 2, latency: 0 });
    expect(await fault.hits()).toBe(0);
    await askForOrders(4);
    await fault.remove();
    await broker.reset();
    expect(await (await fault).hits()).toBe(2);
    expect(printed).toEqual([]);
    await expect(helpers[PLUMBING].faultHits(7)).rejects.toThrow('there is no fault 7');
  });

  test.each(['reset', 'stop'] as const)('%s() names each fault without a hit once', async (end) => {
    await helpers.inject({ topic: 'ordres', latency: 0 }).remove();
    await helpers.inject({ topic: 'orders', nth: 3, latency: 0 });
    await askForOrders(2);
    await helpers.moveCoordinator({ group: 'billing', timeout: 60_000 });
    await broker[end]();
    await broker.stop();
    expect(printed.filter((line) => line.includes('never hit'))).toEqual([
      expect.stringContaining('"topic":"ordres"'),
      expect.stringContaining('(only 2 matched)'),
    ]);
  });

  test('checkFaults() rejects once for each unused fault, also after a reset', async () => {
    await helpers.inject({ topic: 'ordres', latency: 0 });
    await broker.reset();
    const { id } = await helpers.inject({ topic: 'orders', nth: 2, latency: 0 });
    const used = await helpers.inject({ topic: 'orders', latency: 0 });
    await helpers.inject({ topic: 'rare', latency: 0, optional: true });
    await askForOrders(1);
    await helpers[PLUMBING].checkFaults(used.id);
    await expect(helpers[PLUMBING].checkFaults()).rejects.toThrow(
      /ordres.* never hit.*\n.*only 1 matched/,
    );
    await helpers[PLUMBING].checkFaults();
    await askForOrders(1);
    expect(await helpers[PLUMBING].faultHits(id)).toBe(0);
  });

  test.each<[unknown]>([
    [{ topic: undefined }],
    [{ topic: null }],
    [{ topic: /orders/ }],
    [{ clientId: () => true }],
    [{ group: expect.any(String) }],
    [{ node: Number.NaN }],
    [{ node: 2 }],
  ])('the filter %p is rejected', async (filter) => {
    const message = /must be|no node 2/;
    await expect(helpers.requests(filter as never)).rejects.toThrow(message);
    await expect(helpers.inject({ ...(filter as object), latency: 1 })).rejects.toThrow(message);
  });

  test('requests() reports none only if there were none', async () => {
    await expect(helpers.requests(/Produce/ as never)).rejects.toThrow('must be an object');
    await expect(helpers.requests({ topic: 'ordres' })).rejects.toThrow('does not exist');
    expect(await helpers.requests({ topic: 'orders' })).toEqual([]);
    await askForOrders(6);
    await expect(helpers.requests({ api: 'Metadata', topic: 'orders' })).rejects.toThrow(
      'has dropped',
    );
    expect(await helpers.requests({ api: 'Produce' })).toEqual([]);
    expect(await helpers.requests({ api: 'Metadata', clientId: 'early' })).toEqual([]);
    await broker.reset();
    expect(await helpers.requests()).toEqual([]);
  });
});
