import type { INestMicroservice } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { broker } from 'ottla/jest';
import { BillingModule, kafka } from './billing';

const GROUP = 'billing-server'; // NestJS adds "-server" to the group id
let app: INestMicroservice;

beforeAll(async () => {
  const module = await Test.createTestingModule({ imports: [BillingModule] }).compile();
  app = module.createNestMicroservice(kafka);
  await app.listen();
}, 30_000);
afterAll(() => app.close(), 30_000);

test('an order gets an invoice', async () => {
  await broker.produce('orders', [{ value: { id: 'a', amount: 5 } }]);
  await expect(broker).toHaveMessage('invoices', { key: 'a', value: { total: 8 } });
});

test('a free order gets none', async () => {
  await broker.produce('orders', [{ value: { id: 'b', amount: 0 } }]);
  await broker.waitForLag(GROUP); // the service has handled the order
  await expect(broker).not.toHaveMessage('invoices');
});
