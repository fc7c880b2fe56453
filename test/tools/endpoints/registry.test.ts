/** Who may use the schema registry of a node. */
import crypto from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { type StartBrokerOptions, startBroker } from '../../../src';
import { deferred } from '../../../src/base/deferred';
import type { Authorizer } from '../../../src/security/authorizer/authorizer';
import { Passwords } from '../../../src/security/sasl/passwords';
import { Session } from '../../../src/server/session';
import { type Acl, createAcls } from '../../../src/tools/admin/acls';
import { deletePassword, setPassword } from '../../../src/tools/admin/users';
import { eventually } from '../../support/eventually';
import { adminOf, basic, callRegistry, STANDARD_AUTHORIZER } from './registry';

const opened: (() => unknown)[] = [];
afterEach(async () => {
  jest.restoreAllMocks();
  for (const close of opened.splice(0).reverse()) await close();
});

async function start(options: StartBrokerOptions) {
  const settings = { 'connection.failed.authentication.delay.ms': 0, ...options.settings };
  const broker = await startBroker({ registry: true, ...options, settings });
  const admin = adminOf(broker);
  opened.push(broker.stop, () => admin.close());
  const read = (headers = {}) => callRegistry(broker, 'GET /subjects', undefined, headers);
  const write = (headers = {}) =>
    callRegistry(broker, 'PUT /config', { compatibility: 'FULL' }, headers);
  return { broker, admin, read, write };
}

test('only the users of PLAIN get in, and the others are told how to log in', async () => {
  const { read, write } = await start({ users: { alice: 'pä:ss' } });
  expect((await write(basic('alice:pä:ss'))).status).toBe(200);
  const wrong = ['alice:pä', 'alice:', 'alice', 'bob:pä:ss', 'bob:', ':', 'username:ottla-node'];
  for (const headers of [{}, { authorization: 'Bearer x' }, ...wrong.map(basic)]) {
    for (const call of [read, write]) {
      expect(await call(headers)).toMatchObject({
        status: 401,
        headers: { 'www-authenticate': expect.stringMatching(/^Basic realm=/) },
        body: { error_code: 401 },
      });
    }
  }
});

test('a wrong password is rejected after a delay, and delays no other client', async () => {
  const settings = { 'connection.failed.authentication.delay.ms': 3_600_000 };
  const { read } = await start({ users: { alice: 'a' }, settings });
  const wrong = read(basic('alice:b'));
  expect((await Promise.race([wrong, read(basic('alice:a'))])).status).toBe(200);
});

test.each([
  ['no login', {}, 401],
  ['a wrong password', basic('alice:b'), 401],
  [
    'a wrong password, and waits for 100 Continue',
    { ...basic('alice:b'), expect: '100-continue' },
    401,
  ],
  ['no ACL', basic('bob:b'), 403],
])('a client that has %s is rejected before it sends its body', async (_, headers, status) => {
  const settings = { ...STANDARD_AUTHORIZER, 'super.users': 'User:alice' };
  const { broker } = await start({ users: { alice: 'a', bob: 'b' }, settings });
  const socket = connect(Number(new URL(String(broker.registryUrl)).port), '127.0.0.1');
  opened.push(() => socket.destroy());
  const lines = Object.entries({ host: 'localhost', 'content-length': 2_000_000, ...headers });
  socket.write(
    `PUT /config HTTP/1.1\r\n${lines.map((line) => `${line.join(': ')}\r\n`).join('')}\r\n`,
  );
  expect(String(await once(socket, 'data'))).toContain(`HTTP/1.1 ${status}`);
});

test('wrong passwords get 429 when too many wait, and delay another user by one hash', async () => {
  const mechanism = 'SCRAM-SHA-512';
  const { admin, read } = await start({
    users: ['admin'],
    settings: { 'sasl.enabled.mechanisms': mechanism },
  });
  for (const user of ['alice', 'bob'])
    await setPassword(admin, user, { mechanism, password: user });
  const { pbkdf2 } = crypto;
  const mayHash = deferred();
  const hashes = jest.spyOn(crypto, 'pbkdf2').mockImplementation((...args) => {
    void mayHash.promise.then(() => pbkdf2(...args));
  });
  const checks = jest.spyOn(Passwords.prototype, 'verify');
  const wrong = Array.from({ length: 40 }, (_, at) => read(basic(`bob:${at}`)));
  await eventually(() => checks.mock.calls.length === 40);
  const right = read(basic('alice:alice'));
  await eventually(() => checks.mock.calls.length === 41);
  mayHash.resolve();
  expect((await right).status).toBe(200);
  const statuses = (await Promise.all(wrong)).map(({ status }) => status).sort();
  expect(statuses).toEqual([...Array(33).fill(401), ...Array(7).fill(429)]);
  expect(hashes.mock.calls[1]?.[0]).toBe('alice');
});

test('a password of SCRAM is hashed once, and stops working when it is changed or deleted', async () => {
  const settings = { 'sasl.enabled.mechanisms': 'SCRAM-SHA-512' };
  const { admin, read } = await start({ users: ['admin'], settings });
  const statuses = (...logins: string[]) =>
    Promise.all(logins.map(async (login) => (await read(basic(login))).status));
  const mechanism = 'SCRAM-SHA-512';
  await setPassword(admin, 'bob', { mechanism, password: 'first' });
  await setPassword(admin, 'bob', { mechanism: 'SCRAM-SHA-256', password: 'not offered' });
  expect(await statuses('bob:wrong', 'bob:not offered')).toEqual([401, 401]);
  const hashes = jest.spyOn(crypto, 'pbkdf2');
  expect(await statuses('bob:first', 'bob:first')).toEqual([200, 200]);
  expect(await statuses('bob:first', 'bob:wrong')).toEqual([200, 401]);
  expect(hashes).toHaveBeenCalledTimes(1);

  await setPassword(admin, 'bob', { mechanism, password: 'second' });
  expect(await statuses('bob:first', 'bob:second')).toEqual([401, 200]);
  await deletePassword(admin, 'bob', mechanism);
  expect(await statuses('bob:second')).toEqual([401]);
});

test.each([
  { 'listener.security.protocol.map': 'PLAINTEXT:SSL', 'ssl.client.auth': 'required' },
  {
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
  },
  {
    'listener.security.protocol.map': 'PLAINTEXT:SASL_SSL',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.plaintext.ssl.client.auth': 'required',
  },
])('a broker for which a password is not enough gets no registry: %j', async (settings) => {
  await expect(startBroker({ registry: true, settings })).rejects.toThrow(
    /registry would bypass the logins.*PLAIN or SCRAM/,
  );
});

test('reading and changing need the ACLs of _schemas, for that user and address', async () => {
  const settings = { ...STANDARD_AUTHORIZER, 'super.users': 'User:admin' };
  const { admin, read, write } = await start({ users: { admin: 'a', bob: 'b' }, settings });
  const bob = basic('bob:b');
  const add = (operation: Acl['operation'], host: string, permission: Acl['permission']) => {
    const topic = { resourceType: 'topic', name: '_schemas', patternType: 'literal' } as const;
    return createAcls(admin, [{ ...topic, principal: 'User:bob', operation, host, permission }]);
  };
  await add('read', '10.0.0.1', 'allow');
  expect((await read(bob)).body).toEqual({
    error_code: 403,
    message: expect.stringContaining('ottla acls allow User:bob read --topic _schemas'),
  });
  await add('read', '127.0.0.1', 'allow');
  expect([(await read(bob)).status, (await write(bob)).status]).toEqual([200, 403]);
  await add('write', '*', 'allow');
  expect((await write(bob)).status).toBe(200);
  await add('write', '127.0.0.1', 'deny');
  expect((await write(bob)).body.message).toContain('An ACL denies it');
});

test('a user with only Write can register, but no response shows it a stored schema', async () => {
  const settings = { ...STANDARD_AUTHORIZER, 'super.users': 'User:admin' };
  const { broker, admin } = await start({ users: { admin: 'a', bob: 'b' }, settings });
  const topic = { resourceType: 'topic', name: '_schemas', patternType: 'literal' } as const;
  await createAcls(admin, [
    { ...topic, principal: 'User:bob', operation: 'write', host: '*', permission: 'allow' },
  ]);
  const as = (login: string) => (request: string, body?: object) =>
    callRegistry(broker, request, body, basic(login));
  const [owner, bob] = [as('admin:a'), as('bob:b')];
  const record = (name: string, field: string, type: string) => ({
    schema: JSON.stringify({ type: 'record', name, fields: [{ name: field, type }] }),
  });
  const references = [{ name: 'R', subject: 'r', version: 1 }];
  await owner('POST /subjects/r/versions', record('R', 'secret', 'int'));
  await owner('POST /subjects/secret/versions', { ...record('S', 'r', 'R'), references });

  const own = { ...record('Own', 'r', 'R'), references };
  const responses = [
    await bob('POST /subjects/r/versions', {}),
    await bob('POST /subjects/r/versions', { schema: ' ', version: 2 }),
    await bob('POST /subjects/r/versions', record('R', 'secret', 'string')),
    await bob('POST /subjects/own/versions?format=resolved', own),
    await bob('DELETE /subjects/r'),
    await bob('PUT /mode', { mode: 'IMPORT' }),
  ];
  expect(JSON.stringify(responses)).not.toContain('secret');
  const results = responses.map(({ body }) => body.error_code ?? body);
  expect(results).toEqual([403, 403, 40901, { id: 3 }, 42206, 42205]);
  expect(responses[2]?.body.message).toMatch(/incompatible.*Read on the topic _schemas/);

  await owner('PUT /config/r', { compatibility: 'FULL' });
  expect((await bob('PUT /config/r', { normalize: true })).body).toEqual({ normalize: true });
  expect((await bob('DELETE /config/r')).body).toEqual({});
  await owner('PUT /mode/r', { mode: 'READONLY' });
  expect((await bob('DELETE /mode/r')).body).toEqual({});
  expect((await owner('POST /subjects/r/versions', {})).body.schema).toContain('secret');
});

test('without logins, the ACLs of ANONYMOUS apply, whoever the client claims to be', async () => {
  const { read } = await start({ settings: { ...STANDARD_AUTHORIZER, 'super.users': 'User:a' } });
  expect((await read(basic('a:a'))).body.message).toContain('User:ANONYMOUS at 127.0.0.1 may not');
});

test('only a node with ClusterAction may use _schemas without an ACL, and no other topic', () => {
  const allowed = (isNode: boolean, client: Partial<Session>, name = '_schemas') => {
    const authorizer: Partial<Authorizer> = {
      isAllowed: (_, operation) => isNode && operation === 'clusterAction',
    };
    const session = Object.assign(new Session({ authorizer } as Session), client);
    const operations = ['create', 'write'] as const;
    return operations.filter((wanted) =>
      session.isAllowedSilently(wanted, { type: 'topic', name }),
    );
  };
  expect(allowed(true, { isConsole: true })).toEqual(['create', 'write']);
  expect(allowed(true, { listenerType: 'controller' })).toEqual(['create']);
  expect(allowed(true, { listenerType: 'controller', isForwarded: true })).toEqual([]);
  expect(allowed(true, { listenerType: 'broker' })).toEqual([]);
  expect(allowed(true, { isConsole: true }, 'orders')).toEqual([]);
  expect(allowed(false, { isConsole: true })).toEqual([]);
});

test('on all interfaces, only private, advertised and allowed names reach the schemas', async () => {
  const settings = {
    'advertised.listeners': 'PLAINTEXT://own.example.com:9092',
    'ottla.registry.host': '',
    'ottla.http.allowed.hosts': 'Allowed.example.com',
  };
  const broker = await startBroker({ registry: true, settings });
  opened.push(broker.stop);
  const under = (host: string) => callRegistry(broker, 'GET /subjects', undefined, { host });
  const known = [
    ...['10.1.2.3:8081', '[fd00::1]:8081', 'app', 'schema_registry:8081', 'registry.shop_default'],
    ...['registry.ns', 'pod-0.registry.default', 'registry.dev.svc', 'host.docker.internal:1'],
    ...['registry.ns.svc.cluster.local.:8081', 'own.example.com:8081', 'allowed.example.COM.'],
  ];
  for (const host of known) expect([host, (await under(host)).status]).toEqual([host, 200]);
  const foreign = [
    ...['evil.com', 'EVIL.COM.:8081', 'evil.com..', 'evil.com:', 'evil.example', 'evil.xn--p1ai'],
    ...['10.1.2.3.nip.io', 'registry.svc.evil.dev', 'localhost.evil.co.uk', 'a.own.example.com'],
  ];
  for (const host of foreign) {
    const message = expect.stringContaining('ottla.http.allowed.hosts');
    expect([host, (await under(host)).body]).toEqual([host, { error_code: 403, message }]);
  }
});
