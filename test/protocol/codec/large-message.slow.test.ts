/** Encoding a response in steps gives the same bytes as encoding it at once. */
import fc from 'fast-check';
import { message } from '../../../src/protocol/api';
import { encodeMessage } from '../../../src/protocol/codec/codec';
import { LargeMessageEncoder } from '../../../src/protocol/codec/large-message';
import { array, int32, struct } from '../../../src/protocol/schema';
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

test('arrays in a struct that is not an element of an array are encoded in steps too', () => {
  const inner = struct({ items: array({ id: int32 }) }).nullable();
  const fields = { inner, groups: array({ inner }) };
  const whole = message({ name: 'Nested', versions: [0, 0], flexible: 0, fields });
  const encoder = new LargeMessageEncoder(whole, 0);
  const large = { items: new Array(10_000).fill({ id: 1 }) };
  for (const value of [
    { inner: large, groups: [] },
    { inner: null, groups: [{ inner: null }, { inner: large }] },
  ]) {
    expect(encoder.isLarge(value)).toBe(true);
    const steps = encoder.steps(value);
    const sizes: number[] = [];
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) sizes.push(step.value);
    const expected = encodeMessage(whole, 0, value);
    expect(Math.max(...sizes)).toBeLessThan(expected.length / 4);
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThanOrEqual(expected.length);
    expect(encodeMessage(whole, 0, step.value as typeof value)).toEqual(expected);
  }
});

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
