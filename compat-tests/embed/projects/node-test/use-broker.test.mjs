import assert from 'node:assert';
import { test } from 'node:test';
import { useBroker } from 'ottla/node-test';

const broker = await useBroker({ topics: ['orders'], resetBeforeEach: true });

for (const name of ['the first test', 'the next test']) {
  test(`${name} starts with an empty topic`, async (t) => {
    assert.deepStrictEqual(await broker.messages('orders'), []);
    await broker.produce('orders', [{ value: 'tea' }]);
    await t.test('and its subtest sees its messages', async () => {
      assert.strictEqual((await broker.messages('orders')).length, 1);
    });
  });
}

test('a shared broker is the one in the environment, and takes no options', async () => {
  assert.strictEqual((await useBroker({ shared: true })).clusterId, broker.clusterId);
  await assert.rejects(useBroker({ shared: true, topics: [] }), /Remove the option 'topics'/);
});
