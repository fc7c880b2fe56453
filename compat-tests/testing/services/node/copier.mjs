/** Copies each record to `atomic` in a transaction, and then to `plain`. See reset/suite.ts. */
import { consume, createProducer } from './clients.mjs';

export async function run(service) {
  const { servers, settings } = service.options;
  const create = (more) => createProducer({ servers, settings: { ...settings, ...more } });
  const plain = await create({ idempotent: true });
  const atomic = await create({ idempotent: true, transactionalId: 'x' });
  let previous = '';
  let transaction;
  await consume(service, async (value) => {
    if (previous === 'commit-later') {
      await transaction.send('atomic', '+');
      await transaction.commit();
    }
    if (previous === 'abort-later') await transaction.abort();
    previous = value;
    transaction = await atomic.beginTransaction();
    await transaction.send('atomic', value);
    if (!value.endsWith('-later')) await transaction.commit();
    await plain.send('plain', value);
  });
}
