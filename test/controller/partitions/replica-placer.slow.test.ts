import fc from 'fast-check';
import { placeReplicas } from '../../../src/controller/partitions/replica-placer';

describe('replica placement', () => {
  test('always chooses distinct replicas, an unfenced leader, and each rack once before repeating', () => {
    const cluster = fc
      .array(fc.record({ rack: fc.constantFrom(null, 'a', 'b', 'c'), isFenced: fc.boolean() }), {
        minLength: 1,
        maxLength: 9,
      })
      .map((brokers) => brokers.map((each, id) => ({ id, ...each })))
      .filter((brokers) => brokers.some(({ isFenced }) => !isFenced));
    fc.assert(
      fc.property(cluster, fc.nat(), fc.integer(), (brokers, wanted, seed) => {
        const factor = 1 + (wanted % brokers.length);
        let state = seed >>> 0;
        const below = (bound: number): number => {
          state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
          return state % bound;
        };
        const fenced = new Set(brokers.filter(({ isFenced }) => isFenced).map(({ id }) => id));
        const racks = new Set(brokers.filter(({ isFenced }) => !isFenced).map(({ rack }) => rack));
        const placement = placeReplicas(brokers, 12, factor, { below });
        if (placement.kind === 'impossible') throw new Error(placement.message);
        for (const replicas of placement.replicas) {
          expect(replicas.length).toBe(factor);
          expect(new Set(replicas).size).toBe(factor);
          expect(fenced.has(replicas[0] ?? -1)).toBe(false);
          if (fenced.size > 0) continue;
          const used = new Set(replicas.map((id) => brokers[id]?.rack));
          expect(used.size).toBe(Math.min(factor, racks.size));
        }
      }),
      { numRuns: 200 },
    );
  });
});
