/**
 * The helpers run on the broker's thread, so they must not scan all messages in one turn of the
 * event loop.
 */
import { type MessagesOptions, type RunningBroker, startBroker } from '../../../src';
import { LONG_TIMEOUT, ONCE } from './support';

/** More than fit into a turn, whatever the clock says. */
const COUNT = 4500;
const SCHEMA = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'note', type: 'string' },
    { name: 'tags', type: { type: 'array', items: 'string' } },
  ],
};
const MESSAGES = Array.from({ length: COUNT }, () => ({ value: { note: 'tea', tags: ['a'] } }));

let broker: RunningBroker;

beforeAll(async () => {
  broker = await startBroker({ registry: true, control: true, waitTimeout: LONG_TIMEOUT.timeout });
  await broker.registerSchema('avro-value', SCHEMA);
  await broker.produce('avro', MESSAGES, { schema: true });
  await broker.produce('json', MESSAGES);
}, LONG_TIMEOUT.timeout);

afterAll(() => broker.stop());

/** The most calls of a method of `JSON` in one turn of the event loop. */
async function mostInOneTurn(
  method: 'parse' | 'stringify',
  work: () => Promise<unknown>,
  isCounted = (_: unknown) => true,
) {
  const original = JSON[method];
  let [count, most] = [0, 0];
  Reflect.set(JSON, method, (...values: unknown[]) => {
    if (isCounted(values[0])) {
      if (count === 0) setImmediate(() => (count = 0));
      most = Math.max(most, ++count);
    }
    return Reflect.apply(original, JSON, values);
  });
  await work().finally(() => Reflect.set(JSON, method, original));
  return most;
}

describe.each(['avro', 'json'])('%s', (topic) => {
  test.each<[string, MessagesOptions]>([
    ['fields', { where: { value: { note: 'coffee', tags: ['b'] } } }],
    ['a function', { as: 'json', where: () => false }],
  ])('a search with %s that finds nothing yields to the event loop', async (_, options) => {
    const search = async () => {
      expect(await broker.messages(topic, options)).toEqual([]);
      const wait = broker.waitForMessages(topic, 1, { ...options, ...ONCE });
      await expect(wait).rejects.toThrow(`${COUNT} more did not match`);
    };
    expect(await mostInOneTurn('parse', search)).toBeLessThan(COUNT);
  });

  test('the control port yields to the event loop while it writes a response', async () => {
    const read = async () => {
      const response = await fetch(`${broker.controlUrl}/messages`, {
        method: 'POST',
        headers: { authorization: `Bearer ${broker.controlToken}` },
        body: JSON.stringify({ topic }),
      });
      expect(await response.json()).toHaveLength(COUNT);
    };
    // Each message has one offset.
    const isCounted = (value: unknown) => value === 'offset';
    expect(await mostInOneTurn('stringify', read, isCounted)).toBeLessThan(COUNT);
  });
});
