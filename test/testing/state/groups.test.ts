/** What `reset`, `restore` and `advanceTime` do to groups, their offsets and their members. */

import { OFFSETS_TOPIC } from '../../../src/base/ids';
import { after } from '../../../src/base/times';
import {
  ApiVersions,
  ConsumerGroupHeartbeat,
  Heartbeat,
  JoinGroup,
  StreamsGroupHeartbeat,
  SyncGroup,
} from '../../../src/protocol/apis';
import { encodeAssignment, encodeSubscription } from '../../../src/protocol/consumer-protocol';
import { Errors } from '../../../src/protocol/errors';
import { findGroup, listGroupsWithMembers } from '../../../src/testing/state/coordinated-groups';
import { RunningNodes } from '../../../src/testing/state/running-nodes';
import { type Delivery, ShareConsumer } from '../../../src/tools/admin/share-consumer';
import type { SimulatedBroker } from '../idle/simulated-broker';
import {
  clientOf,
  commit,
  fetchFrom,
  listLogs,
  offsetsOf,
  startOneNode,
  startTwoNodes,
  write,
} from './simulated-clients';

/** The groups and the ids of their members. */
async function listMembers(broker: SimulatedBroker) {
  const groups = await broker.groups();
  return Object.fromEntries(
    groups.map(({ groupId, members }) => [groupId, members.map(({ memberId }) => memberId)]),
  );
}

async function connectToCoordinator(broker: SimulatedBroker, groupId: string, clientId: string) {
  const client = clientOf(broker, clientId);
  await offsetsOf(client, groupId);
  const { port } = await client.findCoordinator('group', groupId);
  client.close();
  return broker.connect(clientId, port);
}

/** A member of a KIP-848 group that has joined, and subscribes to `t`. */
async function consumerOf(broker: SimulatedBroker, groupId: string, memberId: string) {
  const channel = await connectToCoordinator(broker, groupId, memberId);
  let currentEpoch = 0;
  const heartbeat = async (memberEpoch = currentEpoch) => {
    const response = await channel.request(ConsumerGroupHeartbeat, 1, {
      groupId,
      memberId,
      memberEpoch,
      rebalanceTimeoutMs: 300_000,
      subscribedTopicNames: ['t'],
      topicPartitions: memberEpoch === 0 ? [] : null,
    });
    if (response.errorCode === Errors.NONE) currentEpoch = response.memberEpoch;
    return response.errorCode;
  };
  await heartbeat();
  const disconnect = async () => {
    channel.close();
    await broker.clock.sleep(1);
  };
  return { heartbeat, disconnect };
}

/** The only member of the classic group `g`. It has joined, and has the partition `t-0`. */
async function classicMemberOf(broker: SimulatedBroker, assignor = 'range') {
  const channel = await connectToCoordinator(broker, 'g', 'classic');
  const member = { groupId: 'g', memberId: '', generationId: -1 };
  const join = async () => {
    const { memberId, generationId } = await channel.request(JoinGroup, 3, {
      groupId: 'g',
      memberId: member.memberId,
      sessionTimeoutMs: 600_000,
      rebalanceTimeoutMs: 600_000,
      protocolType: 'consumer',
      protocols: [{ name: assignor, metadata: encodeSubscription({ topics: ['t'] }) }],
    });
    Object.assign(member, { memberId, generationId });
  };
  const sync = () => {
    const assignment = encodeAssignment({ assignedPartitions: [{ topic: 't', partitions: [0] }] });
    const assignments = [{ memberId: member.memberId, assignment }];
    return channel.request(SyncGroup, 2, { ...member, assignments });
  };
  const heartbeat = async () => (await channel.request(Heartbeat, 2, member)).errorCode;
  await join();
  await sync();
  return { channel, member, join, sync, heartbeat };
}

/** Follows an operation. `hasEnded` first gives it time to end. */
function watch({ clock }: SimulatedBroker, operation: Promise<unknown>) {
  let isDone = false;
  const done = operation.finally(() => {
    isDone = true;
  });
  const hasEnded = async () => {
    await clock.sleep(30);
    return isDone;
  };
  return { done, hasEnded };
}

test.each(['before', 'during', 'after'])(
  'a join %s a reset does not wait for a member that an outage has disconnected',
  async (moment) => {
    const broker = await startOneNode();
    await classicMemberOf(broker);
    await broker.cluster.node(1).restart();
    // This group does not commit, so that the reset waits for it.
    await consumerOf(broker, 'busy', 'B');
    await write(broker, 'a');

    const reset = () => broker.reset({ quietPeriod: 1000 });
    let resetting = moment === 'before' ? undefined : reset();
    await (moment === 'after' ? resetting : broker.clock.sleep(100));
    const joining = watch(broker, classicMemberOf(broker));
    await broker.clock.sleep(100);
    resetting ??= reset();
    await resetting;
    expect(await joining.hasEnded()).toBe(true);
  },
);

test('a reset waits until a member that may be KafkaJS has found its new coordinator, but only once', async () => {
  const broker = await startTwoNodes();
  const { member } = await classicMemberOf(broker, 'own assigner');
  const moveAndReset = async () => {
    await broker.moveCoordinator({ group: 'g' });
    const resetting = watch(broker, broker.reset());
    await broker.clock.sleep(1000);
    expect(await resetting.hasEnded()).toBe(false);
    return resetting;
  };
  const first = await moveAndReset();
  const channel = await connectToCoordinator(broker, 'g', 'classic');
  await channel.request(Heartbeat, 2, member);
  expect([await first.hasEnded(), broker.warnings]).toEqual([true, []]);

  // The member's old connection to this coordinator does not show that it knows of the move.
  const second = await moveAndReset();
  await second.done;
  const third = watch(broker, broker.reset());
  await broker.clock.sleep(1000);
  expect(await third.hasEnded()).toBe(true);
  expect(broker.warnings).toEqual([expect.stringMatching(/group "g" .* new coordinator/)]);
});

test.each([
  ['does not wait', 'range', true],
  ['waits', 'RoundRobinAssigner', false],
])(
  'if another connection of its client id is not from KafkaJS, a reset %s for a member with the assignor %s',
  async (_, assignor, hasEnded) => {
    const broker = await startTwoNodes();
    await (await broker.connect('classic')).fetchApiVersions();
    await classicMemberOf(broker, assignor);
    await broker.moveCoordinator({ group: 'g' });
    const resetting = watch(broker, broker.reset());
    await broker.clock.sleep(1000);
    expect(await resetting.hasEnded()).toBe(hasEnded);
    await resetting.done;
  },
);

test('a reset does not wait for aiokafka, whose event loop a reset in pytest blocks', async () => {
  const broker = await startTwoNodes();
  const { channel } = await classicMemberOf(broker, 'roundrobin');
  await channel.request(ApiVersions, 0, {});
  await broker.moveCoordinator({ group: 'g' });
  await broker.reset();
  expect(broker.warnings).toEqual([]);
});

test('a reset does not wait for a member with another assignor whose client has exited during an outage', async () => {
  const broker = await startTwoNodes();
  await broker.moveCoordinator({ group: 'g', to: 2 });
  await classicMemberOf(broker);
  await broker.cluster.node(2).restart();
  await broker.reset();
  expect([Object.keys(await listMembers(broker)), broker.warnings]).toEqual([['g'], []]);
});

test('a reset removes the offsets on every node, and a restore brings them back', async () => {
  const broker = await startTwoNodes();
  const client = clientOf(broker);
  const listOffsets = () => Promise.all(['a', 'b', 'c'].map((group) => offsetsOf(client, group)));
  await commit(client, 'a', 3);
  await commit(client, 'a', 4, 1);
  await commit(client, 'b', 5);
  const snapshot = await broker.snapshot();
  await commit(client, 'a', 6);
  await commit(client, 'b', 7, 1);
  await commit(client, 'c', 8);

  await broker.restore(snapshot);
  expect(await listOffsets()).toEqual([{ 't-0': 3, 't-1': 4 }, { 't-0': 5 }, {}]);
  await broker.reset();
  // The reset has waited for its records, so another coordinator would have them too.
  const leaderLogs = new RunningNodes(() => broker.cluster.runningBrokers, broker.clock).leaderLogs;
  const offsetLogs = leaderLogs.filter(({ topic }) => topic === OFFSETS_TOPIC);
  expect(offsetLogs.map((log) => log.endOffset - log.highWatermark)).toEqual([0, 0]);
  expect([await listOffsets(), await listMembers(broker)]).toEqual([[{}, {}, {}], {}]);
});

describe('a reset', () => {
  test('keeps running members, with a commit at the start of their emptied logs', async () => {
    const broker = await startOneNode({ topics: ['t', 'other'] });
    await write(broker, 'xyz');
    await broker.write('other');
    const running = await consumerOf(broker, 'a', 'running');
    await (await consumerOf(broker, 'a', 'exited')).disconnect();
    await (await consumerOf(broker, 'b', 'exited')).disconnect();
    const classic = await classicMemberOf(broker);
    await classic.heartbeat();
    const exitedClassic = await broker.join('c', 'other');
    await exitedClassic.commit('other', 1);
    await exitedClassic.disconnect();
    const nodes = new RunningNodes(() => broker.cluster.runningBrokers, broker.clock);
    expect([...listGroupsWithMembers(nodes)].sort()).toEqual(['a', 'b', 'c', 'g']);

    await broker.reset();
    expect(await listMembers(broker)).toEqual({ a: ['running'], g: [expect.any(String)] });
    expect([await running.heartbeat(), await classic.heartbeat()]).toEqual([0, 0]);
    const client = clientOf(broker);
    for (const group of 'ag') expect(await offsetsOf(client, group)).toEqual({ 't-0': 3 });
    expect(listLogs(broker, 0, 'other')[0]?.endOffset).toBe(0);
    expect(findGroup(broker.cluster, 'g')?.coordinator.decider.timelineOf('g').total).toBe(0);
  });

  test('keeps the members that are still joining', async () => {
    const broker = await startOneNode({ settings: { 'group.initial.rebalance.delay.ms': 500 } });
    await (await broker.connectConsumer('pending')).requestMemberId();
    const joining = (await broker.connectConsumer('new')).join(['t']);
    await broker.clock.sleep(10);
    await broker.reset();
    expect(findGroup(broker.cluster, 'pending')?.hasPendingMember).toBe(true);
    await joining;
    expect((await listMembers(broker)).new).toHaveLength(1);
  });

  test('fails if a coordinator cannot write', async () => {
    const broker = await startOneNode();
    await commit(clientOf(broker), 'g', 1);
    const { channel } = await broker.openTransaction('t');
    channel.close();
    await broker.clock.sleep(1);
    const nodes = new RunningNodes(() => broker.cluster.runningBrokers, broker.clock);
    const rejection = { kind: 'rejected', rejection: 'not-leader' } as never;
    const transactionWrites = nodes.transactionCoordinators.map(({ runner }) =>
      jest.spyOn(runner, 'request').mockResolvedValue(rejection),
    );
    await expect(broker.reset()).rejects.toThrow('The coordinator of tx cannot write: not-leader');
    for (const spy of transactionWrites) spy.mockRestore();

    await commit(clientOf(broker), 'g', 1);
    for (const { runner } of nodes.groupCoordinators) {
      jest.spyOn(runner, 'request').mockResolvedValue(rejection);
    }
    await expect(broker.reset()).rejects.toThrow('A group coordinator cannot write: not-leader');
  });

  test('keeps the members that an outage has disconnected, until another one joins', async () => {
    const broker = await startOneNode();
    await write(broker, 'x');
    await consumerOf(broker, 'g', 'lost');
    await consumerOf(broker, 'g', 'back');
    broker.cluster.node(1).kill();
    await broker.reset();
    expect(await listMembers(broker)).toEqual({ g: ['lost', 'back'] });
    expect(await offsetsOf(clientOf(broker), 'g')).toEqual({ 't-0': 1 });

    const channel = await broker.connect('back');
    const heartbeat = { groupId: 'g', memberId: 'back', memberEpoch: 2 };
    await channel.request(ConsumerGroupHeartbeat, 1, heartbeat);
    await consumerOf(broker, 'g', 'next');
    expect(await listMembers(broker)).toEqual({ g: ['back', 'next'] });
  });

  test('keeps a commit for a disconnected member that leaves in the meantime', async () => {
    const broker = await startOneNode();
    await write(broker, 'xy');
    await consumerOf(broker, 'g', 'm');
    const { cluster } = broker;
    cluster.node(1).kill();
    const repair = cluster.repair.bind(cluster);
    jest.spyOn(cluster, 'repair').mockImplementation(async () => {
      await repair();
      const channel = await connectToCoordinator(broker, 'g', 'm');
      await channel.request(ConsumerGroupHeartbeat, 1, {
        groupId: 'g',
        memberId: 'm',
        memberEpoch: -1,
      });
    });
    await broker.reset();
    expect(await offsetsOf(clientOf(broker), 'g')).toEqual({ 't-0': 2 });
  });

  test('does not make the next join use a coordinator that was killed since', async () => {
    const broker = await startOneNode();
    await consumerOf(broker, 'g', 'first');
    await broker.reset();
    const oldRunner = findGroup(broker.cluster, 'g')?.coordinator.runner;
    const expireNow = oldRunner && jest.spyOn(oldRunner.timers, 'expireNow');
    broker.cluster.node(1).kill();
    expect(findGroup(broker.cluster, 'g')).toBeUndefined();
    await broker.cluster.node(1).restart();
    await consumerOf(broker, 'g', 'second');
    expect(expireNow).not.toHaveBeenCalled();
  });

  test('makes Kafka Streams rejoin, in both protocols', async () => {
    const broker = await startOneNode();
    const classic = await classicMemberOf(broker, 'stream');
    const channel = await connectToCoordinator(broker, 's', 'streams');
    const subtopology = {
      subtopologyId: '0',
      sourceTopics: ['t'],
      ...{ sourceTopicRegex: [], stateChangelogTopics: [], copartitionGroups: [] },
      ...{ repartitionSinkTopics: [], repartitionSourceTopics: [] },
    };
    const member = { groupId: 's', memberId: 'm', endpointInformationEpoch: 0 };
    const { memberEpoch } = await channel.request(StreamsGroupHeartbeat, 0, {
      ...member,
      ...{ memberEpoch: 0, processId: 'p', rebalanceTimeoutMs: 600_000 },
      ...{ activeTasks: [], standbyTasks: [], warmupTasks: [] },
      topology: { epoch: 0, subtopologies: [subtopology] },
    });
    const heartbeat = async (epoch: number) => {
      const request = { ...member, memberEpoch: epoch };
      return (await channel.request(StreamsGroupHeartbeat, 0, request)).errorCode;
    };

    const reset = watch(broker, broker.reset());
    expect(await reset.hasEnded()).toBe(false);
    expect(await classic.heartbeat()).toBe(Errors.ILLEGAL_GENERATION);
    expect(await heartbeat(memberEpoch)).toBe(Errors.FENCED_MEMBER_EPOCH);
    // The reset does not wait for a member that leaves instead.
    expect(await heartbeat(-1)).toBe(Errors.NONE);
    await classic.join();
    await classic.sync();
    await fetchFrom(clientOf(broker, 'classic'), 0);
    expect(await reset.hasEnded()).toBe(true);
  });
});

describe('a restore', () => {
  test('replaces the state while the member joins, and ends when it reads again', async () => {
    const broker = await startOneNode();
    const client = clientOf(broker, 'classic');
    await write(broker, 'ab');
    await commit(client, 'g', 1);
    const member = await classicMemberOf(broker);
    const snapshot = await broker.snapshot();
    await write(broker, 'c');
    const countRecords = async () => (await broker.messages('t')).length;

    const restore = watch(broker, broker.restore(snapshot));
    expect(await restore.hasEnded()).toBe(false);
    for (const _ of [1, 2]) expect(await member.heartbeat()).toBe(Errors.ILLEGAL_GENERATION);
    expect(await countRecords()).toBe(3);

    await member.join();
    expect([await countRecords(), await offsetsOf(client, 'g')]).toEqual([2, { 't-0': 1 }]);
    expect(await restore.hasEnded()).toBe(false);
    await member.sync();
    expect(await restore.hasEnded()).toBe(false);
    await fetchFrom(client, 1);
    expect(await restore.hasEnded()).toBe(true);
    expect([await member.heartbeat(), broker.warnings]).toEqual([Errors.NONE, []]);
  });

  test('holds the joins until the last member has joined, or is removed as stuck', async () => {
    const broker = await startOneNode();
    const snapshot = await broker.snapshot();
    const quick = await consumerOf(broker, 'a', 'quick');
    await consumerOf(broker, 'b', 'stuck');

    const restore = watch(broker, broker.restore(snapshot));
    expect(await restore.hasEnded()).toBe(false);
    expect(await quick.heartbeat()).toBe(Errors.FENCED_MEMBER_EPOCH);
    const join = watch(broker, quick.heartbeat(0));
    expect(await join.hasEnded()).toBe(false);
    // Nothing else happens until the wait for the members times out.
    const nowMs = broker.clock.monotonicMs.bind(broker.clock);
    const skipWait = jest.spyOn(broker.clock, 'monotonicMs');
    skipWait.mockImplementation(() => after(nowMs(), 15_000));
    expect(await join.done).toBe(Errors.NONE);
    await fetchFrom(clientOf(broker, 'quick'), 0);
    await restore.done;
    expect(await listMembers(broker)).toEqual({ a: ['quick'], b: [] });
    expect(broker.warnings).toEqual([expect.stringContaining('without stuck of group b')]);
  });

  test('prefers a saved offset to the start of an empty log', async () => {
    const broker = await startOneNode();
    const client = clientOf(broker, 'm');
    await commit(client, 'g', 7);
    const snapshot = await broker.snapshot();
    const member = await consumerOf(broker, 'g', 'm');
    const restore = broker.restore(snapshot);
    await broker.clock.sleep(10);
    await member.heartbeat(0);
    await fetchFrom(client, 0);
    await restore;
    expect(await offsetsOf(client, 'g')).toEqual({ 't-0': 7 });
  });

  test('that fails releases the joins', async () => {
    const broker = await startOneNode();
    const snapshot = await broker.snapshot();
    const member = await consumerOf(broker, 'g', 'm');
    jest.spyOn(broker.cluster.time, 'restore').mockImplementation(() => {
      throw new Error('the clock has failed');
    });
    const failure = expect(broker.restore(snapshot)).rejects.toThrow('the clock has failed');
    await broker.clock.sleep(10);
    expect(await member.heartbeat(0)).toBe(Errors.NONE);
    await failure;
  });

  test('brings back which records a group has skipped', async () => {
    const broker = await startOneNode();
    await write(broker, 'ab');
    const member = await classicMemberOf(broker);
    await fetchFrom(clientOf(broker, 'classic'), 2);
    const listSkipped = () => broker.cluster.traffic.reads.save().flatMap(({ skipped }) => skipped);
    const skipped = listSkipped();
    expect(skipped).toHaveLength(1);
    const snapshot = await broker.snapshot();
    await broker.reset();
    expect(listSkipped()).toEqual([]);

    const restore = broker.restore(snapshot);
    await broker.clock.sleep(10);
    await member.join();
    expect(listSkipped()).toEqual(skipped);
    await member.sync();
    await fetchFrom(clientOf(broker, 'classic'), 2);
    await restore;
  });
});

test('sessions end only on request, on every node, and then offsets can expire', async () => {
  const broker = await startTwoNodes({ settings: { 'connections.max.idle.ms': -1 } });
  const client = clientOf(broker);
  for (const group of 'ab') {
    await commit(client, group, 1);
    await consumerOf(broker, group, 'm');
  }
  await broker.advanceTime('1d');
  await broker.advanceTime('40s', { sessions: true });
  expect(await listMembers(broker)).toEqual({ a: ['m'], b: ['m'] });
  await broker.advanceTime('10s', { sessions: true });
  expect(await listMembers(broker)).toEqual({ a: [], b: [] });
  await broker.advanceTime('8d');
  expect(await listMembers(broker)).toEqual({});
});

test('the offsets of a classic group age from the end of its last session', async () => {
  const broker = await startOneNode();
  await commit(clientOf(broker), 'g', 1);
  await classicMemberOf(broker);
  await broker.advanceTime('7d', { sessions: true });
  expect(await listMembers(broker)).toEqual({ g: [] });
  await broker.advanceTime('11m');
  expect(await listMembers(broker)).toEqual({});
});

describe('in a share group', () => {
  const named = (deliveries: readonly Delivery[]) =>
    deliveries.map(({ value, deliveryCount }) => `${Buffer.from(value ?? [])}#${deliveryCount}`);

  /** A member that has fetched, so that its group gets all later records. */
  async function shareMemberOf(broker: SimulatedBroker, groupId: string) {
    const client = clientOf(broker, groupId);
    await offsetsOf(client, groupId);
    const consumer = new ShareConsumer(client, groupId, ['t']);
    /** Fetches a few times, because a leader may first have to load the state. */
    const receive = async () => {
      const deliveries: Delivery[] = [];
      for (const _ of [1, 2, 3]) deliveries.push(...(await client.retry(() => consumer.fetch())));
      return deliveries;
    };
    const first = await receive();
    const close = async () => {
      await consumer.close();
      client.close();
      await broker.clock.sleep(1);
    };
    return { consumer, receive, close, first };
  }

  test('a restore brings back the states and counts of records, but not their locks', async () => {
    const broker = await startTwoNodes();
    const { consumer, receive, close } = await shareMemberOf(broker, 'g');
    for (const partition of [0, 1]) await write(broker, ['locked', 'done', 'released'], partition);
    const deliveries = await receive();
    const atOffset = (offset: number) => deliveries.filter((each) => each.offset === offset);
    await consumer.acknowledge(atOffset(1), 'accept');
    await consumer.acknowledge(atOffset(2), 'release');
    const snapshot = await broker.snapshot();
    await consumer.acknowledge(atOffset(0), 'accept');
    await consumer.acknowledge(await receive(), 'accept');
    const expected = ['locked#1', 'locked#1', 'released#2', 'released#2'];

    await broker.restore(snapshot);
    const restored = await receive();
    expect([named(restored).sort(), broker.warnings]).toEqual([expected, []]);
    await consumer.acknowledge(restored, 'accept');

    // The same holds for a group that no longer exists.
    await close();
    await broker.reset();
    expect(await listMembers(broker)).toEqual({});
    await broker.restore(snapshot);
    expect(await broker.groups()).toMatchObject([{ type: 'share', members: [], unread: 4 }]);
    expect(named((await shareMemberOf(broker, 'g')).first).sort()).toEqual(expected);
  });

  test('a member gets each record after a reset, and a lock expires once per call', async () => {
    const broker = await startOneNode();
    const { consumer, receive } = await shareMemberOf(broker, 'g');
    await write(broker, ['rejected', 'locked']);
    const [rejected, locked] = (await receive()) as [Delivery, Delivery];
    await consumer.acknowledge([rejected], 'reject');

    await broker.reset();
    expect(await broker.groups()).toMatchObject([{ archived: 0, unread: 0 }]);
    expect(await offsetsOf(clientOf(broker), 'g')).toEqual({});
    await write(broker, 'a');
    // Its record is gone, but this must not fail.
    await consumer.acknowledge([locked], 'accept');
    expect(named(await receive())).toEqual(['a#1']);

    await broker.advanceTime('20s');
    expect(await receive()).toEqual([]);
    await broker.advanceTime('1h');
    expect(named(await receive())).toEqual(['a#2']);

    // A new leader finds the start offset in the state, and does not choose the latest one.
    await broker.reset();
    await write(broker, 'b');
    await broker.cluster.node(1).restart();
    expect(named(await receive())).toEqual(['b#1']);
  });
});
