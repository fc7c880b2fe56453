/** What strangers and impostors can do to the substitute for ZooKeeper and its brokers. */
import { once } from 'node:events';
import { createConnection, createServer } from 'node:net';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { findBrokersViaZooKeeper } from '../../../src/cli/container/zookeeper/find-brokers';
import { sendRequest, VERSION_LINE } from '../../../src/cli/container/zookeeper/messages';
import { queuePasswords } from '../../../src/cli/container/zookeeper/pending-passwords';
import { createLocalSecret } from '../../../src/cli/container/zookeeper/secret';
import { isProtected } from '../../../src/tools/endpoints/options';
import { AUTHORITY, SERVER } from '../../support/certificates';
import { eventually } from '../../support/eventually';
import {
  ACLS,
  ALICE,
  broker,
  brokersOf,
  connect,
  createTopic,
  dir,
  events,
  fourLetterCommand,
  id,
  imageOf,
  NO_WAIT,
  next,
  ports,
  running,
  SECRET,
  type Strings,
  send,
  stop,
  substitute,
} from './zookeeper-setup';

const OTHER_SECRET = { OTTLA_ZOOKEEPER_SECRET: 'another text that is long' };
const FIX = /OTTLA_ZOOKEEPER_SECRET.* on the ZooKeeper services, on all brokers/;
const OPEN_ACLS = { ...ACLS, 'allow.everyone.if.no.acl.found': 'true' };
const JOIN = { kind: 'join', chroot: '', address: 'stranger', settings: {} };

describe('the secret', () => {
  const protocol = (name: string) => ({ 'listener.security.protocol.map': `PLAINTEXT:${name}` });

  test.each<[string, Strings, Strings]>([
    ['ACLs', ACLS, {}],
    ['SASL', protocol('SASL_PLAINTEXT'), {}],
    ['certificates of clients', { ...protocol('SSL'), 'ssl.client.auth': 'required' }, {}],
    ['a secured ZooKeeper', {}, { KAFKA_ZOOKEEPER_SET_ACL: 'true' }],
    ['open ACLs and SASL', { ...OPEN_ACLS, ...protocol('SASL_PLAINTEXT') }, {}],
    ['open ACLs and TLS', { ...OPEN_ACLS, ...protocol('SSL') }, {}],
    ['open ACLs and a secured ZooKeeper', OPEN_ACLS, { KAFKA_ZOOKEEPER_SET_ACL: 'true' }],
  ])('is needed by a broker with %s, which joins once it has it', async (_what, settings, own) => {
    const open = await substitute();
    next.variables = own;
    await expect(broker('a', settings)).rejects.toThrow(FIX);
    await stop(open);
    next.variables = SECRET;
    await substitute();
    expect(brokersOf(await broker('a'))).toBe('1001');
  });

  test.each([
    { variables: {}, warnings: 2 },
    { variables: SECRET, warnings: 0 },
  ])(
    'is optional if anonymous clients may do everything: two brokers with $variables log $warnings warnings',
    async ({ variables, warnings }) => {
      next.variables = variables;
      await substitute();
      // Many files map protocols that no listener uses.
      const settings = { ...OPEN_ACLS, ...protocol('PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL') };
      await broker('a', settings);
      const second = await broker('b', settings);
      await createTopic(second, 'orders', 2);
      expect(events.filter((event) => event.includes('bypass'))).toHaveLength(warnings);
      // The console and the metrics still ask for their tokens.
      expect(isProtected(second.node)).toBe(true);
    },
  );

  test("is needed with open ACLs if only the broker's settings say that ZooKeeper is secured", async () => {
    await substitute();
    next.securedBy = ['zookeeper.set.acl'];
    await expect(broker('a', OPEN_ACLS)).rejects.toThrow(FIX);
  });

  test('is needed if ZooKeeper has SASL or TLS, and must be long', async () => {
    next.securedBy = ['ZOO_ENABLE_AUTH'];
    await expect(substitute()).rejects.toThrow(/ZOO_ENABLE_AUTH.*OTTLA_ZOOKEEPER_SECRET/);
    next.variables = { OTTLA_ZOOKEEPER_SECRET: 'short' };
    await expect(substitute()).rejects.toThrow('too short');
  });

  test('is needed for every message but the list of brokers, also between servers', async () => {
    next.variables = SECRET;
    await Promise.all([substitute(0, 2), substitute(1, 2)]);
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
    await eventually(() => findBrokersViaZooKeeper(connect, {}, () => 0));
    await expect(queuePasswords(connect, [ALICE], {})).rejects.toThrow(FIX);
    await expect(queuePasswords(connect, [ALICE], OTHER_SECRET)).rejects.toThrow(FIX);
    const users = () => [...imageOf(one).scramByKey.values()].map(({ user }) => user);
    expect(users()).toEqual(['b']);
    await eventually(() => queuePasswords(connect, [ALICE], SECRET));
    await eventually(() => users().includes('alice'));
  });

  test.each([
    [SECRET, {}],
    [{}, SECRET],
    [SECRET, OTHER_SECRET],
  ])('must be the same: a substitute with %j and a broker with %j stay apart', async (its, own) => {
    next.variables = its;
    await substitute();
    next.variables = own;
    await expect(broker('a')).rejects.toThrow(FIX);
  });

  test('can be one that only the processes of a container know', async () => {
    next.variables = { OTTLA_READY_FILE: join(dir, 'ready') };
    createLocalSecret(next.variables);
    await substitute();
    expect(brokersOf(await broker('a', ACLS))).toBe('1001');
    expect(await send(JOIN)).toHaveProperty('error');
  });

  test('hides a message from a relay, and a replay has no effect', async () => {
    next.variables = SECRET;
    await substitute();
    const seen: Buffer[] = [];
    const toSubstitute = () => createConnection(ports[0] as number).on('error', () => undefined);
    const relay = createServer((socket) => {
      socket.on('data', (part) => seen.push(part)).on('error', () => undefined);
      socket.pipe(toSubstitute()).pipe(socket);
    });
    running.push({ stop: () => relay.close() });
    await once(relay.listen(ports[1]), 'listening');
    const joinAt = (index: number, address: string, brokerId?: number) =>
      sendRequest(
        { host: '127.0.0.1', port: ports[index] as number },
        'join',
        { ...JOIN, address, brokerId },
        SECRET.OTTLA_ZOOKEEPER_SECRET,
      );
    expect(await joinAt(1, 'first')).toMatchObject({ admission: { brokerId: 1001 } });
    expect(Buffer.concat(seen).includes('first')).toBe(false);
    // The first broker would now get a new id.
    await joinAt(0, 'second', 1001);
    await once(toSubstitute().end(Buffer.concat(seen)).resume(), 'close');
    expect(await joinAt(0, 'third')).toMatchObject({ admission: { brokerId: 1002 } });
  });

  test('keeps a broker from logging in to an impostor of the controller', async () => {
    next.variables = SECRET;
    const real = await substitute();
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

  test.each([{}, SECRET])(
    'a broker with ACLs and %j keeps running beside an impostor',
    async (own) => {
      next.variables = own;
      const one = await broker('a', ACLS, NO_WAIT);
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
    },
  );

  test('can be added later and changed, but not removed', async () => {
    const [open, before] = [await substitute(), await broker('a', id(1))];
    await createTopic(before, 'orders');
    const { admission } = await send({ ...JOIN, brokerId: 1 });
    await stop(before, open);
    const passwords = new Set([admission.password]);
    for (const own of [SECRET, OTHER_SECRET]) {
      next.variables = own;
      const [secured, after] = [await substitute(), await broker('a', { ...id(1), ...ACLS })];
      expect(imageOf(after).topicByName('orders')).toBeDefined();
      await expect(createTopic(after, 'more')).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED');
      const login = after.properties.get('listener.name.zookeeper.plain.sasl.jaas.config') ?? '';
      passwords.add(/password="(.*?)"/.exec(login)?.[1]);
      await stop(after, secured);
    }
    expect(passwords.size).toBe(3);
    next.variables = {};
    await expect(substitute()).rejects.toThrow(FIX);
  });

  test('does not let new brokers into a cluster that an attacker created earlier', async () => {
    const open = await Promise.all([substitute(0, 2), substitute(1, 2)]);
    await eventually(async () => (await send(JOIN)).admission);
    const [cluster] = (await send({ kind: 'sync', clusters: [] }, 6)).clusters;
    const certificate = { key: SERVER.key, certificate: SERVER.cert, authority: AUTHORITY };
    const forged = { kind: 'sync', clusters: [{ ...cluster, version: 99, certificate }] };
    expect(await send(forged, 6)).toHaveProperty('error');
    await stop(...open);
    next.variables = SECRET;
    await Promise.all([substitute(0, 2), substitute(1, 2)]);
    const address = { host: '127.0.0.1', port: ports[0] as number };
    await eventually(async () => /Mode/.test(await fourLetterCommand('srvr')));
    expect(await sendRequest(address, 'join', JOIN, SECRET.OTTLA_ZOOKEEPER_SECRET)).toEqual({
      kind: 'wait',
      reason: expect.stringContaining('delete the volume'),
    });
  });
});

describe('without a secret, an attacker cannot', () => {
  beforeEach(() => substitute());

  test('make the substitute read a file', async () => {
    const settings = { 'ottla.format.add.scram': 'SCRAM-SHA-256=[name=a,password-file=/missing]' };
    expect(await send({ ...JOIN, settings })).toHaveProperty('admission');
  });

  test('make it store much data', async () => {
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
    expect(await fourLetterCommand(tooLarge).catch(() => '')).toBe('');
  });

  test('keep brokers out with idle connections', async () => {
    for (let count = 0; count < 256; count++) {
      const socket = createConnection(ports[0] as number).on('error', () => undefined);
      running.push({ stop: () => socket.destroy() });
      await once(socket, 'connect');
    }
    expect(await fourLetterCommand('ruok')).toBe('imok');
  });
});
