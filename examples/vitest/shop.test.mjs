import { test } from 'ottla/vitest';
import { afterEach, expect, vi } from 'vitest';
import { Shop } from './shop.mjs';

const shop = new Shop({
  client: { retryDelay: 20, retries: 200 },
  consumer: { heartbeatInterval: 100 },
});
afterEach(() => shop.stop());

test('retry topic: a payment that fails gets a second attempt', async ({ broker }) => {
  await shop.startBilling(vi.fn().mockRejectedValueOnce(new Error('bank is closed')));

  await broker.produce('orders', [{ value: { id: 1, cents: 250 } }]);

  const invoices = await broker.waitForMessages('invoices', 1, { as: 'json' });
  expect(invoices).toMatchObject([{ value: { id: 1, cents: 250 } }]);
  const retries = await broker.messages('retries', { as: 'json' });
  expect(retries).toMatchObject([{ headers: { error: 'bank is closed' } }]);
});

test('two group members: each one bills the orders of one partition', async ({ broker }) => {
  const [first, second] = [vi.fn(), vi.fn()];
  await Promise.all([shop.startBilling(first), shop.startBilling(second)]);
  await broker.waitForGroup('billing', { members: 2 });

  await broker.produce('orders', [
    { partition: 0, value: { id: 1, cents: 100 } },
    { partition: 1, value: { id: 2, cents: 200 } },
  ]);

  await broker.waitForMessages('invoices', 2);
  expect(first).toHaveBeenCalledTimes(1);
  expect(second).toHaveBeenCalledTimes(1);
});

test('exactly once: an invoice is booked once although a transaction fails', async ({ broker }) => {
  await broker.inject({ api: 'TxnOffsetCommit', nth: 1, error: 'GROUP_AUTHORIZATION_FAILED' });
  await broker.produce('invoices', [{ value: { id: 1, cents: 250 } }]);

  await shop.startAccounting();

  await expect(broker).toHaveMessageCount('ledger', 1);
  expect(await broker.messages('ledger', { isolation: 'read_uncommitted' })).toHaveLength(2);
});

test('outage: billing continues after the broker has crashed', async ({ broker }) => {
  await shop.startBilling();
  await broker.produce('orders', [{ value: { id: 1, cents: 100 } }]);
  await broker.waitForIdle();

  await broker.kill();
  await broker.restart();
  await broker.produce('orders', [{ value: { id: 2, cents: 200 } }]);

  const invoices = await broker.waitForMessages('invoices', 2, { as: 'json' });
  expect(invoices.map(({ value }) => value.id)).toEqual([1, 2]);
});

test('poison message: it becomes a dead letter and does not block the next order', async ({
  broker,
}) => {
  await shop.startBilling();

  await broker.produce('orders', [
    { key: 'alice', value: 'not JSON' },
    { key: 'alice', value: { id: 2, cents: 200 } },
  ]);

  await broker.waitForMessages('invoices', 1);
  const deadLetters = await broker.messages('dead-letters', { as: 'string' });
  expect(deadLetters).toMatchObject([{ key: 'alice', value: 'not JSON' }]);
});

test('ordering by key: the invoices of a customer stay in order when a write fails', async ({
  broker,
}) => {
  await broker.inject({ api: 'Produce', nth: 2, error: 'NOT_LEADER_OR_FOLLOWER' });
  await shop.startBilling();

  const customers = ['alice', 'bob', 'alice', 'bob', 'alice', 'bob'];
  const orders = customers.map((key, id) => ({ key, value: { id, cents: 100 } }));
  await broker.produce('orders', orders);

  await broker.waitForMessages('invoices', 6);
  const invoices = await broker.messages('invoices', { as: 'json', where: { key: 'alice' } });
  expect(invoices.map(({ value }) => value.id)).toEqual([0, 2, 4]);
});

test('late consumer: orders from three days before its start are billed', async ({ broker }) => {
  await broker.produce('orders', [{ value: { id: 1, cents: 100 } }]);
  await broker.advanceTime('3d');

  await shop.startBilling();

  await expect(broker).toHaveMessageCount('invoices', 1, { value: { id: 1 } });
});

test('schema change: old and new orders get the same kind of invoice', async ({ broker }) => {
  await shop.startBilling();

  await broker.produce('orders', [
    { key: 'alice', value: { id: 1, euros: 2.5 } },
    { key: 'alice', value: { id: 2, cents: 250, coupon: 'new field' } },
  ]);

  const invoices = await broker.waitForMessages('invoices', 2, { as: 'json' });
  expect(invoices.map(({ value }) => value)).toEqual([
    { id: 1, cents: 250 },
    { id: 2, cents: 250 },
  ]);
});

test('lag alert: it fires while orders wait, and ends when billing has caught up', async ({
  broker,
}) => {
  const orders = [1, 2, 3].map((id) => ({ value: { id, cents: 100 } }));
  await broker.produce('orders', orders);
  expect(await shop.lagAlert(2)).toBe('3 orders are waiting');

  await shop.startBilling();
  await broker.waitForIdle();

  expect(await shop.lagAlert(2)).toBeUndefined();
});

test('clean-up: the service leaves its group, and dead letters expire after a week', async ({
  broker,
}) => {
  await shop.startBilling();
  await broker.produce('orders', [{ value: 'not JSON' }]);
  await broker.waitForMessages('dead-letters', 1);

  await shop.stop();
  expect(await broker.groups()).toMatchObject([{ groupId: 'billing', members: [] }]);

  await broker.advanceTime('8d');
  expect(await broker.messages('dead-letters')).toEqual([]);
});
