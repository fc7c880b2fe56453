import assert from 'node:assert';
import { test } from 'node:test';
import { useBroker } from 'ottla/node-test';

const broker = await useBroker({ topics: ['orders'] });

for (const name of ['the first test', 'the next test']) {
  test(`${name} starts with an empty topic`, async (t) => {
    assert.deepStrictEqual(await broker.messages('orders'), []);
    await broker.produce('orders', [{ value: 'tea' }]);
    await t.test('and its subtest sees its messages', async () => {
      assert.strictEqual((await broker.messages('orders')).length, 1);
    });
  });
}

test('calls with equal options share a broker, in whatever order the options are', async () => {
  const first = await useBroker({ shared: true, topics: ['invoices'] });
  const second = await useBroker({ topics: ['invoices'], shared: true });
  assert.strictEqual(second.clusterId, first.clusterId);
  assert.deepStrictEqual(await second.messages('invoices'), []);
});
