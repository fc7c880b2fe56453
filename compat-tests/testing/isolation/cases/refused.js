// Without a cache, Jest starts with the larger file, so this one runs before unit.js.
const { connectBroker } = require('ottla');

describe('a setup', () => {
  beforeAll(async () => {
    const broker = await connectBroker();
    await broker.produce('orders', [{ value: 'tea' }]);
  });
  test('its test fails with Produce them in beforeEach', () => {});
});
