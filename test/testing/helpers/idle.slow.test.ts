/**
 * The waits for idle. Most consumers here send only the requests that a test tells them to, so that
 * each state lasts until the test has looked at it.
 */
import {
  connectBroker,
  type RunningBroker,
  type StartBrokerOptions,
  startBroker,
  type TestHelpers,
} from '../../../src';
import { deferred } from '../../../src/base/deferred';
import { OffsetFetch } from '../../../src/protocol/apis';
import { REJOIN_TIMEOUT_MS } from '../../../src/testing/idle/watched-groups';
import '../../../src/testing/runners/jest/matchers';
import { eventually } from '../../support/eventually';
import { scriptedConsumer } from './scripted-consumer';
import { consume, LONG_TIMEOUT, ONCE, producerOf, withValues } from './support';

const NOW = { during: 0, ...ONCE };
const PATIENT = { during: 0, ...LONG_TIMEOUT };
const UNCOMMITTED = 'group billing has not committed orders-0 at offset 0';
const started: RunningBroker[] = [];
let broker: RunningBroker;
let printed: jest.SpyInstance;

async function start(options: StartBrokerOptions = {}) {
  const compacted = { topic: 'state', partitions: 2, settings: { 'cleanup.policy': 'compact' } };
  broker = await startBroker({
    topics: ['orders:2', 'invoices', 'emails', 'ticks', compacted],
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
const writeAsClient = async (topic: string) =>
  (await producerOf(broker)).send({ topic, messages: [{ key: 'k', value: 'a', partition: 0 }] });
const expectBusy = (text: string) => expect(broker.waitForIdle(ONCE)).rejects.toThrow(text);
const expectIdle = () => broker.waitForIdle({ allowNoInput: true, ...ONCE });

const consumerOf = (groupId: string) => scriptedConsumer(broker, groupId);
const memberOf = async (groupId: string, ...topics: string[]) =>
  (await consumerOf(groupId)).join(...topics);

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

describe('the definition of idle', () => {
  test('a group is busy from a write until its commit, and an empty partition needs none', async () => {
    const billing = await memberOf('billing', 'orders');
    await expectIdle();
    await write('orders');
    await expectBusy(UNCOMMITTED);
    await billing.fetch(['orders']);
    await billing.fetch(['orders'], 1n);
    await expectBusy(UNCOMMITTED);
    await billing.commit('orders', 1);
    await expectIdle();
  });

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

  test('a consumer with assign() counts with the partitions that it fetches', async () => {
    const billing = await consumerOf('billing');
    await billing.commit('orders', 0);
    await billing.fetch(['orders']);
    await write('orders', 1);
    await expectIdle();
    await billing.fetch(['orders'], 0n, [0, 1]);
    await expectBusy('group billing has not committed orders-1 at offset 0');
    await billing.commit('orders', 1, 1);
    await expectIdle();
    await broker.reset();
    await write('orders');
    await expectBusy(UNCOMMITTED);
  });

  test('a consumer with assign() counts before its first commit if it has looked up its offset', async () => {
    const { channel, fetch } = await consumerOf('billing');
    const topics = [{ name: 'orders', partitionIndexes: [0] }];
    await channel.request(OffsetFetch, 3, { groupId: 'billing', topics });
    await fetch(['orders']);
    await write('orders');
    await expectBusy(UNCOMMITTED);
  });

  test('a tool that sets offsets does not make a group run', async () => {
    await (await consumerOf('billing')).commit('orders', 0);
    await write('orders');
    await expectIdle();
    await expect(broker.waitForIdle('billing', ONCE)).rejects.toThrow('has no running member');
  });

  test('a group that has disconnected counts until its time to rejoin is over', async () => {
    await (await memberOf('billing', 'orders')).leave();
    await write('orders');
    await expectBusy('group billing has no running member, and has not committed orders-0');
    await broker.waitForIdle({ allowNoInput: true });
    await memberOf('billing', 'orders');
    await expectBusy(UNCOMMITTED);
  });

  test('a group that stops must still commit what it has received, but nothing later', async () => {
    const billing = await memberOf('billing', 'orders');
    await write('orders');
    await billing.fetch(['orders']);
    const probe = await memberOf('probe', 'invoices');
    await probe.fetch(['invoices']);
    await Promise.all([billing.leave(), probe.leave({ staysConnected: true })]);
    await write('invoices');
    await probe.fetch(['invoices']);
    const error = await broker.waitForIdle({ timeout: REJOIN_TIMEOUT_MS + 100 }).catch(String);
    expect(error).toContain('group billing has no running member, and has not committed orders-0');
    expect(error).not.toContain('probe');
  });

  test('groups with assign() and the same client id do not get the partitions of each other', async () => {
    const [billing, mailer] = [await consumerOf('billing'), await consumerOf('mailer')];
    await Promise.all([billing.commit('orders', 0), mailer.commit('orders', 0)]);
    await Promise.all([billing.fetch(['orders']), mailer.fetch(['orders', 'invoices'])]);
    await write('invoices');
    await mailer.commit('invoices', 1);
    await expectIdle();
  });

  test('a member whose session has expired through advanceTime() still counts', async () => {
    const billing = await memberOf('billing', 'orders');
    await billing.commit('orders', 0);
    await broker.reset();
    await broker.advanceTime('1h', { sessions: true });
    await write('orders');
    await expectBusy('has not committed orders-0');
  });

  test('an open transaction counts until it ends, and its marker needs no commit', async () => {
    await memberOf('mailer', 'invoices');
    const transaction = await (await producerOf(broker, { transactionalId: 'tx' })).transaction();
    await transaction.send({ topic: 'invoices', messages: withValues('a') });
    await expectBusy('the transaction of tx in invoices is still open');
    await broker.waitForIdle({ ignoreTopics: ['invoices'], ...ONCE });
    await transaction.abort();
    await broker.waitForIdle();
  });

  test("skipping the test's input fails the wait, but skipping earlier output does not", async () => {
    await writeAsClient('invoices');
    await (await memberOf('probe', 'invoices')).fetch(['invoices'], 1n);
    await expectIdle();
    await write('orders');
    await (await memberOf('billing', 'orders')).fetch(['orders'], 1n);
    await expectBusy('group billing has skipped orders-0 at offset 0');
  });

  test('a changelog does not count, also after a reset', async () => {
    await (await memberOf('billing', 'orders', 'state')).fetch(['orders']);
    await writeAsClient('state');
    await expectIdle();
    await broker.reset();
    await writeAsClient('state');
    await expectIdle();
  });

  test('a changelog does not count although the group still fetches its empty partition', async () => {
    await (await memberOf('billing', 'orders', 'state')).fetch(['orders', 'state'], 0n, [1]);
    await writeAsClient('state');
    await expectIdle();
  });

  type Member = Awaited<ReturnType<typeof memberOf>>;
  test.each<[string, string, (member: Member) => Promise<unknown>]>([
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
      (member) =>
        Promise.all([member.fetch(['orders']), broker.produce('state', [{ key: 'k', value: 1 }])]),
    ],
  ])('a topic is not a changelog if %s', async (_why, topic, act) => {
    const billing = await memberOf('billing', 'orders', topic);
    await writeAsClient(topic);
    await act(billing);
    await writeAsClient(topic);
    await expectBusy(`has not committed ${topic}-0`);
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
    expect(message).toContain("'billing' to the option ignoreGroups");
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

test.each([{ ignoreGroups: ['billing'] }, { ignoreTopics: ['x', 'ord*'] }])(
  'the broker option %j applies to all waits',
  async (options) => {
    await start({ ...options, resetQuietPeriod: 1 });
    await memberOf('billing', 'orders');
    await write('orders');
    await broker.expectMessages('invoices', 0, { ...NOW, ignoreGroups: ['other'] });
    await broker.reset();
    expect(resetWarnings()).toEqual([]);
  },
);

test.each([
  [{ hold: true }, false],
  [{ error: 'NOT_COORDINATOR' }, false],
  [{ error: 'NOT_COORDINATOR', times: 2 }, true],
] as const)(
  'after a commit has hit the fault %j, an assertion waits: %s',
  async (effect, waits) => {
    const billing = await memberOf('billing', 'orders');
    await write('orders');
    const fault = await broker.inject({ api: 'OffsetCommit', ...effect });
    const outcome = () => broker.expectMessages('invoices', 0, NOW).then(() => 'passed', String);
    expect(await outcome()).toContain(UNCOMMITTED);
    const commit = billing.commit('orders', 1);
    await eventually(async () => (await fault.hits()) > 0 || undefined);
    expect(await outcome()).toContain(waits ? UNCOMMITTED : 'passed');
    await expectBusy(UNCOMMITTED);
    await fault.remove();
    await commit;
  },
);

test('a long wait for a commit points to the settings that shorten it, once', async () => {
  const billing = await memberOf('billing', 'orders');
  await write('orders');
  const waits = [broker.waitForIdle(), broker.waitForIdle()];
  await eventually(() => warnings()[0]);
  await billing.commit('orders', 1);
  await Promise.all(waits);
  expect(warnings()).toEqual([expect.stringMatching(/billing.*guides\/clients\.md/)]);
});

const resetWarnings = () => warnings().filter((line) => line.includes('a reset gave up waiting'));

describe('reset()', () => {
  test('removes a hold, and waits until the output of all stages can be removed', async () => {
    await copier('billing', 'orders', 'invoices');
    await copier('mailer', 'invoices', 'emails');
    const hold = await broker.hold({ api: 'Produce' });
    await broker.produce('orders', withValues('a', 'b', 'c', 'd', 'e', 'f'));
    await hold.waitForRequests();
    await broker.reset({ quietPeriod: LONG_TIMEOUT.timeout });
    await broker.produce('orders', withValues('x', 'y'));
    await broker.expectMessages('emails', 2, PATIENT);
  });

  test('gives up with a single warning, and later failures do not blame it', async () => {
    await memberOf('billing', 'orders');
    for (let count = 0; count < 2; count++) {
      await write('orders');
      await broker.reset({ quietPeriod: 1 });
    }
    expect(resetWarnings()).toEqual([expect.stringContaining(UNCOMMITTED)]);
    const failure = await broker.waitForMessages('emails', 1, ONCE).catch(String);
    expect(failure).toContain('0 of 1 message');
    expect(failure).not.toContain(UNCOMMITTED);
  });

  test('gives up at the timeout of waits, however long the quiet period is', async () => {
    await start({ waitTimeout: 50, resetQuietPeriod: 3_600_000 });
    await memberOf('billing', 'orders');
    await broker.produce('orders', withValues('a'), LONG_TIMEOUT);
    await broker.reset();
    expect(resetWarnings()).toHaveLength(1);
  });

  test('does not wait for a group that has disconnected, nor does the next test', async () => {
    await (await memberOf('billing', 'orders')).leave();
    await write('orders');
    await broker.reset({ quietPeriod: 100 });
    expect(resetWarnings()).toEqual([]);
    await write('orders');
    await expectIdle();
  });
});

async function openTransaction(topic: string): Promise<void> {
  const transaction = await (await producerOf(broker, { transactionalId: 'tx' })).transaction();
  await transaction.send({ topic, messages: withValues('a') });
}

/** Resolves with the error as a string, or with `passed`. */
const assertNoEmail = (options: object = {}) =>
  broker.expectMessages('emails', 0, { ...NOW, ...options }).then(() => 'passed', String);

describe('the option groups', () => {
  const BILLING = { groups: ['billing'] };
  const BOTH = { groups: ['billing', 'mailer'] };
  const MAILER = { groups: ['mailer'] };
  const NOT_BILLING = { ignoreGroups: ['bill*'] };

  test.each([
    { ofBroker: BOTH, ofCall: {}, outcome: UNCOMMITTED },
    { ofBroker: MAILER, ofCall: {}, outcome: 'passed' },
    { ofBroker: MAILER, ofCall: BILLING, outcome: UNCOMMITTED },
    { ofBroker: BILLING, ofCall: MAILER, outcome: 'passed' },
    { ofBroker: BILLING, ofCall: { groups: [] }, outcome: 'passed' },
    { ofBroker: { groups: [] }, ofCall: BILLING, outcome: UNCOMMITTED },
    { ofBroker: BOTH, ofCall: NOT_BILLING, outcome: 'passed' },
    { ofBroker: { ...BOTH, ...NOT_BILLING }, ofCall: {}, outcome: 'passed' },
    { ofBroker: {}, ofCall: { ...BOTH, ...NOT_BILLING }, outcome: 'passed' },
    { ofBroker: NOT_BILLING, ofCall: BILLING, outcome: UNCOMMITTED },
  ])(
    'combines the options of the broker and the call: %j',
    async ({ ofBroker, ofCall, outcome }) => {
      await start(ofBroker);
      await memberOf('billing', 'orders');
      await memberOf('mailer', 'invoices');
      await write('orders');
      expect(await assertNoEmail(ofCall)).toContain(outcome);
      const wait = broker.waitForIdle({ allowNoInput: true, ...ONCE, ...ofCall });
      expect(await wait.then(() => 'passed', String)).toContain(outcome);
    },
  );

  test('every assertion names a group that has never started', async () => {
    await expect(broker.expectMessages('emails', 1, { ...NOW, ...MAILER })).rejects.toThrow(
      'mailer',
    );
    await start(BOTH);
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

  test('a named service that crashes fails the assertion, also in the next test', async () => {
    await start(BILLING);
    const billing = await memberOf('billing', 'orders');
    await write('orders');
    await billing.fetch(['orders']);
    await billing.leave();
    expect(await assertNoEmail()).toContain('group billing has no running member');
    await broker.reset();
    expect(await assertNoEmail()).toContain('group billing does not exist');
  });

  test('an empty list waits for no group and no transaction', async () => {
    await start({ groups: [], resetQuietPeriod: 1 });
    await memberOf('billing', 'orders');
    await write('orders');
    await openTransaction('orders');
    expect(await assertNoEmail()).toBe('passed');
    await broker.waitForIdle(ONCE);
    await broker.reset();
    expect(warnings()).toEqual([expect.stringContaining('waitForIdle() did not wait')]);
  });

  test('a reset waits only for named groups that are connected, and clears all', async () => {
    await start({ groups: ['absent', 'stopped', 'early', 'billing'], resetQuietPeriod: 100 });
    await memberOf('early', 'not-created');
    await memberOf('billing', 'orders');
    await memberOf('probe', 'invoices');
    const stopped = await memberOf('stopped', 'invoices');
    await stopped.commit('invoices', 0);
    await stopped.leave();
    await write('invoices');
    await broker.reset();
    expect(resetWarnings()).toEqual([]);
    expect(await broker.messages('invoices')).toEqual([]);
    await write('orders');
    await broker.reset();
    expect(resetWarnings()).toEqual([expect.stringContaining(UNCOMMITTED)]);
  });

  test('a transaction counts even if no named group reads its topic', async () => {
    await memberOf('billing', 'orders');
    await openTransaction('invoices');
    expect(await assertNoEmail({ groups: ['billing'] })).toContain('in invoices is still open');
    expect(await assertNoEmail()).toContain('groups: []');
  });

  test('a failed wait does not suggest ignoring a topic that another group reads', async () => {
    await memberOf('mailer', 'invoices');
    await openTransaction('invoices');
    const failure = await assertNoEmail({ groups: ['mailer'] });
    expect(failure).toContain('groups: []');
    expect(failure).not.toContain('ignoreTopics');
  });

  test('a failed wait shows a line with all idle groups, and what it would hide', async () => {
    const groups = ['a', 'b', 'c', 'd', 'e', "it's"];
    for (const groupId of groups) await memberOf(groupId, 'orders');
    await memberOf('probe', 'invoices');
    await (await memberOf('closed', 'ticks')).leave();
    await write('invoices');
    const failure = await assertNoEmail();
    expect(failure).toContain("\n  groups: ['a', 'b', 'c', 'd', 'e', 'it\\'s']\n");
    expect(failure).toContain('even if it crashes');
    expect(await assertNoEmail({ groups })).toBe('passed');
  });

  test.each([
    { cause: 'a record', leaveWork: write },
    { cause: 'a transaction', leaveWork: openTransaction },
  ])('the line is an empty list if $cause keeps the only group busy', async ({ leaveWork }) => {
    await memberOf('billing', 'orders');
    await leaveWork('orders');
    const failure = await assertNoEmail();
    expect(failure).toContain('for this call:\n  groups: []\n');
    expect(failure).toContain('even if it crashes');
    expect(await assertNoEmail({ groups: [] })).toBe('passed');
  });
});
