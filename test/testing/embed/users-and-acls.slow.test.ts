import crypto from 'node:crypto';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { freePort } from '../../../compat-tests/support/free-port';
import { startBroker, startCluster } from '../../../src';
import { deferred } from '../../../src/base/deferred';
import { createClusterClient } from '../../../src/cli/shared/connect';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { StandardAuthorizer } from '../../../src/security/authorizer/authorizer';
import { type Acl, createAcls, deleteAcls, listAcls } from '../../../src/tools/admin/acls';
import { deletePassword, listUsers, setPassword } from '../../../src/tools/admin/users';
import { isOpen } from '../../cli/command';
import { eventually } from '../../support/eventually';
import { call } from '../../tools/console/cluster-support';
import { LONG_TIMEOUT, type Target, withDir } from '../state/support';

const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'];
const OPTIONS = {
  topics: ['orders', 'salaries'].map((topic) => ({ topic, ifNotExists: true })),
  users: { billing: 'secret', admin: 'secret' },
  acls: ['billing write topic ord*', 'billing write transactional-id billing'],
  settings: { 'super.users': 'User:admin', 'transaction.state.log.num.partitions': 2 },
  waitTimeout: LONG_TIMEOUT.timeout,
};
const SALARIES_ACL: Acl = {
  principal: 'User:billing',
  operation: 'write',
  resourceType: 'topic',
  name: 'salaries',
  patternType: 'literal',
  host: '*',
  permission: 'allow',
};

afterEach(() => jest.restoreAllMocks());

function logIn(bootstrapServer: string, user: string, mechanism = 'PLAIN') {
  const properties = new Map([
    ['security.protocol', 'SASL_PLAINTEXT'],
    ['sasl.mechanism', mechanism],
    ['sasl.username', user],
    ['sasl.password', 'secret'],
  ]);
  const client = createClusterClient({ bootstrapServer, timeout: '120' }, properties);
  return Object.assign(client, { [Symbol.dispose]: () => client.close() });
}

async function listTopics(...login: Parameters<typeof logIn>) {
  using client = logIn(...login);
  const response = await client.sendToAny(Metadata, { topics: null });
  return response.topics.map(({ name }) => name).sort();
}

/** Checks every node with every mechanism, and does not retry. */
async function expectBillingSees(target: Target, topics: readonly string[]): Promise<void> {
  const results = target.brokers.flatMap((address) =>
    MECHANISMS.map((mechanism) => listTopics(address, 'billing', mechanism)),
  );
  expect(await Promise.all(results)).toEqual(results.map(() => topics));
}

function captureAclWarnings(): () => string[] {
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  return () => write.mock.calls.map(([text]) => String(text)).filter((text) => /ACL/.test(text));
}

describe.each([
  ['a broker', startBroker],
  ['a cluster', startCluster],
])('%s', (_name, start) => {
  test('has its users and ACLs on every node after the start and after a kill', async () => {
    const settings = { ...OPTIONS.settings, 'ottla.metadata.visible.timeout.ms': 0 };
    await using target = await start({ ...OPTIONS, topics: [], settings });
    for (const address of target.brokers) {
      using admin = logIn(address, 'admin', 'SCRAM-SHA-512');
      expect(await listAcls(admin)).toHaveLength(2);
    }
    await target.createTopics(OPTIONS.topics);
    for (const node of 'nodes' in target ? target.nodes : [target]) await node.kill();
    await target.reset();
    await expectBillingSees(target, ['orders']);
  });

  test('restores the users and ACLs that a test has changed, and derives no key', async () => {
    const getWarnings = captureAclWarnings();
    await using target = await start(OPTIONS);
    await target.reset();
    using admin = logIn(target.bootstrapServers, 'admin');
    await createAcls(admin, [SALARIES_ACL]);
    const snapshot = await target.snapshot();
    await target.restore(snapshot);
    expect(getWarnings()).toEqual([]);

    await deleteAcls(admin, [{ name: 'ord' }]);
    await deletePassword(admin, 'billing', 'SCRAM-SHA-256');
    await setPassword(admin, 'billing', { mechanism: 'SCRAM-SHA-512', password: 'changed' });
    const derivations = [jest.spyOn(crypto, 'pbkdf2'), jest.spyOn(crypto, 'pbkdf2Sync')];
    await target.reset();
    for (const derivation of derivations) expect(derivation).not.toHaveBeenCalled();
    await expectBillingSees(target, ['orders']);

    await target.restore(snapshot);
    await expectBillingSees(target, ['orders', 'salaries']);
    await target.reset();
    expect(getWarnings()).toEqual([expect.stringMatching(/^.* acls.* snapshot\(\).*\n$/)]);
  });

  test('needs no grant for its nodes, helpers, registry and console, also with TLS', async () => {
    await using target = await start({ ...OPTIONS, tls: true, registry: true, console: true });
    const { brokers, security } = target;
    const options = { brokers, logLevel: logLevel.NOTHING, connectionTimeout: 60_000 };
    const producer = new Kafka({ ...options, ...security.kafkajs }).producer({
      transactionalId: 'billing',
      createPartitioner: Partitioners.DefaultPartitioner,
    });
    await producer.connect();
    const transaction = await producer.transaction();
    const messages = [{ value: 'tea' }];
    await transaction.send({ topic: 'orders', messages });
    await transaction.commit();
    await expect(producer.send({ topic: 'salaries', messages })).rejects.toThrow('Not authorized');
    await producer.disconnect();

    await target.waitForMessages('orders', 1);
    await target.registerSchema('bonuses-value', { type: 'string' });
    await target.produce('bonuses', messages, { schema: true });
    await target.moveLeader('bonuses');
    expect(await target.messages('bonuses', { as: 'json' })).toMatchObject(messages);
    expect(JSON.stringify(await call(target.consoleUrl, '/topics'))).toContain('salaries');
    await target.reset({ deleteSubjects: true });
  });

  test.each([
    [{ users: [] }, 'acls needs the option users'],
    [{ users: [], acls: [], tls: true }, 'acls needs the option users'],
    [{ settings: { 'super.users': 'User:a; User:billing' } }, 'cannot limit User:billing'],
    [{ settings: { 'allow.everyone.if.no.acl.found': 'TRUE' } }, 'set it to false'],
  ])('refuses acls with %j', async (options, message) => {
    await expect(start({ ...OPTIONS, ...options })).rejects.toThrow(message);
  });

  test('allows nothing with an empty list, even if the settings have no authorizer', async () => {
    const settings = { 'authorizer.class.name': '' };
    await using target = await start({ ...OPTIONS, acls: [], settings });
    await expectBillingSees(target, []);
  });
});

test('a start drops the users and ACLs of an earlier start, but not the users of an admin', async () => {
  const directory = withDir();
  {
    const users = { billing: 'old', admin: 'secret', former: 'secret' };
    await using first = await startBroker({ ...OPTIONS, ...directory, users });
    using admin = logIn(first.bootstrapServers, 'admin');
    await setPassword(admin, 'carol', { mechanism: 'SCRAM-SHA-256', password: 'secret' });
  }
  const acls = ['billing read topic salaries'];
  await using second = await startBroker({ ...OPTIONS, ...directory, acls });
  await expectBillingSees(second, ['salaries']);
  using admin = logIn(second.bootstrapServers, 'admin');
  const users = await listUsers(admin);
  expect(users.map(({ user }) => user).sort()).toEqual(['admin', 'billing', 'carol']);
});

test('a fixed port stays closed until the users can log in with SCRAM', async () => {
  const port = await freePort();
  const { pbkdf2 } = crypto;
  const mayDerive = deferred();
  const derivation = jest.spyOn(crypto, 'pbkdf2').mockImplementation((...args) => {
    void mayDerive.promise.then(() => pbkdf2(...args));
  });
  const starting = startBroker({ ...OPTIONS, port });
  await eventually(() => derivation.mock.calls.length > 0);
  const wasOpen = await isOpen('localhost', port);
  mayDerive.resolve();
  await using broker = await starting;
  expect(wasOpen).toBe(false);
  await expectBillingSees(broker, ['orders']);
});

test('no metadata image of a reset lacks a user or an ACL', async () => {
  captureAclWarnings();
  await using broker = await startBroker(OPTIONS);
  using admin = logIn(broker.bootstrapServers, 'admin');
  // The same ACLs get new ids, so the reset has to replace them.
  await createAcls(admin, await deleteAcls(admin, [{}]));
  const apply = jest.spyOn(StandardAuthorizer.prototype, 'apply');
  await broker.reset();
  expect(apply).toHaveBeenCalled();
  for (const [image] of apply.mock.calls) {
    expect(image.aclsById.size).toBe(2);
    expect(image.scramByKey.size).toBe(4);
  }
  await expectBillingSees(broker, ['orders']);
});
