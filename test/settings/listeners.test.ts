import { OperatorError } from '../../src/base/operator-error';
import { readListeners } from '../../src/settings/listeners';
import { Settings } from '../../src/settings/settings';
import { singleNodeProperties } from '../support/single-node-properties';

const BASE = {
  'process.roles': 'broker,controller',
  'node.id': '1',
  'controller.listener.names': 'CONTROLLER',
};

function plan(properties: Readonly<Record<string, string>>) {
  const settings = new Settings(new Map(Object.entries({ ...BASE, ...properties })));
  return readListeners(settings, () => '192.0.2.7');
}

function errorOf(properties: Readonly<Record<string, string>>): string {
  try {
    plan(properties);
  } catch (error) {
    if (error instanceof OperatorError) return error.message;
    throw error;
  }
  throw new Error('it was not rejected');
}

test('each listener has a protocol, a type and an advertised address', () => {
  expect(plan({ listeners: 'PLAINTEXT://localhost:9092, CONTROLLER://127.0.0.1:9093' })).toEqual([
    {
      name: 'PLAINTEXT',
      host: 'localhost',
      port: 9092,
      protocol: 'PLAINTEXT',
      isForControllers: false,
      isAdvertised: true,
      advertised: { name: 'PLAINTEXT', host: 'localhost', port: 9092 },
    },
    {
      name: 'CONTROLLER',
      host: '127.0.0.1',
      port: 9093,
      protocol: 'PLAINTEXT',
      isForControllers: true,
      isAdvertised: true,
      advertised: { name: 'CONTROLLER', host: '127.0.0.1', port: 9093 },
    },
  ]);
});

test.each(['', '0.0.0.0', '[::]'])('every interface (%j) is advertised as this machine', (host) => {
  const [first] = plan({ listeners: `PLAINTEXT://${host}:9092,CONTROLLER://:9093` });
  expect(first?.advertised).toEqual({ name: 'PLAINTEXT', host: '192.0.2.7', port: 9092 });
});

test('only the listeners in advertised.listeners are advertised', () => {
  const listeners = plan({
    listeners: 'PLAINTEXT://:9092,OUTSIDE://:19092,CONTROLLER://:9093',
    'advertised.listeners': 'OUTSIDE://[2001:db8::1]:443',
    'inter.broker.listener.name': 'OUTSIDE',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT',
  });
  const told = listeners.filter(({ isAdvertised }) => isAdvertised);
  expect(told.map(({ advertised: { host, port } }) => `${host} ${port}`)).toEqual([
    '2001:db8::1 443',
    '192.0.2.7 9093',
  ]);
});

test('listener names are case-insensitive', () => {
  const [first] = plan({ listeners: 'plaintext://localhost:9092,controller://localhost:9093' });
  expect(first?.name).toBe('PLAINTEXT');
});

test('listener.security.protocol.map sets the protocol of each listener', () => {
  const listeners = plan({
    listeners: 'SSL://:1,CLIENTS://:2,CONTROLLER://:3',
    'inter.broker.listener.name': 'CLIENTS',
    'listener.security.protocol.map': 'SSL:SSL, clients:sasl_ssl, CONTROLLER:SASL_PLAINTEXT',
  });
  expect(listeners.map(({ protocol }) => protocol)).toEqual(['SSL', 'SASL_SSL', 'SASL_PLAINTEXT']);
});

test.each([
  ['invalid text', { listeners: 'localhost:9092' }, /use NAME:\/\/host:port/],
  ['a port above 65535', { listeners: 'PLAINTEXT://:65536' }, /use NAME:\/\/host:port/],
  [
    'a duplicate name',
    { listeners: 'PLAINTEXT://:1,PLAINTEXT://:2,CONTROLLER://:3' },
    /contains a name twice/,
  ],
  ['a duplicate port', { listeners: 'PLAINTEXT://:1,CONTROLLER://:1' }, /contains a port twice/],
  [
    'a controller without a listener',
    { listeners: 'PLAINTEXT://:1' },
    /add one of controller\.listener\.names/,
  ],
  ['a broker without a listener', { listeners: 'CONTROLLER://:1' }, /add a listener for clients/],
  [
    'a controller listener on a node that is only a broker',
    { 'process.roles': 'broker', listeners: 'PLAINTEXT://:1,CONTROLLER://:2' },
    /remove the controller listener/,
  ],
  [
    'no controller listener name',
    { 'controller.listener.names': '' },
    /controller\.listener\.names/,
  ],
  [
    'an unknown advertised listener',
    { listeners: 'PLAINTEXT://:1,CONTROLLER://:2', 'advertised.listeners': 'OTHER://a:1' },
    /contains OTHER, but listeners does not/,
  ],
  [
    'an advertised wildcard address',
    {
      listeners: 'PLAINTEXT://:1,CONTROLLER://:2',
      'advertised.listeners': 'PLAINTEXT://0.0.0.0:1',
    },
    /must contain a host that clients can reach/,
  ],
  [
    'a listener without a protocol',
    { listeners: 'OTHER://:1,CONTROLLER://:2', 'inter.broker.listener.name': 'OTHER' },
    /has no protocol for OTHER/,
  ],
  [
    'no listener for other brokers',
    {
      listeners: 'OTHER://:1,CONTROLLER://:2',
      'listener.security.protocol.map': 'OTHER:PLAINTEXT,CONTROLLER:PLAINTEXT',
    },
    /inter\.broker\.listener\.name is PLAINTEXT by default.* set it to one of OTHER/,
  ],
  [
    'no advertised listener for other brokers',
    {
      listeners: 'PLAINTEXT://:1,OUTSIDE://:2,CONTROLLER://:3',
      'advertised.listeners': 'OUTSIDE://a:2',
      'listener.security.protocol.map':
        'PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT',
    },
    /inter\.broker\.listener\.name is PLAINTEXT.* set it to one of OUTSIDE/,
  ],
  [
    'two settings for the listener between brokers',
    {
      listeners: 'PLAINTEXT://:1,CONTROLLER://:2',
      'inter.broker.listener.name': 'PLAINTEXT',
      'security.inter.broker.protocol': 'PLAINTEXT',
    },
    /not both/,
  ],
])('%s is rejected with an explanation', (_what, properties, message) => {
  expect(errorOf(properties)).toMatch(message);
});

describe('the settings of a single node', () => {
  test('cause no warnings', () => {
    const settings = new Settings(singleNodeProperties());
    expect(settings.unknownNames).toEqual([]);
    expect(settings.ignoredNames).toEqual([]);
  });

  test('set one replica for internal topics', () => {
    const settings = new Settings(singleNodeProperties());
    expect(settings.get('offsets.topic.replication.factor')).toBe(1);
    expect(settings.get('min.insync.replicas')).toBe(1);
  });

  test('can contain IPv6 addresses', () => {
    const settings = new Settings(
      singleNodeProperties('::1', { 'advertised.listeners': 'PLAINTEXT://[2001:db8::1]:9092' }),
    );
    const [first] = readListeners(settings, () => 'unused');
    expect(first).toMatchObject({ host: '::1', advertised: { host: '2001:db8::1', port: 9092 } });
  });
});
