/** Encoding a response in steps gives the same bytes as encoding it at once. */
import fc from 'fast-check';
import { encodeMessage } from '../../../src/protocol/codec/codec';
import { LargeMessageEncoder } from '../../../src/protocol/codec/large-message';
import { handlers } from '../../../src/server/handlers';
import { servedVersions } from '../../../src/server/registry';
import { valuesOf } from '../../support/message-values';

/** Makes the first array of structs at `depth` long, and all strings short. */
function enlarged(value: unknown, depth: number): unknown {
  if (typeof value === 'string') return value.length > 22 ? 'text' : value;
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value;
  if (!Array.isArray(value)) {
    return Object.fromEntries(
      Object.entries(value).map(([name, each]) => [name, enlarged(each, depth)]),
    );
  }
  const one = value.slice(0, 1).map((each) => enlarged(each, depth - 1));
  return one.length === 0 || typeof one[0] !== 'object'
    ? one
    : new Array(depth === 0 ? 2100 : depth > 0 ? 2 : 1).fill(one[0]);
}

test('steps write the same bytes, and report all that they write', () => {
  let large = 0;
  for (const handler of handlers.filter(({ api }) => !api.name.startsWith('Fetch'))) {
    const { name, response } = handler.api;
    for (const version of servedVersions(handler)) {
      const [some] = fc.sample(valuesOf(response, version, { isFull: true }), 1);
      for (const value of [enlarged(some, 0), enlarged(some, 1)]) {
        const encoder = new LargeMessageEncoder(response, version);
        if (!encoder.isLarge(value)) continue;
        large += 1;
        const steps = encoder.steps(value);
        let reported = 0;
        let step = steps.next();
        for (; step.done !== true; step = steps.next()) reported += step.value;
        const expected = encodeMessage(response, version, value);
        const isSame = encodeMessage(response, version, step.value).equals(expected);
        expect({ name, version, isSame }).toEqual({ name, version, isSame: true });
        expect(reported).toBeLessThanOrEqual(expected.length);
        // Tagged fields are not encoded in steps.
        if (Object.values(response.shape).every(({ spec }) => spec.tag === undefined)) {
          expect(reported).toBeGreaterThan(expected.length / 2);
        }
      }
    }
  }
  expect(large).toBeGreaterThan(100);
});
