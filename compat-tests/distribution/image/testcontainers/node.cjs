/** `node node.cjs IMAGE DIR` uses @testcontainers/kafka. DIR has the certificates. */
const { deepEqual, equal, match, rejects } = require('node:assert');
const { readFileSync } = require('node:fs');
const { join } = require('node:path');
const { KafkaContainer } = require('@testcontainers/kafka');
const { RedpandaContainer } = require('@testcontainers/redpanda');
const { Kafka, logLevel } = require('kafkajs');
const { GenericContainer, Network, Wait } = require('testcontainers');

const [image, directory] = process.argv.slice(2);
const file = (name) => readFileSync(join(directory, name));
const user = { name: 'app-user', password: 'userPassword' };
const secureListener = {
  port: 9096,
  sasl: { mechanism: 'SCRAM-SHA-512', user },
  keystore: { content: file('keystore.pfx'), passphrase: 'keystorePassword' },
  truststore: { content: file('truststore.pfx'), passphrase: 'truststorePassword' },
};

const clientOf = (kafka, port = 9093, options = {}) =>
  new Kafka({
    brokers: [`${kafka.getHost()}:${kafka.getMappedPort(port)}`],
    logLevel: logLevel.NOTHING,
    // With any image, `start()` of this module returns before the broker listens.
    retry: { retries: 200, initialRetryTime: 100, maxRetryTime: 500 },
    connectionTimeout: 30_000,
    ...options,
  });

async function producesAndConsumes(client) {
  const producer = client.producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'tea' }] });
  await producer.disconnect();
  const consumer = client.consumer({ groupId: 'billing', maxWaitTimeInMs: 50 });
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  const value = await new Promise((resolve, reject) => {
    consumer.run({ eachMessage: async ({ message }) => resolve(`${message.value}`) }).catch(reject);
  });
  await consumer.disconnect();
  equal(value, 'tea');
}

/** Prints the name, and the log of the container. */
async function check(name, container, use = (kafka) => producesAndConsumes(clientOf(kafka))) {
  console.log(name);
  const kafka = await container.withLogConsumer((log) => log.pipe(process.stderr)).start();
  try {
    await use(kafka);
  } finally {
    await kafka.stop();
  }
}

async function logsIn(kafka) {
  const withPassword = (password) =>
    clientOf(kafka, secureListener.port, {
      ssl: { ca: [file('ca.pem')] },
      sasl: { mechanism: 'scram-sha-512', username: user.name, password },
    });
  await producesAndConsumes(withPassword(user.password));
  await rejects(withPassword('wrong').admin().connect(), /SASL/);
}

async function servesNetwork(kafka, network) {
  await producesAndConsumes(clientOf(kafka));
  const neighbour = await new GenericContainer(image)
    .withNetwork(network)
    .withCommand(['bash', '-c', 'echo waiting; exec sleep infinity'])
    .withWaitStrategy(Wait.forLogMessage('waiting'))
    .start();
  try {
    const consume = 'kafka-console-consumer --bootstrap-server kafka:9092 --topic orders';
    const { stdout, exitCode } = await neighbour.exec(
      `${consume} --from-beginning --max-messages 1`,
    );
    deepEqual({ stdout, exitCode }, { stdout: 'tea\n', exitCode: 0 });
  } finally {
    await neighbour.stop();
  }
}

async function main() {
  await check('default', new KafkaContainer(image));
  const waiting = new KafkaContainer(image).withKraft().withWaitStrategy(Wait.forHealthCheck());
  await check('withKraft, and a wait for the health check', waiting, async (kafka) => {
    const adminWithoutRetries = clientOf(kafka, 9093, { retry: { retries: 0 } }).admin();
    await adminWithoutRetries.connect();
    await adminWithoutRetries.disconnect();
    await producesAndConsumes(clientOf(kafka));
    const list = 'kafka-topics --bootstrap-server localhost:9092 --list';
    match((await kafka.exec(list)).stdout, /^orders$/m);
  });
  const secure = new KafkaContainer(image).withSaslSslListener(secureListener);
  await check('withSaslSslListener', secure, logsIn);
  await check('Redpanda', new RedpandaContainer(image), async (redpanda) => {
    await producesAndConsumes(clientOf(redpanda, 9092));
    const subjects = await fetch(`${redpanda.getSchemaRegistryAddress()}/subjects`);
    deepEqual(await subjects.json(), []);
  });
  const network = await new Network().start();
  try {
    const inNetwork = new KafkaContainer(image).withNetwork(network).withNetworkAliases('kafka');
    await check('withNetwork', inNetwork, (kafka) => servesNetwork(kafka, network));
  } finally {
    await network.stop();
  }
}

// Node.js also exits if it waits for something that can no longer happen.
process.exitCode = 1;
void main().then(() => process.exit(0));
