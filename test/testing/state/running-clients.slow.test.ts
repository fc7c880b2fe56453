/** What `reset` and `restore` mean for consumers and producers that keep running. */
import { type Consumer, Kafka, logLevel } from 'kafkajs';
import { deferred } from '../../../src/base/deferred';
import {
  ConsumerGroupHeartbeat,
  Fetch,
  FindCoordinator,
  JoinGroup,
  OffsetFetch,
  SyncGroup,
} from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { RunningNodes } from '../../../src/testing/state/running-nodes';
import { eventually } from '../../support/eventually';
import { groupWhenIdle } from '../../support/groups';
import { sampleVariants } from '../../support/variants';
import { connect } from '../embed/cluster-requests';
import {
  atEnd,
  consumerOf,
  contents,
  LONG_TIMEOUT,
  messages,
  oneBroker,
  producerOf,
  TARGETS,
  type Target,
  toT,
} from './support';

const LATEST = { fromBeginning: false };
const ONCE = { timeout: 0 };

async function exchange(target: Target, received: string[], values: string): Promise<void> {
  await target.produce('t', messages(...values), LONG_TIMEOUT);
  expect(await groupWhenIdle(target, 'g')).toMatchObject({ unread: 0, skipped: 0 });
  expect(received.splice(0).sort()).toEqual([...values]);
}

describe.each(sampleVariants(TARGETS, 1))('on %s', (_name, start) => {
  test('members with default settings stay in their group, log nothing and get every new record', async () => {
    const target = await start({ topics: [{ topic: 't', partitions: 3 }] });
    const errors: string[] = [];
    const logCreator = () => (entry: object) => void errors.push(JSON.stringify(entry));
    const kafka = new Kafka({ brokers: target.brokers, logLevel: logLevel.INFO, logCreator });
    const consumer = kafka.consumer({ groupId: 'g' });
    atEnd(() => consumer.disconnect());
    const received: string[] = [];
    await consumer.subscribe({ topic: 't' });
    await consumer.run({
      eachMessage: async ({ message }) => void received.push(`${message.value}`),
    });
    const { members } = await target.waitForGroup('g', LONG_TIMEOUT);
    errors.length = 0;
    for (const round of ['abcdef', 'gh', 'ijklmnop']) {
      await exchange(target, received, round);
      await target.reset();
      expect(await contents(target)).toEqual([]);
      expect(await target.waitForGroup('g', ONCE)).toMatchObject({ members, lag: 0, unread: 0 });
    }
    expect(errors).toEqual([]);
  });

  test('a member with a backlog gets the new records, and none of the removed ones', async () => {
    const target = await start();
    const { consumer, received, errors } = await consumerOf(target, LATEST);
    await target.waitForGroup('g', LONG_TIMEOUT);
    await exchange(target, received, 'a');
    consumer.pause([{ topic: 't' }]);
    // The Fetch that is in progress may still bring the first record.
    await target.produce('t', messages('x'), LONG_TIMEOUT);
    await target.reset({ quietPeriod: 0 });
    await target.produce('t', messages(...'yz'), LONG_TIMEOUT);
    await target.reset({ quietPeriod: 0 });
    errors.length = 0;
    await target.produce('t', messages(...'bc'), LONG_TIMEOUT);
    await expect(target.waitForIdle('g', ONCE)).rejects.toThrow('group g has not committed t-0');
    consumer.resume([{ topic: 't' }]);
    expect(await groupWhenIdle(target, 'g')).toMatchObject({ skipped: 0 });
    expect([received.filter((value) => value !== 'x'), errors]).toEqual([[...'bc'], []]);
  });

  test('an open transaction continues without its old records and offsets', async () => {
    const target = await start();
    const producer = await producerOf(target, { transactionalId: 'x' });
    const first = await producer.transaction();
    await first.send(toT('old'));
    await target.reset({ quietPeriod: 0 });
    // The marker is the first thing that the new log sees of the producer.
    await first.commit();
    for (const end of ['commit', 'abort'] as const) {
      const open = await producer.transaction();
      await open.send(toT('old'));
      const topics = [{ topic: 't', partitions: [{ partition: 0, offset: '1' }] }];
      await open.sendOffsets({ consumerGroupId: 'g', topics });
      await target.reset({ quietPeriod: 0 });
      await target.produce('t', messages('plain'), LONG_TIMEOUT);
      expect(await contents(target)).toEqual(['0:plain']);
      await open.send(toT('more'));
      await open[end]();
      const expected = end === 'commit' ? ['0:plain', '1:more'] : ['0:plain'];
      expect([await contents(target), await target.groups(LONG_TIMEOUT)]).toEqual([expected, []]);
    }
  });
});

test('the transaction of a disconnected producer leaves nothing behind', async () => {
  const broker = await oneBroker();
  const ended = await producerOf(broker, { transactionalId: 'x' });
  await (await ended.transaction()).send(toT('old'));
  await ended.disconnect();
  // The broker notices the closed connection before it has answered a later request.
  await producerOf(broker);
  await broker.reset();
  const next = await (await producerOf(broker, { transactionalId: 'x' })).transaction();
  await next.send(toT('new'));
  await next.commit();
  expect(await contents(broker)).toEqual(['0:new']);
});

test('a member that is stuck in its handler loses nothing, although it commits an old offset', async () => {
  const broker = await oneBroker();
  const blocked = deferred();
  const stuck = await consumerOf(broker, { ...LATEST, handler: () => blocked.promise });
  atEnd(blocked.resolve);
  await broker.waitForGroup('g', LONG_TIMEOUT);
  await broker.produce('t', messages('a'));
  await eventually(() => stuck.received.splice(0).length === 1);
  await broker.produce('t', messages(...'xy'));
  await broker.reset({ quietPeriod: 0 });
  stuck.consumer.pause([{ topic: 't' }]);
  blocked.resolve();
  await eventually(async () => (await broker.groups())[0]?.partitions[0]?.committedOffset === 1);
  await broker.waitForIdle('g', ONCE);
  await stuck.consumer.disconnect();
  await broker.produce('t', messages('b'));
  const { received } = await consumerOf(broker, LATEST);
  expect(await groupWhenIdle(broker, 'g')).toMatchObject({ skipped: 0 });
  expect(received).toEqual(['b']);
});

describe('a member of a KIP-848 group', () => {
  async function join({ brokers }: Target, memberId: string) {
    const channel = await connect(Number(brokers[0]?.split(':')[1]));
    atEnd(() => channel.close());
    await channel.request(FindCoordinator, 0, { key: 'g' });
    const request = { groupId: 'g', memberId, rebalanceTimeoutMs: 300_000, topicPartitions: [] };
    const heartbeat = (memberEpoch: number) =>
      channel.request(ConsumerGroupHeartbeat, 1, {
        ...request,
        memberEpoch,
        subscribedTopicNames: ['t'],
      });
    const epoch = await eventually(async () => (await heartbeat(0)).memberEpoch || undefined);
    return { channel, heartbeat, epoch };
  }
  const memberIds = async (target: Target) =>
    (await target.groups(LONG_TIMEOUT)).flatMap(({ members }) =>
      members.map((each) => each.memberId),
    );

  test('that has not looked up the latest offset yet starts before the new records', async () => {
    const broker = await oneBroker({ settings: { 'connections.max.idle.ms': 2 ** 30 } });
    await broker.produce('t', messages(...'xy'));
    const { channel, heartbeat, epoch } = await join(broker, 'm');
    await broker.reset({ quietPeriod: 0 });
    await broker.produce('t', messages('a'));
    expect(await heartbeat(epoch)).toMatchObject({ errorCode: 0 });
    const topics = [{ name: 't', partitionIndexes: [0] }];
    const fetched = await channel.request(OffsetFetch, 7, { groupId: 'g', topics });
    expect(fetched.topics[0]?.partitions[0]?.committedOffset).toBe(2n);

    await broker.advanceTime('8d', { sessions: true });
    expect(await broker.groups()).toEqual([]);
    expect(await heartbeat(epoch)).toMatchObject({ errorCode: 25 });
  });

  test('is removed if its client exited without leaving, and its group with the last one', async () => {
    const broker = await oneBroker();
    const members = [await join(broker, 'a'), await join(broker, 'b')];
    for (const left of [['b'], []]) {
      members.shift()?.channel.close();
      await eventually(async () => {
        await broker.reset();
        return (await memberIds(broker)).length === left.length;
      });
      expect(await memberIds(broker)).toEqual(left);
    }
    expect(await broker.groups()).toEqual([]);
  });

  test('that has closed only the connection to its coordinator stays', async () => {
    const broker = await oneBroker();
    const { channel, heartbeat } = await join(broker, 'm');
    await eventually(async () => (await heartbeat(0)).assignment?.topicPartitions.length === 1);
    const fetcher = await connect(broker.port);
    atEnd(() => fetcher.close());
    const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }];
    await fetcher.request(Fetch, 4, {
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{ topic: 't', partitions }],
    });
    channel.close();
    await broker.reset();
    expect(await memberIds(broker)).toEqual(['m']);
  });

  test('that was disconnected and leaves during the reset keeps a commit for its return', async () => {
    const broker = await oneBroker();
    const { heartbeat } = await join(broker, 'm');
    await eventually(async () => (await heartbeat(0)).assignment?.topicPartitions.length === 1);
    await broker.produce('t', messages('x'));
    await broker.restart();
    const channel = await connect(broker.port);
    atEnd(() => channel.close());
    await broker.groups(LONG_TIMEOUT);
    // The reset calls this after it has begun, and before it changes anything.
    const { waitUntilReady } = RunningNodes.prototype;
    jest.spyOn(RunningNodes.prototype, 'waitUntilReady').mockImplementationOnce(async function (
      this: RunningNodes,
      ...values
    ) {
      await channel.request(ConsumerGroupHeartbeat, 1, {
        groupId: 'g',
        memberId: 'm',
        memberEpoch: -1,
      });
      return waitUntilReady.apply(this, values);
    });
    await broker.reset({ quietPeriod: 0 });
    expect(await broker.groups()).toMatchObject([{ partitions: [{ committedOffset: 1 }] }]);
  });

  test.each(['kill', 'fault'])(
    'that a %s has disconnected stays until another one joins',
    async (cause) => {
      const broker = await oneBroker();
      const { heartbeat, epoch } = await join(broker, 'lost');
      if (cause === 'kill') await broker.kill();
      else await broker.inject({ api: 'ConsumerGroupHeartbeat', resetConnection: true });
      await expect(heartbeat(epoch)).rejects.toThrow();
      await broker.reset();
      expect(await memberIds(broker)).toEqual(['lost']);
      await join(broker, 'next');
      expect(await memberIds(broker)).toEqual(['next']);
    },
  );
});

test('the first join after a reset does not use a coordinator that was killed since', async () => {
  const broker = await oneBroker();
  const join = async (protocolType: string) => {
    const channel = await connect(broker.port);
    atEnd(() => channel.close());
    await channel.request(FindCoordinator, 0, { key: 'g' });
    await broker.groups(LONG_TIMEOUT);
    const protocols = [{ name: 'p', metadata: Buffer.alloc(0) }];
    const request = { groupId: 'g', memberId: '', sessionTimeoutMs: 300_000, protocols };
    return { channel, ...(await channel.request(JoinGroup, 0, { ...request, protocolType })) };
  };
  const { channel, memberId, generationId } = await join('first');
  await channel.request(SyncGroup, 0, { groupId: 'g', memberId, generationId, assignments: [] });
  await broker.reset();
  await broker.kill();
  await broker.restart();
  // The group rejects another protocol type at once, because it still has its member.
  expect((await join('second')).errorCode).toBe(Errors.INCONSISTENT_GROUP_PROTOCOL);
});

test('a member that an outage has disconnected reads each new record once', async () => {
  const broker = await oneBroker();
  const { received } = await consumerOf(broker, LATEST);
  await broker.waitForGroup('g', LONG_TIMEOUT);
  await exchange(broker, received, 'a');
  await broker.kill();
  await broker.reset();
  await exchange(broker, received, 'bc');
});

/**
 * KafkaJS sends LeaveGroup only once, even on a connection that an outage has cut. The broker then
 * expects the member back. The first heartbeat may still be from before the outage.
 */
async function untilReconnected(consumer: Consumer): Promise<void> {
  let heartbeats = 0;
  consumer.on(consumer.events.HEARTBEAT, () => void heartbeats++);
  await eventually(() => heartbeats > 1);
}

test.each([false, true])(
  'offsets start at 0 right after the consumer has disconnected (outage before: %s)',
  async (hasOutage) => {
    const broker = await oneBroker();
    const { consumer, received } = await consumerOf(broker, LATEST);
    await broker.waitForGroup('g', LONG_TIMEOUT);
    await exchange(broker, received, 'a');
    if (hasOutage) {
      // So it does not fetch again after the outage.
      consumer.pause([{ topic: 't' }]);
      await broker.restart();
      await untilReconnected(consumer);
    }
    await consumer.disconnect();
    await broker.reset();
    expect(await broker.produce('t', messages('b'))).toMatchObject([{ offset: 0 }]);
  },
);

test('a restore rolls back what a busy handler still writes', async () => {
  const broker = await oneBroker({ topics: ['t', 'out'], resetQuietPeriod: 0 });
  const snapshot = await broker.snapshot();
  let restored: Promise<void> | undefined;
  const handler = async () => {
    restored = broker.restore(snapshot);
    await broker.groups(LONG_TIMEOUT);
    await broker.produce('out', messages('late'));
  };
  await consumerOf(broker, { handler });
  await broker.produce('t', messages('a'));
  await eventually(() => restored !== undefined);
  await restored;
  expect(await contents(broker, 'out')).toEqual([]);
  await broker.waitForGroup('g', ONCE);
});
