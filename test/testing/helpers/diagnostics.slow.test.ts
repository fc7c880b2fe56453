/** What every kind of failed wait says about KafkaJS clients, also over the control port. */
import {
  connectBroker,
  type RunningBroker,
  type StartBrokerOptions,
  startBroker,
} from '../../../src';
import { deferred } from '../../../src/base/deferred';
import { TopicReader } from '../../../src/testing/helpers/topic-reader';
import { PLUMBING } from '../../../src/testing/plumbing';
import { consume, LONG_TIMEOUT, ONCE, producerOf, withValues } from './support';

const EARLIER = 'Before an earlier reset: ';
const started: RunningBroker[] = [];
let broker: RunningBroker;

async function start(options: StartBrokerOptions = {}) {
  broker = await startBroker({ topics: ['orders', 'invoices'], control: true, ...options });
  started.push(broker);
}

afterEach(() => Promise.all(started.splice(0).map((one) => one.stop())));

const getError = (wait: Promise<unknown>) => wait.then(() => 'passed', String);
const waitForInvoice = () => getError(broker.waitForMessages('invoices', 1, ONCE));
const reset = () => broker.reset({ quietPeriod: 0 });

/** Produces an order, and returns the error of each kind of wait for a service that is gone. */
async function failAllWaits(): Promise<string[]> {
  const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
  await broker.produce('orders', withValues('tea'));
  return [
    await waitForInvoice(),
    await getError(remote.waitForMessages('invoices', 1, ONCE)),
    await getError(broker.expectMessages('invoices', 1, ONCE)),
    await getError(broker.expectMessages('invoices', 0, { groups: ['billing'], ...ONCE })),
    await getError(broker.waitForIdle(ONCE)),
    await getError(broker.waitForGroup('billing', ONCE)),
  ];
}

/** The group receives one order, and leaves with or without a commit. */
async function readAndLeave(groupId: string, autoCommit: boolean): Promise<void> {
  const received = deferred<void>();
  const { consumer } = await consume(broker, groupId, 'orders', {
    autoCommit,
    eachMessage: async () => received.resolve(),
  });
  await broker.produce('orders', withValues('tea'));
  await received.promise;
  if (autoCommit) await broker.waitForIdle(LONG_TIMEOUT);
  await consumer.disconnect();
}

test('each wait lists the topics of this test, and none of an earlier test', async () => {
  await start({ topics: ['orders', 'invoices', 'earlier', 'dead-letters'] });
  await broker.produce('earlier', withValues('a'));
  await reset();
  expect(await waitForInvoice()).toContain('No records were sent during this test.');

  await (await producerOf(broker)).send({ topic: 'dead-letters', messages: withValues('a') });
  const errors = await failAllWaits();
  const missingTopicError = await getError(broker.expectMessages('invocies', 0, { during: 0 }));
  for (const error of [...errors, missingTopicError]) {
    expect(error).toContain('During this test, records were sent to orders, dead-letters.');
  }
  expect(missingTopicError).toContain('create the topic with the option topics');
});

test('a failure from an earlier test file is not reported', async () => {
  await start();
  await readAndLeave('billing', false);
  await reset();
  expect(await waitForInvoice()).toContain(EARLIER);
  await broker[PLUMBING].resetForReuse();
  await reset();
  for (const error of await failAllWaits()) expect(error).not.toContain(EARLIER);
});

test('a consumer that an earlier test file has left during an outage does not count', async () => {
  await start();
  const { consumer } = await consume(broker, 'billing', 'orders', { eachMessage: async () => {} });
  await broker.waitForGroup('billing', LONG_TIMEOUT);
  await broker.kill();
  await consumer.disconnect();
  await broker[PLUMBING].resetForReuse();
  expect(await broker.groups()).toEqual([]);
});

test('each wait reports a crash from before several resets, until the group is back', async () => {
  await start();
  await readAndLeave('billing', false);
  await reset();
  await reset();
  for (const error of await failAllWaits()) {
    expect(error).toContain(`${EARLIER}The group billing has no members, and the last one left`);
    expect(error).not.toContain('There is no group');
  }

  await consume(broker, 'billing', 'orders');
  expect(await waitForInvoice()).not.toContain(EARLIER);
});

test('a group that has left without a problem is reported only if it gets input', async () => {
  await start();
  await readAndLeave('billing', true);
  await reset();
  expect(await waitForInvoice()).not.toContain(EARLIER);
  for (const error of await failAllWaits()) {
    expect(error).toContain(`${EARLIER}The group billing has no members`);
  }
});

test.each([
  ['bob read group billing', 'bob read topic orders'],
  ['bob read topic orders', 'bob read group billing'],
])('each wait reports an earlier denial, and the line "%s" ends it', async (missing, granted) => {
  await start({ users: ['bob'], acls: [granted] });
  // KafkaJS rejects a denied topic, but only logs a denied group.
  await Promise.allSettled([consume(broker, 'billing', 'orders')]);
  await reset();
  for (const error of await failAllWaits()) {
    expect(error).toContain(`${EARLIER}The client shop was denied access`);
    expect(error).toContain(`the line "${missing}" in the option acls.`);
    expect(error).not.toMatch(/There is no group|ottla acls/);
  }

  await start({ users: ['bob'], acls: [granted, missing] });
  await consume(broker, 'billing', 'orders');
  await broker.waitForGroup('billing', LONG_TIMEOUT);
});

test('a message that has merely arrived late is not blamed on a transaction', async () => {
  await start();
  const source = { read: broker.messages } as unknown as ConstructorParameters<
    typeof TopicReader
  >[0];
  const reader = new TopicReader(source, 'invoices', { isolation: 'read_committed', from: {} });
  await reader.readNew();
  await broker.produce('invoices', withValues('late'));
  const producer = await producerOf(broker, { transactionalId: 'billing' });
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'invoices', messages: withValues('open') });
  expect(await reader.listUncommitted()).toMatchObject([{ offset: 1 }]);
});
