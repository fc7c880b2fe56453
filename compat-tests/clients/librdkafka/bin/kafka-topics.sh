#!/usr/bin/env node
/** Creates a topic. librdkafka's tests run Kafka's tool of this name. */
const { Kafka } = require('kafkajs');
const { parseArgs } = require('node:util');

const { values } = parseArgs({
  options: {
    'bootstrap-server': { type: 'string' },
    create: { type: 'boolean' },
    topic: { type: 'string' },
    partitions: { type: 'string' },
    'replication-factor': { type: 'string' },
    config: { type: 'string', multiple: true, default: [] },
  },
});
void main();

async function main() {
  const topic = {
    topic: values.topic,
    numPartitions: Number(values.partitions),
    replicationFactor: Number(values['replication-factor']),
    configEntries: values.config
      .map((pair) => pair.split('='))
      .map(([name, value]) => ({ name, value })),
  };
  const admin = new Kafka({ brokers: values['bootstrap-server'].split(',') }).admin();
  await admin.connect();
  await admin.createTopics({ topics: [topic] });
  await admin.disconnect();
}
