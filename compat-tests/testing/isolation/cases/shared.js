// Jest and Vitest run this file. Its setups write with KafkaJS, because produce() would be refused.
const { Kafka, logLevel } = require('kafkajs');
const { connectBroker } = require('ottla');

let broker;
let kafka;
let producer;
const send = (topic, value) => producer.send({ topic, messages: [{ value }] });
const readValues = async (topic) =>
  (await broker.messages(topic, { as: 'string' })).map(({ value }) => value);

/** Declares a suite whose setup looks up the start of a topic, as a consumer does, and reads it. */
function expectSetupToFind(name, topic, expectedValues) {
  describe(name, () => {
    let values;
    beforeAll(async () => {
      const admin = kafka.admin();
      await admin.fetchTopicOffsets(topic).finally(() => admin.disconnect());
      values = await readValues(topic);
    });
    afterAll(() => broker.produce(topic, [{ value: 'teardown' }]));
    test(`finds [${expectedValues}]`, () => expect(values).toEqual(expectedValues));
  });
}

beforeAll(async () => {
  broker = await connectBroker();
  kafka = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING });
  producer = kafka.producer();
  await producer.connect();
  await send('orders', 'file');
});
afterAll(() => producer.disconnect());

expectSetupToFind('a setup after that of the file', 'orders', ['file']);
expectSetupToFind('a setup after a test', 'orders', []);

describe('an outer setup after a test', () => {
  beforeAll(() => send('invoices', 'outer'));
  describe('a suite without hooks', () => {
    test.skip('a skipped test', () => {});
    expectSetupToFind('an inner setup', 'invoices', ['outer']);
  });
});

describe('a teardown whose tests never start', () => {
  beforeAll(() => {});
  describe('in Jest, a planned test is enough to run it', () => {
    afterAll(() => send('orders', 'teardown'));
    test.todo('a planned test, which is skipped');
  });
  expectSetupToFind('the next setup', 'orders', []);
});

describe('a teardown after a failed setup', () => {
  beforeAll(() => {});
  describe('the failed setup', () => {
    beforeAll(() => Promise.reject(new Error('broken')));
    afterAll(() => send('invoices', 'teardown'));
    // Vitest fails the suite instead, and skips its tests.
    test(`its test ${process.env.VITEST ? 'is skipped' : 'fails with broken'}`, () => {});
  });
  expectSetupToFind('the next setup', 'invoices', []);
});

describe('an outer setup that produces', () => {
  beforeAll(() => broker.produce('invoices', [{ value: 'outer' }]));
  describe('an inner setup that takes a snapshot', () => {
    beforeAll(() => broker.snapshot());
    test(`its test ${process.env.VITEST ? 'is skipped' : 'fails with Later setups then find no messages'}`, () => {});
  });
});
