/** Copies each record to `out`, with default settings. See reset/leaders.ts. */
import { consume, createProducer } from './clients.mjs';

export async function run(service) {
  const { send } = await createProducer(service.options);
  await consume(service, (value) => send('out', value));
}
