/** The slow service with NestJS. See idle/frameworks.ts. */
import { setTimeout } from 'node:timers/promises';
import { lastValueFrom, serveEvents } from './nestjs.mjs';

export async function run(service) {
  await serveEvents(service, 'orders', async (order, client) => {
    for (const delayMs of order.delaysMs) {
      await setTimeout(delayMs);
      await lastValueFrom(client.emit('invoices', order));
    }
  });
}
