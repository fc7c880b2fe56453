import assert from 'node:assert';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Kafka, logLevel } from 'kafkajs';

const { bin, dependencies } = createRequire(import.meta.url)('ottla/package.json');
const command = `node_modules/ottla/${bin.ottla}`;

async function ottla(...args) {
  const { stdout } = await promisify(execFile)(process.execPath, [command, ...args]);
  return stdout;
}

test('every dependency loads', async () => {
  for (const name of Object.keys(dependencies)) {
    const isJson = import.meta.resolve(name).endsWith('.json');
    await import(name, isJson ? { with: { type: 'json' } } : undefined);
  }
});

test('the command shows its help', async () => {
  assert.match(await ottla('--help'), /ottla start \[file\]/);
  assert.match(await ottla('cluster', '--help'), /--controllers/);
});

test('the command prints an id', async () => {
  assert.match(await ottla('storage', 'random-uuid'), /^[\w-]{22}\n$/);
});

test('a broker that the command starts takes a record, returns it and stops', async () => {
  const args = ['start', '--memory', '--port', '0', '--json', '--log-level', 'warn'];
  const server = spawn(process.execPath, [command, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const exit = once(server, 'exit');
  try {
    const [line] = await Promise.race([
      once(createInterface({ input: server.stdout }), 'line'),
      exit.then(([code, signal]) => assert.fail(`ottla start ended with ${signal ?? code}`)),
    ]);
    const brokers = [JSON.parse(line).bootstrapServers];
    assert.strictEqual(await roundTrip(new Kafka({ brokers, logLevel: logLevel.NOTHING })), 'one');
  } finally {
    server.kill();
  }
  assert.deepStrictEqual(await exit, [0, null]);
});

/** Sends a record and resolves with the value that a consumer receives. */
async function roundTrip(kafka) {
  const producer = kafka.producer();
  const consumer = kafka.consumer({ groupId: 'readers' });
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });
  await producer.disconnect();
  await consumer.connect();
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  const value = await new Promise((resolve, reject) => {
    const eachMessage = async ({ message }) => resolve(String(message.value));
    consumer.run({ eachMessage }).catch(reject);
  });
  await consumer.disconnect();
  return value;
}
