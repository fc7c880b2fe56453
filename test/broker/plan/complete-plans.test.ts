import {
  type ClientAccess,
  parseGrants,
  withClientAccess,
} from '../../../src/broker/plan/client-access';
import { type ClusterLayout, complete } from '../../../src/broker/plan/complete-plans';
import { planOf, toSettings } from '../../../src/broker/plan/node-plan';

type Texts = Record<string, string>;

const plan = (settings: Texts) => planOf(new Map(Object.entries(settings)));
const completed = (nodes: readonly Texts[], layout?: ClusterLayout) =>
  complete(nodes.map(plan), layout).map((node) => Object.fromEntries(toSettings(node)));
const OPEN = { listeners: 'PLAINTEXT://:1' };

test('a plan returns the settings that it was parsed from', () => {
  const settings = {
    'process.roles': 'controller,broker',
    listeners: 'A://[::1]:1,C://:2',
    'advertised.listeners': '',
    'listener.security.protocol.map': 'A:SSL,A:PLAINTEXT',
    'controller.quorum.voters': '1@[::1]:2,2@b:2',
    'num.partitions': '3',
  };
  expect(Object.fromEntries(toSettings(plan(settings)))).toEqual(settings);
});

test.each<[Texts, string]>([
  [{ listeners: 'A://a' }, 'use NAME://host:port'],
  [{ 'controller.quorum.voters': '1@a' }, 'write id@host:port'],
])('%j is rejected, and the error shows the expected format', (settings, message) => {
  expect(() => plan(settings)).toThrow(message);
});

test.each([
  [1, 1, '1', '1'],
  [2, 1, '2', '1'],
  [4, 3, '3', '2'],
])('%d brokers get %d controllers and %s replicas', (brokers, controllers, factor, minIsr) => {
  const layout = { quorum: 'static', controllerPort: (index: number) => 10 + index } as const;
  const voters = ['1@localhost:10', '2@localhost:11', '3@localhost:12'].slice(0, controllers);
  const nodes = completed(Array(brokers).fill(OPEN), layout);
  expect(nodes.filter(({ listeners }) => listeners?.includes('CONTROLLER'))).toHaveLength(
    controllers,
  );
  expect(nodes.at(-1)).toMatchObject({
    'controller.quorum.voters': voters.join(),
    'offsets.topic.replication.factor': factor,
    'transaction.state.log.min.isr': minIsr,
  });
});

test('a controller without brokers gets a valid number of replicas', () => {
  const [node] = completed([{ 'process.roles': 'controller' }]);
  expect(node?.['offsets.topic.replication.factor']).toBe('1');
});

test('values in a plan are kept, and no id is assigned twice', () => {
  const own = { ...OPEN, 'node.id': '1', 'offsets.topic.replication.factor': '5' };
  expect(completed([OPEN, own])).toMatchObject([{ 'node.id': '2' }, own]);
});

test('the added controller needs a login if no listener for clients is open', () => {
  const [node] = completed([{ listeners: 'SSL://:1' }]);
  expect(node?.['listener.security.protocol.map']).toContain('CONTROLLER:SASL_PLAINTEXT');
  expect(node?.['inter.broker.listener.name']).toBe('SSL');
});

describe('a plan with users and ACLs', () => {
  const passwords = new Map([['alice', 'secret']]);
  const grants = parseGrants(['alice read topic orders'], passwords);
  const secured = (settings: Texts, changes: Partial<ClientAccess> = {}) => {
    const listeners = 'PLAINTEXT://:1,CONTROLLER://:2';
    const given = plan({ listeners, 'controller.listener.names': 'CONTROLLER', ...settings });
    const access = { passwords, grants, nodePassword: 'of-nodes', ...changes };
    return Object.fromEntries(toSettings(withClientAccess(given, access)));
  };

  test('requires a login on each listener, and lets only nodes reach controllers', () => {
    const settings = secured({ 'super.users': 'User:admin' });
    expect(settings).toMatchObject({
      listeners: 'SASL_PLAINTEXT://:1,CONTROLLER://:2',
      'listener.security.protocol.map': 'SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
      'authorizer.class.name': expect.stringContaining('StandardAuthorizer'),
      'super.users': 'User:admin;User:ottla-node',
      'listener.name.sasl_plaintext.plain.sasl.jaas.config': expect.stringContaining('user_alice'),
      'listener.name.controller.plain.sasl.jaas.config': expect.not.stringContaining('alice'),
    });
  });

  test.each<[string, Texts, Partial<ClientAccess>]>([
    ['would allow every resource', { 'allow.everyone.if.no.acl.found': 'TRUE' }, {}],
    ['cannot limit User:alice', { 'super.users': 'User:alice' }, {}],
    ['is reserved for nodes', {}, { passwords: new Map([['ottla-node', 'secret']]) }],
    ['set both users and tls', { listeners: 'SSL://:1,CONTROLLER://:2' }, {}],
  ])('is rejected if it is less secure than it seems: %s', (message, settings, changes) => {
    expect(() => secured(settings, changes)).toThrow(message);
  });
});
