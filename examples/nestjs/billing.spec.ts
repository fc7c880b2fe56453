import type { INestMicroservice } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { broker } from 'ottla/jest';
import { BillingModule, kafka } from './billing';

let app: INestMicroservice;

beforeAll(async () => {
  const module = await Test.createTestingModule({ imports: [BillingModule] }).compile();
  app = module.createNestMicroservice(kafka);
  await app.listen();
});
// KafkaJS restarts its consumer after a handler has thrown, so each test waits for it.
beforeEach(() => broker.waitForGroup('billing-server')); // NestJS appends `-server` to the id.
afterAll(() => app.close());

test('an order gets an invoice', async () => {
  await broker.produce('orders', [{ value: { id: 'a', amount: 5 } }]);
  await expect(broker).toHaveMessage('invoices', { key: 'a', value: { total: 8 } });
});

test('a free order gets none', async () => {
  await broker.produce('orders', [{ value: { id: 'b', amount: 0 } }]);
  await expect(broker).not.toHaveMessage('invoices');
});
