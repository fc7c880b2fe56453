/**
 * What happens when an invariant fails in a real process. To cause this, the test adds an index
 * entry with an offset far beyond the end of the log.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { type Admin, Kafka, logLevel } from 'kafkajs';
import { startBroker } from '../../src';
import { eventually } from '../support/eventually';
import { logLines, portOf, Sandbox } from './command';

let place: Sandbox;
beforeEach(() => {
  place = new Sandbox();
});
afterEach(() => place.end());

const kafkaAt = (address: string): Kafka =>
  new Kafka({ brokers: [address], logLevel: logLevel.NOTHING, retry: { retries: 0 } });

async function asAdmin<T>(kafka: Kafka, work: (admin: Admin) => Promise<T>): Promise<T> {
  const admin = kafka.admin();
  await admin.connect();
  const result = await work(admin);
  await admin.disconnect();
  return result;
}

/** Sends one batch per value. Each batch after the first gets an index entry. */
async function produce(kafka: Kafka, ...values: readonly string[]): Promise<void> {
  const producer = kafka.producer();
  await producer.connect();
  try {
    for (const value of values) await producer.send({ topic: 't', messages: [{ value }] });
  } finally {
    await producer.disconnect();
  }
}

const INDEX = 'ottla-data/t-0/00000000000000000000.index';

/** Creates a directory that contains a topic with one record and a damaged index. */
async function createDamagedDir(): Promise<void> {
  const node = await place.start('--port', '0');
  const kafka = kafkaAt(`127.0.0.1:${portOf(node)}`);
  const configEntries = [{ name: 'index.interval.bytes', value: '0' }];
  await asAdmin(kafka, (admin) => admin.createTopics({ topics: [{ topic: 't', configEntries }] }));
  await produce(kafka, 'first');
  await node.stop();
  const entry = Buffer.alloc(8);
  entry.writeInt32BE(1_000_000);
  writeFileSync(place.path(INDEX), entry);
}

test('the command exits with code 70 and an explanation, and the next start has all records', async () => {
  await createDamagedDir();
  const node = await place.start('--port', '0');
  await expect(produce(kafkaAt(`127.0.0.1:${portOf(node)}`), 'second', 'third')).rejects.toThrow();
  await eventually(() => node.hasEnded);
  expect(node.exitCode).toBe(70);
  expect(node.stderr).toMatch(/^ottla: stopped because of a bug: InvariantError: offsets/m);
  const errors = logLines(node).filter(({ level }) => level === 'error');
  expect(errors.map(({ event }) => event)).toEqual(['node has stopped because of a bug']);
  const next = await place.start('--port', '0');
  const kafka = kafkaAt(`127.0.0.1:${portOf(next)}`);
  await produce(kafka, 'fourth');
  const [offsets] = await asAdmin(kafka, (admin) => admin.fetchTopicOffsets('t'));
  expect(offsets).toMatchObject({ low: '0', high: '4' });
});

test('an embedded broker rejects `failed`, and the process continues', async () => {
  await createDamagedDir();
  const dataDir = place.path('ottla-data');
  const broker = await startBroker({ dataDir });
  const failed = broker.failed.catch((error: unknown) => String(error));
  await expect(produce(kafkaAt(broker.bootstrapServers), 'second', 'third')).rejects.toThrow();
  expect(await failed).toMatch(/offsets increase in an offset index/);
  await broker.stop();
  expect(existsSync(place.path('ottla-data/.kafka_cleanshutdown'))).toBe(false);
});
