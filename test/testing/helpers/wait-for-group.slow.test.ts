import { startBroker } from '../../../src';
import { consume, LONG_TIMEOUT, withValues } from './support';

test('waitForGroup waits for the first fetch of a member, even if the group has read before', async () => {
  await using broker = await startBroker({ topics: ['orders'] });
  const first = await consume(broker, 'billing', 'orders', { fromBeginning: false });
  await broker.waitForGroup('billing', LONG_TIMEOUT);
  await first.consumer.disconnect();

  const next = await consume(broker, 'billing', 'orders', { fromBeginning: false, isPaused: true });
  const producing = broker
    .waitForGroup('billing', LONG_TIMEOUT)
    .then(() => broker.produce('orders', withValues('a')));
  // A paused member does not make the helper fail. Meanwhile, the first call has time to go wrong.
  await broker.waitForGroup('billing', { timeout: 200 });
  expect(await broker.messages('orders')).toEqual([]);

  next.consumer.resume([{ topic: 'orders' }]);
  await producing;
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  expect(next.values).toEqual(['a']);
  await next.consumer.disconnect();
}, 120_000);
