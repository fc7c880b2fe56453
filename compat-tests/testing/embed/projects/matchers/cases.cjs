/** The same tests for Jest and Vitest. Some must fail, and their names say with which error. */
const { connectBroker, startBroker } = require('ottla');

module.exports = ({ test, expect, beforeAll }) => {
  let broker;
  beforeAll(async () => {
    broker = await (process.env.PRESET === 'with' ? connectBroker() : startBroker());
    await broker.produce('orders', [{ key: 'a', value: { amount: 6 } }], { timeout: 60_000 });
  }, 60_000);

  test('another value fails with - value.amount: 5', async () => {
    await expect(broker).toHaveMessage('orders', { value: { amount: 5 } }, { timeout: 0 });
  });

  test('a message after .not fails with Expected 0 matching messages, but found 1', async () => {
    await expect(broker).not.toHaveMessage('orders', { key: expect.stringMatching(/a/) });
  });

  test('a mistyped topic fails with topic ordres does not exist', async () => {
    await expect(broker).not.toHaveMessage('ordres', {}, { during: 0 });
  });

  test("a forgotten await fails with Is an 'await' missing?", () => {
    expect(broker).toHaveMessage('late', {}, { timeout: 60_000 });
  });

  test('a test that times out fails with give the test a longer timeout', async () => {
    await expect(broker).toHaveMessage('late', {}, { timeout: 60_000 });
  }, 50);

  if (process.env.PRESET === 'with') {
    test('a mistyped fault fails with never hit a request', async () => {
      await broker.inject({ topic: 'ordres', latency: 100 });
    });

    test('a fault that is removed too early fails with never hit a request', async () => {
      await broker.inject({ api: 'Produce', latency: 100 }).remove();
    });

    test('a fault of a broker that the test has started fails with never hit a request', async () => {
      const own = await startBroker();
      await own.inject({ api: 'Produce', latency: 100 });
      await own.stop();
    });

    test('a forgotten wait fails with did not wait for waitForIdle', () => {
      globalThis[Symbol.for('ottla.broker')].waitForIdle('billing', { timeout: 100 });
    });
  }

  test('the next test is not affected', async () => {
    await broker.produce('late', [{ value: 'tea' }], { timeout: 60_000 });
    await broker.inject({ topic: 'ordres', latency: 1, optional: true });
    await expect(broker).not.toHaveMessage('orders', { key: 'b' });
  });

  test.concurrent('a concurrent test may still wait when another one ends', async () => {
    await expect(broker).toHaveMessageCount('orders', 1);
  });

  test.concurrent('the matchers of the runner work inside the fields', async () => {
    await expect(broker).toHaveMessage('orders', {
      key: expect.any(String),
      value: expect.objectContaining({ amount: expect.closeTo(6) }),
      headers: expect.not.objectContaining({ a: 'b' }),
    });
  });
};
