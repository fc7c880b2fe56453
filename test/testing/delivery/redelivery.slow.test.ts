import { setTimeout } from 'node:timers/promises';
import { type Admin, Kafka, logLevel } from 'kafkajs';
import { withClient } from '../../../bench/soak/clients';
import { connectBroker, startBroker } from '../../../src';
import { deferred } from '../../../src/base/deferred';
import { ConsumerGroupHeartbeat, Fetch, OffsetCommit } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { PLUMBING } from '../../../src/testing/plumbing';
import { fetchCommittedOffsets } from '../../../src/tools/admin/offsets';
import { sampleVariants } from '../../support/variants';
import { captureWarnings } from '../../support/warnings';
import { channelTo } from '../helpers/support';
import { atEnd, LONG_TIMEOUT, oneBroker, type Target, threeBrokers } from '../state/support';
import { atomic, awaitsSend, type Handler, order, startService, TOPICS, values } from './services';

jest.setTimeout(180_000);

const POLL_MS = 25;

/** KafkaJS sends a heartbeat only if its interval has passed. */
async function nextHeartbeat(broker: Target, heartbeat: () => Promise<void>): Promise<void> {
  const latest = async () => (await broker.requests({ api: 'Heartbeat' })).at(-1)?.timestamp;
  const before = await latest();
  while ((await latest()) === before) await heartbeat().then(() => setTimeout(POLL_MS));
}

async function adminOf({ brokers }: Target): Promise<Admin> {
  const admin = new Kafka({ brokers, logLevel: logLevel.NOTHING }).admin();
  atEnd(() => admin.disconnect());
  await admin.connect();
  return admin;
}

const TARGETS = [
  ['one broker', oneBroker],
  ['three brokers', threeBrokers],
] as const;

describe.each(sampleVariants(TARGETS, 1))('redelivery on %s', (_, start) => {
  test('a wait returns the output of both deliveries', async () => {
    const broker = await start(TOPICS);
    const { received } = await startService(broker, awaitsSend);
    await broker.redeliver('billing');
    await order(broker, 'a', 'b');
    const invoices = await broker.waitForMessages('invoices', 1, LONG_TIMEOUT);
    expect(values(invoices)).toEqual(['a', 'b', 'a', 'b']);
    await order(broker, 'c');
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    expect(received).toEqual(['a', 'b', 'a', 'b', 'c', 'c']);
  });

  test('a service with transactions handles each record twice, and shows no duplicate', async () => {
    const broker = await start(TOPICS);
    const { received } = await startService(broker, atomic, { autoCommit: false });
    await broker.redeliver('billing');
    await order(broker, 'a', 'b');
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    expect(received).toEqual(['a', 'a', 'b', 'b']);
    expect(values(await broker.messages('invoices', LONG_TIMEOUT))).toEqual(['a', 'b']);
  });
});

test.each([
  ['ends the session of a member that stays', false, Errors.UNKNOWN_MEMBER_ID],
  ['does not end the new session of a member that has rejoined with its id', true, Errors.NONE],
])('a lost commit %s', async (_, rejoins, errorCode) => {
  const broker = await oneBroker(TOPICS);
  const channel = await channelTo(broker);
  const member = { groupId: 'billing', memberId: 'a' };
  const heartbeat = (memberEpoch: number) =>
    channel.request(ConsumerGroupHeartbeat, 1, {
      ...member,
      memberEpoch,
      rebalanceTimeoutMs: 600_000,
      subscribedTopicNames: ['orders'],
      topicPartitions: [],
    });
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }];
  const fetch = () =>
    channel.request(Fetch, 11, {
      maxWaitMs: 0,
      minBytes: 1,
      topics: [{ topic: 'orders', partitions }],
    });
  // This creates the coordinator, and waits until it has loaded its state.
  await withClient(broker, 'test', (client) =>
    client.retry(() => fetchCommittedOffsets(client, 'billing', { topic: 'orders', partition: 0 })),
  );
  let { memberEpoch } = await heartbeat(0);
  await fetch();
  await broker.redeliver('billing');
  await order(broker, 'a', 'b');
  await fetch();
  const commit = (committedOffset: bigint) =>
    channel.request(OffsetCommit, 9, {
      ...member,
      generationIdOrMemberEpoch: memberEpoch,
      topics: [
        {
          name: 'orders',
          partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }],
        },
      ],
    });
  // Between these commits, ottla waits for the member, as it does after a rejected transaction.
  await commit(1n);
  if (rejoins) {
    await heartbeat(-1);
    ({ memberEpoch } = await heartbeat(0));
  }
  await commit(2n);
  expect(await heartbeat(memberEpoch)).toMatchObject({ errorCode });
  // The warning about the unfinished redelivery is expected.
  await captureWarnings(() => broker.stop());
});

test('only the chosen group gets records twice, also if another has its client id', async () => {
  const broker = await oneBroker(TOPICS);
  const billing = await startService(broker, () => undefined);
  const other = await startService(broker, () => undefined, { groupId: 'other' });
  await broker.redeliver('billing');
  await order(broker, 'a');
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  await broker.waitForIdle('other', LONG_TIMEOUT);
  expect([billing.received, other.received]).toEqual([['a', 'a'], ['a']]);
});

test('each member of a group gets its records again', async () => {
  const broker = await oneBroker({ topics: ['orders:2'] });
  const first = await startService(broker, () => undefined);
  const second = await startService(broker, () => undefined, { members: 2 });
  await broker.redeliver('billing');
  await broker.produce('orders', [
    { value: 'a', partition: 0 },
    { value: 'b', partition: 1 },
  ]);
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  const all = [...first.received, ...second.received];
  for (const value of 'ab') expect(all.filter((one) => one === value).length).toBeGreaterThan(1);
});

test('a wait covers the groups that read the output of another group', async () => {
  const broker = await oneBroker(TOPICS);
  await startService(broker, awaitsSend);
  await startService(broker, ({ send }) => send('audit'), { groupId: 'log', topics: ['invoices'] });
  await broker.redeliver('log');
  await broker.redeliver('billing');
  await order(broker, 'a');
  expect((await broker.waitForMessages('audit', 1, LONG_TIMEOUT)).length).toBeGreaterThanOrEqual(4);
});

test('a service that commits manually keeps running, and a reset ends the redelivery', async () => {
  const broker = await oneBroker(TOPICS);
  const { received } = await startService(broker, ({ commit }) => commit(), { autoCommit: false });
  await broker.redeliver('billing');
  for (const value of 'ab') {
    await order(broker, value);
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    await broker.reset();
  }
  expect(received).toEqual(['a', 'a', 'b']);
});

test('a slow service keeps its session until it has committed its last record', async () => {
  const broker = await oneBroker(TOPICS);
  const slow: Handler = async ({ commit }, { heartbeat }) => {
    await nextHeartbeat(broker, heartbeat);
    await commit();
  };
  const { received } = await startService(broker, slow, { autoCommit: false });
  await broker.redeliver('billing');
  await order(broker, 'a', 'b');
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  expect(received).toEqual(['a', 'b', 'a', 'b']);
});

test('a service that keeps its offsets elsewhere is not counted as redelivered', async () => {
  const broker = await oneBroker(TOPICS);
  const { consumer, received } = await startService(broker, () => undefined);
  consumer.on(consumer.events.GROUP_JOIN, () =>
    consumer.seek({ topic: 'orders', partition: 0, offset: `${received.length}` }),
  );
  await broker.redeliver('billing');
  await order(broker, 'a');
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  expect(received).toEqual(['a']);
  await expect(broker[PLUMBING].checkFaults()).rejects.toThrow('no record was redelivered');
});

test('waits ignore records that the service has deleted after its commit', async () => {
  const broker = await oneBroker(TOPICS);
  const admin = await adminOf(broker);
  await admin.fetchTopicOffsets('orders');
  const deletes: Handler = async ({ commit }) => {
    await commit();
    const partitions = [{ partition: 0, offset: '1' }];
    await admin.deleteTopicRecords({ topic: 'orders', partitions });
  };
  const { received } = await startService(broker, deletes, { autoCommit: false });
  await broker.redeliver('billing');
  await order(broker, 'a');
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  expect(received).toEqual(['a']);
  await expect(broker[PLUMBING].checkFaults()).rejects.toThrow('no record was redelivered');
});

test('a wait outlasts a commit that comes before the second delivery is processed', async () => {
  const broker = await oneBroker(TOPICS);
  const processed: string[] = [];
  const commitsAgain: Handler = async ({ commit }, { heartbeat }) => {
    const isFirst = processed.length === 0;
    if (!isFirst) await commit();
    for (let left = isFirst ? 30 : 2; left > 0; left--) await nextHeartbeat(broker, heartbeat);
    processed.push('a');
    if (isFirst) await commit();
  };
  await startService(broker, commitsAgain, { autoCommit: false });
  await broker.redeliver('billing');
  await order(broker, 'a');
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  expect(processed).toEqual(['a', 'a']);
});

test('a second delivery that is never committed fails the wait', async () => {
  const broker = await oneBroker(TOPICS);
  const commitsOnce: Handler = ({ commit }) => received.length === 1 && commit();
  const { received } = await startService(broker, commitsOnce, { autoCommit: false });
  await order(broker, 'a');
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  await expect(broker.redeliver('billing', { timeout: 1000 })).rejects.toThrow(
    'billing had to process orders-0 from offset 0 a second time, but has not committed that',
  );
});

test('a service that crashes during its redelivery fails the wait', async () => {
  const broker = await oneBroker(TOPICS);
  const { received, stop } = await startService(
    broker,
    ({ commit }) => (received.length === 1 ? commit() : void stop()),
    { autoCommit: false },
  );
  await order(broker, 'a');
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  await expect(broker.redeliver('billing', { timeout: 3000 })).rejects.toThrow(
    'billing had to process orders-0 from offset 0 a second time, but has not committed that',
  );
});

const NEW_STARTS: [string, (broker: Target, admin: Admin) => Promise<unknown>][] = [
  ['in the next test', (broker) => broker[PLUMBING].startTest()],
  ['of a group that was deleted', (_, admin) => admin.deleteGroups(['billing'])],
];

test.each(NEW_STARTS)('a new consumer %s gets no earlier record again', async (_, startAnew) => {
  const broker = await oneBroker(TOPICS);
  const admin = await adminOf(broker);
  const stopped = deferred();
  const first = await startService(
    broker,
    ({ commit }) => commit().then(() => void first.stop().then(stopped.resolve, stopped.reject)),
    { autoCommit: false },
  );
  await broker.redeliver('billing');
  await order(broker, 'a');
  await stopped.promise;
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  await startAnew(broker, admin);
  const { received } = await startService(broker, awaitsSend);
  await broker.redeliver('billing');
  await order(broker, 'b');
  await broker.waitForMessages('invoices', 1, LONG_TIMEOUT);
  expect(received).toEqual(['b', 'b']);
});

test('a test is warned if records came twice after its last wait', async () => {
  const printed = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  atEnd(async () => printed.mockRestore());
  const broker = await oneBroker(TOPICS);
  await startService(broker, awaitsSend);
  await broker.redeliver('billing');
  await order(broker, 'a');
  await broker.waitForIdle('billing', LONG_TIMEOUT);
  await broker[PLUMBING].startTest();
  expect(printed).not.toHaveBeenCalled();
  await broker.redeliver('billing');
  await order(broker, 'b');
  await broker[PLUMBING].checkFaults();
  await broker[PLUMBING].startTest();
  expect(printed.mock.calls).toEqual([
    [expect.stringContaining('did not wait for the second delivery')],
  ]);
});

test('a test is warned if it ends before its second delivery', async () => {
  const printed = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  atEnd(async () => printed.mockRestore());
  const broker = await oneBroker(TOPICS);
  const [committed, ended] = [deferred(), deferred()];
  const waits: Handler = ({ commit }) =>
    commit()
      .then(committed.resolve)
      .then(() => ended.promise);
  await startService(broker, waits, { autoCommit: false });
  await broker.redeliver('billing');
  await order(broker, 'a');
  await committed.promise;
  await broker[PLUMBING].startTest().finally(ended.resolve);
  expect(printed.mock.calls).toEqual([[expect.stringContaining('did not wait for the second')]]);
});

test('the waits of another process wait for the second delivery', async () => {
  const local = await startBroker({ ...TOPICS, control: true });
  atEnd(() => local.stop());
  const remote = await connectBroker(local.controlUrl, { token: local.controlToken });
  await startService(local, awaitsSend);
  await remote.redeliver('billing');
  await order(local, 'a');
  await expect(remote.expectMessages('invoices', 1, LONG_TIMEOUT)).rejects.toThrow('but found 2');
});

describe('redeliver(group)', () => {
  test('repeats the records of this test, and only once', async () => {
    const broker = await oneBroker(TOPICS);
    const { received } = await startService(broker, awaitsSend);
    await order(broker, 'earlier');
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    await broker[PLUMBING].startTest();
    await order(broker, 'a');
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    await broker.redeliver('billing', LONG_TIMEOUT);
    expect(received).toEqual(['earlier', 'a', 'a']);
    await order(broker, 'b');
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    expect(received).toEqual(['earlier', 'a', 'a', 'b']);
  });

  test('repeats the first record after each reset, which a waiting Fetch receives', async () => {
    const broker = await oneBroker({ ...TOPICS, settings: { 'ottla.fetch.max.wait.ms': 500 } });
    const { received } = await startService(broker, awaitsSend, { maxWaitTimeInMs: 500 });
    for (const value of ['a', 'b']) {
      await broker.reset();
      await order(broker, value);
      await broker.waitForIdle('billing', LONG_TIMEOUT);
      await broker.redeliver('billing', LONG_TIMEOUT);
    }
    expect(received).toEqual(['a', 'a', 'b', 'b']);
  });

  test('does not repeat the committed records of a restored snapshot', async () => {
    const broker = await oneBroker(TOPICS);
    const { received } = await startService(broker, awaitsSend);
    await order(broker, 'seed');
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    const snapshot = await broker.snapshot();
    await broker.reset();
    await broker.restore(snapshot);
    await order(broker, 'a');
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    await broker.redeliver('billing', LONG_TIMEOUT);
    expect(received).toEqual(['seed', 'a', 'a']);
  });

  test('waits for records that the group has not committed yet', async () => {
    const broker = await oneBroker(TOPICS);
    const { received } = await startService(broker, awaitsSend);
    const hold = await broker.hold({ api: 'OffsetCommit', times: 1 });
    await order(broker, 'a');
    await hold.waitForRequests(1, LONG_TIMEOUT);
    await Promise.all([broker.redeliver('billing', LONG_TIMEOUT), hold.release()]);
    expect(received).toEqual(['a', 'a']);
  });

  test('before the input, it applies to the rest of the test, which fails without any', async () => {
    const broker = await oneBroker(TOPICS);
    const { received } = await startService(broker, atomic, { autoCommit: false });
    await broker.redeliver('billing', LONG_TIMEOUT);
    await expect(broker[PLUMBING].checkFaults()).rejects.toThrow(
      'no record was redelivered to billing',
    );
    await broker.redeliver('billing', LONG_TIMEOUT);
    await order(broker, 'a');
    await broker[PLUMBING].checkFaults();
    expect(received).toEqual(['a', 'a']);
  });

  test('fails if it came before the start of the test, which has ended it', async () => {
    const broker = await oneBroker(TOPICS);
    await startService(broker, awaitsSend);
    await broker.redeliver('billing', LONG_TIMEOUT);
    await broker[PLUMBING].startTest();
    await order(broker, 'a');
    await broker[PLUMBING].checkRedelivered('other');
    await expect(broker[PLUMBING].checkRedelivered('billing')).rejects.toThrow('no record was');
  });

  test('does not roll back a committed transaction, because Kafka never would', async () => {
    const broker = await oneBroker(TOPICS);
    const { received } = await startService(broker, atomic, { autoCommit: false });
    await order(broker, 'a');
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    await expect(broker.redeliver('billing', LONG_TIMEOUT)).rejects.toThrow('before you produce');
    expect(received).toEqual(['a']);
  });

  test('fails for a group that does not exist', async () => {
    const broker = await oneBroker(TOPICS);
    await expect(broker.redeliver('biling', { timeout: 0 })).rejects.toThrow('does not exist');
  });
});

describe.each(sampleVariants(TARGETS, 1))('hold and rebalance on %s', (_, start) => {
  test('a held write has no effect until it is released', async () => {
    const broker = await start(TOPICS);
    await startService(broker, awaitsSend);
    const hold = await broker.hold({ api: 'Produce', topic: 'invoices' });
    await order(broker, 'a');
    expect(await hold.waitForRequests(1, LONG_TIMEOUT)).toMatchObject([{ topics: ['invoices'] }]);
    expect(await broker.messages('invoices', LONG_TIMEOUT)).toEqual([]);
    await hold.release();
    await hold.release();
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    expect(values(await broker.messages('invoices', LONG_TIMEOUT))).toEqual(['a']);
  });

  test('a dropped commit and a rebalance redeliver a record', async () => {
    const broker = await start(TOPICS);
    const { received } = await startService(broker, awaitsSend);
    await order(broker, 'a');
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    const hold = await broker.hold({ api: 'OffsetCommit', group: 'billing' });
    await order(broker, 'b');
    await hold.waitForRequests(1, LONG_TIMEOUT);
    await broker.rebalance('billing', { wait: false });
    await hold.drop();
    await broker.waitForIdle('billing', LONG_TIMEOUT);
    expect(received).toEqual(['a', 'b', 'b']);
  });

  test('after a rebalance, the member has a new session', async () => {
    const broker = await start(TOPICS);
    await startService(broker, awaitsSend);
    const before = await broker.waitForGroup('billing', LONG_TIMEOUT);
    const { members } = await broker.rebalance('billing', LONG_TIMEOUT);
    expect(members).toMatchObject([{ assignment: { orders: [0] } }]);
    expect(members[0]?.memberId).not.toBe(before.members[0]?.memberId);
  });
});

test('a hold that hits nothing fails its wait and the test', async () => {
  const broker = await oneBroker(TOPICS);
  const hold = await broker.hold({ api: 'Produce', topic: 'invoices' });
  await expect(hold.waitForRequests(1, { timeout: 0 })).rejects.toThrow('has held 0 requests');
  await expect(broker[PLUMBING].checkFaults()).rejects.toThrow(/^The hold .* never hit a request/);
  await expect(broker.hold({ api: 'Fetch', group: 'billing' })).rejects.toThrow('contain no group');
  await expect(broker.rebalance('billing', { timeout: 0 })).rejects.toThrow('no running member');
});

test('while a hold blocks a member, the errors mention the hold', async () => {
  const broker = await oneBroker(TOPICS);
  await startService(broker, awaitsSend);
  const hold = await broker.hold({ api: 'OffsetCommit' });
  atEnd(hold.release);
  await order(broker, 'a');
  await hold.waitForRequests(1, LONG_TIMEOUT);
  const now = { timeout: 0 };
  await expect(broker.waitForIdle('billing', now)).rejects.toThrow(/A hold .* release\(\)/);
  await expect(broker.rebalance('billing', now)).rejects.toThrow('the option wait');
});

test('a rebalance right after the first join still knows what the group reads', async () => {
  const broker = await oneBroker(TOPICS);
  const kafka = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING });
  const timing = { heartbeatInterval: 100, maxWaitTimeInMs: 50 };
  const consumer = kafka.consumer({ groupId: 'billing', ...timing });
  atEnd(consumer.disconnect);
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run({ eachMessage: async () => undefined });
  expect(await broker.rebalance('billing')).toMatchObject({ unread: 0 });
});
