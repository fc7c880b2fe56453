/** Members that have no assignment for a topic yet: they start, return, or have a pattern. */
import { Kafka, logLevel } from 'kafkajs';
import type { RunningBroker } from '../../../src';
import {
  Fetch,
  FindCoordinator,
  Heartbeat,
  JoinGroup,
  SyncGroup,
} from '../../../src/protocol/apis';
import { encodeAssignment, encodeSubscription } from '../../../src/protocol/consumer-protocol';
import { connect } from '../../embed/cluster-requests';
import { eventually } from '../../support/eventually';
import {
  adminOf,
  atEnd,
  consumerOf,
  contents,
  messages,
  oneBroker,
  PATIENT,
  producerOf,
  TARGETS,
} from './support';

/** A member of `g` that has joined, but has not asked for its assignment. */
async function joined({ port }: RunningBroker, topic: string) {
  const member = await connect(port);
  atEnd(() => member.close());
  await member.request(FindCoordinator, 0, { key: 'g' });
  const ids = { groupId: 'g', memberId: '', generationId: 0 };
  const join = async () => {
    const { errorCode, memberId, generationId } = await member.request(JoinGroup, 3, {
      ...ids,
      sessionTimeoutMs: 600_000,
      rebalanceTimeoutMs: 600_000,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: encodeSubscription({ topics: [topic] }) }],
    });
    Object.assign(ids, { memberId, generationId });
    return errorCode === 0;
  };
  await eventually(join);
  return { member, ids, join };
}

test.each(TARGETS)(
  'on %s, waitForLag fails for a topic that is newer than the pattern of a classic member',
  async (_name, start) => {
    const target = await start({ topics: ['t', 'other'] });
    const kafka = new Kafka({ brokers: target.brokers, logLevel: logLevel.NOTHING });
    const consumer = kafka.consumer({ groupId: 'g', heartbeatInterval: 100, maxWaitTimeInMs: 50 });
    atEnd(() => consumer.disconnect());
    await consumer.subscribe({ topic: /^t/, fromBeginning: true });
    await consumer.run({ eachMessage: async () => undefined });
    for (let round = 0; round < 2; round++) {
      await target.produce('other', messages('a'), PATIENT);
      await target.waitForLag('g', 0, PATIENT);
      await target.produce('t2', messages('a'), PATIENT);
      const [group] = await target.groups(PATIENT);
      expect(group?.partitions.find(({ topic }) => topic === 't2')).toMatchObject({
        unknownBecause: expect.stringContaining('create it before the consumer starts'),
      });
      await expect(target.waitForLag('g', 0, { timeout: 0 })).rejects.toThrow('timed out');
      await target.reset();
    }
  },
);

test('a producer or an admin with the same client id does not look like a pattern', async () => {
  const broker = await oneBroker();
  const admin = await adminOf(broker);
  await admin.createTopics({ topics: [{ topic: 'old' }] });
  await admin.listTopics();
  await producerOf(broker);
  await consumerOf(broker);
  await broker.produce('new', messages('a'));
  expect(await broker.waitForLag('g', 0, PATIENT)).toMatchObject({ unread: 0 });
});

test('a reset keeps the topics of a member that has no assignment yet', async () => {
  const broker = await oneBroker();
  await broker.produce('new', messages('a'));
  const { member } = await joined(broker, 'new');
  const reset = broker.reset();
  // The member never asks for its assignment, so the reset ends only when the member is gone.
  await eventually(async () => (await broker.groups(PATIENT)).length === 0);
  member.close();
  await reset;
  expect(await contents(broker, 'new')).toEqual([]);
});

test('a long Fetch returns early while its member comes back from a reset', async () => {
  const settings = { 'group.initial.rebalance.delay.ms': 0 };
  const broker = await oneBroker({ strict: true, settings });
  const { member, ids, join } = await joined(broker, 't');
  const assignment = encodeAssignment({ assignedPartitions: [{ topic: 't', partitions: [0] }] });
  await member.request(SyncGroup, 2, { ...ids, assignments: [{ ...ids, assignment }] });
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
  const fetch = (maxWaitMs: number) =>
    member.request(Fetch, 4, { maxWaitMs, minBytes: 1, topics: [{ topic: 't', partitions }] });
  await fetch(0);
  const reset = broker.reset();
  await eventually(async () => (await member.request(Heartbeat, 2, ids)).errorCode !== 0);
  await eventually(join);
  expect(await fetch(600_000)).toMatchObject({ responses: [{ partitions: [{ errorCode: 0 }] }] });
  member.close();
  await reset;
});
