/** Writes an invoice for each order, unless it has a bug. See false-passes/invoicer.ts. */
import { consume, createProducer } from './clients.mjs';

/** By bootstrap servers. One producer for each service would open too many connections. */
const producers = new Map();

async function sendAndAbort(servers, transactionalId, topic, value) {
  const producer = await createProducer({ servers, settings: { transactionalId } });
  const transaction = await producer.beginTransaction();
  await transaction.send(topic, value);
  await transaction.abort();
  await producer.close();
}

export async function run(service) {
  const { servers, name } = service.options;
  if (!producers.has(servers)) producers.set(servers, createProducer({ servers }));
  const { send } = await producers.get(servers);
  await consume(service, async (value) => {
    const { id, amount, card } = JSON.parse(value);
    const { bug } = service.options;
    if (bug === 'hangs') {
      service.emit('hanging');
      await new Promise(() => {});
    }
    const total = bug === 'miscalculates' ? amount : 2 * amount;
    const invoice = JSON.stringify({ id, total, ...(bug === 'leaks' && { card }) });
    if (bug === 'leaks') await send(`${name}.audit`, invoice);
    if (bug === 'repeats' && amount === 3) await send(`${name}.invoices`, invoice);
    if (bug === 'aborts') await sendAndAbort(servers, id, `${name}.invoices`, invoice);
    else if (bug !== 'drops' || amount !== 3) await send(`${name}.invoices`, invoice);
    service.emit('handled', id);
  });
}
