/**
 * Correct tests that never wait for the service themselves. Many end while it still has audit
 * records and emails to write, and those must not reach the next test.
 */
const { randomUUID } = require('node:crypto');
const { broker } = require('ottla/jest');
const { Shop } = require('./shop');

const shop = new Shop();
beforeAll(() => shop.start());
afterAll(() => shop.stop());

function order(fields = {}, customer = 'alice') {
  const email = `${customer}@example.com`;
  const items = [{ quantity: 2, cents: 100 }];
  return { key: customer, value: { id: randomUUID(), customer, email, items, ...fields } };
}

const place = (...orders) => broker.produce('orders', orders);

describe('invoices', () => {
  test('an order gets an invoice', async () => {
    await place(order());
    await expect(broker).toHaveMessage('invoices', { key: 'alice', value: { total: 200 } });
  });

  test('German orders pay VAT', async () => {
    await place(order({ country: 'DE' }));
    await expect(broker).toHaveMessage('invoices', { value: { total: 238 } });
  });

  test('a coupon halves the price', async () => {
    await place(order({ coupon: 'HALF' }));
    await expect(broker).toHaveMessage('invoices', { value: { total: 100 } });
  });

  test('the invoice has the id of the order', async () => {
    const placed = order();
    await place(placed);
    expect(await broker.waitForMessages('invoices', 1, { as: 'json' })).toMatchObject([
      { value: { orderId: placed.value.id } },
    ]);
  });

  test('the trace header is passed on', async () => {
    await place({ ...order(), headers: { trace: 't1' } });
    await expect(broker).toHaveMessage('invoices', { headers: { trace: 't1' } });
  });

  test('a free order gets no invoice', async () => {
    await place(order({ items: [] }));
    await expect(broker).not.toHaveMessage('invoices');
  });

  test('a repeated order gets one invoice', async () => {
    const placed = order();
    await place(placed, placed);
    await expect(broker).toHaveMessageCount('invoices', 1);
  });

  test('ten orders get ten invoices', async () => {
    await place(...Array.from({ length: 10 }, (_, index) => order({}, `customer-${index}`)));
    await expect(broker).toHaveMessageCount('invoices', 10);
  });

  test('the API places an order', async () => {
    await shop.placeOrder(order().value);
    await expect(broker).toHaveMessage('invoices', { key: 'alice' });
  });

  test('a tombstone is passed on', async () => {
    await place({ key: 'alice', value: null });
    await expect(broker).toHaveMessage('invoices', { key: 'alice', value: null });
  });

  test('a failed write is repeated', async () => {
    await broker.inject({
      api: 'Produce',
      topic: 'invoices',
      nth: 1,
      error: 'NOT_LEADER_OR_FOLLOWER',
    });
    await place(order());
    await expect(broker).toHaveMessageCount('invoices', 1);
  });
});

describe('bad input', () => {
  test('an order that is not JSON becomes a dead letter', async () => {
    await place({ value: 'oops' });
    await expect(broker).toHaveMessage('dead-letters', { headers: { reason: 'json' } });
  });

  test('an order without items becomes a dead letter', async () => {
    await place(order({ items: undefined }));
    await expect(broker).toHaveMessage('dead-letters', { headers: { reason: 'shape' } });
  });

  test('a bad order does not block the next', async () => {
    await place({ key: 'alice', value: 'oops' }, order());
    await expect(broker).toHaveMessage('invoices', { key: 'alice' });
  });

  test('a negative quantity is not audited', async () => {
    await place(order({ items: [{ quantity: -1, cents: 5 }] }));
    await expect(broker).not.toHaveMessage('audit');
  });

  test('a good order does not become a dead letter', async () => {
    await place(order());
    await expect(broker).not.toHaveMessage('dead-letters');
  });
});

describe('emails', () => {
  test('the customer gets an email', async () => {
    await place(order());
    await expect(broker).toHaveMessage('emails', { value: { to: 'alice@example.com' } });
  });

  test('two orders get two invoices', async () => {
    await place(order(), order());
    await broker.waitForMessages('invoices', 2);
  });

  test('a customer without an address gets no email', async () => {
    await place(order({ email: undefined }));
    await expect(broker).not.toHaveMessage('emails');
  });

  test('the email has the total', async () => {
    await place(order({ country: 'DE' }));
    const [email] = await broker.waitForMessages('emails', 1, { as: 'json' });
    expect(email.value.total).toBe(238);
  });
});

describe('payments and audit', () => {
  test('a payment gets a receipt', async () => {
    await broker.produce('payments', [{ key: 'alice', value: { orderId: 'o1', cents: 200 } }]);
    await expect(broker).toHaveMessage('receipts', { value: { paid: 200 } });
  });

  test('an invoice is audited once', async () => {
    await place(order());
    await expect(broker).toHaveMessageCount('audit', 1);
  });

  test('a payment is audited', async () => {
    await broker.produce('payments', [{ key: 'bob', value: { orderId: 'o2', cents: 1 } }]);
    await expect(broker).toHaveMessage('audit', { value: { type: 'paid' } });
  });

  test('billing writes without errors', async () => {
    await place(order());
    await expect(broker).toHaveMessageCount('invoices', 1, {}, { during: 0 });
    expect(await broker.requests({ api: 'Produce', topic: 'invoices' })).toMatchObject([
      { error: null },
    ]);
  });
});
