/** How a result becomes the body of a response. */
import { nodeClock } from '../../../src/platform/clock/node-clock';
import { encodeResponse } from '../../../src/tools/registry/responses';

const LONG = `"${'😀'.repeat(50_000)}`;

test('a short result is one string, as JSON.stringify writes it', () => {
  const result = { a: [1, null, {}, []], missing: undefined, 'b"': true };
  expect(encodeResponse(nodeClock(), result)).toBe(JSON.stringify(result));
  expect(encodeResponse(nodeClock(), '')).toBe('');
});

test.each([
  ['a string', LONG],
  ['a schema', { id: 1, schema: LONG }],
  ['a name in a list', [{ metadata: { [LONG]: 1 } }, 2]],
])('%s is sent in small chunks, with every character', async (_, result) => {
  const pieces: Buffer[] = [];
  const body = encodeResponse(nodeClock(), result) as AsyncIterable<string>;
  for await (const piece of body) pieces.push(Buffer.from(piece));
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(70_000);
  const expected = typeof result === 'string' ? result : JSON.stringify(result);
  expect(Buffer.concat(pieces).toString() === expected).toBe(true);
});
