/** The definition of idle: which groups count, what they have to read, and what else is pending. */
import { OFFSETS_TOPIC } from '../../../src/base/ids';
import { invariant } from '../../../src/base/invariant';
import {
  ConsumerGroupHeartbeat,
  DeleteRecords,
  DeleteTopics,
  FindCoordinator,
  ShareFetch,
  ShareGroupHeartbeat,
} from '../../../src/protocol/apis';
import { PLUMBING } from '../../../src/testing/plumbing';
import { FETCH_DEFAULTS, topicsOf } from '../../server/support/share-member';
import type { ScriptedConsumer } from './scripted-consumer';
import { ONCE, type SimulatedBroker, start, toOutcome, UNCOMMITTED } from './simulated-broker';

const BILLING = { groups: ['billing'] };
const DISCONNECTED = 'group billing has no running member, and has not committed orders-0';
const SKIPPED = 'group billing has skipped orders-0 at offset';
const OPEN_TRANSACTION = 'the transaction of tx in invoices is still open';

describe('records', () => {
  test('a group is busy from a write until its commit, and an empty partition needs none', async () => {
    const broker = await start();
    const billing = await broker.join('billing', 'orders');
    await broker.expectIdle();
    await broker.write('orders');
    await broker.expectBusy(UNCOMMITTED);
    await billing.fetch(['orders']);
    await billing.fetch(['orders'], 1n);
    await broker.expectBusy(UNCOMMITTED);
    await billing.commit('orders', 1);
    await broker.expectIdle();
  });

  test('the position in each partition is its commit, unless that is outside the log', async () => {
    const broker = await start();
    const billing = await broker.join('billing', 'orders');
    for (const partition of [0, 0, 0, 1]) await broker.write('orders', partition);
    await billing.commit('orders', 4);
    await broker.expectBusy(`${UNCOMMITTED}; group billing has not committed orders-1 at offset 0`);
    await billing.commit('orders', 1);
    await broker.expectBusy('has not committed orders-0 at offset 1');
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, offset: 2n }] }];
    await billing.channel.request(DeleteRecords, 1, { topics, timeoutMs: 1000 });
    await broker.expectBusy('has not committed orders-0 at offset 2');
  });

  test("skipping the test's input fails the wait, but skipping earlier output does not", async () => {
    const broker = await start();
    await broker.writeAsClient('invoices');
    await (await broker.join('probe', 'invoices')).fetch(['invoices'], 1n);
    await broker.expectIdle();
    await broker.write('orders');
    await (await broker.join('billing', 'orders')).fetch(['orders'], 1n);
    await broker.expectBusy('group billing has skipped orders-0 at offset 0');
  });

  test('a named group must not skip what a client has written in this test', async () => {
    const broker = await start();
    await broker.writeAsClient('orders');
    await broker[PLUMBING].startTest();
    await broker.writeAsClient('orders');
    const billing = await broker.join('billing', 'orders');
    await billing.fetch(['orders'], 1n);
    await broker.expectBusy('ms: group billing has not committed orders-0 at offset 1\n', BILLING);
    await broker.writeAsClient('orders');
    await billing.fetch(['orders'], 3n);
    await broker.expectBusy('ms: group billing has not committed orders-0 at offset 1\n', BILLING);
    await billing.commit('orders', 3);
    await broker.expectIdle();
    await broker.expectBusy(`${SKIPPED} 2`, { ...BILLING, timeout: 20 });
  });

  test('a subscription with a pattern covers the topics that match', async () => {
    const broker = await start();
    const { channel } = await broker.connectConsumer('billing');
    await channel.request(ConsumerGroupHeartbeat, 1, {
      groupId: 'billing',
      memberId: 'a',
      memberEpoch: 0,
      rebalanceTimeoutMs: 1000,
      subscribedTopicRegex: 'ord.*',
      topicPartitions: [],
    });
    await broker.write('invoices');
    await broker.expectIdle();
    await broker.write('orders');
    await broker.expectBusy(UNCOMMITTED);
  });

  test('a share group must acknowledge its records, even aborted ones', async () => {
    const broker = await start();
    const { channel } = await broker.connectConsumer('mailer');
    const member = { groupId: 'mailer', memberId: 'a' };
    await channel.request(ShareGroupHeartbeat, 1, {
      ...member,
      memberEpoch: 0,
      subscribedTopicNames: ['invoices'],
    });
    await broker.clock.sleep(200);
    const topicId = String(broker.cluster.initialMetadata.image.topicByName('invoices')?.id);
    const request = {
      ...FETCH_DEFAULTS,
      ...member,
      maxWaitMs: 10,
      topics: topicsOf(topicId, [0], []),
    };
    await channel.request(ShareFetch, 1, { ...request, shareSessionEpoch: 0 });
    await broker.write('invoices');
    await channel.request(ShareFetch, 1, { ...request, shareSessionEpoch: 1 });
    await broker.expectBusy('mailer has not acknowledged invoices-0 at offset 0\nIf this is your');
    const topics = topicsOf(topicId, [0], [['accept', 0, 0]]);
    await channel.request(ShareFetch, 1, { ...request, shareSessionEpoch: 2, topics });
    await broker.expectIdle();
    await (await broker.openTransaction('invoices')).abort();
    await broker.expectBusy('has not acknowledged invoices-0 at offset 1', { timeout: 20 });
  });
});

describe('consumers with assign()', () => {
  test('a consumer with assign() counts with the partitions that it fetches', async () => {
    const broker = await start();
    const billing = await broker.connectConsumer('billing');
    await billing.commit('orders', 0);
    await billing.fetch(['orders']);
    await broker.write('orders', 1);
    await broker.expectIdle();
    await billing.fetch(['orders'], 0n, [0, 1]);
    await broker.expectBusy('group billing has not committed orders-1 at offset 0');
    await billing.commit('orders', 1, 1);
    await broker.expectIdle();
    await broker.reset();
    await broker.write('orders');
    await broker.expectBusy(UNCOMMITTED);
  });

  test('a lookup of the offset makes it count, from its first fetch until it disconnects', async () => {
    const broker = await start();
    const billing = await broker.connectConsumer('billing');
    await broker.write('orders');
    await billing.lookUpOffset('orders');
    await billing.fetch(['orders'], 1n);
    await broker.expectIdle(BILLING);
    await broker.write('orders');
    await broker.expectBusy('group billing has not committed orders-0 at offset 1');
    await Promise.all([broker.expectIdle({ timeout: 50 }), billing.disconnect()]);
  });

  test('another connection counts if it has the client id and fetches a partition of the group', async () => {
    const broker = await start();
    await (await broker.connectConsumer('billing')).commit('orders', 0);
    await broker.write('orders');
    await broker.writeAsClient('invoices');
    await (await broker.connectConsumer('unused', 'other-client')).fetch(['orders']);
    const fetcher = await broker.connectConsumer('unused');
    await fetcher.fetch(['invoices']);
    await broker.expectIdle();
    await fetcher.fetch(['orders']);
    await broker.expectBusy(UNCOMMITTED);
  });

  test("a member's fetches do not count for another group with the same client id", async () => {
    const broker = await start();
    await (await broker.connectConsumer('billing')).commit('orders', 0);
    await (await broker.join('mailer', 'orders')).fetch(['orders']);
    await broker.write('orders');
    await broker.expectIdle({ ignoreGroups: ['mailer'] });
  });

  test('the subscription of a member replaces the partitions of its group', async () => {
    const broker = await start();
    const consumer = await broker.connectConsumer('billing', 'other-client');
    await consumer.commit('invoices', 0);
    await consumer.fetch(['invoices']);
    await broker.join('billing', 'orders');
    await broker.write('orders');
    await broker.expectBusy(UNCOMMITTED);
  });

  test('a deleted topic does not count', async () => {
    const broker = await start();
    const billing = await broker.connectConsumer('billing');
    await billing.commit('orders', 0);
    await billing.fetch(['orders', 'invoices']);
    await broker.write('invoices');
    await billing.channel.request(DeleteTopics, 3, { topicNames: ['invoices'], timeoutMs: 1000 });
    await broker.expectIdle();
  });

  test('a tool that sets offsets does not make a group run', async () => {
    const broker = await start();
    await (await broker.connectConsumer('billing')).commit('orders', 0);
    await broker.write('orders');
    await broker.expectIdle();
    await expect(broker.waitForIdle('billing', ONCE)).rejects.toThrow('has no running member');
  });

  test('groups with assign() and the same client id do not get the partitions of each other', async () => {
    const broker = await start();
    const [billing, mailer] = [
      await broker.connectConsumer('billing'),
      await broker.connectConsumer('mailer'),
    ];
    await Promise.all([billing.commit('orders', 0), mailer.commit('orders', 0)]);
    await Promise.all([billing.fetch(['orders']), mailer.fetch(['orders', 'invoices'])]);
    await broker.write('invoices');
    await mailer.commit('invoices', 1);
    await broker.expectIdle();
  });
});

describe('running groups', () => {
  test('a group is busy while a member has an id, but has not joined with it', async () => {
    const broker = await start();
    await (await broker.connectConsumer('billing')).requestMemberId();
    await broker.expectBusy('a member is still joining group billing', { timeout: 20 });
  });

  test('a group that has disconnected counts for 7 s, and again when it rejoins', async () => {
    const broker = await start();
    const billing = await broker.connectConsumer('billing');
    await broker.write('orders');
    // Timers fire at multiples of 10 ms, so the last request must be sent at such a time.
    await broker.clock.sleep(10);
    const almostOver = broker.clock.sleep(6990);
    const over = broker.clock.sleep(7000);
    await billing.join(['orders']);
    await billing.fetch(['orders']);
    await billing.leave();
    await almostOver;
    await broker.expectBusy(DISCONNECTED);
    await over;
    await broker.expectIdle();
    await broker.expectBusy(DISCONNECTED, BILLING);
    await broker.join('billing', 'orders');
    await broker.expectBusy(UNCOMMITTED);
  });

  test('a silent member counts for as long as it is connected', async () => {
    const broker = await start();
    const billing = await broker.join('billing', 'orders');
    await broker.write('orders');
    await broker.clock.sleep(7000);
    await broker.expectBusy(UNCOMMITTED);
    await billing.fetch(['orders']);
    await billing.disconnect();
    await broker.expectIdle();
  });

  test('a group that stops must still commit what it has received, but nothing later', async () => {
    const broker = await start();
    const billing = await broker.join('billing', 'orders');
    await broker.write('orders');
    await billing.fetch(['orders']);
    const probe = await broker.join('probe', 'invoices');
    await probe.fetch(['invoices']);
    await Promise.all([billing.leave(), probe.leave({ staysConnected: true })]);
    await broker.write('invoices');
    await probe.fetch(['invoices']);
    await broker.clock.sleep(6950);
    const failure = await toOutcome(broker.waitForIdle({ timeout: 100 }));
    expect(failure).toContain(DISCONNECTED);
    expect(failure).not.toContain('probe');
  });

  test('a group that stops without having received a record is idle, and is no reader', async () => {
    const broker = await start();
    await broker.write('orders');
    const billing = await broker.join('billing', 'orders');
    await billing.fetch(['orders'], 1n);
    await billing.leave();
    await broker.write('orders', 1);
    await broker.clock.sleep(6950);
    await broker.expectBusy(SKIPPED);
    const outcome = toOutcome(broker.waitForIdle({ timeout: 100 }));
    await broker.expectIdle({ timeout: 100 });
    expect(await outcome).toContain('no running group reads it');
  });

  test('a member whose session has expired through advanceTime() still counts', async () => {
    const broker = await start();
    const billing = await broker.join('billing', 'orders');
    await billing.commit('orders', 0);
    await broker.reset();
    await broker.advanceTime('1h', { sessions: true });
    await broker.write('orders');
    await broker.expectBusy('has not committed orders-0');
  });
});

describe('named groups', () => {
  test('a group must exist, and the error lists those that do', async () => {
    const broker = await start();
    await broker.expectBusy('group billing does not exist (existing groups: none)', BILLING);
    await broker.join('mailer', 'invoices');
    const audit = await broker.connectConsumer('audit');
    await audit.lookUpOffset('orders');
    await audit.fetch(['orders']);
    const groups = ['mailer', 'billing'];
    await broker.expectBusy('billing does not exist (existing groups: audit, mailer)', { groups });
  });

  test('a group must read at least one topic that exists', async () => {
    const broker = await start();
    await broker.join('billing', 'refunds', 'returns');
    await broker.join('mailer');
    await broker.expectIdle();
    await broker.expectBusy('(its topics: none)', { groups: ['mailer'] });
    await broker.expectBusy('reads no topic that exists (its topics: refunds, returns)', BILLING);
    await broker.cluster.createTopics(['returns']);
    await broker.expectIdle(BILLING);
  });

  test('a named service that crashes fails the assertion, also in the next test', async () => {
    const broker = await start(BILLING);
    const billing = await broker.join('billing', 'orders');
    await broker.write('orders');
    await billing.fetch(['orders']);
    await billing.leave();
    expect(await broker.assertNoEmail()).toContain('group billing has no running member');
    await broker.reset();
    expect(await broker.assertNoEmail()).toContain('group billing does not exist');
  });
});

describe('writes and transactions', () => {
  test('a write counts until it ends, unless all its topics are internal or ignored', async () => {
    const broker = await start();
    const write = { topics: [OFFSETS_TOPIC, 'orders', 'invoices'] };
    broker.cluster.traffic.onWriteStarted(write);
    await broker.expectBusy('a write to orders is still in progress', { timeout: 300 });
    await broker.expectBusy('a write to invoices', { ignoreTopics: ['orders'] });
    await broker.expectIdle({ ignoreTopics: ['orders', 'invoices'] });
    broker.cluster.traffic.onWriteEnded(write);
    await broker.expectIdle();
  });

  test.each(['abort', 'commit'] as const)(
    'a transaction counts until its %s, and its marker needs no commit',
    async (end) => {
      const broker = await start();
      const mailer = await broker.join('mailer', 'invoices');
      const transaction = await broker.openTransaction('invoices');
      await broker.expectBusy(OPEN_TRANSACTION);
      await broker.waitForIdle({ ignoreTopics: ['invoices'], ...ONCE });
      await transaction[end]();
      if (end === 'commit') {
        await broker.expectBusy('has not committed invoices-0 at offset 0', { timeout: 20 });
        await mailer.commit('invoices', 1);
      }
      await broker.waitForIdle({ timeout: 20 });
    },
  );

  test('the open transaction of a producer that has exited does not count', async () => {
    const broker = await start();
    await broker.join('mailer', 'invoices');
    const { channel } = await broker.openTransaction('invoices');
    channel.close();
    await broker.expectIdle({ timeout: 20 });
  });

  test('a transaction that is being committed counts although its producer has exited', async () => {
    const broker = await start({ nodes: 2, topics: [{ topic: 'invoices', replicationFactor: 2 }] });
    await (await broker.connect()).request(FindCoordinator, 1, { key: 'tx', keyType: 1 });
    await broker.moveLeader('invoices', 0, { to: 1 });
    await broker.moveCoordinator({ transactionalId: 'tx', to: 1 });
    const transaction = await broker.openTransaction('invoices');
    // The commit cannot finish without the follower.
    broker.cluster.node(2).pause();
    const commit = toOutcome(transaction.commit());
    await broker.clock.sleep(10);
    transaction.channel.close();
    await commit;
    await broker.expectBusy(OPEN_TRANSACTION, { timeout: 20 });
  });

  test('a transaction counts even if no named group reads its topic', async () => {
    const broker = await start();
    await broker.join('billing', 'orders');
    await broker.openTransaction('invoices');
    expect(await broker.assertNoEmail({ groups: ['billing'] })).toContain(
      'in invoices is still open',
    );
    expect(await broker.assertNoEmail()).toContain('groups: []');
  });
});

describe('changelogs', () => {
  const STATE = { topic: 'state', partitions: 2, settings: { 'cleanup.policy': 'compact' } };
  const WITH_STATE = { topics: ['orders:2', 'ticks', STATE] };

  test('a changelog does not count, also after a reset', async () => {
    const broker = await start(WITH_STATE);
    await (await broker.join('billing', 'orders', 'state')).fetch(['orders']);
    await broker.writeAsClient('state');
    await broker.expectIdle();
    await broker.reset();
    await broker.writeAsClient('state');
    await broker.expectIdle();
  });

  test('a changelog does not count although the group still fetches its empty partition', async () => {
    const broker = await start(WITH_STATE);
    await (await broker.join('billing', 'orders', 'state')).fetch(['orders', 'state'], 0n, [1]);
    await broker.writeAsClient('state');
    await broker.expectIdle();
  });

  type Action = (member: ScriptedConsumer, broker: SimulatedBroker) => Promise<unknown>;
  test.each<[string, string, Action]>([
    ['it is not compacted', 'ticks', (member) => member.fetch(['orders'])],
    ['the group fetches it', 'state', (member) => member.fetch(['orders', 'state'])],
    ['the group fetches no other topic', 'state', (member) => member.fetch(['state'], 0n, [1])],
    ['the group has not fetched yet', 'state', async () => undefined],
    [
      'the group has committed in it',
      'state',
      (member) => Promise.all([member.fetch(['orders']), member.commit('state', 1)]),
    ],
    [
      'the test writes to it',
      'state',
      (member, broker) => Promise.all([member.fetch(['orders']), broker.write('state')]),
    ],
  ])('a topic is not a changelog if %s', async (_why, topic, act) => {
    const broker = await start(WITH_STATE);
    const billing = await broker.join('billing', 'orders', topic);
    await broker.writeAsClient(topic);
    await act(billing, broker);
    await broker.writeAsClient(topic);
    await broker.expectBusy(`has not committed ${topic}-0`);
  });
});

describe('unavailable nodes', () => {
  const LOADING = 'a coordinator is still loading';
  const settings = { 'broker.session.timeout.ms': 500, 'broker.heartbeat.interval.ms': 100 };

  function getNode({ cluster }: SimulatedBroker, nodeId: number) {
    const node = cluster.node(nodeId).broker;
    invariant(node !== undefined, 'the node is running');
    return node;
  }

  test('nothing is idle while a coordinator is loading, unless its node is fenced', async () => {
    const broker = await start({ nodes: 2, topics: [], settings });
    const { brokerRole } = getNode(broker, 2);
    const groups = brokerRole.ensureGroups();
    const transactions = brokerRole.ensureTransactions();
    const areGroupsLoaded = jest.spyOn(groups, 'isLoaded', 'get').mockReturnValue(false);
    await broker.expectBusy(LOADING);
    areGroupsLoaded.mockRestore();
    await broker.expectIdle();
    jest.spyOn(transactions.coordinator, 'isLoaded', 'get').mockReturnValue(false);
    await broker.expectBusy(LOADING);
    broker.cluster.node(2).partition(1);
    await broker.clock.sleep(1000);
    await broker.expectIdle();
  });

  test('nothing is idle while the node of a group coordinator is down', async () => {
    const broker = await start({ nodes: 2, topics: [] });
    await (await broker.connect()).request(FindCoordinator, 1, { key: 'billing' });
    const leader = getNode(broker, 1)
      .services.image()
      .topicByName(OFFSETS_TOPIC)
      ?.partitions.get(0)?.leader;
    await broker.expectIdle({ timeout: 100 });
    broker.cluster.node(Number(leader)).kill();
    await broker.expectBusy('__consumer_offsets-0 has no running leader');
  });
});
