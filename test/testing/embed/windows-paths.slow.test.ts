/** Brokers in memory while `node:path` follows the rules of Windows. */
import { startBroker, startCluster } from '../../../src/index';

jest.mock('node:path', () => jest.requireActual('node:path').win32);

test.each([
  ['a broker', () => startBroker({ topics: ['orders'] })],
  ['a cluster', () => startCluster({ nodes: 2, topics: ['orders'] })],
  [
    'a broker with drive letters in log.dirs',
    () => startBroker({ topics: ['orders'], settings: { 'log.dirs': 'C:\\a,D:\\b' } }),
  ],
])('%s in memory starts on Windows', async (_what, start) => {
  const broker = await start();
  try {
    await broker.produce('orders', [{ value: 'one' }]);
    expect(await broker.messages('orders', { as: 'string' })).toMatchObject([{ value: 'one' }]);
  } finally {
    await broker.stop();
  }
});
