/** Broken setups, and the sentence that the console, the command and a timeout give for each. */
import { Readable } from 'node:stream';
import { connectBroker, type Explanation } from '../../../src';
import { groupBy } from '../../../src/base/group-by';
import type { AdminCommand } from '../../../src/cli/admin/command';
import { GROUPS } from '../../../src/cli/admin/groups';
import { runAdmin } from '../../../src/cli/admin/run';
import { AlterClientQuotas } from '../../../src/protocol/apis/alter-client-quotas';
import { type Phrase, preferOptions, render } from '../../../src/tools/explain/sentence';
import { Sandbox } from '../../cli/command';
import { eventually } from '../../support/eventually';
import { sampleVariants } from '../../support/variants';
import { callerOf } from '../console/topics-support';
import { type Fixture, LONG_TIMEOUT, oneBroker, threeBrokers } from './kafkajs-fixture';

const sandbox = new Sandbox();
afterAll(() => sandbox.end());

function configOf(user: string): string {
  const login = `sasl.mechanism=PLAIN\nsasl.username=${user}\nsasl.password=${user}-secret`;
  sandbox.write('client.properties', `security.protocol=SASL_PLAINTEXT\n${login}`);
  return sandbox.path('client.properties');
}

async function run<Args>(
  { broker }: Fixture,
  what: AdminCommand<Args>,
  args: NoInfer<Args>,
  user = 'admin',
) {
  const commandConfig = configOf(user);
  const output: unknown[] = [];
  await runAdmin(
    what,
    { bootstrapServer: broker.bootstrapServers, commandConfig, timeout: '60', ...args },
    { input: () => Readable.from([]), write: async (data) => void output.push(data) },
  );
  return output.join('');
}

const command = (fixture: Fixture, args = {}, user?: string) =>
  run(fixture, GROUPS.explain, { group: 'billing', ...args }, user);

const SLOW_DOWN: AdminCommand<object> = {
  usage: '',
  describe: '',
  async run(_, { client }) {
    const entity = [{ entityType: 'client-id', entityName: 'shop' }];
    const ops = [{ key: 'consumer_byte_rate', value: 6, remove: false }];
    await client.sendToAny(AlterClientQuotas, { entries: [{ entity, ops }], validateOnly: false });
  },
};

type Expected = readonly [Explanation['cause'], isProblem: boolean, sentence: RegExp];

/** Waits until the consumers have reached that state. */
async function explained(
  { broker }: Fixture,
  [cause, isProblem, text]: Expected,
  group = 'billing',
) {
  return eventually(async () => {
    const [found] = await broker.explain(group, LONG_TIMEOUT);
    expect(found).toMatchObject({
      cause,
      sentence: expect.stringMatching(text),
      isProblem,
    });
    return found?.sentence;
  });
}

const withoutTimes = (text: unknown) => `${text}`.replace(/(less than )?\d+ s\b/g, 'some time');

async function expectFromAll(fixture: Fixture, expected: Expected) {
  const { broker } = fixture;
  const sentence = withoutTimes(await explained(fixture, expected));
  const { body } = await callerOf(broker.consoleUrl).get('/groups/explanation', {
    group: 'billing',
  });
  // A test reads options where the console and the command show commands.
  expect(withoutTimes(render(preferOptions(body.parts as Phrase)))).toBe(sentence);
  expect(withoutTimes(await command(fixture)).split('\n')[0]).toBe(withoutTimes(body.sentence));
  const error = await broker.waitForGroup('billing', { members: 9, timeout: 0 }).catch(String);
  expect(withoutTimes(error).split('\n')).toContain(sentence);
  return body.parts as Phrase;
}

/**
 * Runs the commands that a sentence names, as a user would. None of their arguments has a space.
 */
async function expectCommandsToWork(fixture: Fixture, parts: Phrase) {
  for (const part of parts) {
    if (typeof part === 'string' || part.kind !== 'command') continue;
    await fixture.stopClients();
    const { exitCode, stderr } = await sandbox.run(
      ...part.name.replaceAll("'", '').split(' ').slice(1),
      ...['-b', fixture.broker.bootstrapServers, '--timeout', '60'],
      ...['--command-config', configOf('admin')],
    );
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  }
}

const BOB = { user: 'bob' } as const;
const fails = (attempt: Promise<unknown>) => expect(attempt).rejects.toThrow();

/** The topic `orders` has two records. */
const SCENARIOS: Record<string, [(fixture: Fixture) => Promise<unknown>, ...Expected]> = {
  'a mistyped topic that the consumer has created': [
    (fixture) => fixture.consume('ordrs'),
    'empty-topic',
    false,
    /waiting for records in ordrs, where nothing has been produced yet.* Newer records went to orders/,
  ],
  'a consumer that fails at Metadata and never joins': [
    (fixture) => fails(fixture.consume('oredrs', { allowAutoTopicCreation: false })),
    'missing-topic',
    true,
    /^There is no group billing, and .* shop .* oredrs, which does not exist: if it means orders/,
  ],
  'a mistyped topic after another typo has created an empty one': [
    async (fixture) => {
      await fixture.broker.createTopics(['Orders']);
      await fails(fixture.consume('ordres', { allowAutoTopicCreation: false }));
    },
    'missing-topic',
    true,
    /ordres, which does not exist: if it means orders,/,
  ],
  'a topic that nobody has created': [
    (fixture) => fails(fixture.consume('invoices', { allowAutoTopicCreation: false })),
    'missing-topic',
    true,
    /create the topic with the option topics\.$/,
  ],
  'a pattern that matches nothing': [
    (fixture) => fixture.consume(/^order-.*/),
    'no-subscription',
    false,
    /subscribe to no topic/,
  ],
  'a start at the latest offset': [
    (fixture) => fixture.consume('orders', { fromBeginning: false }),
    'starts-at-latest',
    true,
    /started at the latest offset.* already in orders: set auto.offset.reset=earliest/,
  ],
  'a start at the latest offset that gets newer records': [
    async (fixture) => {
      await fixture.consume('orders', { fromBeginning: false });
      await fixture.broker.waitForGroup('billing', LONG_TIMEOUT);
      await fixture.produce('orders');
    },
    'starts-at-latest',
    false,
    /gets the newer ones.* ottla groups reset billing --topic orders --to earliest --execute/,
  ],
  'a restart after the latest offset was committed': [
    async (fixture) => {
      const first = await fixture.consume('orders', { fromBeginning: false });
      await fixture.broker.waitForGroup('billing', LONG_TIMEOUT);
      await first.commitOffsets([{ topic: 'orders', partition: 0, offset: '2' }]);
      await first.disconnect();
      await fixture.consume('orders');
    },
    'starts-at-latest',
    true,
    /already in orders: stop its consumers and run ottla groups reset/,
  ],
  'an open transaction': [
    async (fixture) => {
      await fixture.openTransaction('orders');
      await fixture.broker.advanceTime('2m');
      await fixture.consume('orders');
    },
    'open-transaction',
    false,
    /partition 0 of orders by the transaction checkout, which has been open for 2 minutes/,
  ],
  'an open transaction that does not concern the consumer': [
    async (fixture) => {
      await fixture.openTransaction('orders');
      await fixture.consume('orders', { readUncommitted: true });
    },
    'all-consumed',
    false,
    /is at the end of orders/,
  ],
  'only aborted records': [
    async (fixture) => {
      await (await fixture.openTransaction('payments')).abort();
      await fixture.consume('payments');
    },
    'only-aborted',
    true,
    /only aborted records and transaction markers in payments/,
  ],
  'no ACL for the group': [
    async (fixture) => {
      await fixture.acl('read', 'topic', 'orders');
      await fixture.consume('orders', BOB);
    },
    'missing-acl',
    true,
    /User:bob is not allowed to Read the group billing: .* "bob read group billing" in the option acls\.$/,
  ],
  'no ACL to describe the topic': [
    (fixture) => fails(fixture.consume('orders', BOB)),
    'missing-acl',
    true,
    /named a group\. .* not allowed to Describe the topic orders: .* "bob read topic orders" in the option acls\.$/,
  ],
  'no ACL to read the topic': [
    async (fixture) => {
      await fixture.acl('describe', 'topic', 'orders');
      await fixture.acl('read', 'group', 'billing');
      await fixture.consume('orders', BOB);
    },
    'missing-acl',
    true,
    /^The client shop .* not allowed to Read the topic orders/,
  ],
  'an ACL that denies': [
    async (fixture) => {
      await fixture.acl('read', 'topic', 'orders');
      await fixture.acl('read', 'group', '*');
      await fixture.acl('read', 'group', 'billing', true);
      await fixture.consume('orders', BOB);
    },
    'missing-acl',
    true,
    /delete the ACL that denies it with ottla acls delete User:bob read --group billing/,
  ],
  'an ACL that was added after the denial': [
    async (fixture) => {
      await fixture.acl('read', 'topic', 'orders');
      await (await fixture.consume('orders', BOB)).disconnect();
      await fixture.acl('read', 'group', 'billing');
    },
    'no-group',
    true,
    /^There is no group billing, but the ACLs now allow the client shop to join: restart it/,
  ],
  'a wrong password': [
    (fixture) => fails(fixture.consume('orders', { password: 'wrong' })),
    'no-group',
    true,
    /named no group\. The client shop at 127.0.0.1 failed to authenticate/,
  ],
  'a session timeout that the broker does not accept': [
    (fixture) => fixture.consume('orders', { sessionTimeout: 2_000_000 }),
    'cannot-join',
    true,
    /INVALID_SESSION_TIMEOUT/,
  ],
  'more members than partitions': [
    (fixture) =>
      Promise.all(['a', 'b', 'c'].map((clientId) => fixture.consume('orders', { clientId }))),
    'idle-members',
    false,
    /has 3 members but only 1 partition, so b and c get nothing/,
  ],
  'a mistyped group': [
    (fixture) => fixture.consume('orders', { groupId: 'biling' }),
    'no-group',
    true,
    /but there is biling/,
  ],
  'a consumer that has stopped': [
    async (fixture) => {
      const consumer = await fixture.consume('orders');
      await fixture.broker.waitForIdle('billing', LONG_TIMEOUT);
      await consumer.disconnect();
    },
    'no-members',
    false,
    /has no members: start a consumer/,
  ],
  'a handler that never returns': [
    (fixture) => fixture.consume('orders', { eachMessage: () => fixture.never }),
    'backlog',
    false,
    /not committed the record at offset 0 in partition 0 .* shop last fetched .* at offset 0/,
  ],
  'a rebalance that waits for a stuck member': [
    async (fixture) => {
      await new Promise<void>((resolve) => {
        void fixture.consume('orders', {
          clientId: 'stuck',
          eachMessage: () => {
            resolve();
            return fixture.never;
          },
        });
      });
      void fixture.consume('orders');
    },
    'rebalance',
    false,
    /waiting for stuck to rejoin/,
  ],
  'a consumer that does not commit': [
    (fixture) => fixture.consume('orders', { autoCommit: false }),
    'backlog',
    false,
    /not committed the record at offset 0 in partition 0 .* shop last fetched .* at offset 2/,
  ],
  'a committed offset beyond the end': [
    async (fixture) => {
      const partitions = [{ partition: 0, offset: '17' }];
      await (await fixture.admin()).setOffsets({ groupId: 'billing', topic: 'orders', partitions });
      await fixture.consume('orders', { fromBeginning: false });
    },
    'out-of-range',
    true,
    /jumped to the end from offset 17, .* only offsets 0 to 1/,
  ],
  'a quota': [
    async (fixture) => {
      await run(fixture, SLOW_DOWN, {});
      await fixture.consume('orders');
    },
    'throttled',
    true,
    /throttled by a quota: .* for the client shop/,
  ],
  'an injected fault': [
    async (fixture) => {
      await fixture.broker.inject({ api: 'Fetch', latency: 600_000 });
      await fixture.consume('orders');
    },
    'injected-fault',
    true,
    /fault latency 600000 affects the Fetch requests of the client shop: remove the fault\./,
  ],
  'a consumer that has read everything': [
    (fixture) => fixture.consume('orders'),
    'all-consumed',
    false,
    /^The group billing is at the end of orders/,
  ],
};

/** The scenarios with the same cause are variants of each other. */
const BY_CAUSE = groupBy(Object.entries(SCENARIOS), ([, [, cause]]) => cause);

test.each([...BY_CAUSE.values()].flatMap((scenarios) => sampleVariants(scenarios, 1)))(
  'all three give the same sentence, and its command works, for %s',
  async (_, [setUp, ...expected]) => {
    await using fixture = await oneBroker();
    await fixture.produce('orders');
    await setUp(fixture);
    await expectCommandsToWork(fixture, await expectFromAll(fixture, expected));
  },
);

test('a rejected producer is not mistaken for a consumer', async () => {
  await using fixture = await oneBroker();
  await fails(fixture.send('orders', BOB));
  const sentence = expect.stringMatching(/orders: allow Write if it is a producer, and if it is a/);
  expect(await fixture.broker.explain()).toMatchObject([{ group: null, sentence }]);
});

test('two clients that have mistyped one topic in different ways are both named', async () => {
  await using fixture = await oneBroker();
  await fixture.produce('orders');
  for (const topic of ['ordrs', 'oredrs']) {
    await fails(fixture.consume(topic, { allowAutoTopicCreation: false }));
  }
  expect(await fixture.broker.explain()).toHaveLength(2);
});

test('two groups with the same client id and topic are told apart', async () => {
  await using fixture = await oneBroker();
  await fixture.produce('orders');
  await Promise.all([
    fixture.consume('orders', { fromBeginning: false }),
    fixture.consume('orders', { groupId: 'healthy' }),
    fails(fixture.consume('nowhere', { groupId: 'lost', allowAutoTopicCreation: false })),
  ]);
  await explained(fixture, ['starts-at-latest', true, /after it has joined\.$/]);
  await explained(fixture, ['all-consumed', false, /is at the end/], 'healthy');
});

test('a consumer that resumes at the end, and one after a reset, are not blamed', async () => {
  await using fixture = await oneBroker();
  await fixture.produce('orders');
  const first = await fixture.consume('orders');
  await fixture.broker.waitForIdle('billing', LONG_TIMEOUT);
  await first.disconnect();
  await fixture.consume('orders', { fromBeginning: false, groupId: 'late' });
  await explained(fixture, ['starts-at-latest', true, /skipped/], 'late');
  await fixture.consume('orders', { fromBeginning: false });
  await fixture.broker.waitForGroup('billing', LONG_TIMEOUT);
  await explained(fixture, ['all-consumed', false, /is at the end/]);
  await fixture.broker.reset();
  await fixture.produce('orders');
  await explained(fixture, ['all-consumed', false, /is at the end/], 'late');
});

test('waitForMessages names the failing consumer, also over the control port', async () => {
  await using fixture = await oneBroker();
  const { broker } = fixture;
  await fixture.produce('orders');
  await fixture.consume('orders', { groupId: 'healthy', clientId: 'other' });
  await fixture.acl('read', 'topic', 'orders');
  await fixture.consume('orders', BOB);
  const sentence = await explained(fixture, ['missing-acl', true, /group billing/]);
  await explained(fixture, ['all-consumed', false, /./], 'healthy');
  for (const helpers of [
    broker,
    await connectBroker(broker.controlUrl, { token: broker.controlToken }),
  ]) {
    const error = await helpers.waitForMessages('invoices', 1, { timeout: 0 }).catch(String);
    expect(`${error}`.split('\n').slice(2)).toEqual(['Group healthy reads orders.', sentence]);
  }
  const { body } = await callerOf(broker.consoleUrl).get('/groups/problems');
  const advice = expect.stringMatching(/ottla acls allow User:bob read --group billing\.$/);
  expect(body).toMatchObject({ problems: [{ group: 'billing', sentence: advice }], unchecked: 0 });
});

test('a user without access to client details is told so, and explaining creates no topic', async () => {
  await using fixture = await oneBroker();
  await fixture.produce('orders');
  expect(JSON.parse(await command(fixture, { json: true }))).toMatchObject({
    cause: 'no-group',
    state: null,
  });
  expect(await (await fixture.admin()).listTopics()).toEqual(['orders']);
  await fixture.consume('orders', { fromBeginning: false });
  await fixture.acl('read', 'topic', 'orders');
  await fixture.acl('describe', 'group', 'billing');
  expect(await command(fixture, {}, 'bob')).toMatch(
    /last fetched is unknown, because .*needs Describe on the cluster/,
  );
});

test('in a cluster, it joins what the nodes know, and names a partition without a leader', async () => {
  await using fixture = await threeBrokers();
  const { broker } = fixture;
  await broker.createTopics([{ topic: 'orders', partitions: 3, replicationFactor: 1 }]);
  await fixture.produce('orders', 3);
  await fixture.consume('orders', { fromBeginning: false });
  await expectFromAll(fixture, ['starts-at-latest', true, /already in orders: .* joined\.$/]);
  const admin = await fixture.admin();
  const { topics } = await admin.fetchTopicMetadata({ topics: ['__consumer_offsets'] });
  const other = [1, 2, 3].find((id) => id !== topics[0]?.partitions[0]?.leader) ?? 0;
  // This consumer stays in its group, because it does not notice the failure.
  await fixture.consume('orders', { groupId: 'stuck', eachMessage: () => fixture.never });
  await broker.waitForGroup('stuck', LONG_TIMEOUT);
  await broker.node(other).stop();
  await explained(fixture, ['offline-partition', true, /of orders, which has no leader/], 'stuck');
});

test.each([
  ['read_committed', false, 'offset 14'],
  ['read_uncommitted', true, 'offset 0'],
])(
  'after an abort, a consumer with %s is named with the record that it got',
  async (_, readUncommitted, offset) => {
    await using fixture = await oneBroker();
    const transaction = await fixture.openTransaction('orders');
    // Each aborted batch exceeds what the first Fetch of the diagnosis reads.
    for (let count = 0; count < 12; count++) {
      await transaction.send({ topic: 'orders', messages: [{ value: 'x'.repeat(2000) }] });
    }
    await transaction.abort();
    // The marker is written after the response, and must precede the next record.
    await eventually(
      async () => (await (await fixture.admin()).fetchTopicOffsets('orders'))[0]?.high === '14',
    );
    await fixture.produce('orders');
    await fixture.consume('orders', { readUncommitted, eachMessage: () => fixture.never });
    await explained(fixture, ['backlog', false, new RegExp(`record at ${offset} .* last fetched`)]);
  },
);
