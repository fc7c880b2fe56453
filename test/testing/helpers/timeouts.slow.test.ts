import { connectBroker, type StartBrokerOptions, startBroker } from '../../../src';
import '../../../src/testing/runners/jest/matchers';

afterEach(() => {
  delete process.env.OTTLA_WAIT_TIMEOUT;
});

async function withBroker(options: StartBrokerOptions) {
  const broker = await startBroker({ control: true, ...options });
  const connect = (more = {}) =>
    connectBroker(broker.controlUrl, { token: broker.controlToken, ...more });
  return { broker, connect, [Symbol.asyncDispose]: broker.stop };
}

test('the option is the timeout of all waits and matchers, also in another process', async () => {
  await using own = await withBroker({ waitTimeout: 11 });
  const others = [await own.connect(), await own.connect({ waitTimeout: 12 })];
  for (const [index, helpers] of [own.broker, ...others].entries()) {
    const text = `after ${[11, 11, 12][index]} ms`;
    await expect(helpers.waitForMessages('a', 1)).rejects.toThrow(text);
    await expect(helpers.waitForGroup('a')).rejects.toThrow(text);
    await expect(helpers.waitForIdle('a')).rejects.toThrow(text);
    await expect(expect(helpers).toHaveMessage('a')).rejects.toThrow(text);
    await expect(helpers.waitForIdle('a', { timeout: 0 })).rejects.toThrow('after 0 ms');
  }
});

test('the variable counts where the option is missing, and must be milliseconds', async () => {
  await using strict = await withBroker({ strict: true });
  expect((await strict.connect()).waitTimeout).toBe(20_000);
  process.env.OTTLA_WAIT_TIMEOUT = '13';
  await expect((await strict.connect()).waitForIdle('a')).rejects.toThrow('after 13 ms');
  await using plain = await withBroker({});
  await expect(plain.broker.waitForIdle('a')).rejects.toThrow('after 13 ms');
  await using own = await withBroker({ waitTimeout: 14 });
  expect(own.broker.waitTimeout).toBe(14);
  process.env.OTTLA_WAIT_TIMEOUT = '5s';
  await expect(startBroker()).rejects.toThrow('must be milliseconds');
});
