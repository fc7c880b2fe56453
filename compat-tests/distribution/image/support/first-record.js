/**
 * first-record.js PORT ARGUMENTS…: runs `docker run ARGUMENTS`, and prints the container and the
 * time until a broker on the port has acknowledged a record.
 */
const { execFileSync } = require('node:child_process');
const { Kafka, logLevel, Partitioners } = require('kafkajs');

const [port, ...args] = process.argv.slice(2);
const retry = { initialRetryTime: 10, maxRetryTime: 10, retries: 10_000 };
const kafka = new Kafka({ brokers: [`127.0.0.1:${port}`], logLevel: logLevel.NOTHING, retry });
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, retry });

async function main() {
  const startedAt = Date.now();
  const container = `${execFileSync('docker', ['run', '--detach', ...args])}`.trim();
  await producer.connect();
  await producer.send({ topic: 'first', messages: [{ value: 'a' }] });
  process.stdout.write(JSON.stringify({ container, ms: Date.now() - startedAt }));
  await producer.disconnect();
}

void main();
