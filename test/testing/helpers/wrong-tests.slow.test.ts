/** Tests with a mistake must fail. Correct tests that look similar must pass. */
import { connectBroker, type RemoteBroker, type RunningBroker, startBroker } from '../../../src';
import '../../../src/testing/runners/jest/matchers';
import { PLUMBING } from '../../../src/testing/plumbing';
import { consume, LONG_TIMEOUT, ONCE, producerOf, withValues } from './support';

const NOW = { during: 0 };
const INT32 = Buffer.from([0, 0, 0, 15]);
const ORDER = { orderId: 'a', amount: 15, zip: '123', paid: true, note: null, cart: [{ n: 1 }] };
let broker: RunningBroker;

beforeAll(async () => {
  broker = await startBroker({ control: true, topics: ['orders', 'invoices', 'payments'] });
});
afterAll(() => broker.stop());

/** What is printed until the promise resolves. */
async function warningsOf(promise: Promise<unknown>): Promise<string> {
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  try {
    await promise;
    return write.mock.calls.map(([text]) => text).join('');
  } finally {
    write.mockRestore();
  }
}

describe.each(['in this process', 'over the control port'])('%s', (place) => {
  let helpers: RemoteBroker;
  beforeAll(async () => {
    const { controlUrl, controlToken: token } = broker;
    helpers = place === 'in this process' ? broker : await connectBroker(controlUrl, { token });
  });

  describe('.not.toHaveMessage', () => {
    beforeAll(async () => {
      const headers = { 'trace-id': 'x', attempt: 1, offset: INT32 };
      await broker.produce('json', [{ key: INT32, value: ORDER, headers }, { value: 'broken' }]);
      await broker.produce('lists', [{ value: [{ json: '{}' }] }]);
      await broker.produce('avro', [{ key: '"alice"', value: Buffer.from([0, 255, 97]) }]);
    });
    const expectNone = async (topic: string, where: object, options = {}) =>
      expect(helpers).not.toHaveMessage(topic, where, { ...NOW, ...options });

    test.each<[string, object, string]>([
      ['json', { value: { amount: '15' } }, "value.amount is 15 in a message, not the string '15'"],
      ['json', { value: { amount: '99' } }, 'not the string'],
      ['json', { value: { zip: 123 } }, "value.zip is '123' in a message, not the number 123"],
      ['json', { value: { paid: 'true' } }, 'not the string'],
      ['json', { value: { cart: [{ n: '1' }] } }, 'value.cart[0].n is 1'],
      ['json', { value: { cart: { n: 1 } } }, 'value.cart is an array'],
      ['json', { value: expect.objectContaining({ amount: '15' }) }, 'not the string'],
      ['json', { value: { cart: expect.arrayContaining([{ n: '1' }]) } }, 'not the string'],
      ['json', { headers: expect.objectContaining({ attempt: 1 }) }, 'not the number'],
      ['json', { key: '15' }, 'key is binary, for example <Buffer 00 00 00 0f>'],
      ['json', { key: 15, value: { amount: 99 } }, 'key is binary'],
      ['json', { headers: { offset: '15' } }, 'headers.offset is binary'],
      ['avro', { value: 'a' }, 'value is binary'],
      ['avro', { key: 'alice' }, 'with the quotes'],
      ['json', { value: { amuont: 15, zip: 123 } }, 'not the number 123'],
    ])('fails in the topic %s with %p', async (topic, where, message) => {
      await expect(expectNone(topic, where)).rejects.toThrow(message);
    });

    test.each<[object, string]>([
      [{ value: { amuont: 15 } }, "no message has value.amuont, and some have 'amount'"],
      [{ value: { order_id: 'b' } }, "'orderId'"],
      [{ headers: { traceId: expect.anything() } }, "'trace-id'"],
    ])('passes with a warning for the similar name in %p', async (where, warning) => {
      expect(await warningsOf(expectNone('json', where))).toContain(warning);
    });

    test.each<[string, object]>([
      ['json', { value: { amount: 99 } }],
      ['json', { value: { amount: 'unknown' } }],
      ['json', { value: { amount: null } }],
      ['json', { value: { amount: expect.any(String) } }],
      ['json', { value: { note: 15 } }],
      ['json', { value: { error: expect.anything() } }],
      ['json', { value: { card: expect.anything() } }],
      ['json', { value: { amount: 15, amounts: 15 } }],
      ['json', { value: 'poison' }],
      ['json', { headers: { retry: '1' } }],
      ['json', { headers: { attempt: 2 } }],
      ['json', { key: Buffer.from('15') }],
      ['json', { key: '\0\0\0\x01' }],
      ['avro', { value: /secret/ }],
      ['avro', { value: null }],
      ['lists', { value: /secret/ }],
      ['lists', { value: [{ json: /secret/ }] }],
    ])('passes in the topic %s with %p', async (topic, where) => {
      expect(await warningsOf(expectNone(topic, where))).toBe('');
    });

    test('passes for a binary key in base64', () =>
      expectNone('json', { key: 'AAAAAQ==' }, { as: 'base64' }));

    test('warns of a function that reads a mistyped field, but not a missing one', async () => {
      await broker.produce('only-json', [{ value: ORDER }]);
      type Where = (message: { value: Record<string, number> }) => unknown;
      const none = (where: Where) => warningsOf(expectNone('only-json', where, { as: 'json' }));
      expect(await none(({ value }) => Number(value.amuont) > 3)).toContain("'amount'");
      expect(await none(({ value }) => Number(value.discount) > 3)).toBe('');
      expect(await none(({ value }) => 'amounts' in value)).toBe('');
    });

    test('fails if during looks like seconds', async () => {
      const negated = async () => expect(helpers).not.toHaveMessage('invoices', {}, { during: 2 });
      await expect(negated()).rejects.toThrow('in milliseconds');
    });
  });

  describe('waitForIdle', () => {
    beforeEach(async () => {
      await broker.reset();
      await consume(broker, 'billing', 'orders');
      await broker.waitForGroup('billing', LONG_TIMEOUT);
    });
    const expectFailure = (text: string) =>
      expect(helpers.waitForIdle('billing', ONCE)).rejects.toThrow(text);
    const send = async (topic: string) =>
      (await producerOf(broker)).send({ topic, messages: withValues('a') });

    test('fails if the test has produced only to other topics, unless that is allowed', async () => {
      await helpers.produce('payments', withValues('a'));
      await expectFailure('has produced to payments, but nothing was written to orders');
      await helpers.waitForIdle('billing', { allowNoInput: true, ...LONG_TIMEOUT });
    });

    test('waits for the service that stands between the test and the group', async () => {
      await helpers.produce('payments', withValues('a'));
      const waiting = helpers.waitForIdle('billing', LONG_TIMEOUT);
      await send('orders');
      await waiting;
      expect(await helpers.groups()).toMatchObject([{ lag: 0 }]);
    });

    test('counts a write whose response is lost', async () => {
      await helpers.produce('payments', withValues('a'));
      await helpers.inject({ api: 'Produce', loseResponse: true });
      const producer = await producerOf(broker, { retry: { retries: 0 } });
      await expect(producer.send({ topic: 'orders', messages: withValues('a') })).rejects.toThrow();
      await helpers.waitForIdle('billing', LONG_TIMEOUT);
    });

    test('waits for a call of produce() that nobody awaits', async () => {
      void broker.produce('orders', withValues('a'));
      await expect(broker.waitForIdle('billing', ONCE)).rejects.toThrow('still in progress');
    });

    test('does not count what an earlier test has produced', async () => {
      await helpers.produce('orders', withValues('a'));
      await helpers.produce('payments', withValues('a'));
      await helpers.waitForIdle('billing', LONG_TIMEOUT);
      await helpers[PLUMBING].startTest();
      await helpers.waitForIdle('billing', LONG_TIMEOUT);
      await helpers.produce('payments', withValues('a'));
      await expectFailure('nothing was written to orders');
    });

    test('only warns of a similar name if the group had work', async () => {
      await helpers.produce('orders', withValues('a'));
      await helpers.produce('order', withValues('a'));
      const warnings = await warningsOf(helpers.waitForIdle('billing', LONG_TIMEOUT));
      expect(warnings).toContain('order, but billing reads orders');
    });

    test("fails if the test's own client mistypes the topic, but not for other writes", async () => {
      await send('invoices');
      await helpers.waitForIdle('billing', LONG_TIMEOUT);
      await send('order');
      await expectFailure('has produced to order,');
      await send('orders');
      await helpers.waitForIdle('billing', LONG_TIMEOUT);
    });

    test('requests() does not return nothing for a mistyped group or client', async () => {
      await expect(helpers.requests({ group: 'biling' })).rejects.toThrow("mean 'billing'?");
      await expect(helpers.requests({ clientId: 'Shop' })).rejects.toThrow("mean 'shop'?");
      expect(await helpers.requests({ group: 'shipping' })).toEqual([]);
      expect(await helpers.requests({ group: 'billing', api: 'LeaveGroup' })).toEqual([]);
    });
  });
});
