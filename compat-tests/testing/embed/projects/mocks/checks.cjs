/** What the tests of all three runners do. MOCK names the package that forbids HTTP requests. */
const assert = require('node:assert');
const { spawnSync } = require('node:child_process');
const http = require('node:http');
const { Kafka, logLevel } = require('kafkajs');
const { connectBroker, startBroker } = require('ottla');

const LONG_TIMEOUT = { timeout: 60_000 };

function forbidHttp(loaded) {
  const nock = loaded.default ?? loaded;
  if (nock.disableNetConnect) nock.disableNetConnect();
  // Version 3 of msw has renamed the option.
  else loaded.setupServer().listen({ onUnhandledRequest: 'error', onUnhandledFrame: 'error' });
}

async function send(brokers, value) {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, connectionTimeout: 60_000 });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value }] });
  await producer.disconnect();
}

async function expectOnly(broker, value) {
  const messages = await broker.waitForMessages('orders', 1, { as: 'string', ...LONG_TIMEOUT });
  assert.equal(messages.map((message) => message.value).join(), value);
}

const checks = {
  'the mock forbids ordinary requests to the control port': () =>
    assert.rejects(
      new Promise((resolve, reject) => {
        http.get(process.env.OTTLA_URL, resolve).on('error', reject);
      }),
    ),
  'a client and the helpers reach the broker': async (broker) => {
    await send(broker.brokers, 'tea');
    await expectOnly(broker, 'tea');
    await expectOnly(await connectBroker(), 'tea');
  },
  'the helpers work while timers are fake': async (broker) => {
    const { setImmediate, setTimeout } = globalThis;
    Object.assign(globalThis, { setImmediate: () => undefined, setTimeout: () => undefined });
    await broker.reset().finally(() => Object.assign(globalThis, { setImmediate, setTimeout }));
  },
  'a child of spawnSync reaches the broker': async (broker) => {
    const { status, stderr } = spawnSync(process.execPath, [__filename], {
      env: process.env,
      ...LONG_TIMEOUT,
    });
    assert.equal(status, 0, `${stderr}`);
    await expectOnly(broker, 'from the child');
  },
  'a test can start a broker of its own': async () => {
    for (const options of [{ control: true }, { process: true }]) {
      const own = await startBroker({ topics: ['orders'], ...options });
      await send(own.brokers, 'coffee');
      await expectOnly(own, 'coffee');
      await own.stop();
    }
  },
};

module.exports = { checks: Object.entries(checks), forbidHttp };

if (process.argv[1] === __filename) void send([process.env.KAFKA_BROKERS], 'from the child');
