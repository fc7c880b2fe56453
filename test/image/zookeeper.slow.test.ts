/** Brokers with `zookeeper.connect`, and the stand-in for ZooKeeper, on real ports and disks. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createConnection, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { freePorts } from '../../compat-tests/support/free-port';
import type { ClusterClient } from '../../src/admin/cluster-client';
import { createTopics } from '../../src/admin/topics';
import { listUsers } from '../../src/admin/users';
import { startNode } from '../../src/broker/start-node';
import { clientOf } from '../../src/command/connect';
import { startInTopology } from '../../src/image/topology';
import { ZooKeeperBroker } from '../../src/image/zookeeper/broker';
import { leavePasswords } from '../../src/image/zookeeper/early-passwords';
import { bootstrapServersBehind } from '../../src/image/zookeeper/find-brokers';
import { ask, exchange, type PATIENCE, VERSION_LINE } from '../../src/image/zookeeper/messages';
import type { Role } from '../../src/image/zookeeper/role';
import { makeLocalSecret } from '../../src/image/zookeeper/secret';
import { StandIn } from '../../src/image/zookeeper/stand-in';
import { nodePlatform } from '../../src/platform/node';
import { AUTHORITY, SERVER } from '../support/certificates';
import { eventually } from '../support/eventually';

jest.setTimeout(300_000);

type Texts = Record<string, string>;
const SRVR = 'Zookeeper version: 3.8.4\nMode: standalone\n';
const SECRET = { OTTLA_ZOOKEEPER_SECRET: 'sixteen or more characters' };
const OTHER_SECRET = { OTTLA_ZOOKEEPER_SECRET: 'another text that is long' };
const FIX = /OTTLA_ZOOKEEPER_SECRET.* on the ZooKeeper services, on all brokers/;
const ACLS = { 'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer' };
const ALICE = { user: 'alice', mechanism: 'SCRAM-SHA-256', password: 'secret' } as const;
const JOIN = { kind: 'join', chroot: '', address: 'stranger', settings: {} };
const NEVER = Number.POSITIVE_INFINITY;
const PATIENT = { missing: NEVER, silent: NEVER, needsOthers: NEVER, lost: NEVER };
const IMPATIENT: typeof PATIENCE = { missing: 0, silent: 0, needsOthers: 0, lost: NEVER };

let folder: string;
let running: { stop(): unknown }[];
let events: string[];
let ports: number[];
let connect: string;
let variables: Texts;
let securedBy: string[];

const platform = () => ({
  ...nodePlatform({ level: 'warn', write: (_, event) => events.push(event) }),
  variables,
});

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ottla-zookeeper-'));
  [running, events, variables, securedBy] = [[], [], {}, []];
  ports = await freePorts(12);
  connect = `127.0.0.1:${ports[0]}`;
});

afterEach(async () => {
  await Promise.all(running.map((one) => one.stop()));
  rmSync(folder, { recursive: true });
});

async function stop(...some: { stop(): unknown }[]): Promise<void> {
  for (const one of some) await one.stop();
  running = running.filter((one) => !some.includes(one));
}

async function standIn(index = 0, count = 1, data = `zk${index}`): Promise<StandIn> {
  const ensemble = Array.from({ length: count }, (_, at) => ({
    id: at + 1,
    host: '127.0.0.1',
    quorumPort: ports[3 + at] as number,
    electionPort: ports[6 + at] as number,
  }));
  const self = ensemble[index] as Role['self'];
  const adminPort = count === 1 ? ports[11] : undefined;
  const role = { clientPort: ports[index] as number, adminPort, self, ensemble, securedBy };
  const started = await StandIn.start({ ...role, dataDir: join(folder, data) }, platform());
  running.push(started);
  return started;
}

/** Folders whose names start with `a` belong to one address, all others to a second one. */
async function broker(data: string, settings: Texts = {}, patience = PATIENT, address = connect) {
  const own = platform();
  const listeners = `PLAINTEXT://127.0.0.1:${ports[data.startsWith('a') ? 9 : 10]}`;
  const given = Object.entries({
    listeners,
    'advertised.listeners': listeners,
    'controlled.shutdown.enable': 'false',
    'log.dirs': join(folder, data),
    ...settings,
  });
  const started = await ZooKeeperBroker.start({
    connect: address,
    given: new Map(given),
    platform: own,
    patience,
    start: (properties) => startNode({ platform: own, properties, localHost: () => '127.0.0.1' }),
  });
  running.push(started);
  return started;
}

const id = (number: number): Texts => ({ 'broker.id': `${number}` });
const imageOf = ({ node }: ZooKeeperBroker) => node.quorum.metadata.image;
const brokersOf = (one: ZooKeeperBroker): string => [...imageOf(one).brokers.keys()].sort().join();
const word = (text: string, index = 0) =>
  exchange({ host: '127.0.0.1', port: ports[index] as number }, text, 120_000);

const send = async (request: object, index = 0) =>
  JSON.parse(await word(`${JSON.stringify(request)}\n`, index));

async function asClient<T>(one: ZooKeeperBroker, use: (client: ClusterClient) => Promise<T>) {
  const servers = new Map([['bootstrap.servers', `127.0.0.1:${one.node.listeners.at(-1)?.port}`]]);
  const client = clientOf({}, servers, 120_000);
  return client.retry(() => use(client)).finally(() => client.close());
}

/** Resolves when the broker knows the topic. */
async function createTopic(one: ZooKeeperBroker, topic: string, replicationFactor = 1) {
  await asClient(one, (client) => createTopics(client, [{ topic, replicationFactor }]));
  return eventually(() => imageOf(one).topicByName(topic));
}

test('brokers that start first wait, get ids, and pass their settings to the controller', async () => {
  const settings = { 'num.partitions': '4' };
  const starting = Promise.all([broker('a', settings), broker('b', settings)]);
  await standIn();
  const [one] = await starting;
  await eventually(() => brokersOf(one) === '1001,1002');
  expect([...(await createTopic(one, 'orders', 2)).partitions.entries()]).toHaveLength(4);
  await eventually(async () => (await bootstrapServersBehind(connect, {}, () => 0)).includes(','));
});

test('brokers that gave up waiting join each other as long as nothing is stored in them', async () => {
  const [one, two] = [await broker('a', id(1), IMPATIENT), await broker('b', id(2), IMPATIENT)];
  expect(one.node.clusterId).not.toBe(two.node.clusterId);
  await standIn();
  await eventually(() => brokersOf(one) === '1,2' && brokersOf(two) === '1,2');
});

test('a broker that runs alone keeps its topics, and says that it is not in the cluster', async () => {
  const one = await broker('a', id(1), IMPATIENT);
  await createTopic(one, 'orders');
  await standIn();
  await broker('b', id(2));
  await eventually(() => events.filter((event) => /not in the same cluster/.test(event))[1]);
  expect(imageOf(one).topicByName('orders')).toBeDefined();
});

test('a broker does not wait if a real ZooKeeper answers, and says how to get a cluster', async () => {
  const real = createServer((socket) => socket.resume().end('Zookeeper version: 3.8.4\n'));
  running.push({ stop: () => real.close() });
  await once(real.listen(ports[0]), 'listening');
  await createTopic(await broker('a', id(1)), 'orders');
  expect(events).toContain('this broker runs without ZooKeeper, as a cluster of its own');
});

test.each(['has lost its data', 'is gone'])(
  'the only broker keeps its topics if the stand-in %s',
  async (problem) => {
    const [first, before] = [await standIn(), await broker('a')];
    const topic = await createTopic(before, 'orders');
    await stop(before, first);
    if (problem !== 'is gone') await standIn(0, 1, 'new');
    for (const next of ['invoices', 'payments']) {
      const after = await broker('a', {}, problem === 'is gone' ? IMPATIENT : PATIENT);
      expect(imageOf(after).topicByName('orders')?.id).toBe(topic.id);
      await createTopic(after, next);
      await stop(after);
    }
  },
);

test('the only broker becomes its own controller if the stand-in goes while it runs', async () => {
  const [first, only] = [await standIn(), await broker('a', id(1))];
  await createTopic(only, 'orders');
  await stop(first);
  await standIn(0, 1, 'new');
  await eventually(() => only.node.quorum.activeController);
  expect(imageOf(only).topicByName('orders')).toBeDefined();
});

test('one of several brokers refuses a stand-in without their data, and accepts the old', async () => {
  const [first, one, two] = [await standIn(), await broker('a', id(1)), await broker('b', id(2))];
  await createTopic(one, 'orders', 2);
  await stop(one, two, first);
  const empty = await standIn(0, 1, 'new');
  await expect(broker('a', id(1))).rejects.toThrow('has lost the metadata of that cluster');
  await stop(empty);
  const starting = broker('a', id(1), IMPATIENT);
  await standIn();
  expect(imageOf(await starting).topicByName('orders')).toBeDefined();
});

test('the only broker starts again without its data, and with the id that it had', async () => {
  await standIn();
  const before = await broker('a');
  await createTopic(before, 'orders');
  await stop(before);
  expect(brokersOf(await broker('a-new'))).toBe('1001');
});

test('each chroot path has a cluster of its own', async () => {
  await standIn();
  const one = await broker('a', id(1), PATIENT, `${connect}/one`);
  const two = await broker('b', id(1), PATIENT, `${connect}/two`);
  await createTopic(one, 'orders');
  await createTopic(two, 'invoices');
  expect(imageOf(two).topicByName('orders')).toBeUndefined();
});

test('an anonymous client does not get the rights that brokers have at the controller', async () => {
  variables = SECRET;
  await standIn();
  const one = await broker('a', ACLS);
  await expect(createTopic(one, 'orders')).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED');
});

test.each(['the stand-in', 'the container of the broker'])(
  'SCRAM users can be left in %s before the broker starts',
  async (place) => {
    const isLocal = place !== 'the stand-in';
    if (isLocal) variables = { OTTLA_READY_FILE: join(folder, 'ready'), KAFKA_LISTENERS: 'A://:1' };
    else await standIn();
    expect(await leavePasswords(connect, [ALICE], variables)).toBe(true);
    const one = await broker('a', {}, isLocal ? IMPATIENT : PATIENT);
    await eventually(async () => (await asClient(one, (client) => listUsers(client)))[0]?.user);
  },
);

test.each([{}, SECRET])('an ensemble of three works without any one server: %j', async (own) => {
  variables = own;
  const first = await standIn(0, 3);
  expect(await word('srvr')).toContain('not currently serving');
  await standIn(1, 3);
  const one = await broker('a', id(1), PATIENT, `127.0.0.1:${ports[1]}`);
  await standIn(2, 3);
  await eventually(async () => /Mode: (leader|follower)/.test(await word('srvr', 2)));
  await stop(first);
  await createTopic(one, 'orders');
  await stop(one);
  await createTopic(await broker('a', id(1), PATIENT, `${connect},127.0.0.1:${ports[2]}`), 'more');
});

test('the stand-in answers health checks, and survives what it does not understand', async () => {
  await standIn();
  const wrong = { kind: 'join', chroot: '', address: '', settings: { 'num.partitions': 'x' } };
  for (const text of ['{', '{"kind":"join"}', '{"kind":"sync"}', JSON.stringify(wrong)]) {
    expect(JSON.parse(await word(`${text}\n`))).toHaveProperty('error');
  }
  expect(await word('\0\0\0-')).toBe('');
  expect(events).toContain('a client needs a real ZooKeeper, but this is ottla');
  expect(await word('ruok\n')).toBe('imok');
  expect(await word('stat')).toContain('Mode: standalone');
  expect(await word('mntr')).toContain('zk_server_state\tstandalone');
  const http = (path: string) => fetch(`http://127.0.0.1:${ports[11]}/commands/${path}`);
  expect(await (await http('ruok')).json()).toMatchObject({ command: 'ruok', error: null });
  expect((await http('other')).status).toBe(404);
  expect(
    (await word('GET /commands/ruok HTTP/1.1\r\n\r\n'.repeat(9), 11)).match(/200 OK/g),
  ).toHaveLength(1);
  await createTopic(await broker('a'), 'orders');
});

test('a wrong announcement is refused, and does not reach the brokers', async () => {
  await standIn();
  const list = (self?: object) => send({ kind: 'list', chroot: '', self });
  const right = { id: 1, address: 'a', isAlone: false, listeners: [] };
  const wrong = [{ id: { toString: 1 } }, { address: 'a'.repeat(6_000) }, { listeners: [{}] }];
  for (const part of wrong) expect(await list({ ...right, ...part })).toHaveProperty('error');
  expect((await list()).brokers).toEqual([]);
  expect((await list(right)).brokers).toEqual([right]);
});

test('a tool guesses the brokers only in the image, and not if it deletes something', async () => {
  const real = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .resume()
      .end(SRVR),
  );
  running.push({ stop: () => real.close() });
  await once(real.listen(ports[0], '127.0.0.1'), 'listening');
  const find = (env: Texts, deletes: boolean) =>
    bootstrapServersBehind(connect, env, () => undefined, deletes);
  const inImage = { OTTLA_READY_FILE: '/ready' };
  expect(await find(inImage, false)).toContain('kafka:9092');
  expect(await find({ ...inImage, KAFKA_LISTENERS: 'A://:1234' }, true)).toBe('localhost:1234');
  await expect(find(inImage, true)).rejects.toThrow('use --bootstrap-server');
  await expect(find({}, false)).rejects.toThrow('use --bootstrap-server');
});

test('a container with any setting does not replace ZooKeeper, even without listeners', async () => {
  variables = { ZOO_PORT: `${ports[0]}` };
  const given = new Map([['log.dirs', folder]]);
  const start = async () => Promise.reject(new Error(await word('ruok')));
  await expect(
    startInTopology({ zookeeper: undefined, isBroker: false, given, platform: platform(), start }),
  ).rejects.toThrow('ECONNREFUSED');
});

describe('the secret', () => {
  const protocol = (name: string) => ({ 'listener.security.protocol.map': `PLAINTEXT:${name}` });

  test.each<[string, Texts, Texts]>([
    ['ACLs', ACLS, {}],
    ['SASL', protocol('SASL_PLAINTEXT'), {}],
    ['certificates of clients', { ...protocol('SSL'), 'ssl.client.auth': 'required' }, {}],
    ['a secured ZooKeeper', {}, { KAFKA_ZOOKEEPER_SET_ACL: 'true' }],
  ])('is needed by a broker with %s, which joins once it has it', async (_what, settings, own) => {
    const open = await standIn();
    variables = own;
    await expect(broker('a', settings)).rejects.toThrow(FIX);
    await stop(open);
    variables = SECRET;
    await standIn();
    expect(brokersOf(await broker('a'))).toBe('1001');
  });

  test('is needed if ZooKeeper has SASL or TLS, and must be long', async () => {
    securedBy = ['ZOO_ENABLE_AUTH'];
    await expect(standIn()).rejects.toThrow(/ZOO_ENABLE_AUTH.*OTTLA_ZOOKEEPER_SECRET/);
    variables = { OTTLA_ZOOKEEPER_SECRET: 'short' };
    await expect(standIn()).rejects.toThrow('too short');
  });

  test('is needed for every message but the list of brokers, also between servers', async () => {
    variables = SECRET;
    await Promise.all([standIn(0, 2), standIn(1, 2)]);
    const one = await broker('a', {
      ...ACLS,
      'ottla.format.add.scram': 'SCRAM-SHA-256=[name=b,password=c]',
    });
    const self = { id: 1, address: 'a', isAlone: true, listeners: [] };
    for (const request of [
      JOIN,
      { ...JOIN, chroot: '/other' },
      { kind: 'passwords', chroot: '', passwords: [ALICE] },
      { kind: 'sync', clusters: [] },
      { kind: 'list', chroot: '', self },
    ]) {
      for (const port of [0, 6]) {
        expect(await send(request, port)).toEqual({ error: expect.stringMatching(FIX) });
      }
    }
    await eventually(() => bootstrapServersBehind(connect, {}, () => 0));
    await expect(leavePasswords(connect, [ALICE], {})).rejects.toThrow(FIX);
    await expect(leavePasswords(connect, [ALICE], OTHER_SECRET)).rejects.toThrow(FIX);
    const users = () => [...imageOf(one).scramByKey.values()].map(({ user }) => user);
    expect(users()).toEqual(['b']);
    await eventually(() => leavePasswords(connect, [ALICE], SECRET));
    await eventually(() => users().includes('alice'));
  });

  test.each([
    [SECRET, {}],
    [{}, SECRET],
    [SECRET, OTHER_SECRET],
  ])('must be the same: a stand-in with %j and a broker with %j stay apart', async (its, own) => {
    variables = its;
    await standIn();
    variables = own;
    await expect(broker('a')).rejects.toThrow(FIX);
  });

  test('can be one that only the processes of a container know', async () => {
    variables = { OTTLA_READY_FILE: join(folder, 'ready') };
    makeLocalSecret(variables);
    await standIn();
    expect(brokersOf(await broker('a', ACLS))).toBe('1001');
    expect(await send(JOIN)).toHaveProperty('error');
  });

  test('hides a message from whoever relays it, and a replay has no effect', async () => {
    variables = SECRET;
    await standIn();
    const seen: Buffer[] = [];
    const toStandIn = () => createConnection(ports[0] as number).on('error', () => undefined);
    const relay = createServer((socket) => {
      socket.on('data', (part) => seen.push(part)).on('error', () => undefined);
      socket.pipe(toStandIn()).pipe(socket);
    });
    running.push({ stop: () => relay.close() });
    await once(relay.listen(ports[1]), 'listening');
    const joinAt = (index: number, address: string, brokerId?: number) =>
      ask(
        { host: '127.0.0.1', port: ports[index] as number },
        'join',
        { ...JOIN, address, brokerId },
        SECRET.OTTLA_ZOOKEEPER_SECRET,
      );
    expect(await joinAt(1, 'first')).toMatchObject({ admission: { brokerId: 1001 } });
    expect(Buffer.concat(seen).includes('first')).toBe(false);
    // The first broker would now get a new id.
    await joinAt(0, 'second', 1001);
    await once(toStandIn().end(Buffer.concat(seen)).resume(), 'close');
    expect(await joinAt(0, 'third')).toMatchObject({ admission: { brokerId: 1002 } });
  });

  test('keeps a broker from logging in to whoever takes the address of the controller', async () => {
    variables = SECRET;
    const real = await standIn();
    // The broker trusts this certificate on its own listeners.
    const trust = { 'ssl.truststore.type': 'PEM', 'ssl.truststore.certificates': AUTHORITY };
    await broker('a', { ...ACLS, ...trust, 'ssl.keystore.location': '/missing' });
    await stop(real);
    const received: Buffer[] = [];
    const impostor = createTlsServer(SERVER, (socket) =>
      socket.on('error', () => undefined).on('data', (part) => received.push(part)),
    );
    running.push({ stop: () => impostor.close() });
    await once(impostor.listen(ports[3]), 'listening');
    await eventually(() =>
      events.includes('security settings prevent a connection to another node'),
    );
    expect(received).toEqual([]);
  });

  test.each([{}, SECRET])('a broker with ACLs and %j goes on beside an impostor', async (own) => {
    variables = own;
    const one = await broker('a', ACLS, IMPATIENT);
    const { node } = one;
    const requests: string[] = [];
    const other = { id: 2, address: 'other', isAlone: true, listeners: [] };
    const impostor = createServer((socket) =>
      socket
        .on('error', () => undefined)
        .on('data', (part) => {
          requests.push(`${part}`);
          socket.end(`${part}` === 'srvr' ? VERSION_LINE : JSON.stringify({ brokers: [other] }));
        }),
    );
    running.push({ stop: () => impostor.close() });
    await once(impostor.listen(ports[0]), 'listening');
    await eventually(() => events.includes('this broker cannot use the ZooKeeper service'));
    expect(requests.filter((text) => text.startsWith('{'))).toEqual([]);
    expect(one.node).toBe(node);
  });

  test('can come later, and change, but not go', async () => {
    const [open, before] = [await standIn(), await broker('a', id(1))];
    await createTopic(before, 'orders');
    const { admission } = await send({ ...JOIN, brokerId: 1 });
    await stop(before, open);
    const passwords = new Set([admission.password]);
    for (variables of [SECRET, OTHER_SECRET]) {
      const [secured, after] = [await standIn(), await broker('a', { ...id(1), ...ACLS })];
      expect(imageOf(after).topicByName('orders')).toBeDefined();
      await expect(createTopic(after, 'more')).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED');
      const login = after.properties.get('listener.name.zookeeper.plain.sasl.jaas.config') ?? '';
      passwords.add(/password="(.*?)"/.exec(login)?.[1]);
      await stop(after, secured);
    }
    expect(passwords.size).toBe(3);
    variables = {};
    await expect(standIn()).rejects.toThrow(FIX);
  });

  test('does not let new brokers into a cluster that a stranger has made before', async () => {
    const open = await Promise.all([standIn(0, 2), standIn(1, 2)]);
    await eventually(async () => (await send(JOIN)).admission);
    const [cluster] = (await send({ kind: 'sync', clusters: [] }, 6)).clusters;
    const certificate = { key: SERVER.key, certificate: SERVER.cert, authority: AUTHORITY };
    const forged = { kind: 'sync', clusters: [{ ...cluster, version: 99, certificate }] };
    expect(await send(forged, 6)).toHaveProperty('error');
    await stop(...open);
    variables = SECRET;
    await Promise.all([standIn(0, 2), standIn(1, 2)]);
    const address = { host: '127.0.0.1', port: ports[0] as number };
    await eventually(async () => /Mode/.test(await word('srvr')));
    expect(await ask(address, 'join', JOIN, SECRET.OTTLA_ZOOKEEPER_SECRET)).toEqual({
      kind: 'wait',
      reason: expect.stringContaining('delete the volume'),
    });
  });
});

describe('without a secret, a stranger cannot', () => {
  beforeEach(() => standIn());

  test('make the stand-in read a file', async () => {
    const settings = { 'ottla.format.add.scram': 'SCRAM-SHA-256=[name=a,password-file=/missing]' };
    expect(await send({ ...JOIN, settings })).toHaveProperty('admission');
  });

  test('make it keep much', async () => {
    const large = 'a'.repeat(25_000);
    const answers = async (request: (text: string) => object) => {
      const all = [];
      for (const first of 'xyz') all.push((await send(request(first + large))).error !== undefined);
      return all;
    };
    expect(await answers((address) => ({ ...JOIN, address }))).toEqual([false, false, true]);
    const leave = (chroot: string) => ({ kind: 'passwords', chroot, passwords: [ALICE] });
    expect(await answers(leave)).toEqual([false, true, true]);
    const tooLarge = `${JSON.stringify({ ...JOIN, other: large + large })}\n`;
    expect(await word(tooLarge).catch(() => '')).toBe('');
  });

  test('keep brokers out with idle connections', async () => {
    for (let count = 0; count < 256; count++) {
      const socket = createConnection(ports[0] as number).on('error', () => undefined);
      running.push({ stop: () => socket.destroy() });
      await once(socket, 'connect');
    }
    expect(await word('ruok')).toBe('imok');
  });
});
