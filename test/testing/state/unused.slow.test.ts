/** A reset skips its work only if nothing has used the broker, in whichever way. */
import { startBroker } from '../../../src';
import { ClusterState } from '../../../src/testing/state/cluster-state';
import { adminOf, atEnd, messages, oneBroker, withDir } from './support';

type Broker = Awaited<ReturnType<typeof oneBroker>>;

afterEach(() => jest.restoreAllMocks());

async function doesResetWork(broker: Pick<Broker, 'reset'>): Promise<boolean> {
  const reset = jest.spyOn(ClusterState.prototype, 'reset');
  await broker.reset({ deleteTopics: true });
  return reset.mock.calls.length > 0;
}

test('a reset of an unused broker only validates its options', async () => {
  const broker = await oneBroker();
  expect(await doesResetWork(broker)).toBe(false);
  await expect(broker.reset({ quietPeriod: -1 })).rejects.toThrow('quietPeriod');
});

test.each<[string, (broker: Broker) => unknown]>([
  ['a client that only connects', adminOf],
  ['a helper', (broker) => broker.produce('t', messages('a'))],
  ['a fault', (broker) => void broker.inject({ latency: 1, optional: true })],
  ['advanceTime()', (broker) => broker.advanceTime(1000)],
  ['createTopics()', (broker) => broker.createTopics(['other'])],
  ['pause()', (broker) => broker.pause()],
  ['kill()', (broker) => broker.kill()],
  ['a restart', (broker) => Promise.resolve(broker.kill()).then(() => broker.restart())],
])('%s counts as a use', async (_, use) => {
  const broker = await oneBroker();
  await use(broker);
  expect(await doesResetWork(broker)).toBe(true);
});

test.each([
  ['a data directory', () => withDir()],
  ['a schema registry', () => ({ registry: true })],
  ['a console', () => ({ console: true })],
])('a broker with %s always counts as used', async (_, createOptions) => {
  const broker = await startBroker(createOptions());
  atEnd(() => broker.stop());
  expect(await doesResetWork(broker)).toBe(true);
});
