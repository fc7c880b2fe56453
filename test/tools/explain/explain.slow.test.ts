/** Broken set-ups, and the sentence that the console, the command and a timeout give for each. */
import { Readable } from 'node:stream';
import { connectBroker, type Explanation } from '../../../src';
import type { AdminCommand } from '../../../src/cli/admin/command';
import { GROUPS } from '../../../src/cli/admin/groups';
import { runAdmin } from '../../../src/cli/admin/run';
import { AlterClientQuotas } from '../../../src/protocol/apis/alter-client-quotas';
import type { Phrase } from '../../../src/tools/explain/sentence';
import { Sandbox } from '../../cli/command';
import { eventually } from '../../support/eventually';
import { callerOf } from '../console/topics-support';
import { LONG_TIMEOUT, oneBroker, type Scene, threeBrokers } from './kafkajs-fixture';

const place = new Sandbox();
afterAll(() => place.end());

function configOf(user: string): string {
  const login = `sasl.mechanism=PLAIN\nsasl.username=${user}\nsasl.password=${user}-secret`;
  place.write('client.properties', `security.protocol=SASL_PLAINTEXT\n${login}`);
  return place.path('client.properties');
}

async function run<Args>(
  { broker }: Scene,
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

const command = (scene: Scene, args = {}, user?: string) =>
  run(scene, GROUPS.explain, { group: 'billing', ...args }, user);

const SLOW_DOWN: AdminCommand<object> = {
  usage: '',
  describe: '',
  async run(_, { client }) {
    const entity = [{ entityType: 'client-id', entityName: 'shop' }];
    const ops = [{ key: 'consumer_byte_rate', value: 6, remove: false }];
    await client.toAny(AlterClientQuotas, { entries: [{ entity, ops }], validateOnly: false });
  },
};

type Expected = readonly [Explanation['cause'], isProblem: boolean | undefined, sentence: RegExp];

/** Waits until the consumers have got that far. */
async function explained({ broker }: Scene, [cause, isProblem, text]: Expected, group = 'billing') {
  return eventually(async () => {
    const [found] = await broker.explain(group, LONG_TIMEOUT);
    expect(found).toMatchObject({
      cause,
      sentence: expect.stringMatching(text),
      ...(isProblem !== undefined && { isProblem }),
    });
    return found?.sentence;
  });
}

async function expectFromAll(scene: Scene, expected: Expected) {
  const { broker } = scene;
  const sentence = await explained(scene, expected);
  const { body } = await callerOf(broker.consoleUrl).get('/groups/explanation', {
    group: 'billing',
  });
  expect(body.sentence).toBe(sentence);
  expect((await command(scene)).split('\n')[0]).toBe(sentence);
  const error = await broker.waitForGroup('billing', { members: 9, timeout: 0 }).catch(String);
  expect(`${error}`.split('\n')).toContain(sentence);
  return body.parts as Phrase;
}

/** Runs the commands that a sentence names, as a user would. None of their words has a space. */
async function expectCommandsToWork(scene: Scene, parts: Phrase) {
  for (const part of parts) {
    if (typeof part === 'string' || part.kind !== 'command') continue;
    await scene.stopClients();
    const { exitCode, stderr } = await place.run(
      ...part.name.replaceAll("'", '').split(' ').slice(1),
      ...['-b', scene.broker.bootstrapServers, '--timeout', '60'],
      ...['--command-config', configOf('admin')],
    );
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  }
}

const BOB = { user: 'bob' } as const;
const fails = (attempt: Promise<unknown>) => expect(attempt).rejects.toThrow();

/** The topic `orders` has two records. */
const SET_UPS: Record<string, [(scene: Scene) => Promise<unknown>, ...Expected]> = {
  'a mistyped topic that the consumer has created': [
    (scene) => scene.consume('ordrs'),
    'similar-topic',
    true,
    /reads the topic ordrs, which is empty, while orders has records/,
  ],
  'a consumer that fails at Metadata and never joins': [
    (scene) => fails(scene.consume('oredrs', { allowAutoTopicCreation: false })),
    'missing-topic',
    true,
    /^There is no group billing, and .* shop .* oredrs, which does not exist: if it means orders/,
  ],
  'a mistyped topic after another typing error has created an empty one': [
    async (scene) => {
      await scene.broker.createTopics(['Orders']);
      await fails(scene.consume('ordres', { allowAutoTopicCreation: false }));
    },
    'missing-topic',
    true,
    /ordres, which does not exist: if it means orders,/,
  ],
  'a topic that nobody has created': [
    (scene) => fails(scene.consume('invoices', { allowAutoTopicCreation: false })),
    'missing-topic',
    true,
    /create the topic with ottla topics create invoices\.$/,
  ],
  'a pattern that matches nothing': [
    (scene) => scene.consume(/^order-.*/),
    'no-subscription',
    true,
    /subscribe to no topic/,
  ],
  'a start at the latest offset': [
    (scene) => scene.consume('orders', { fromBeginning: false }),
    'starts-at-latest',
    true,
    /began at the latest offset.* already in orders: set auto.offset.reset=earliest/,
  ],
  'a start at the latest offset that gets newer records': [
    async (scene) => {
      await scene.consume('orders', { fromBeginning: false });
      await scene.broker.waitForGroup('billing', LONG_TIMEOUT);
      await scene.produce('orders');
      await scene.broker.waitForLag('billing', { maxLag: 2, ...LONG_TIMEOUT });
    },
    'starts-at-latest',
    false,
    /gets the newer ones.* ottla groups reset billing --topic orders --to earliest --execute/,
  ],
  'a restart after the latest offset was committed': [
    async (scene) => {
      const first = await scene.consume('orders', { fromBeginning: false });
      await scene.broker.waitForGroup('billing', LONG_TIMEOUT);
      await first.commitOffsets([{ topic: 'orders', partition: 0, offset: '2' }]);
      await first.disconnect();
      await scene.consume('orders');
    },
    'starts-at-latest',
    true,
    /already in orders: stop its consumers and run ottla groups reset/,
  ],
  'an open transaction': [
    async (scene) => {
      await scene.openTransaction('orders');
      await scene.broker.advanceTime('2m');
      await scene.consume('orders');
    },
    'open-transaction',
    true,
    /partition 0 of orders by the transaction checkout, which has been open for 2 minutes/,
  ],
  'an open transaction that does not concern the consumer': [
    async (scene) => {
      await scene.openTransaction('orders');
      await scene.consume('orders', { readUncommitted: true });
    },
    'all-consumed',
    false,
    /is at the end of orders/,
  ],
  'only aborted records': [
    async (scene) => {
      await (await scene.openTransaction('payments')).abort();
      await scene.consume('payments');
    },
    'only-aborted',
    true,
    /only aborted records and transaction markers in payments/,
  ],
  'no ACL for the group': [
    async (scene) => {
      await scene.acl('read', 'topic', 'orders');
      await scene.consume('orders', BOB);
    },
    'missing-acl',
    true,
    /User:bob is not allowed to Read the group billing: .* ottla acls allow User:bob read --group billing\.$/,
  ],
  'no ACL to describe the topic': [
    (scene) => fails(scene.consume('orders', BOB)),
    'missing-acl',
    true,
    /named a group\. .* not allowed to Describe the topic orders: .* read --topic orders\.$/,
  ],
  'no ACL to read the topic': [
    async (scene) => {
      await scene.acl('describe', 'topic', 'orders');
      await scene.acl('read', 'group', 'billing');
      await scene.consume('orders', BOB);
    },
    'missing-acl',
    true,
    /^The client shop .* not allowed to Read the topic orders/,
  ],
  'an ACL that denies': [
    async (scene) => {
      await scene.acl('read', 'topic', 'orders');
      await scene.acl('read', 'group', '*');
      await scene.acl('read', 'group', 'billing', true);
      await scene.consume('orders', BOB);
    },
    'missing-acl',
    true,
    /delete the ACL that denies it with ottla acls delete User:bob read --group billing/,
  ],
  'an ACL that was added after the denial': [
    async (scene) => {
      await scene.acl('read', 'topic', 'orders');
      await (await scene.consume('orders', BOB)).disconnect();
      await scene.acl('read', 'group', 'billing');
    },
    'no-group',
    true,
    /^There is no group billing, but the ACLs now allow the client shop to join: restart it/,
  ],
  'a wrong password': [
    (scene) => fails(scene.consume('orders', { password: 'wrong' })),
    'no-group',
    true,
    /named no group\. The client shop at 127.0.0.1 has failed to log in/,
  ],
  'a session timeout that the broker does not accept': [
    (scene) => scene.consume('orders', { sessionTimeout: 2_000_000 }),
    'cannot-join',
    true,
    /INVALID_SESSION_TIMEOUT/,
  ],
  'more members than partitions': [
    (scene) =>
      Promise.all(['a', 'b', 'c'].map((clientId) => scene.consume('orders', { clientId }))),
    'idle-members',
    true,
    /has 3 members but only 1 partition, so b and c get nothing/,
  ],
  'a mistyped group': [
    (scene) => scene.consume('orders', { groupId: 'biling' }),
    'no-group',
    true,
    /but there is biling/,
  ],
  'a consumer that has stopped': [
    async (scene) => (await scene.consume('orders')).disconnect(),
    'no-members',
    false,
    /has no members: start a consumer/,
  ],
  'a handler that never returns': [
    (scene) => scene.consume('orders', { eachMessage: () => scene.never }),
    'stuck',
    undefined,
    /member shop of billing has stopped fetching, and stays at the record at offset 0 in partition 0/,
  ],
  'a rebalance that waits for a stuck member': [
    async (scene) => {
      await new Promise<void>((resolve) => {
        void scene.consume('orders', {
          clientId: 'stuck',
          eachMessage: () => {
            resolve();
            return scene.never;
          },
        });
      });
      void scene.consume('orders');
    },
    'rebalance',
    undefined,
    /waits for stuck to join again/,
  ],
  'a consumer that does not commit': [
    (scene) => scene.consume('orders', { autoCommit: false }),
    'not-committed',
    false,
    /has fetched the record at offset 0 in partition 0 of orders, but has not committed/,
  ],
  'a committed offset beyond the end': [
    async (scene) => {
      const partitions = [{ partition: 0, offset: '17' }];
      await (await scene.admin()).setOffsets({ groupId: 'billing', topic: 'orders', partitions });
      await scene.consume('orders', { fromBeginning: false });
    },
    'out-of-range',
    true,
    /jumped to the end from offset 17, .* only the offsets 0 to 1/,
  ],
  'a quota': [
    async (scene) => {
      await run(scene, SLOW_DOWN, {});
      await scene.consume('orders');
    },
    'throttled',
    true,
    /slowed down by a quota: .* for the client shop/,
  ],
  'an injected fault': [
    async (scene) => {
      await scene.broker.inject({ api: 'Fetch', latency: 600_000 });
      await scene.consume('orders');
    },
    'injected-fault',
    true,
    /fault latency 600000 hits the Fetch requests of the client shop/,
  ],
  'an empty topic whose name is no typing error': [
    (scene) => scene.consume('orders-2'),
    'empty-topic',
    false,
    /orders-2, where nothing has been produced yet/,
  ],
  'a consumer that has read everything': [
    (scene) => scene.consume('orders'),
    'all-consumed',
    false,
    /^The facts prove no cause\. The group billing is at the end of orders/,
  ],
};

test.each(Object.entries(SET_UPS))(
  'all three give the same sentence, and its command works, for %s',
  async (_, [setUp, ...expected]) => {
    await using scene = await oneBroker();
    await scene.produce('orders');
    await setUp(scene);
    await expectCommandsToWork(scene, await expectFromAll(scene, expected));
  },
);

test('a producer that is refused is not taken for a consumer', async () => {
  await using scene = await oneBroker();
  await fails(scene.send('orders', BOB));
  const sentence = expect.stringMatching(/orders: allow Write if it is a producer, and if it is a/);
  expect(await scene.broker.explain()).toMatchObject([{ group: null, sentence }]);
});

test('two clients that have mistyped one topic in different ways are both named', async () => {
  await using scene = await oneBroker();
  await scene.produce('orders');
  for (const topic of ['ordrs', 'oredrs']) {
    await fails(scene.consume(topic, { allowAutoTopicCreation: false }));
  }
  expect(await scene.broker.explain()).toHaveLength(2);
});

test('two groups with the same client id and topic are told apart', async () => {
  await using scene = await oneBroker();
  await scene.produce('orders');
  await Promise.all([
    scene.consume('orders', { fromBeginning: false }),
    scene.consume('orders', { groupId: 'healthy' }),
    fails(scene.consume('nowhere', { groupId: 'lost', allowAutoTopicCreation: false })),
  ]);
  await explained(scene, ['starts-at-latest', true, /after it has joined\.$/]);
  await explained(scene, ['all-consumed', false, /is at the end/], 'healthy');
});

test('a consumer that resumes at the end, and one after a reset, are not blamed', async () => {
  await using scene = await oneBroker();
  await scene.produce('orders');
  const first = await scene.consume('orders');
  await scene.broker.waitForLag('billing', 0, LONG_TIMEOUT);
  await first.disconnect();
  await scene.consume('orders', { fromBeginning: false, groupId: 'late' });
  await explained(scene, ['starts-at-latest', true, /skipped/], 'late');
  await scene.consume('orders', { fromBeginning: false });
  await scene.broker.waitForGroup('billing', LONG_TIMEOUT);
  await explained(scene, ['all-consumed', false, /is at the end/]);
  await scene.broker.reset();
  await scene.produce('orders');
  await explained(scene, ['all-consumed', false, /is at the end/], 'late');
});

test('waitForMessages names the troubled consumer, also over the control port', async () => {
  await using scene = await oneBroker();
  const { broker } = scene;
  await scene.produce('orders');
  await scene.consume('orders', { groupId: 'healthy', clientId: 'other' });
  await scene.acl('read', 'topic', 'orders');
  await scene.consume('orders', BOB);
  const sentence = await explained(scene, ['missing-acl', true, /group billing/]);
  await explained(scene, ['all-consumed', false, /./], 'healthy');
  for (const helpers of [
    broker,
    await connectBroker(broker.controlUrl, { token: broker.controlToken }),
  ]) {
    const error = await helpers.waitForMessages('invoices', 1, { timeout: 0 }).catch(String);
    expect(`${error}`.split('\n').slice(1)).toEqual([sentence]);
  }
  const { body } = await callerOf(broker.consoleUrl).get('/groups/problems');
  expect(body).toMatchObject({ problems: [{ group: 'billing', sentence }], unchecked: 0 });
});

test('a user who may not look inside is told what is unknown, and looking creates no topic', async () => {
  await using scene = await oneBroker();
  await scene.produce('orders');
  expect(JSON.parse(await command(scene, { json: true }))).toMatchObject({
    cause: 'no-group',
    state: null,
  });
  expect(await (await scene.admin()).listTopics()).toEqual(['orders']);
  await scene.consume('orders', { fromBeginning: false });
  await scene.acl('read', 'topic', 'orders');
  await scene.acl('describe', 'group', 'billing');
  expect(await command(scene, {}, 'bob')).toMatch(
    /has committed nothing .*More is unknown, because .*needs Describe on the cluster/,
  );
});

test('in a cluster, it joins what the nodes know, and names a partition without a leader', async () => {
  await using scene = await threeBrokers();
  const { broker } = scene;
  await broker.createTopics([{ topic: 'orders', partitions: 3, replicationFactor: 1 }]);
  await scene.produce('orders', 3);
  await scene.consume('orders', { fromBeginning: false });
  await expectFromAll(scene, ['starts-at-latest', true, /already in orders: .* joined\.$/]);
  const admin = await scene.admin();
  const { topics } = await admin.fetchTopicMetadata({ topics: ['__consumer_offsets'] });
  const other = [1, 2, 3].find((id) => id !== topics[0]?.partitions[0]?.leader) ?? 0;
  // This consumer stays in its group, because it does not notice the failure.
  await scene.consume('orders', { groupId: 'stuck', eachMessage: () => scene.never });
  await broker.waitForGroup('stuck', LONG_TIMEOUT);
  await broker.node(other).stop();
  await explained(scene, ['offline-partition', true, /of orders, which has no leader/], 'stuck');
});
