/** Brokers with `zookeeper.connect`, and the substitute for ZooKeeper, on real ports and disks. */

import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { planOf } from '../../../src/broker/plan/node-plan';
import { startInTopology } from '../../../src/cli/container/topology';
import { findBrokersViaZooKeeper } from '../../../src/cli/container/zookeeper/find-brokers';
import { queuePasswords } from '../../../src/cli/container/zookeeper/pending-passwords';
import { listUsers } from '../../../src/tools/admin/users';
import { eventually } from '../../support/eventually';
import { sampleVariants } from '../../support/variants';
import {
  ACLS,
  ALICE,
  asClient,
  broker,
  brokersOf,
  connect,
  createTopic,
  dir,
  events,
  fourLetterCommand,
  id,
  imageOf,
  LONG_TIMEOUT,
  NO_WAIT,
  next,
  platform,
  ports,
  running,
  SECRET,
  type Strings,
  send,
  stop,
  substitute,
} from './zookeeper-setup';

const SRVR = 'Zookeeper version: 3.8.4\nMode: standalone\n';

test('brokers that start first wait, get ids, and pass their settings to the controller', async () => {
  const settings = { 'num.partitions': '4' };
  const starting = Promise.all([broker('a', settings), broker('b', settings)]);
  await substitute();
  const [one] = await starting;
  await eventually(() => brokersOf(one) === '1001,1002');
  expect([...(await createTopic(one, 'orders', 2)).partitions.entries()]).toHaveLength(4);
  await eventually(async () => (await findBrokersViaZooKeeper(connect, {}, () => 0)).includes(','));
});

test('brokers that gave up waiting join each other as long as nothing is stored in them', async () => {
  const [one, two] = [await broker('a', id(1), NO_WAIT), await broker('b', id(2), NO_WAIT)];
  expect(one.node.clusterId).not.toBe(two.node.clusterId);
  await substitute();
  await eventually(() => brokersOf(one) === '1,2' && brokersOf(two) === '1,2');
});

test('a standalone broker keeps its topics, and says that it is not in the cluster', async () => {
  const one = await broker('a', id(1), NO_WAIT);
  await createTopic(one, 'orders');
  await substitute();
  await broker('b', id(2));
  await eventually(() => events.filter((event) => /not in the same cluster/.test(event))[1]);
  expect(imageOf(one).topicByName('orders')).toBeDefined();
});

test('a broker does not wait if a real ZooKeeper responds, and says how to get a cluster', async () => {
  const real = createServer((socket) => socket.resume().end('Zookeeper version: 3.8.4\n'));
  running.push({ stop: () => real.close() });
  await once(real.listen(ports[0]), 'listening');
  await createTopic(await broker('a', id(1)), 'orders');
  expect(events).toContain('this broker runs without ZooKeeper, as a single-node cluster');
});

test.each(['has lost its data', 'is gone'])(
  'the only broker keeps its topics if the substitute %s',
  async (problem) => {
    const [first, before] = [await substitute(), await broker('a')];
    const topic = await createTopic(before, 'orders');
    await stop(before, first);
    if (problem !== 'is gone') await substitute(0, 1, 'new');
    for (const next of ['invoices', 'payments']) {
      const after = await broker('a', {}, problem === 'is gone' ? NO_WAIT : LONG_TIMEOUT);
      expect(imageOf(after).topicByName('orders')?.id).toBe(topic.id);
      await createTopic(after, next);
      await stop(after);
    }
  },
);

test('the only broker becomes its own controller if the substitute disappears while it runs', async () => {
  const [first, only] = [await substitute(), await broker('a', id(1))];
  await createTopic(only, 'orders');
  await stop(first);
  await substitute(0, 1, 'new');
  await eventually(() => only.node.quorum.activeController);
  expect(imageOf(only).topicByName('orders')).toBeDefined();
});

test('one of several brokers rejects a substitute without their data, and accepts the old', async () => {
  const [first, one, two] = [
    await substitute(),
    await broker('a', id(1)),
    await broker('b', id(2)),
  ];
  await createTopic(one, 'orders', 2);
  await stop(one, two, first);
  const empty = await substitute(0, 1, 'new');
  await expect(broker('a', id(1))).rejects.toThrow('has lost the metadata of that cluster');
  await stop(empty);
  const starting = broker('a', id(1), NO_WAIT);
  await substitute();
  expect(imageOf(await starting).topicByName('orders')).toBeDefined();
});

test('the only broker restarts without its data, and with the id that it had', async () => {
  await substitute();
  const before = await broker('a');
  await createTopic(before, 'orders');
  await stop(before);
  expect(brokersOf(await broker('a-new'))).toBe('1001');
});

test('each chroot path has a cluster of its own', async () => {
  await substitute();
  const one = await broker('a', id(1), LONG_TIMEOUT, `${connect}/one`);
  const two = await broker('b', id(1), LONG_TIMEOUT, `${connect}/two`);
  await createTopic(one, 'orders');
  await createTopic(two, 'invoices');
  expect(imageOf(two).topicByName('orders')).toBeUndefined();
});

test('an anonymous client does not get the rights that brokers have at the controller', async () => {
  next.variables = SECRET;
  await substitute();
  const one = await broker('a', ACLS);
  await expect(createTopic(one, 'orders')).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED');
});

test.each(['the substitute', 'the container of the broker'])(
  'SCRAM users can be queued in %s before the broker starts',
  async (place) => {
    const isLocal = place !== 'the substitute';
    if (isLocal)
      next.variables = { OTTLA_READY_FILE: join(dir, 'ready'), KAFKA_LISTENERS: 'A://:1' };
    else await substitute();
    expect(await queuePasswords(connect, [ALICE], next.variables)).toBe(true);
    const one = await broker('a', {}, isLocal ? NO_WAIT : LONG_TIMEOUT);
    await eventually(async () => (await asClient(one, (client) => listUsers(client)))[0]?.user);
  },
);

test.each(sampleVariants([{}, SECRET], 1))(
  'an ensemble of three works without any one server: %j',
  async (own) => {
    next.variables = own;
    const first = await substitute(0, 3);
    expect(await fourLetterCommand('srvr')).toContain('not currently serving');
    await substitute(1, 3);
    const one = await broker('a', id(1), LONG_TIMEOUT, `127.0.0.1:${ports[1]}`);
    await substitute(2, 3);
    await eventually(async () =>
      /Mode: (leader|follower)/.test(await fourLetterCommand('srvr', 2)),
    );
    await stop(first);
    await createTopic(one, 'orders');
    await stop(one);
    await createTopic(
      await broker('a', id(1), LONG_TIMEOUT, `${connect},127.0.0.1:${ports[2]}`),
      'more',
    );
  },
);

test('the substitute serves health checks, and survives what it does not understand', async () => {
  await substitute();
  const wrong = { kind: 'join', chroot: '', address: '', settings: { 'num.partitions': 'x' } };
  for (const text of ['{', '{"kind":"join"}', '{"kind":"sync"}', JSON.stringify(wrong)]) {
    expect(JSON.parse(await fourLetterCommand(`${text}\n`))).toHaveProperty('error');
  }
  expect(await fourLetterCommand('\0\0\0-')).toBe('');
  expect(events).toContain('a client needs a real ZooKeeper, but this is ottla');
  expect(await fourLetterCommand('ruok\n')).toBe('imok');
  expect(await fourLetterCommand('stat')).toContain('Mode: standalone');
  expect(await fourLetterCommand('mntr')).toContain('zk_server_state\tstandalone');
  const http = (path: string) => fetch(`http://127.0.0.1:${ports[11]}/commands/${path}`);
  expect(await (await http('ruok')).json()).toMatchObject({ command: 'ruok', error: null });
  expect((await http('other')).status).toBe(404);
  expect(
    (await fourLetterCommand('GET /commands/ruok HTTP/1.1\r\n\r\n'.repeat(9), 11)).match(/200 OK/g),
  ).toHaveLength(1);
  await createTopic(await broker('a'), 'orders');
});

test('a wrong announcement is rejected, and does not reach the brokers', async () => {
  await substitute();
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
  const find = (env: Strings, deletes: boolean) =>
    findBrokersViaZooKeeper(connect, env, () => undefined, { isDestructive: deletes });
  const inImage = { OTTLA_READY_FILE: '/ready' };
  expect(await find(inImage, false)).toContain('kafka:9092');
  expect(await find({ ...inImage, KAFKA_LISTENERS: 'A://:1234' }, true)).toBe('localhost:1234');
  await expect(find(inImage, true)).rejects.toThrow('use --bootstrap-server');
  await expect(find({}, false)).rejects.toThrow('use --bootstrap-server');
});

test('a container with any setting does not replace ZooKeeper, even without listeners', async () => {
  next.variables = { ZOO_PORT: `${ports[0]}` };
  const given = planOf(new Map([['log.dirs', dir]]));
  const start = async () => Promise.reject(new Error(await fourLetterCommand('ruok')));
  await expect(
    startInTopology({
      zookeeper: undefined,
      isZooKeeperSecured: false,
      isKnownBroker: false,
      userPlan: given,
      platform: platform(),
      start,
    }),
  ).rejects.toThrow('ECONNREFUSED');
});
