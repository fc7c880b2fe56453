const { before, test } = require('node:test');
const { useBroker } = require('ottla/node-test');

const starting = useBroker({ topics: ['orders'] });
before(async () => (await starting).produce('orders', [{ value: 'tea' }]));
test('a test in CommonJS fails with Produce them in beforeEach', () => {});
