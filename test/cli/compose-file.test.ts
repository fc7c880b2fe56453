import { readComposeFile } from '../../src/cli/start/compose-file';
import { nodeSetup } from '../../src/cli/start/properties';
import { createLogger } from '../../src/platform/logger';
import { Workplace } from './command';

jest.mock('node:dns/promises', () => ({ lookup: () => Promise.reject(new Error('ENOTFOUND')) }));

const place = new Workplace();
afterAll(() => place.end());
const log = createLogger(() => undefined);

function fileWith(text: string, name = 'compose.yaml'): string {
  place.write(name, text);
  return place.path(name);
}

const COMPOSE = `
x-common: &common
  KAFKA_LOG_RETENTION_MS: 9223372036854775807
services:
  ui: { image: provectuslabs/kafka-ui }
  init: { image: apache/kafka, command: create-topics }
  broker:
    image: apache/kafka
    hostname: kafka
    ports: ['2:2', '3:3']
    environment:
      <<: *common
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:1,HOST://localhost:2,LAN://192.0.2.1:3
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,LAN:PLAINTEXT
      KAFKA_CREATE_TOPICS: orders:2:1
      KAFKA_LOG_DIRS: /tmp/logs-of-the-container
`;

test('the Kafka service gives the settings and topics, but not the data folder', async () => {
  const { properties, topics } = await nodeSetup({ file: fileWith(COMPOSE) }, {}, log);
  expect(properties.get('log.retention.ms')).toBe('9223372036854775807');
  expect(properties.get('log.dirs')).toMatch(/ottla-data$/);
  expect(topics).toMatchObject([{ topic: 'orders', partitions: 2 }]);
});

test('only a listener that is advertised to other machines is open to them', async () => {
  const { properties } = await nodeSetup({ file: fileWith(COMPOSE), port: '5' }, {}, log);
  const local = 'PLAINTEXT://localhost:1,HOST://localhost:5';
  expect(properties.get('listeners')).toContain(`${local},LAN://:3`);
  expect(properties.get('advertised.listeners')).toBe(`${local},LAN://192.0.2.1:3`);
});

describe('a listener that is advertised to other machines', () => {
  const listenersWith = async (
    service: string,
    options = {},
    rest = '',
    roles = 'broker,controller',
  ) => {
    const file = fileWith(`
services:
  kafka:
    ${service}
    environment:
      KAFKA_PROCESS_ROLES: ${roles}
      KAFKA_NODE_ID: 1
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://0.0.0.0:9092,CONTROLLER://[::]:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://192.0.2.1:19092
${rest}`);
    const { properties } = await nodeSetup({ file, ...options }, { BIND: '127.0.0.1' }, log);
    return properties.get('listeners');
  };
  const LOCAL = 'PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093';

  test.each([
    'ports: ["127.0.0.1:9092:9092"]',
    'ports: ["127.0.0.1:19092:9092/tcp", "9092:9092/udp", "9092:7000"]',
    'ports: ["127.0.0.1::9092"]',
    'ports: ["[::1]:9092:9092"]',
    'ports: ["::1:9092:9092"]',
    'ports: ["127.0.0.1:9090-9099:9090-9099"]',
    'ports: ["$BIND:9092:9092"]',
    'ports: [{ target: 9092, published: "9092", host_ip: 127.0.0.1 }]',
    'ports: [{ target: "9092", host_ip: "::1" }]',
    'expose: [9092]',
  ])('stays on this machine with %s', async (service) => {
    expect(await listenersWith(service)).toBe(LOCAL);
  });

  test.each([
    ['ports: [9092]', '0.0.0.0'],
    ['ports: ["9000-9092:9000-9092"]', '0.0.0.0'],
    ['ports: [{ target: 9092, published: 19092 }]', '0.0.0.0'],
    ['ports: ["127.0.0.1:9092:9092", "192.0.2.1:19092:9092"]', '192.0.2.1'],
    ['network_mode: host', '0.0.0.0'],
  ])('with %s listens on %s, and the controller does not', async (service, host) => {
    expect(await listenersWith(service)).toBe(
      `PLAINTEXT://${host}:9092,CONTROLLER://localhost:9093`,
    );
  });

  test.each([
    { 'advertised-host': 'other' },
    { set: ['advertised.listeners=PLAINTEXT://other:1'] },
  ])('is not opened by %j', async (options) => {
    expect(await listenersWith('ports: ["127.0.0.1:9092:9092"]', options)).toBe(LOCAL);
  });

  test('is the only one that --host opens', async () => {
    expect(await listenersWith('ports: ["127.0.0.1:9092:9092"]', { host: '0.0.0.0' })).toBe(
      'PLAINTEXT://0.0.0.0:9092,CONTROLLER://localhost:9093',
    );
  });

  test('stays on this machine if its network publishes there, or if the cluster has other nodes', async () => {
    const option = 'com.docker.network.bridge.host_binding_ipv4: 127.0.0.1';
    const networks = `networks: { default: { driver_opts: { ${option} } } }`;
    expect(await listenersWith('ports: [9092]', {}, networks)).toBe(LOCAL);
    expect(await listenersWith('ports: ["127.0.0.1:9092:9092"]', {}, '', 'controller')).toBe(LOCAL);
  });
});

test('--host with a loopback address applies to all listeners of a single node', async () => {
  const variables = { KAFKA_LISTENERS: 'PLAINTEXT://:1,SSL://0.0.0.0:2,CONTROLLER://[::]:3' };
  const { properties } = await nodeSetup({ env: true, host: '127.0.0.1' }, variables, log);
  expect(properties.get('listeners')).toBe(
    'PLAINTEXT://127.0.0.1:1,SSL://127.0.0.1:2,CONTROLLER://127.0.0.1:3',
  );
});

test('a host from the command line is not replaced', async () => {
  const { properties } = await nodeSetup({ file: fileWith(COMPOSE), host: '0.0.0.0' }, {}, log);
  expect(properties.get('listeners')).toContain('HOST://0.0.0.0:2');
});

test('variables of the shell override the file only with --env', async () => {
  for (const env of [true, false]) {
    const shell = { KAFKA_LOG_RETENTION_MS: '1' };
    const { properties } = await nodeSetup({ file: fileWith(COMPOSE), env }, shell, log);
    expect(properties.get('log.retention.ms') === '1').toBe(env);
  }
});

test('values come from env_file, the shell and .env, as in Docker Compose', () => {
  place.write('.env', 'ONE=hidden\nTWO=2');
  place.write('kafka.env', 'A=hidden\nFROM_FILE="x"');
  const file = fileWith(`
services:
  init: { image: bitnami/kafka, command: create-topics }
  kafka:
    image: bitnami/kafka:3.7
    env_file: [kafka.env, { path: absent.env, required: false }]
    environment:
      - A=$ONE=\${TWO} $$ONE
      - B=\${EMPTY:-a}\${EMPTY-b}\${UNSET:-\${TWO}}\${ONE:+c}
      - ONE
      - UNSET
`);
  const { variables } = readComposeFile(file, { ONE: '1', EMPTY: '' });
  expect(variables).toStrictEqual({ A: '1=2 $ONE', B: 'a2c', ONE: '1', FROM_FILE: 'x' });
});

test.each([
  ['', 'no Kafka service'],
  ['services: [', 'line 1'],
  ['services: { a: { image: kafka }, b: { image: kafka } }', 'ottla cluster --nodes 2'],
  ['services: { a: { image: kafka, extends: b } }', 'docker compose config'],
  [`services: { a: { image: kafka, environment: ["A=\${B:?}"] } }`, 'set the variable B'],
])('the error for %j says: %s', (text, message) => {
  expect(() => readComposeFile(fileWith(text), {})).toThrow(message);
});

test('a file of variables is rejected instead of ignored', async () => {
  const file = fileWith('KAFKA_NUM_PARTITIONS=3', 'kafka.env');
  await expect(nodeSetup({ file }, {}, log)).rejects.toThrow('Export them');
});
