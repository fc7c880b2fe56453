/** The wallet services with kafkajs and pg. See sinks/wallets.ts. */
import { setTimeout } from 'node:timers/promises';
import pg from 'pg';
import { createKafkajs, createProducer } from './clients.mjs';

const RELAY_INTERVAL_MS = 500;

async function relayOutbox(service, pool) {
  const producer = await createProducer(service.options);
  while (!service.isStopping) {
    try {
      const { rows } = await pool.query('SELECT deposit FROM outbox WHERE NOT sent');
      for (const { deposit } of rows) {
        await producer.send('receipts', `${deposit}`);
        await pool.query('UPDATE outbox SET sent = true WHERE deposit = $1', [deposit]);
      }
    } catch (error) {
      service.emit('log', error);
    }
    await setTimeout(RELAY_INTERVAL_MS);
  }
  await producer.close();
}

export async function run(service) {
  const { group, database, design, insert, settings } = service.options;
  const pool = new pg.Pool({ connectionString: database });
  const consumer = createKafkajs(service.options).consumer({ groupId: group, ...settings });
  const log = (error) => service.emit('log', error);

  async function credit(message) {
    try {
      await pool.query(insert.replace('?', '$1'), [JSON.parse(message.value).id]);
    } catch (error) {
      service.emit('write-failed', error);
      throw error;
    }
  }

  async function eachMessage({ topic, partition, message }) {
    if (design === 'commit first') {
      await consumer.commitOffsets([{ topic, partition, offset: `${Number(message.offset) + 1}` }]);
    }
    if (design === 'not awaited') credit(message).catch(log);
    else if (design === 'swallowed error') await credit(message).catch(log);
    else await credit(message);
  }

  await consumer.subscribe({ topic: 'deposits', fromBeginning: true });
  await consumer.run({ eachMessage, autoCommit: design !== 'commit first' });
  service.emit('started');
  if (design === 'outbox') await relayOutbox(service, pool);
  await service.stopRequested;
  await consumer.disconnect();
  await pool.end();
}
