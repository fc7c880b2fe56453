import { toSettings } from '../../../../src/broker/plan/node-plan';
import {
  extractStartFlags,
  readRedpandaNode,
} from '../../../../src/cli/container/redpanda/settings';
import { planClusterMember } from '../../../../src/cli/container/redpanda/start';
import { Sandbox } from '../../command';

const place = new Sandbox();
afterAll(() => place.end());

function nodeOf(flags: string, variables = {}, yaml = '') {
  place.write('redpanda.yaml', yaml);
  const locate = (path: string) =>
    path === '/etc/redpanda/redpanda.yaml' ? place.path('redpanda.yaml') : undefined;
  const node = readRedpandaNode(extractStartFlags(['redpanda start', flags]) ?? [], {
    variables,
    locate,
  });
  return { ...node, properties: toSettings(node.plan) };
}

test.each([[['redpanda', 'start']], [['rpk', 'redpanda start']], [['start']]])(
  '%j starts a node',
  (words) => {
    expect(extractStartFlags([...words, '--smp 1'])).toEqual(['--smp', '1']);
    expect(extractStartFlags(['rpk', 'topic', 'create', ...words])).toBeUndefined();
  },
);

test('flags become settings, and a note names the properties without an effect', () => {
  const { properties, notes } = nodeOf(
    `--overprovisioned --node-id=3 --kafka-addr in://0.0.0.0,out://[::]:2 --advertise-kafka-addr in://a,out://b:3
     --set redpanda.auto_create_topics_enabled=false --set redpanda.topic_partitions_per_shard=9`,
  );
  expect(Object.fromEntries(properties)).toEqual({
    'node.id': '3',
    listeners: 'IN://0.0.0.0:9092,OUT://[::]:2',
    'advertised.listeners': 'IN://a:9092,OUT://b:3',
    'listener.security.protocol.map': 'IN:PLAINTEXT,OUT:PLAINTEXT',
    'auto.create.topics.enable': 'false',
  });
  expect(notes.join()).toMatch(/admin API.*topic_partitions_per_shard/);
});

test('a flag overrides a variable, which overrides redpanda.yaml', () => {
  const yaml = 'redpanda: { kafka_api: [{ name: a, address: 0.0.0.0, port: 1 }] }';
  const variables = { REDPANDA_KAFKA_ADDRESS: ':2' };
  const nodes = [
    nodeOf('', {}, yaml),
    nodeOf('', variables, yaml),
    nodeOf('--kafka-addr :3', variables, yaml),
  ];
  expect(nodes.map(({ properties }) => properties.get('listeners'))).toEqual([
    'A://0.0.0.0:1',
    'PLAINTEXT://:2',
    'PLAINTEXT://:3',
  ]);
});

test.each([
  ['--set redpanda.enable_sasl=true', '', 'RP_BOOTSTRAP_USER'],
  ['', 'redpanda: { enable_sasl: yes }', 'RP_BOOTSTRAP_USER'],
  ['--set redpanda.enable_sasl=True', '', 'RP_BOOTSTRAP_USER'],
  ['', 'redpanda: { kafka_api_tls: [{ enabled: on }] }', 'kafka_api_tls'],
  ['--kafka-addr a://:1|mtls_identity', '', 'mtls_identity'],
  ['--set redpanda.kafka_api[0].authentication_method=sasl', '', 'not supported'],
  ['', 'redpanda: { kafka_api_tls: [{ enabled: true }] }', 'kafka_api_tls'],
])('unsupported security is an error: %s %s', (flags, yaml, message) => {
  expect(() => nodeOf(flags, {}, yaml)).toThrow(message);
});

test('only the first seed is a controller, and each node gets an id of its own', () => {
  const nodes = ['a', 'b', 'c'].map((host) =>
    planClusterMember(
      nodeOf(
        `--seeds a:33145,b:33145 --advertise-rpc-addr ${host} --advertise-kafka-addr localhost`,
      ),
      'container',
    ),
  );
  expect(nodes.map((node) => node.roles.join())).toEqual(['broker,controller', 'broker', 'broker']);
  expect(new Set(nodes.map((node) => node.settings.get('node.id'))).size).toBe(3);
});

test('a node with SASL opens no listener for other nodes', () => {
  const node = nodeOf('--kafka-addr :1|sasl --advertise-kafka-addr a:1 --advertise-rpc-addr a', {
    RP_BOOTSTRAP_USER: 'u:p',
  });
  expect(Object.fromEntries(toSettings(planClusterMember(node, 'a')))).toMatchObject({
    listeners: 'PLAINTEXT://:1',
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT',
    'ottla.format.add.scram': 'SCRAM-SHA-256=[name=u,password="p"]',
  });
});

const WITH_SECTION = 'redpanda: {}\nschema_registry: ';

test.each([
  ['', '', [8081]],
  ['--schema-registry-addr in://0.0.0.0:1,out://0.0.0.0:2', '', [1, 2]],
  ['', 'redpanda: {}', []],
  ['--schema-registry-addr 0.0.0.0', 'redpanda: {}', [8081]],
  ['', `${WITH_SECTION}{}`, [8081]],
  ['', `${WITH_SECTION}{ schema_registry_api: [{ address: 0.0.0.0, port: 3 }] }`, [3]],
  ['--set schema_registry.schema_registry_api=[{"address":"a","port":4}]', '', [4]],
  ['--schema-registry-addr :5|http_basic --kafka-addr :1|sasl', '', [5]],
])('the schema registry listens where that of Redpanda would: %s %s', (flags, yaml, ports) => {
  const { registries, notes } = nodeOf(flags, { RP_BOOTSTRAP_USER: 'u:p' }, yaml);
  expect(registries.map(({ port }) => port)).toEqual(ports);
  expect(notes).toHaveLength(1);
});

test.each([
  '{ schema_registry_api_tls: [{ enabled: true }] }',
  '{ schema_registry_api: [{ port: 1, authentication_method: http_basic }] }',
])('a registry that would be more open than in Redpanda stays off: %s', (section) => {
  const { registries, notes } = nodeOf('', {}, WITH_SECTION + section);
  expect(registries).toEqual([]);
  expect(notes.join()).toContain('The schema registry is off');
});

test.each([
  ['address: "::", port: 1', 'PLAINTEXT://[::]:1'],
  ['address: a, port: 0', 'PLAINTEXT://a:0'],
])('redpanda.yaml can have the listener { %s }', (fields, listener) => {
  const { properties } = nodeOf('', {}, `redpanda: { kafka_api: [{ ${fields} }] }`);
  expect(properties.get('listeners')).toBe(listener);
});
