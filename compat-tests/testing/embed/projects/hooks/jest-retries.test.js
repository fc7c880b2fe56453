// This file shares its broker with the other one, whichever runs first.
const { broker } = require('ottla/jest');

jest.retryTimes(1);
beforeAll(() => broker.produce('orders', [{ value: 'tea' }]));
test('a retry after a setup of the file fails with Produce them in beforeEach', () => {});
test.concurrent('a concurrent test fails with Produce them in beforeEach', async () => {});
