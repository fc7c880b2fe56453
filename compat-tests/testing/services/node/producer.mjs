/** Sends one record. See diagnoses/fixture.ts. */
import { createProducer } from './clients.mjs';

export async function run(service) {
  const { topic, size, timestamp, transaction: ending } = service.options;
  const producer = await createProducer(service.options);
  const sender = ending ? await producer.beginTransaction() : producer;
  try {
    await sender.send(topic, 'x'.repeat(size), timestamp);
    if (ending) await sender[ending]();
  } finally {
    await producer.close();
  }
  service.emit('done');
}
