import fc from 'fast-check';
import {
  computeTargets,
  computeTargetsTask,
  computeWithin,
  packInput,
} from '../../src/group/consumer/assignors/compute';
import {
  type AssignorMember,
  type AssignorTopic,
  racksOf,
} from '../../src/group/consumer/assignors/input';
import { keysOf, topicIdOf } from '../../src/group/epochs/partitions';

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

const topicsOf = (counts: readonly number[], racks: readonly string[] = []): AssignorTopic[] =>
  counts.map((partitionCount, index) => ({
    id: `t${index}`,
    name: `t${index}`,
    partitionCount,
    racks: racksOf(
      range(partitionCount).map((at) => racks.filter((_, one) => one === at % racks.length)),
    ),
  }));

const member = (
  id: number,
  topics: readonly AssignorTopic[],
  more: Partial<AssignorMember> = {},
): AssignorMember => ({
  memberId: `m${id}`,
  instanceId: null,
  rackId: null,
  topics: new Set(topics.map(({ name }) => name)),
  target: undefined,
  ...more,
});

/** The members with their new targets. */
function assign(
  topics: readonly AssignorTopic[],
  members: readonly AssignorMember[],
  assignor = 'uniform',
): AssignorMember[] {
  const targets = new Map(
    computeTargets({ assignor, topics, members, vacated: [] }).map((one) => [
      one.memberId,
      one.target,
    ]),
  );
  return members.map((one) => ({ ...one, target: targets.get(one.memberId) ?? one.target }));
}

const owned = (one: AssignorMember | undefined): string[] => keysOf(one?.target ?? []);

/** The partitions that members lose. Both lists start with the same members. */
const lost = (before: readonly AssignorMember[], after: readonly AssignorMember[]): string[] =>
  before.flatMap((one, at) => owned(one).filter((key) => !owned(after[at]).includes(key)));

const counts = fc.array(fc.integer({ min: 1, max: 20 }), { minLength: 1, maxLength: 4 });
/** The bits of `topics` say which topics a member subscribes to. */
const wishes = fc.array(
  fc.record({ topics: fc.nat(15), rackId: fc.constantFrom(null, 'a', 'b', 'c') }),
  { maxLength: 7 },
);

test.each(['uniform', 'range'])(
  '%s gives each partition to one subscriber, and then changes nothing',
  (assignor) => {
    fc.assert(
      fc.property(fc.array(fc.tuple(counts, wishes), { maxLength: 4 }), (rounds) => {
        let members: AssignorMember[] = [];
        for (const [sizes, wanted] of rounds) {
          const topics = topicsOf(sizes, ['a', 'b']);
          const next = wanted.map(({ topics: bits, rackId }, id) =>
            member(
              id,
              topics.filter((_, at) => bits & (1 << at)),
              { rackId, target: members[id]?.target },
            ),
          );
          members = assign(topics, next, assignor);
          const subscribed = topics.filter(({ name }) => next.some((one) => one.topics.has(name)));
          const all = keysOf(
            subscribed.map(({ id, partitionCount }) => ({
              topicId: id,
              partitions: range(partitionCount),
            })),
          );
          expect(members.flatMap(owned).sort()).toEqual(all.sort());
          expect(
            members.flatMap((one) => owned(one).filter((key) => !one.topics.has(topicIdOf(key)))),
          ).toEqual([]);
          expect(computeTargets({ assignor, topics, members, vacated: [] })).toEqual([]);
        }
      }),
    );
  },
);

test.each(['uniform', 'range'])(
  '%s gives the same with or without the targets of those that left, and on another thread',
  (assignor) => {
    fc.assert(
      fc.property(counts, counts, wishes, fc.nat(127), (sizes, newSizes, wanted, leaving) => {
        const old = topicsOf(sizes, ['a', 'b']);
        const first = wanted.map(({ topics: bits, rackId }, id) =>
          member(
            id,
            old.filter((_, at) => (bits | 1) & (1 << at)),
            { rackId },
          ),
        );
        const before = assign(old, first, assignor);
        const members = before.filter((_, at) => !(leaving & (1 << at)));
        const gone = before.filter((one) => !members.includes(one));
        // The first topic keeps its size. The others may grow, shrink or disappear.
        const topics = topicsOf([...sizes.slice(0, 1), ...newSizes.slice(1)], ['a', 'b']);
        const input = { assignor, topics, members, vacated: [] };
        const expected = computeTargets(input);
        for (const known of [gone, gone.slice(1)]) {
          const vacated = known.flatMap(({ target }) => target ?? []);
          expect(computeTargets({ ...input, vacated })).toEqual(expected);
        }
        expect(computeTargetsTask.work(structuredClone(packInput(input)))).toEqual(expected);
      }),
    );
  },
);

describe('uniform', () => {
  test('notices a topic that has shrunk to as many partitions as are left in the targets', () => {
    const topics = topicsOf([2]);
    const target = [{ topicId: 't0', partitions: [1, 2] }];
    expect(assign(topics, [member(0, topics, { target })]).map(owned)).toEqual([['t0:0', 't0:1']]);
  });

  test('leaves no partition that a subscriber with two fewer could take', () => {
    fc.assert(
      fc.property(counts, wishes, (sizes, wanted) => {
        const topics = topicsOf(sizes);
        let members: AssignorMember[] = [];
        for (const [id, { topics: bits }] of wanted.entries()) {
          members = assign(topics, [
            ...members,
            member(
              id,
              topics.filter((_, at) => bits & (1 << at)),
            ),
          ]);
        }
        for (const rich of members) {
          const poor = members.filter((one) => owned(one).length < owned(rich).length - 1);
          expect(
            owned(rich).filter((key) => poor.some((one) => one.topics.has(topicIdOf(key)))),
          ).toEqual([]);
        }
      }),
    );
  });

  test('moves only the partitions of a member that joins or leaves', () => {
    fc.assert(
      fc.property(counts, fc.integer({ min: 1, max: 12 }), (sizes, size) => {
        const topics = topicsOf(sizes);
        const before = assign(
          topics,
          range(size).map((id) => member(id, topics)),
        );
        const after = assign(topics, [...before, member(size, topics)]);
        const total = sizes.reduce((sum, one) => sum + one);
        expect(lost(before, after)).toHaveLength(Math.floor(total / (size + 1)));
        expect(lost(after.slice(1), assign(topics, after.slice(1)))).toEqual([]);
      }),
      {
        examples: [
          [[2_000], 200],
          [range(20).map(() => 100), 200],
        ],
      },
    );
  });

  test('takes no more steps for a join or a leave than a few per member and per move', () => {
    const topics = topicsOf([20_000]);
    const first = member(0, topics);
    const all = range(201).map((id) => ({ ...first, memberId: `m${id}` }));
    const input = { assignor: 'uniform', topics, members: all, vacated: [] };
    expect(computeWithin(input, 5_000)).toBeUndefined();
    const [gone, ...members] = assign(topics, all);
    expect(computeWithin({ ...input, members, vacated: gone?.target ?? [] }, 0)).toHaveLength(100);
    const joined = [...assign(topics, members), first];
    expect(computeWithin({ ...input, members: joined }, 0)).toHaveLength(100);
  });

  test('spreads each topic over the members', () => {
    const topics = topicsOf([2, 2]);
    const members = assign(topics, [...assign(topics, [member(0, topics)]), member(1, topics)]);
    expect(members.map(owned)).toEqual([
      ['t0:0', 't1:0'],
      ['t0:1', 't1:1'],
    ]);
  });

  test('gives members that join one by one the partitions of their racks', () => {
    const topics = topicsOf([6], ['a', 'b', 'c']);
    let members: AssignorMember[] = [];
    for (const [id, rackId] of ['c', 'a', 'b'].entries()) {
      members = assign(topics, [...members, member(id, topics, { rackId })]);
    }
    expect(members.map(owned)).toEqual([
      ['t0:2', 't0:5'],
      ['t0:0', 't0:3'],
      ['t0:1', 't0:4'],
    ]);
  });
});

test('range gives a member the same partitions of each topic, and static members the first', () => {
  const topics = topicsOf([3, 3]);
  const members = assign(
    topics,
    [member(0, topics), member(1, topics, { instanceId: 'z' })],
    'range',
  );
  expect(members.map(owned)).toEqual([
    ['t0:2', 't1:2'],
    ['t0:0', 't0:1', 't1:0', 't1:1'],
  ]);
});
