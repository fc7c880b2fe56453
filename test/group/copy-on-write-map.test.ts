import fc from 'fast-check';
import { CopyOnWriteMap } from '../../src/group/classic/copy-on-write-map';

const step = fc.record({
  action: fc.constantFrom('copy', 'set', 'set', 'delete'),
  which: fc.nat(),
  key: fc.nat(5),
});

test('it behaves like a Map, and a change of one copy never shows in another', () => {
  fc.assert(
    fc.property(fc.array(step, { minLength: 30 }), (steps) => {
      const first = { quick: new CopyOnWriteMap<number, object>(new Map()), plain: new Map() };
      const pairs = [first];
      for (const [index, { action, which, key }] of steps.entries()) {
        const { quick, plain } = pairs[which % pairs.length] ?? first;
        if (action === 'copy')
          pairs.push({ quick: new CopyOnWriteMap(quick), plain: new Map(plain) });
        for (const map of [quick, plain]) {
          if (action === 'set') map.set(key, { index });
          if (action === 'delete') map.delete(key);
        }
      }
      const contents = (map: ReadonlyMap<number, object>) =>
        JSON.stringify([
          map.size,
          map.has(1),
          map.get(2),
          [...map],
          [...map.keys()],
          [...map.values()],
        ]);
      for (const { quick, plain } of pairs) expect(contents(quick)).toBe(contents(plain));
    }),
    { numRuns: 50, seed: 1 },
  );
});
