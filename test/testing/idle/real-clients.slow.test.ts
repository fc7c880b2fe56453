/** The waits for idle with KafkaJS and over the control port, which need real sockets. */
import {
  connectBroker,
  type RunningBroker,
  type StartBrokerOptions,
  startBroker,
  type TestHelpers,
} from '../../../src';
import { deferred } from '../../../src/base/deferred';
import { nodeClock } from '../../../src/platform/clock/node-clock';
import '../../../src/testing/runners/jest/matchers';
import { channelTo, consume, LONG_TIMEOUT, ONCE, producerOf, withValues } from '../helpers/support';
import { scriptedConsumer } from './scripted-consumer';

const NOW = { during: 0, ...ONCE };
const PATIENT = { during: 0, ...LONG_TIMEOUT };
const UNCOMMITTED = 'group billing has not committed orders-0 at offset 0';
const started: RunningBroker[] = [];
let broker: RunningBroker;
let printed: jest.SpyInstance;

async function start(options: StartBrokerOptions = {}) {
  broker = await startBroker({
    topics: ['orders:2', 'invoices', 'emails', 'ticks'],
    settings: { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 },
    control: true,
    waitTimeout: LONG_TIMEOUT.timeout,
    ...options,
  });
  started.push(broker);
}

beforeEach(() => {
  printed = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  return start();
});
afterEach(async () => {
  await Promise.all(started.splice(0).map((one) => one.stop()));
  printed.mockRestore();
});

const warnings = (): string[] => printed.mock.calls.map(([line]) => line);
const write = (topic: string, partition = 0) => broker.produce(topic, [{ value: 'a', partition }]);

const memberOf = async (groupId: string, ...topics: string[]) =>
  (await scriptedConsumer(await channelTo(broker), nodeClock(), groupId)).join(topics);

/** A KafkaJS service that copies each record, after `before` has resolved. */
async function copier(groupId: string, from: string, to: string, before?: Promise<unknown>) {
  const producer = await producerOf(broker);
  await consume(broker, groupId, from, {
    async eachMessage({ message: { value } }) {
      await before;
      await producer.send({ topic: to, messages: [{ value }] });
    },
  });
}

describe('with KafkaJS services', () => {
  test('a record is followed through all stages, whatever the order of their names', async () => {
    await copier('c', 'orders', 'invoices');
    await copier('a', 'invoices', 'ticks');
    await copier('b', 'ticks', 'emails');
    for (let count = 1; count <= 10; count++) {
      await write('orders');
      await broker.waitForIdle();
      expect(await broker.messages('emails')).toHaveLength(count);
    }
  });

  test('the wait ends although a new record arrives before each commit', async () => {
    await copier('clock', 'ticks', 'ticks');
    await copier('billing', 'orders', 'invoices');
    await Promise.all([write('ticks'), write('orders')]);
    await broker.waitForIdle();
    expect(await broker.messages('invoices')).toHaveLength(1);
    expect(warnings()).toContainEqual(expect.stringContaining('records kept arriving'));
  });

  test('steady traffic does not hide a group that never commits', async () => {
    await copier('clock', 'ticks', 'ticks');
    await memberOf('billing', 'orders');
    await Promise.all([write('ticks'), write('orders')]);
    await expect(broker.waitForIdle({ timeout: 1000 })).rejects.toThrow(UNCOMMITTED);
  });

  test('a reset removes a hold, and waits until the output of all stages can be removed', async () => {
    await copier('billing', 'orders', 'invoices');
    await copier('mailer', 'invoices', 'emails');
    const hold = await broker.hold({ api: 'Produce' });
    await broker.produce('orders', withValues('a', 'b', 'c', 'd', 'e', 'f'));
    await hold.waitForRequests();
    await broker.reset({ quietPeriod: LONG_TIMEOUT.timeout });
    await broker.produce('orders', withValues('x', 'y'));
    await broker.expectMessages('emails', 2, PATIENT);
  });
});

describe.each(['in this process', 'over the control port'])('%s', (place) => {
  let helpers: TestHelpers;
  beforeEach(async () => {
    const { controlUrl, controlToken: token } = broker;
    helpers = place === 'in this process' ? broker : await connectBroker(controlUrl, { token });
  });

  test('an assertion fails with the group, the record and the option that ignores it', async () => {
    await memberOf('billing', 'orders');
    await write('orders');
    const { message } = await helpers.expectMessages('invoices', 0, NOW).catch((error) => error);
    expect(message).toContain(`expectMessages('invoices', 0) timed out after 0 ms: ${UNCOMMITTED}`);
    expect(message).toContain('add its group to the option ignoreGroups');
    expect(message).toContain('docs/guides/clients.md');
    // No setting is right for all clients.
    expect(message).not.toMatch(/\w\.\w+=/);
    const negated = async () => expect(helpers).not.toHaveMessage('invoices', {}, NOW);
    await expect(negated()).rejects.toThrow(UNCOMMITTED);
  });

  test('an assertion sees output that comes after its time to watch', async () => {
    const { promise, resolve } = deferred();
    await copier('billing', 'orders', 'invoices', promise);
    await write('orders');
    const outcome = helpers.expectMessages('invoices', 0, PATIENT).catch(String);
    await expect(helpers.expectMessages('invoices', 0, { ...NOW, during: 50 })).rejects.toThrow(
      UNCOMMITTED,
    );
    resolve();
    expect(await outcome).toContain('Expected 0 matching messages, but found 1');
  });

  test('options choose the groups and the topics', async () => {
    await memberOf('billing', 'orders');
    await memberOf('mailer', 'invoices');
    await write('orders');
    const expectNone = (options: object) =>
      helpers.expectMessages('emails', 0, { ...NOW, ...options });
    await expectNone({ groups: ['mailer'] });
    await expectNone({ ignoreGroups: ['bill*'] });
    await expectNone({ ignoreTopics: ['orders'] });
    await expect(expectNone({ ignoreGroups: ['bill', 'billin.'] })).rejects.toThrow(UNCOMMITTED);
    await expect(helpers.waitForIdle(['mailer', 'billing'], ONCE)).rejects.toThrow(
      `waitForIdle(['mailer', 'billing']) timed out after 0 ms: ${UNCOMMITTED}`,
    );
    await expect(helpers.waitForIdle('biling', ONCE)).rejects.toThrow(
      '(existing groups: billing, mailer)',
    );
  });

  test('only waitForIdle() fails for input that no group reads', async () => {
    await write('ticks');
    await expect(helpers.waitForIdle(ONCE)).rejects.toThrow('no running group reads it');
    await helpers.expectMessages('invoices', 0, NOW);
  });

  test('waitForIdle() rejects groups that are undefined, empty or a number', async () => {
    for (const groups of [undefined, [], '', 5000]) {
      await expect(helpers.waitForIdle(groups as never)).rejects.toThrow('groups must be');
    }
  });
});

test('every assertion names a group that has never started', async () => {
  await expect(broker.expectMessages('emails', 1, { ...NOW, groups: ['mailer'] })).rejects.toThrow(
    'mailer',
  );
  await start({ groups: ['billing', 'mailer'] });
  await memberOf('billing', 'orders');
  const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
  for (const helpers of [broker, remote]) {
    await expect(helpers.waitForIdle(ONCE)).rejects.toThrow('group mailer does not exist');
    await expect(helpers.expectMessages('emails', 0, NOW)).rejects.toThrow('mailer');
    await expect(helpers.expectMessages('emails', 1, NOW)).rejects.toThrow('mailer');
    await expect(helpers.waitForMessages('emails', 1, ONCE)).rejects.toThrow('mailer');
  }
  expect(await broker.explain()).toContainEqual(
    expect.objectContaining({ group: 'mailer', isProblem: true }),
  );
});
