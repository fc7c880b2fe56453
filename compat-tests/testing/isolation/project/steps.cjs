// The steps of generated tests. `generate.ts` has their types, and `model.ts` their effects.
const { appendFileSync } = require('node:fs');
const { Kafka, logLevel } = require('kafkajs');

const HOUR_MS = 3_600_000;
const FAULT = { api: 'Produce', topic: 'faults', error: 'POLICY_VIOLATION', optional: true };

module.exports = (broker, fileName) => {
  const settings = { brokers: broker.brokers, logLevel: logLevel.NOTHING };
  // These clients stay connected across tests, like those of an application.
  const kafka = new Kafka(settings);
  const producer = kafka.producer();
  let consumer;
  const snapshots = new Map();
  const failedTests = new Set();
  let mayHaveOutage = false;

  async function send(topic, value) {
    await producer.connect();
    await producer.send({ topic, messages: [{ value }] });
  }

  async function waitForService() {
    if (consumer === undefined) return;
    // Soon after a kill, KafkaJS leaves its group and restarts, which is another exception.
    await broker.waitForGroup('billing');
    await broker.waitForIdle({ allowNoInput: true });
  }

  async function prepareOutage() {
    // A handler that an outage interrupts is an exception to the invariant.
    await waitForService();
    mayHaveOutage = true;
  }

  async function stopService() {
    if (consumer === undefined) return;
    try {
      // If an outage has crashed the consumer, KafkaJS restarts it even after disconnect().
      await steps.endOutage();
      await broker.produce('orders', [{ value: 'last' }]);
      await waitForService();
    } finally {
      await consumer.disconnect();
    }
  }

  function failOnce(id) {
    if (failedTests.has(id)) return;
    failedTests.add(id);
    fail();
  }

  async function readValues(topic) {
    const messages = await broker.messages(topic, { as: 'string' });
    return messages.map(({ value }) => value).sort();
  }

  /** Uses new clients without retries, so that a broker that is not ready fails the test. */
  async function probeBroker() {
    const client = new Kafka({ ...settings, connectionTimeout: 30_000, retry: { retries: 0 } });
    const admin = client.admin();
    const probe = client.producer();
    const sendProbe = (topic) => probe.send({ topic, messages: [{ value: '' }] });
    try {
      await Promise.all([admin.connect(), probe.connect()]);
      const { topics } = await admin.fetchTopicMetadata();
      const { partitions } = topics.find(({ name }) => name === 'orders');
      const [{ logAppendTime }] = await sendProbe('clock');
      return {
        movedPartitions: partitions
          .filter((partition) => hasMoved(partition, partitions))
          .map(({ partitionId }) => partitionId),
        hasFault: await hitsFault(sendProbe(FAULT.topic)),
        clockOffsetHours: Math.round((Number(logAppendTime) - Date.now()) / HOUR_MS),
        topicsOfOtherFiles: topics
          .map(({ name }) => name)
          .filter((name) => name.startsWith('file-') && name !== fileName),
      };
    } finally {
      await Promise.all([admin.disconnect(), probe.disconnect()]);
    }
  }

  const steps = {
    async observe(id) {
      const found = await probeBroker();
      mayHaveOutage = false;
      await waitForService();
      found.orders = await readValues('orders');
      found.invoices = await readValues('invoices');
      appendFileSync('observations.jsonl', `${JSON.stringify([id, found])}\n`);
    },
    produce: (value) => broker.produce('orders', [{ value }]),
    send: (value) => send('orders', value),
    snapshot: async (id) => snapshots.set(id, await broker.snapshot()),
    restore: (id) => broker.restore(snapshots.get(id)),
    reset: () => broker.reset(),
    inject: () => broker.inject(FAULT),
    advanceTime: () => broker.advanceTime(HOUR_MS),
    createTopic: () => broker.createTopics([{ topic: fileName, ifNotExists: true }]),
    kill: (node) => prepareOutage().then(() => broker.kill(node)),
    pause: (node) => prepareOutage().then(() => broker.pause(node)),
    /** A teardown finds what the test has left, but its steps need all nodes. */
    async endOutage() {
      if (mayHaveOutage) await broker.reset();
      mayHaveOutage = false;
    },
    moveLeader: (partition) => broker.moveLeader('orders', partition),
    waitForLeaders: () => readValues('orders'),
    async startService() {
      // Each restore() waits for a heartbeat.
      consumer = kafka.consumer({ groupId: 'billing', heartbeatInterval: 50 });
      await consumer.subscribe({ topic: 'orders', fromBeginning: true });
      await consumer.run({ eachMessage: ({ message }) => send('invoices', message.value) });
    },
    async stopClients() {
      await stopService().finally(() => producer.disconnect());
    },
  };
  return { ...withErrorLog(steps), fail, failOnce };
};

/** The reports of the runners omit some errors of hooks. */
function withErrorLog(steps) {
  const entries = Object.entries(steps).map(([name, step]) => {
    const logAndThrow = (error) => {
      appendFileSync('errors.txt', `The step ${name} threw ${JSON.stringify(String(error))}\n`);
      throw error;
    };
    return [name, (...args) => step(...args).catch(logAndThrow)];
  });
  return Object.fromEntries(entries);
}

function hasMoved({ leader, replicas }, partitions) {
  // moveLeader() also reorders the replicas. But in a new cluster, no node leads two partitions.
  const ledCount = partitions.filter((other) => other.leader === leader).length;
  return leader !== replicas[0] || (replicas.length > 1 && ledCount > 1);
}

async function hitsFault(request) {
  try {
    await request;
    return false;
  } catch (error) {
    if ((error.cause ?? error).type !== FAULT.error) throw error;
    return true;
  }
}

function fail() {
  throw new Error('This failure is planned.');
}
