/** A failed wait names the topics that each group reads, so that a misspelt one stands out. */
import {
  ConsumerGroupHeartbeat,
  ShareGroupHeartbeat,
  StreamsGroupHeartbeat,
} from '../../../src/protocol/apis';
import { PLUMBING } from '../../../src/testing/plumbing';
import { NOW, ONCE, type SimulatedBroker, start, toOutcome } from '../idle/simulated-broker';

const MISSPELT = 'Group billing reads ordres.';
const JOIN = { groupId: 'billing', memberId: 'm', memberEpoch: 0 };
const CONSUMER_JOIN = { ...JOIN, rebalanceTimeoutMs: 60_000, topicPartitions: [] };

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await start();
});

const waitForInvoice = () => toOutcome(broker.waitForMessages('invoices', 1, ONCE));

test('each kind of wait names the topics', async () => {
  await broker.join('billing', 'ordres');
  await broker.write('orders');
  const check = { group: 'billing', outputs: ['invoices'], timeout: 100 };
  const produce = () => broker.write('orders');
  const errors = [
    await waitForInvoice(),
    await toOutcome(broker.expectMessages('invoices', 1, NOW)),
    await broker.assertNoEmail({ groups: ['billing'] }),
    await toOutcome(broker.waitForIdle(ONCE)),
    await toOutcome(broker.waitForGroup('billing', { members: 2, ...ONCE })),
    await toOutcome(broker.checkGuarantee({ ...check, guarantee: 'at-least-once', produce })),
    await toOutcome((await broker.hold({ api: 'Produce' })).waitForRequests(1, ONCE)),
  ];
  expect(errors).toEqual(errors.map(() => expect.stringContaining(MISSPELT)));
});

test('a misspelt topic is named even if it exists, so that its group looks healthy', async () => {
  await broker.cluster.createTopics(['ordres:2']);
  const consumer = await broker.join('billing', 'ordres');
  await consumer.fetch(['ordres'], 0n, [0, 1]);
  const error = await waitForInvoice();
  expect(error).toContain('state Stable, unread 0');
  expect(error).toContain(MISSPELT);

  await broker.redeliver('billing');
  expect(await toOutcome(broker[PLUMBING].checkFaults())).toContain(MISSPELT);
});

test('each group has its own line, and a wait for one group leaves out the others', async () => {
  await broker.join('billing', 'ordres');
  await broker.join('mailer', 'orders', 'invoices');
  expect(await waitForInvoice()).toContain(`${MISSPELT}\nGroup mailer reads invoices, orders.`);
  const error = await toOutcome(broker.waitForGroup('billing', { members: 2, ...ONCE }));
  expect(error).not.toContain('mailer');
});

test('a consumer group has topics and patterns', async () => {
  const { channel } = await broker.connectConsumer('billing');
  const subscription = { subscribedTopicNames: ['emails'], subscribedTopicRegex: 'ordres.*' };
  await channel.request(ConsumerGroupHeartbeat, 1, { ...CONSUMER_JOIN, ...subscription });
  expect(await waitForInvoice()).toContain('Group billing reads /ordres.*/, emails.');
});

test('a share group has the topics of its subscription', async () => {
  const { channel } = await broker.connectConsumer('billing');
  await channel.request(ShareGroupHeartbeat, 1, { ...JOIN, subscribedTopicNames: ['ordres'] });
  expect(await waitForInvoice()).toContain(MISSPELT);
});

test('a streams group has the source topics of its topology', async () => {
  const { channel } = await broker.connectConsumer('billing');
  const subtopology = {
    subtopologyId: '0',
    sourceTopics: ['ordres'],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
  };
  await channel.request(StreamsGroupHeartbeat, 0, {
    ...JOIN,
    rebalanceTimeoutMs: 60_000,
    endpointInformationEpoch: 0,
    processId: 'p',
    topology: { epoch: 0, subtopologies: [subtopology] },
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
  });
  expect(await waitForInvoice()).toContain(MISSPELT);
});

test('a consumer with assign() has the topics that it fetches', async () => {
  const consumer = await broker.connectConsumer('billing');
  await consumer.lookUpOffset('orders');
  await consumer.fetch(['orders'], 0n, [0, 1]);
  expect(await waitForInvoice()).toContain('Group billing reads orders.');
});

test('a group without a running member reads nothing', async () => {
  const consumer = await broker.join('billing', 'orders');
  await consumer.commit('orders', 0);
  await consumer.leave();
  expect(await waitForInvoice()).not.toContain('Group billing reads');
});

test('a wait during an outage still ends with its own error', async () => {
  await broker.join('billing', 'orders');
  broker.cluster.node(1).kill();
  expect(await waitForInvoice()).toMatch(/timed out.*no broker is running/);
});
