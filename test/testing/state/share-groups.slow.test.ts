/** The test helpers with share groups (KIP-932). */

import { connectBroker, startBroker } from '../../../src';
import { ShareFetch } from '../../../src/protocol/apis';
import { alterConfigs } from '../../../src/tools/admin/configs';
import { setOffsets } from '../../../src/tools/admin/group-offsets';
import { type Delivery, ShareConsumer } from '../../../src/tools/admin/share-consumer';
import { eventually } from '../../support/eventually';
import { groupWhenIdle } from '../../support/groups';
import { sampleVariants } from '../../support/variants';
import { adminOf } from '../../tools/metrics/admin';
import {
  atEnd,
  contents,
  LONG_TIMEOUT,
  messages,
  oneBroker,
  producerOf,
  TARGETS,
  type Target,
  threeBrokers,
  toT,
} from './support';

type Helpers = Awaited<ReturnType<typeof connectBroker>> | Target;

/** No lock or session may end because the machine is busy. */
const settings = {
  'share.coordinator.state.topic.num.partitions': 2,
  'group.share.max.record.lock.duration.ms': 600_000,
  'group.share.record.lock.duration.ms': 600_000,
};
const ONCE = { timeout: 0 };

async function overHttp() {
  const broker = await startBroker({ topics: ['t'], settings, control: true });
  atEnd(() => broker.stop());
  return connectBroker(broker.controlUrl, { token: broker.controlToken });
}

const ALL: [string, () => Promise<Helpers>][] = [
  ...TARGETS.map(([name, start]): (typeof ALL)[number] => [name, () => start({ settings })]),
  ['the control API', overHttp],
];

function clientOf({ brokers }: Helpers) {
  const client = adminOf(brokers[0] as string);
  atEnd(() => client.close());
  return client;
}

const configure = (target: Helpers, name: string, value: string) =>
  alterConfigs(clientOf(target), { type: 'group', name: 'g' }, new Map([[name, value]]));

const named = (deliveries: readonly Delivery[]) =>
  deliveries.map(({ value, deliveryCount }) => `${Buffer.from(value ?? [])}#${deliveryCount}`);

/** A member of the group `g` that has fetched once. It does only what the test tells it to. */
async function memberOf(target: Helpers, topics = ['t']) {
  const client = clientOf(target);
  const consumer = new ShareConsumer(client, 'g', topics);
  const fetch = (max?: number) => client.retry(() => consumer.fetch(max));
  const receive = (max?: number) =>
    eventually(async () => {
      const deliveries = await fetch(max);
      return deliveries.length > 0 ? deliveries : undefined;
    });
  /** Fetches until `work` is done. Resolves with what it has received in that time. */
  async function fetchDuring(work: Promise<unknown>) {
    let isDone = false;
    const done = work.finally(() => {
      isDone = true;
    });
    const received: Delivery[] = [];
    // A real client continues after any error of a partition. This one would hide it by retrying.
    const fetching = async () => {
      while (!isDone) received.push(...(await consumer.fetch()));
    };
    await Promise.all([done, fetching()]);
    return received;
  }
  const early = await fetch();
  if (early.length === 0)
    early.push(...(await fetchDuring(target.waitForGroup('g', LONG_TIMEOUT))));
  return { consumer, fetch, receive, fetchDuring, early };
}

const unread = async (target: Helpers) => (await target.groups(LONG_TIMEOUT))[0]?.unread;

describe.each(sampleVariants(ALL, 1))('on %s', (_, start) => {
  test('waitForIdle waits for each record that is available, locked or released', async () => {
    const target = await start();
    const { consumer, receive } = await memberOf(target);
    expect(await target.waitForGroup('g', LONG_TIMEOUT)).toMatchObject({
      type: 'share',
      members: [{ assignment: { t: [0] } }],
    });
    await target.produce('t', messages('a', 'b', 'c'));
    expect(await unread(target)).toBe(3);
    const [a, b, c] = (await receive()) as [Delivery, Delivery, Delivery];
    expect(await unread(target)).toBe(3);
    await consumer.acknowledge([b], 'accept');
    await consumer.acknowledge([c], 'reject');
    await consumer.acknowledge([a], 'release');
    await expect(target.waitForIdle('g', ONCE)).rejects.toThrow('not acknowledged t-0 at offset 0');
    await consumer.acknowledge(await receive(), 'accept');
    expect(await groupWhenIdle(target, 'g')).toMatchObject({ lag: 0, skipped: 0 });
    await consumer.close();
    await target.waitForGroup('g', { members: 0, ...LONG_TIMEOUT });
  });

  test('archived counts the records that no member has accepted, until a reset', async () => {
    const target = await start();
    await configure(target, 'share.delivery.count.limit', '2');
    const { consumer, receive, fetchDuring } = await memberOf(target);
    const endings = [
      ['accept', 1, 0],
      ['reject', 1, 1],
      ['release', 2, 2],
      ['expire', 2, 3],
    ] as const;
    for (const [ending, attempts, archived] of endings) {
      await target.produce('t', messages(ending));
      for (let attempt = 0; attempt < attempts; attempt++) {
        const deliveries = await receive();
        if (ending === 'expire') await target.advanceTime('11m');
        else await consumer.acknowledge(deliveries, ending);
      }
      expect(await groupWhenIdle(target, 'g')).toMatchObject({ archived });
    }
    await fetchDuring(target.reset());
    expect(await groupWhenIdle(target, 'g')).toMatchObject({ archived: 0 });
  });

  test('after a reset, a member gets each new record once, and its old locks are gone', async () => {
    const target = await start();
    const { consumer, receive } = await memberOf(target);
    await target.produce('t', messages('done', 'locked'));
    const [done, locked] = (await receive()) as [Delivery, Delivery];
    await consumer.acknowledge([done], 'accept');
    await target.reset({ quietPeriod: 0 });
    await target.produce('t', messages('a', 'b'));
    // Its record is gone, but this must not fail.
    await consumer.acknowledge([locked], 'accept');
    expect(await unread(target)).toBe(2);
    const deliveries = await receive();
    expect(named(deliveries)).toEqual(['a#1', 'b#1']);
    await consumer.acknowledge(deliveries, 'accept');
    await target.waitForIdle('g', LONG_TIMEOUT);

    await consumer.close();
    await target.reset();
    expect(await target.groups(LONG_TIMEOUT)).toEqual([]);
  });

  test('a snapshot has the states and the counts of records, but not their locks', async () => {
    const target = await start();
    const { consumer, receive, fetchDuring } = await memberOf(target);
    await target.produce('t', messages('locked', 'done', 'released'));
    const [locked, done, released] = (await receive()) as [Delivery, Delivery, Delivery];
    await consumer.acknowledge([done], 'accept');
    await consumer.acknowledge([released], 'release');
    const snapshot = await target.snapshot();
    await consumer.acknowledge([locked], 'accept');
    await consumer.acknowledge(await receive(), 'accept');
    for (let round = 0; round < 2; round++) {
      const deliveries = await fetchDuring(target.restore(snapshot));
      while (deliveries.length < 2) deliveries.push(...(await receive()));
      expect(named(deliveries)).toEqual(['locked#1', 'released#2']);
      await consumer.acknowledge(deliveries, 'accept');
      await target.waitForIdle('g', LONG_TIMEOUT);
    }
    await consumer.close();
    await target.restore(snapshot);
    expect(await target.groups(LONG_TIMEOUT)).toMatchObject([
      { type: 'share', members: [], unread: 2 },
    ]);
    const group = { group: 'g', type: 'share' } as const;
    await setOffsets(clientOf(target), group, [{ topic: 't', partition: 0, newOffset: 3 }]);
    await target.waitForIdle('g', LONG_TIMEOUT);
  });

  test('advanceTime lets a lock expire once, and keeps the member and its session', async () => {
    const target = await start();
    const { consumer, fetch, receive, fetchDuring } = await memberOf(target);
    await target.produce('t', messages('a'));
    const first = await receive();
    await target.advanceTime('6m');
    await consumer.acknowledge(first, 'renew');
    await target.advanceTime('6m');
    expect(await fetch()).toEqual([]);
    await target.advanceTime('5m');
    await expect(consumer.acknowledge(first, 'accept')).rejects.toThrow('INVALID_RECORD_STATE');
    expect(named(await fetch())).toEqual(['a#2']);
    const again = await fetchDuring(target.advanceTime('1d'));
    expect(named([...again, ...(await fetch())])).toEqual(['a#3']);
    expect((await target.groups(LONG_TIMEOUT))[0]?.members).toHaveLength(1);

    await target.advanceTime('2m', { sessions: true });
    expect((await target.groups(LONG_TIMEOUT))[0]?.members).toEqual([]);
    await fetchDuring(target.waitForGroup('g', LONG_TIMEOUT));
  });

  test('a member continues after its leader and its coordinator have moved', async () => {
    const target = await start();
    const { consumer, receive } = await memberOf(target);
    await target.produce('t', messages('a'));
    await receive();
    await target.moveLeader('t', 0, LONG_TIMEOUT);
    await target.moveCoordinator({ group: 'g', ...LONG_TIMEOUT });
    // The lock is lost with the leader, and so is the count.
    const deliveries = await receive();
    expect(named(deliveries)).toEqual(['a#1']);
    await consumer.acknowledge(deliveries, 'accept');
    await target.waitForIdle('g', LONG_TIMEOUT);
  });
});

test('a broker that asks another for end offsets does not count as a client', async () => {
  // Each broker leads one partition, so the coordinator has to ask the other two.
  const cluster = await threeBrokers({ settings: { ...settings, 'num.partitions': 3 } });
  await memberOf(cluster);
  await cluster.groups(LONG_TIMEOUT);
  const clientIds = (await cluster.requests()).map(({ clientId }) => clientId);
  expect(clientIds.filter((id) => id.startsWith('broker-'))).toEqual([]);
});

test('the journal keeps each ShareFetch with records, but only the latest empty one', async () => {
  const broker = await oneBroker({ settings });
  const { fetch, receive } = await memberOf(broker);
  const count = async () => (await broker.requests({ api: 'ShareFetch', topic: 't' })).length;
  const before = await count();
  for (const value of 'ab') {
    await broker.produce('t', messages(value));
    await receive();
    await fetch();
  }
  expect(await count()).toBe(before + 2);
});

describe('waitForIdle does not pass', () => {
  test('if the group has started at the latest offset, after the records', async () => {
    const broker = await oneBroker({ settings });
    await broker.produce('t', messages('missed'));
    const { consumer, receive } = await memberOf(broker);
    await expect(broker.waitForIdle('g', ONCE)).rejects.toThrow('has skipped t-0 at offset 0');
    await broker.produce('t', messages('a'));
    await consumer.acknowledge(await receive(), 'accept');
    await consumer.close();
    await broker.restore(await broker.snapshot());
    await expect(broker.waitForIdle('g', ONCE)).rejects.toThrow('has skipped t-0 at offset 0');
  });

  test('if the topic of the group does not exist', async () => {
    const broker = await oneBroker({ settings });
    const client = clientOf(broker);
    await client.retry(() => new ShareConsumer(client, 'g', ['typo']).fetch());
    await expect(broker.waitForIdle('g', ONCE)).rejects.toThrow('typo');
  });

  test.each([
    ['read_uncommitted', 1],
    ['read_committed', 0],
  ])('while the group can get an aborted record: with %s it has %i', async (level, count) => {
    const broker = await oneBroker({ settings });
    await configure(broker, 'share.isolation.level', level);
    await memberOf(broker);
    const transaction = await (await producerOf(broker, { transactionalId: 'x' })).transaction();
    await transaction.send(toT('aborted'));
    await transaction.abort();
    expect(await unread(broker)).toBe(count);
  });
});

test('a group that starts at the earliest offset has skipped nothing', async () => {
  const broker = await oneBroker({ settings });
  await configure(broker, 'share.auto.offset.reset', 'earliest');
  await broker.produce('t', messages('a'));
  const { consumer, early } = await memberOf(broker);
  await consumer.acknowledge(early, 'accept');
  await broker.waitForIdle('g', LONG_TIMEOUT);
});

test('when advanceTime resolves, a record at its delivery limit has its dead letter', async () => {
  const topics = [
    't',
    { topic: 'dlq.t', settings: { 'errors.deadletterqueue.group.enable': true } },
  ];
  const broker = await oneBroker({ settings, topics });
  await configure(broker, 'errors.deadletterqueue.topic.name', 'dlq.t');
  await configure(broker, 'share.delivery.count.limit', '2');
  const { receive } = await memberOf(broker);
  await broker.produce('t', messages('poison'));
  for (let attempt = 0; attempt < 2; attempt++) {
    await receive();
    await broker.advanceTime('10m');
  }
  expect(await contents(broker, 'dlq.t')).toHaveLength(1);
  await broker.waitForIdle('g', ONCE);
});

describe('an injected error', () => {
  const error = 'NOT_LEADER_OR_FOLLOWER';

  test('in ShareFetch locks nothing in its topic, and skips other topics', async () => {
    const broker = await oneBroker({ settings, topics: ['t', 'u'] });
    const { receive } = await memberOf(broker, ['t', 'u']);
    const fault = await broker.inject({ api: 'ShareFetch', group: 'g', topic: 't', error });
    await broker.produce('t', messages('hit'));
    await broker.produce('u', messages('spared'));
    expect(named(await receive())).toEqual(['spared#1']);
    await fault.remove();
    expect(named(await receive())).toEqual(['hit#1']);
    expect(await broker.requests({ api: 'ShareFetch', group: 'g', topic: 't' })).toContainEqual(
      expect.objectContaining({ error, fault: `error ${error}` }),
    );
  });

  test('does not bring back a partition that one request has named and forgotten', async () => {
    const broker = await oneBroker({ settings });
    await (await memberOf(broker)).consumer.close();
    const client = clientOf(broker);
    const topicId = (await client.fetchMetadata(['t'])).topics[0]?.topicId as string;
    const topics = [
      {
        topicId,
        partitions: [{ partitionIndex: 0, partitionMaxBytes: 0, acknowledgementBatches: [] }],
      },
    ];
    const limits = { maxWaitMs: 1000, minBytes: 1, maxRecords: 10, batchSize: 10 };
    let shareSessionEpoch = 0;
    const fetch = async (more = {}) => {
      const ids = { groupId: 'g', memberId: 'A', shareSessionEpoch: shareSessionEpoch++ };
      const request = { ...ids, ...limits, topics: [], forgottenTopicsData: [], ...more };
      return (await client.sendToBroker(1, ShareFetch, request)).responses;
    };
    await fetch({ topics });
    await fetch({ topics, forgottenTopicsData: [{ topicId, partitions: [0] }] });
    await broker.inject({ api: 'ShareFetch', times: 1, error });
    await broker.produce('t', messages('a'));
    expect([await fetch(), await fetch()]).toEqual([[], []]);
  });

  test('in ShareAcknowledge leaves the record locked, and the session open', async () => {
    const broker = await oneBroker({ settings });
    const { consumer, receive } = await memberOf(broker);
    await broker.produce('t', messages('a'));
    const deliveries = await receive();
    await broker.inject({ api: 'ShareAcknowledge', topic: 't', times: 1, error });
    await expect(consumer.acknowledge(deliveries, 'accept')).rejects.toThrow(error);
    expect(await unread(broker)).toBe(1);
    await consumer.acknowledge(deliveries, 'accept');
    expect(await unread(broker)).toBe(0);
  });

  test('in ShareGroupHeartbeat makes the member rejoin', async () => {
    const broker = await oneBroker({ settings });
    const { fetchDuring } = await memberOf(broker);
    const filter = { api: 'ShareGroupHeartbeat', group: 'g' } as const;
    await broker.inject({ ...filter, times: 1, error: 'FENCED_MEMBER_EPOCH' });
    const errors = async () => (await broker.requests(filter)).map((one) => one.error).join();
    await fetchDuring(eventually(async () => (await errors()).includes('FENCED_MEMBER_EPOCH,')));
  });
});

test('if the response to a ShareFetch is lost, its records are delivered again', async () => {
  const broker = await oneBroker({ settings });
  const { receive } = await memberOf(broker);
  await broker.produce('t', messages('a'));
  await broker.inject({ api: 'ShareFetch', times: 1, loseResponse: true });
  expect(named(await receive())).toEqual(['a#2']);
});
