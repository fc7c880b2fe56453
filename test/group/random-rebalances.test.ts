/** A coordinator caches what did not change. That must never affect its decisions. */
import fc from 'fast-check';
import { keysOf, topicIdOf } from '../../src/group/epochs/partitions';
import type { GroupDecision } from '../../src/group/group';
import { Groups } from '../../src/group/groups';
import { LiveGroups } from '../../src/group/state';
import { imageOf, registered } from '../metadata/record-builders';
import { replayCompacted } from '../support/consumer-story';
import { GroupDriver, type MemberOptions } from '../support/group-driver';

const NAMES = ['t0', 't1', 'u'];
const name = fc.constantFrom(...NAMES);
const subscription = fc.oneof(
  fc.constant({ subscribedTopicNames: NAMES, subscribedTopicRegex: '' }),
  fc.subarray(NAMES).map((names) => ({ subscribedTopicNames: names, subscribedTopicRegex: '' })),
  fc.constantFrom('t.', '.*', 'x').map((regex) => ({
    subscribedTopicNames: [],
    subscribedTopicRegex: regex,
  })),
);
const rackId = fc.constantFrom(null, 'a', 'b');
const who = fc.nat(4);
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ does: fc.constant('join'), who, subscription, rackId }) },
  { weight: 6, arbitrary: fc.record({ does: fc.constant('heartbeat'), who }) },
  fc.record({ does: fc.constant('subscribe'), who, subscription }),
  fc.record({ does: fc.constantFrom('leave', 'time out', 'restart'), who }),
  fc.record({ does: fc.constantFrom('grow', 'create again', 'delete'), name, count: fc.nat(6) }),
  fc.record({ does: fc.constant('move broker'), rackId }),
  fc.record({ does: fc.constantFrom('settle', 'wait', 'reject') }),
);
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

/** Before each input, a second coordinator loads the compacted log, and must decide the same. */
class CheckedGroup extends GroupDriver {
  rejectsNext = false;

  constructor(assignor: string, intervalMs: number) {
    super({
      'group.consumer.assignors': assignor,
      'group.consumer.assignment.interval.ms': intervalMs,
    });
    for (const one of NAMES) this.addPartitions(one, 5, 1);
    this.accepts = (decision, decide) => {
      const state = replayCompacted(this.records, this.records.length);
      const loaded = new Groups(state, new LiveGroups(state), this.settings);
      expect(shown(decision)).toEqual(shown(decide(loaded, this.now(imageOf(this.metadata)))));
      const isRejected = this.rejectsNext && decision.records.length > 0;
      if (isRejected) this.rejectsNext = false;
      return !isRejected;
    };
  }

  take(next: Step): void {
    if ('who' in next) this.#act(`m${next.who}`, next);
    else if ('name' in next) {
      if (next.does !== 'grow') this.deleteTopic(next.name);
      if (next.does !== 'delete') this.addPartitions(next.name, next.count + 1, 1 + next.count);
    } else if ('rackId' in next) this.changeImage([registered(2, { rack: next.rackId })]);
    else if (next.does === 'settle') this.settle();
    else if (next.does === 'wait') this.waitedMs += 1_000;
    else this.rejectsNext = true;
  }

  #act(id: string, next: Extract<Step, { who: number }>): void {
    const wishes: MemberOptions = 'subscription' in next ? next.subscription : {};
    // Half of the members are static.
    const instanceId = next.who % 2 === 0 ? id : null;
    if (!this.clients.has(id)) {
      if ('rackId' in next) this.join(id, { ...wishes, instanceId, rackId: next.rackId });
    } else if (next.does === 'time out') this.timeOut(id);
    else if (next.does === 'leave') this.leave(id);
    else if (next.does === 'restart') this.leave(id, instanceId === null ? -1 : -2);
    else this.heartbeat(id, wishes);
  }

  /** A member loses a topic at once if it unsubscribes, however old its target is. */
  override heartbeat(id: string, wishes: MemberOptions = {}): void {
    const known = this.records.length;
    super.heartbeat(id, wishes);
    const { group } = this;
    const member = group?.members.get(id);
    const last = this.records.slice(known).at(-1);
    if (!group || !member || last?.type !== 'ConsumerGroupCurrentMemberAssignment') return;
    for (const { topicId } of group.assignmentOf(id).assigned) {
      expect(group.topicsOf(member)).toContain(this.image?.topicById(topicId)?.name);
    }
  }
}

/** The offset of the image in the record of an expression says only when the search ran. */
const shown = ({ records, effects }: GroupDecision) => ({
  records: records.map(({ type, key, value }) => ({
    type,
    key,
    value: value && { ...value, version: 0 },
  })),
  responses: effects.filter(({ kind }) => kind === 'respond'),
});

test.each(['uniform', 'range'])(
  'with %s, a loaded coordinator decides the same, and each partition ends with one subscriber',
  (assignor) => {
    const steps = fc.array(step, { minLength: 10, maxLength: 40 });
    fc.assert(
      fc.property(steps, fc.constantFrom(0, 1_000), (all, intervalMs) => {
        const driven = new CheckedGroup(assignor, intervalMs);
        for (const next of all) {
          driven.take(next);
          const held = [...driven.clients.values()].flatMap(({ owned }) => keysOf(owned));
          expect(new Set(held).size).toBe(held.length);
        }
        driven.accepts = () => true;
        for (const id of driven.group?.members.keys() ?? []) {
          if (!driven.clients.has(id)) driven.timeOut(id);
        }
        for (let round = 0; round < 2; round++) {
          driven.settle();
          driven.waitedMs += 1_000;
        }
        expectAllAssigned(driven, assignor === 'uniform');
      }),
      { numRuns: 25 },
    );
  },
);

function expectAllAssigned(driven: GroupDriver, isBalanced: boolean): void {
  const { image } = driven.now();
  const members = Array.from(driven.clients, ([id, { owned }]) => {
    const { subscribedTopicNames: names, subscribedTopicRegex: regex } =
      driven.group?.members.get(id) ?? {};
    const wanted = regex ? NAMES.filter((one) => new RegExp(`^${regex}$`).test(one)) : names;
    const topicIds = wanted?.flatMap((one) => image.topicByName(one)?.id ?? []) ?? [];
    return { topicIds, keys: keysOf(owned) };
  });
  const all = [...new Set(members.flatMap(({ topicIds }) => topicIds))].flatMap((id) =>
    Array.from(image.topicById(id)?.partitions ?? [], (_, at) => `${id}:${at}`),
  );
  expect(members.flatMap(({ keys }) => keys).sort()).toEqual(all.sort());
  expect(driven.group?.owned.keys().sort() ?? []).toEqual(all);
  for (const { topicIds, keys } of members) {
    const poor = members.filter((one) => isBalanced && one.keys.length < keys.length - 1);
    const isMisplaced = (id: string) =>
      !topicIds.includes(id) || poor.some((one) => one.topicIds.includes(id));
    expect(keys.map(topicIdOf).filter(isMisplaced)).toEqual([]);
  }
}
