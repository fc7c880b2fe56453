import { connectBroker } from 'ottla';
import { aroundAll, aroundEach, beforeAll, describe, expect, test } from 'vitest';

const broker = await connectBroker();
const produce = (value) => broker.produce('orders', [{ value }]);
const readValues = async () =>
  (await broker.messages('orders', { as: 'string' })).map(({ value }) => value);

test('leaves a message', () => produce('old'));

describe('aroundAll and beforeAll', () => {
  let values;
  aroundAll((runSuite) => produce('new').then(runSuite));
  beforeAll(async () => {
    values = await readValues();
    await broker.reset();
  });
  test('have one reset before them', () => expect(values).toEqual(['new']));
});

describe('an aroundAll that produces', () => {
  aroundAll((runSuite) => produce('old').then(runSuite));
  test('its test fails with Produce them in beforeEach', () => {});
});

describe('aroundEach', () => {
  aroundEach((runTest) => produce('new').then(runTest));
  test('runs after the reset', async () => expect(await readValues()).toEqual(['new']));
});
