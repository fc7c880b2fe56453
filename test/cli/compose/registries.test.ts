import type { StartFlags } from '../../../src/cli/commands/start-options';
import { ComposeFiles, withKafka } from './files';

const files = new ComposeFiles();
afterAll(() => files.end());

const registry = (variables: object = {}, fields: object = {}) => ({
  image: 'confluentinc/cp-schema-registry:8.0.0',
  ports: ['18081:8081'],
  environment: {
    SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'PLAINTEXT://kafka:29092',
    ...variables,
  },
  ...fields,
});

/** The settings of each node that start with `ottla.registry.`, without those words. */
async function registriesOf(file: object, options: StartFlags = {}) {
  const nodes = (await files.setups(file, options)).flat();
  return nodes.map(({ plan }) =>
    [...plan.settings]
      .filter(([name]) => name.startsWith('ottla.registry.'))
      .map((pair) => pair.join('=').replace('ottla.registry.', ''))
      .join(' '),
  );
}

test.each([
  [registry(), 'port=18081'],
  [registry({}, { image: 'ottla' }), 'port=18081'],
  [registry({}, { ports: [] }), 'port=0'],
  [
    registry({ SCHEMA_REGISTRY_LISTENERS: 'http://a:85' }, { ports: ['1:8081', '0.0.0.0:2:85'] }),
    'port=2 host=0.0.0.0',
  ],
  [
    registry({ SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL: 'none' }),
    'port=18081 compatibility.level=NONE',
  ],
])('the broker serves the registry on its published port: %j', async (service, settings) => {
  const file = withKafka({}, { registry: service });
  expect(await registriesOf(file)).toEqual([settings]);
  expect((await files.read(file)).notes).toEqual([]);
});

test('a flag moves the registry', async () => {
  const file = withKafka({}, { registry: registry() });
  expect(await registriesOf(file, { port: '0' })).toEqual(['port=0']);
  expect(await registriesOf(file, { 'registry-port': '7' })).toEqual(['port=7']);
});

test('each registry goes to the cluster that it names, also by its ZooKeeper', async () => {
  const environment = { KAFKA_ZOOKEEPER_CONNECT: 'zk:2181/old' };
  const old = {
    SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: '',
    SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL: 'zk:2181/old',
  };
  const file = withKafka(
    {},
    {
      second: { image: 'apache/kafka', environment },
      a: registry(old, { ports: ['2:8081'] }),
      b: registry(),
    },
  );
  expect(await registriesOf(file)).toEqual(['port=18081', 'port=2']);
});

test.each([
  [{ SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'cloud:9092' }, 'No broker of the file'],
  [{ SCHEMA_REGISTRY_AUTHENTICATION_METHOD: 'BASIC' }, 'protects the registry'],
])('the broker starts without a registry that it cannot serve: %j', async (variables, note) => {
  const file = withKafka({}, { registry: registry(variables) });
  expect(await registriesOf(file)).toEqual(['']);
  expect((await files.read(file)).notes).toEqual([
    expect.stringMatching(`^service registry: .*not served.*${note}`),
  ]);
});

test.each([
  ['OAUTHBEARER', ''],
  ['SCRAM-SHA-256', 'port=18081'],
])('a broker with %s serves the registry only if it can check passwords', async (name, result) => {
  const environment = {
    KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:29092,SASL_PLAINTEXT://localhost:9092',
    KAFKA_SASL_ENABLED_MECHANISMS: name,
  };
  const file = withKafka({ environment }, { registry: registry() });
  expect(await registriesOf(file)).toEqual([result]);
});

test("a node's own registry gets its published port, and Redpanda's needs one", async () => {
  const redpanda = (ports: string[]) => ({
    image: 'redpandadata/redpanda',
    command: 'redpanda start --schema-registry-addr in://0.0.0.0:8081,out://0.0.0.0:18081',
    ports,
  });
  const own = { image: 'ottla', environment: { OTTLA_REGISTRY: true }, ports: ['3:8081'] };
  expect(await registriesOf(withKafka(own))).toEqual(['port=3']);
  expect(await registriesOf(withKafka(redpanda(['4:18081'])))).toEqual(['port=4']);
  expect(await registriesOf(withKafka(redpanda([])))).toEqual(['']);
});
