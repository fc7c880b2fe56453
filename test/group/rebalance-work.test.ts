/** The work of a rebalance, counted as the reads of partition numbers and of their racks. */
import { GROUP_RECORDS } from '../../src/group/records';
import { MetadataImage } from '../../src/metadata/image/image';
import { recordCodec } from '../../src/state-machine/record-codec';
import { GroupDriver, type MemberOptions } from '../support/group-driver';

const codec = recordCodec(GROUP_RECORDS);

afterEach(() => jest.restoreAllMocks());

/** Encodes each record as a log would. All lists of partitions in the records count their reads. */
class CountingGroup extends GroupDriver {
  #reads = 0;
  readonly #counting = new WeakMap<object, object>();
  readonly #seen = new WeakSet<object>();

  constructor() {
    super({ 'group.consumer.assignor.offload.enable': false });
    this.accepts = ({ records }) => {
      this.#instrument(records);
      for (const record of records) codec.encode(record);
      return true;
    };
  }

  /** Also counts the heartbeats of all members until the group is stable again. */
  workOf(change: (group: GroupDriver) => void): number {
    this.settle();
    const racks = jest.spyOn(MetadataImage.prototype, 'broker').mockClear();
    const [reads, epoch] = [this.#reads, this.group?.epoch];
    change(this);
    this.settle();
    expect(this.group?.state).toBe('Stable');
    expect(this.group?.epoch).not.toBe(epoch);
    return this.#reads - reads + racks.mock.calls.length;
  }

  #instrument(value: unknown): void {
    if (typeof value !== 'object' || value === null || this.#seen.has(value)) return;
    this.#seen.add(value);
    for (const [name, field] of Object.entries(value)) {
      if (name === 'partitions') Object.assign(value, { partitions: this.#counted(field) });
      else this.#instrument(field);
    }
  }

  #counted(list: object): object {
    const counted =
      this.#counting.get(list) ??
      new Proxy(list, {
        get: (target, key) => {
          if (typeof key === 'string' && key < ':') this.#reads += 1;
          return Reflect.get(target, key);
        },
      });
    this.#counting.set(list, counted).set(counted, counted);
    return counted;
  }
}

const CHANGES: Readonly<Record<string, (group: GroupDriver, wishes: MemberOptions) => void>> = {
  'a join': (group, wishes) => group.join('new', wishes),
  'a leave': (group) => group.leave('m0'),
  'a session timeout': (group) => group.timeOut('m0'),
  'a leave and a join': (group, wishes) => {
    group.leave('m0');
    group.join('new', { ...wishes, instanceId: 'static' });
  },
};

const KINDS = [
  { kind: 'one topic', topics: 1, wishes: { subscribedTopicNames: ['t0'] } },
  { kind: 'two topics', topics: 2, wishes: { subscribedTopicNames: ['t0', 't1'] } },
  { kind: 'an expression', topics: 2, wishes: { subscribedTopicRegex: 't.' } },
  { kind: 'racks', topics: 1, wishes: { subscribedTopicNames: ['t0'], rackId: 'a' } },
];

describe.each(Object.entries(CHANGES))('%s', (_, change) => {
  test.each(KINDS)('reads one partition per topic of a bystander: $kind', ({ topics, wishes }) => {
    const workWith = (members: number): number => {
      const group = new CountingGroup();
      for (let at = 0; at < members; at++) group.join(`m${at}`, wishes);
      for (let at = 0; at < topics; at++) group.addPartitions(`t${at}`, (12 * members) / topics);
      return group.workOf(() => change(group, wishes));
    };
    // In both groups, 11 or 12 partitions move. The second has 20 more members that keep theirs.
    const [small, large] = [workWith(15), workWith(35)];
    expect(small).toBeGreaterThan(12);
    expect(large - small).toBeLessThanOrEqual(20 * topics);
  });

  test('costs the same, however many partitions the members with other topics have', () => {
    const workWith = (partitions: number): number => {
      const group = new CountingGroup();
      group.addPartitions('small', 12);
      group.addPartitions('large', partitions);
      const wishes = { subscribedTopicNames: ['small'] };
      for (const id of ['m0', 'm1']) group.join(id, wishes);
      for (const id of ['x', 'y']) group.join(id, { subscribedTopicNames: ['large'] });
      return group.workOf(() => change(group, wishes));
    };
    expect(workWith(2_000)).toBe(workWith(100));
  });
});
