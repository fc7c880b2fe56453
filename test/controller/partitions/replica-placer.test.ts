import {
  placeReplicas,
  type UsableBroker,
} from '../../../src/controller/partitions/replica-placer';
import { seededRandom } from '../../support/seeded-random';

const broker = (id: number, rack: string | null = null, isFenced = false): UsableBroker => ({
  id,
  rack,
  isFenced,
});

const FIRST = { below: (_bound: number): number => 0 };

function replicasOf(
  brokers: readonly UsableBroker[],
  partitions: number,
  factor: number,
  random = FIRST,
): readonly (readonly number[])[] {
  const placement = placeReplicas(brokers, partitions, factor, random);
  if (placement.kind === 'impossible') throw new Error(placement.message);
  return placement.replicas;
}

describe('replica placement', () => {
  test('goes around the racks, and around the brokers of each rack', () => {
    const brokers = ['a', 'b', 'c'].flatMap((rack, at) =>
      [0, 1, 2].map((n) => broker(at * 10 + n, rack)),
    );
    expect(replicasOf(brokers, 3, 3)).toEqual([
      [0, 10, 20],
      [11, 21, 1],
      [22, 2, 12],
    ]);
  });

  test('distributes leaders evenly over brokers without racks', () => {
    const leaders = replicasOf([broker(1), broker(2), broker(3)], 3, 1).map(([first]) => first);
    expect(leaders).toEqual([1, 2, 3]);
  });

  test('never chooses a fenced leader, and other fenced replicas only if necessary', () => {
    const brokers = [broker(1, null, true), broker(2), broker(3)];
    for (const replicas of replicasOf(brokers, 6, 2)) expect(replicas).not.toContain(1);
    for (const [leader, ...others] of replicasOf(brokers, 6, 3)) {
      expect(leader).not.toBe(1);
      expect(others).toContain(1);
    }
  });

  test.each([
    [[broker(1)], 0, 'The replication factor is 0. Use 1 or more.'],
    [[broker(1, null, true)], 1, /No broker takes new replicas/],
    [[broker(1)], 2, /factor is 2, but only 1 broker\(s\) are registered/],
  ])('is impossible with %j and %d replicas', (brokers, factor, message) => {
    const placement = placeReplicas(brokers, 1, factor, FIRST);
    expect(placement).toMatchObject({
      kind: 'impossible',
      message: expect.stringMatching(message),
    });
  });

  test('keeps going around the racks, whatever the order of the brokers', () => {
    const brokers = [
      broker(6, 'b'),
      broker(2),
      broker(4, 'a'),
      broker(5, 'b'),
      broker(3, 'a'),
      broker(1),
    ];
    for (const order of [brokers, [...brokers].reverse()]) {
      expect(replicasOf(order, 4, 3)).toEqual([
        [1, 3, 5],
        [4, 6, 2],
        [5, 1, 3],
        [2, 4, 6],
      ]);
    }
  });

  test('uses a rack again only after all others, and skips racks without more brokers', () => {
    const brokers = [
      broker(1, 'a'),
      broker(2, 'b'),
      broker(3, 'b'),
      broker(4, 'c'),
      broker(5, 'c'),
    ];
    expect(replicasOf(brokers, 1, 5)).toEqual([[1, 2, 4, 3, 5]]);
  });

  test('takes the leader from the next rack if a rack has only fenced brokers', () => {
    const brokers = [broker(1, 'a', true), broker(2, 'b'), broker(3, 'c')];
    expect(replicasOf(brokers, 1, 3)).toEqual([[2, 1, 3]]);
  });

  test('places many partitions on a single broker', () => {
    expect(replicasOf([broker(1)], 3, 1)).toEqual([[1], [1], [1]]);
  });

  describe.each([
    ['one rack', [broker(1), broker(2), broker(3)]],
    ['three racks', [broker(1, 'a'), broker(2, 'b'), broker(3, 'c')]],
  ])('with %s', (_, brokers) => {
    test('starts at a random broker', () => {
      expect(replicasOf(brokers, 1, 1, { below: (bound) => bound - 1 })).toEqual([[3]]);
    });

    test('keeps using all orders of the brokers, so that failovers spread the load', () => {
      const later = replicasOf(brokers, 90, 3, { below: seededRandom(1) }).slice(30);
      const orders = new Set(later.map((replicas) => replicas.join('')));
      expect(orders).toEqual(new Set(['123', '132', '213', '231', '312', '321']));
      expect(later.filter(([leader]) => leader === 1)).toHaveLength(20);
    });
  });
});
