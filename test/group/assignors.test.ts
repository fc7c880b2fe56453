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
import { keysOf, listOf, topicIdOf } from '../../src/group/epochs/partitions';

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

  test('assigns the topics with the fewest subscribers first', () => {
    const subscriptions = [['t0', 't2'], ['t0', 't1'], ['t1']];
    const members = subscriptions.map((names, id) => member(id, [], { topics: new Set(names) }));
    expect(assign(topicsOf([1, 1, 1]), members).map(owned)).toEqual([['t2:0'], ['t0:0'], ['t1:0']]);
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

/** `a:02` is a member in the rack `a` with the partitions 0 and 2 of the first topic. */
function reassign(topics: readonly AssignorTopic[], before: string, assignor = 'uniform'): string {
  const members = before.split(' ').map((word, id) => {
    const [rack, digits = ''] = word.split(':');
    const target = digits ? [{ topicId: 't0', partitions: [...digits].map(Number) }] : [];
    return member(id, topics, { rackId: rack || null, target });
  });
  return assign(topics, members, assignor)
    .map((one) => `${one.rackId ?? ''}:${owned(one).join('').replaceAll('t0:', '')}`)
    .join(' ');
}

test.each([
  ['gives extra partitions to the first members', 'a a a a a', ': : :', ':01 :23 :4'],
  ['takes the last partitions of the most loaded member', 'a a a a a', ':01 :234 :', ':01 :23 :4'],
  ['takes from several members', 'a a a a a a a a', ':012 :34567 : :', ':01 :34 :25 :67'],
  ['swaps partitions that are in the wrong racks', 'a b', 'a:1 b:0', 'a:0 b:1'],
  ['counts each replica', 'ab bc', 'a:1 c:0', 'a:0 c:1'],
  ['counts a rack once', 'aa bb', 'a:1 b:0', 'a:0 b:1'],
  ['notices one partition without a replica in a rack', 'ab b ab', 'a:1 :0 b:', 'a:2 :0 b:1'],
  ['keeps remote partitions if nobody is closer', 'a b b', 'a:0 a:2 a:1', 'a:0 a:2 a:1'],
  [
    'keeps the partition of a member in a rack without replicas',
    'a b b',
    'x:01 a:2 :',
    'x:0 a:2 :1',
  ],
  ['gives a new member what is in its rack', 'ab c', ':01 a:', ':1 a:0'],
  ['prefers balance to racks', 'a a', 'a:01 b:', 'a:0 b:1'],
  ['drops partitions that no longer exist', 'a a', ':01 :23', ':0 :1'],
])('uniform %s', (_, replicaRacks, before, after) => {
  const racks = racksOf(replicaRacks.split(' ').map((word) => [...word]));
  const topic = { id: 't0', name: 't0', partitionCount: racks.byPartition.length, racks };
  expect(reassign([topic], before)).toBe(after);
});

test.each([
  [5, ': : :', ':01 :23 :4'],
  [2, ': :1 :0', ':0 :1 :'],
  [4, ':02 :13', ':01 :23'],
  [4, ':0 :2', ':01 :23'],
])('range divides %d partitions from "%s" into "%s"', (count, before, after) => {
  expect(reassign(topicsOf([count]), before, 'range')).toBe(after);
});

test('uniform swaps topics that are entirely in the rack of another member', () => {
  const topics = topicsOf([1, 1]).map((topic) => ({ ...topic, racks: racksOf([[topic.name]]) }));
  const members = [0, 1].map((id) =>
    member(id, topics, { rackId: `t${id}`, target: [{ topicId: `t${1 - id}`, partitions: [0] }] }),
  );
  expect(assign(topics, members).map(({ target }) => target)).toEqual([
    [{ topicId: 't0', partitions: [0] }],
    [{ topicId: 't1', partitions: [0] }],
  ]);
});

test.each(['uniform', 'range'])('%s lists no topic without partitions', (assignor) => {
  const topics = topicsOf([1]);
  const members = [0, 1].map((id) =>
    member(id, topics, { target: [{ topicId: 't0', partitions: [id] }] }),
  );
  expect(computeTargets({ assignor, topics, members, vacated: [] })).toEqual([
    { memberId: 'm1', instanceId: null, target: [] },
  ]);
});

/** `01/0:2,1:0` subscribes to `t0` and `t1`, and has partition 2 of `t0` and 0 of `t1`. */
function parseSubscriber(text: string, id: number): AssignorMember {
  const [digits = '', keys] = text.split('/');
  const topics = new Set([...digits].map((digit) => `t${digit}`));
  return member(id, [], { topics, target: listOf(keys?.split(',').map((key) => `t${key}`) ?? []) });
}

test.each([
  ['uniform', 'sorts topics and partitions', [1, 1, 2], '012/2:1,1:0', '0:0,1:0,2:0,2:1'],
  ['uniform', 'deals out topics in their order', [1, 1, 1], '012 012 012', '0:0 1:0 2:0'],
  ['uniform', 'skips a topic without subscribers', [1, 1], '1/0:0', '1:0'],
  ['uniform', 'starts with the topic that has fewest subscribers', [2, 1], '01 0 0', '1:0 0:0 0:1'],
  [
    'uniform',
    'passes partitions along a chain',
    [3, 3],
    '0/0:0,0:1,0:2 01/1:0,1:1,1:2 1 1',
    '0:0,0:1 0:2,1:0 1:1 1:2',
  ],
  [
    'uniform',
    'takes no topic from a member that has none of it',
    [3, 1],
    '01/0:0,0:1,0:2 1/1:0',
    '0:0,0:1,0:2 1:0',
  ],
  ['uniform', 'does not count an unsubscribed topic', [2, 2], '0/1:0,1:1 0/0:0,0:1', '0:1 0:0'],
  ['uniform', 'does not count partitions that are gone', [1, 1], '01/0:0,1:0,1:1 01', '0:0 1:0'],
  ['uniform', 'assigns both unsubscribed and new partitions', [1, 1], '1/0:0 0', '1:0 0:0'],
  ['range', 'tells equal ranges of different topics apart', [1, 1], '1/0:0 01/1:0', '1:0 0:0'],
])('%s %s', (assignor, _, sizes, before, after) => {
  const members = assign(topicsOf(sizes), before.split(' ').map(parseSubscriber), assignor);
  expect(members.map((one) => owned(one).join().replaceAll('t', '')).join(' ')).toBe(after);
});

describe.each(['uniform', 'range'])('%s', (assignor) => {
  test('fails if a partition is listed as both owned and vacated', () => {
    const members = [parseSubscriber('0/0:0', 0), parseSubscriber('1', 1)];
    const input = { assignor, topics: topicsOf([2]), members, vacated: listOf(['t0:0']) };
    expect(() => computeWithin(input, Infinity)).toThrow('each partition of a subscribed topic');
  });

  test('spends its steps on moves, searches and subscriptions, but not on what stays', () => {
    const topics = topicsOf([100]);
    const members = assign(topics, [member(0, topics)], assignor);
    const input = { assignor, topics, members, vacated: [] };
    expect(computeWithin(input, 0)).toEqual([]);
    expect(computeWithin({ ...input, topics: topicsOf([101]) }, 50)).toBeUndefined();
    const replaced = { members: [member(1, topics)], vacated: members[0]?.target ?? [] };
    expect(computeWithin({ ...input, ...replaced }, 50)).toBeUndefined();
    const many = {
      topics: topicsOf(range(20).fill(1)),
      members: range(20).map((id) => member(id, [])),
    };
    expect(computeWithin({ ...input, ...many }, 50)).toBeUndefined();
  });
});

test.each([
  [[3, 6, 0], 3],
  [[2, 4, 9, 0], 5],
  [[5, 5, 0, 0], 4],
  [[6, 5, 4, 0], 3],
  [[4, 7, 1, 2], 3],
])('uniform evens out the loads %j with %d moves', (loads, moves) => {
  const partitions = range(loads.reduce((sum, load) => sum + load));
  const topics = topicsOf([partitions.length]);
  const before = loads.map((load, id) =>
    member(id, topics, { target: listOf(partitions.splice(0, load).map((at) => `t0:${at}`)) }),
  );
  expect(lost(before, assign(topics, before))).toHaveLength(moves);
});
