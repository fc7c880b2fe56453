/** The topics that a member subscribes to, but that are not assigned to it. */
import { Kafka, logLevel } from 'kafkajs';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { JoinGroup } from '../../../src/protocol/apis/join-group';
import { encodeSubscription } from '../../../src/protocol/consumer-protocol';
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
  const member = await connect(broker.port);
  atEnd(() => member.close());
  await member.request(FindCoordinator, 0, { key: 'g' });
  const join = {
    groupId: 'g',
    memberId: '',
    sessionTimeoutMs: 600_000,
    rebalanceTimeoutMs: 600_000,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: encodeSubscription({ topics: ['new'] }) }],
  };
  await eventually(async () => (await member.request(JoinGroup, 3, join)).errorCode === 0);
  const reset = broker.reset();
  // The member never asks for its assignment, so the reset ends only when the member is gone.
  await eventually(async () => (await broker.groups(PATIENT)).length === 0);
  member.close();
  await reset;
  expect(await contents(broker, 'new')).toEqual([]);
});
