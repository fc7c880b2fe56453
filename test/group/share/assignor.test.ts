/** The assignor `simple` of share groups. */
import { keysOf, type PartitionList } from '../../../src/group/epochs/partitions';
import { assignShares } from '../../../src/group/share/assignor';

type Targets = ReadonlyMap<string, PartitionList>;

const range = (length: number) => Array.from({ length }, (_, index) => index);

/** Each topic has its name as its id. */
function assign(
  sizes: Readonly<Record<string, number>>,
  subscriptions: Readonly<Record<string, readonly string[]>>,
  before: Targets = new Map(),
): Targets {
  const topics = Object.entries(sizes).map(([topicName, size]) => ({
    topicId: topicName,
    topicName,
    partitions: range(size),
  }));
  const members = Object.entries(subscriptions).map(([memberId, topicNames]) => ({
    memberId,
    topicNames,
    target: before.get(memberId),
  }));
  const changed = new Map(
    assignShares({ topics, members }).map((one) => [one.memberId, one.target]),
  );
  return new Map(
    members.map(({ memberId, target }) => [memberId, changed.get(memberId) ?? target ?? []]),
  );
}

const equalMembers = (count: number) =>
  Object.fromEntries(range(count).map((index) => [`m${index}`, ['a', 'b']]));

/** How many partitions were taken from members that stayed. */
const lossOf = (before: Targets, after: Targets): number =>
  [...after].flatMap(([memberId, target]) =>
    keysOf(before.get(memberId) ?? []).filter((key) => !keysOf(target).includes(key)),
  ).length;

test('members and partitions stay balanced, whatever the sizes were before', () => {
  let targets: Targets = new Map();
  for (let step = 0; step < 600; step++) {
    // The periods have no common factor, so all pairs of sizes occur.
    const members = 1 + ((step * 7) % 29);
    const partitions = 1 + ((step * 5) % 17);
    const sizes = { a: Math.ceil(partitions / 3), b: partitions - Math.ceil(partitions / 3) };
    targets = assign(sizes, equalMembers(members), targets);
    const shares = [...targets.values()].map((target) => new Set(keysOf(target)));
    const loads = shares.map(({ size }) => size);
    const all = [...new Set(shares.flatMap((share) => [...share]))];
    const sharers = all.map((key) => shares.filter((share) => share.has(key)).length);
    expect(sharers).toEqual(new Array(partitions).fill(Math.ceil(members / partitions)));
    expect(Math.min(...loads)).toBeGreaterThanOrEqual(Math.max(1, Math.max(...loads) - 1));
    expect(lossOf(targets, assign(sizes, equalMembers(members), targets))).toBe(0);
  }
});

test('a member that joins takes only what it needs, and one that leaves moves nothing else', () => {
  const sizes = { a: 8, b: 4 };
  const three = assign(sizes, equalMembers(3));
  const four = assign(sizes, equalMembers(4), three);
  expect(lossOf(three, four)).toBe(3);
  expect(lossOf(four, assign(sizes, equalMembers(3), four))).toBe(0);
});

test('with different subscriptions, each member reads each of its topics and no other', () => {
  const sizes = { a: 1, b: 4, unused: 2 };
  const first = assign(sizes, { A: ['a'], B: ['a', 'b'], C: ['b', 'missing'], D: [] });
  const shown = (targets: Targets) => [...targets.values()].map((one) => keysOf(one).join());
  expect(shown(first)).toEqual(['a:0', 'a:0,b:0,b:2', 'b:1,b:3', '']);
  const second = assign(sizes, { A: ['b'], B: ['a'], C: ['b'] }, first);
  expect(shown(second)).toEqual(['b:0,b:2', 'a:0', 'b:1,b:3']);
});

test.each([
  ['a member keeps its extra partition', 3, '0 12', '0 12'],
  ['only as many members keep an extra partition as are left over', 4, '01 23 ', '01 2 3'],
  ['a member keeps only one extra partition', 5, '01234 ', '012 34'],
  ['targets are sorted', 4, '3 2', '03 12'],
  ['a new partition goes to a member without an extra one', 5, '01 2 3', '01 24 3'],
  ['a partition is shared only if there are more members', 2, '0 0', '0 1'],
  ['shared partitions have the same number of members', 2, '0 0 0 0', '0 0 1 1'],
  ['no member gets a partition twice', 2, '1 0 0', '1 01 0'],
])('%s', (_, size, before, after) => {
  // Each word has the partitions of one member.
  const previous: Targets = new Map(
    before
      .split(' ')
      .map((word, index) => [`m${index}`, [{ topicId: 'a', partitions: [...word].map(Number) }]]),
  );
  const targets = assign({ a: size }, equalMembers(previous.size), previous);
  expect([...targets.values()].map((target) => target[0]?.partitions.join('')).join(' ')).toBe(
    after,
  );
});

test('a new member gets a target even if it is empty, but an unchanged target is omitted', () => {
  const members = [
    { memberId: 'old', topicNames: [], target: [] },
    { memberId: 'new', topicNames: [], target: undefined },
  ];
  expect(assignShares({ topics: [], members })).toEqual([
    { memberId: 'new', instanceId: null, target: [] },
  ]);
});
