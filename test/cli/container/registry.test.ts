import { translateHttpVariables } from '../../../src/cli/container/http-port';
import { isRegistry, readRegistryService } from '../../../src/cli/container/registry/settings';

const prefixed = (variables: Record<string, string>) =>
  Object.fromEntries(
    Object.entries(variables).map(([name, value]) => [`SCHEMA_REGISTRY_${name}`, value]),
  );
const serviceOf = (variables: Record<string, string>) =>
  readRegistryService(prefixed({ KAFKASTORE_BOOTSTRAP_SERVERS: 'kafka:9092', ...variables }));

test.each([
  ['true', '8081'],
  ['18081', '18081'],
  ['False', undefined],
  ['', undefined],
])('OTTLA_REGISTRY=%s gives the port %s', (OTTLA_REGISTRY, port) => {
  expect(translateHttpVariables({ OTTLA_REGISTRY }).get('ottla.registry.port')).toBe(port);
});

test('another value of OTTLA_REGISTRY is an error', () => {
  expect(() => translateHttpVariables({ OTTLA_REGISTRY: 'yes' })).toThrow('true, false or a port');
});

test('the variables of applications and a shared env_file do not make a broker a registry', () => {
  const shared = { ...prefixed({ HOST_NAME: 'registry' }), KAFKA_LISTENERS: 'PLAINTEXT://:9092' };
  expect(isRegistry(prefixed({ URL: 'http://a', PORT: 'tcp://10.0.0.1:8081' }), ['a'])).toBe(false);
  expect(isRegistry(prefixed({ KAFKASTORE_CONNECTION_URL: 'zookeeper:2181' }), ['a'])).toBe(true);
  expect(isRegistry(shared, ['kafka'])).toBe(false);
  expect(isRegistry(shared, ['registry'])).toBe(true);
});

test('the variables name the listeners, the topic, the level and the login to Kafka', () => {
  const { listeners, clientSettings, ...rest } = serviceOf({
    HOST_NAME: 'registry',
    LISTENERS: 'http://registry:8085, http://0.0.0.0:8086',
    AUTHENTICATION_METHOD: '',
    AVRO_COMPATIBILITY_LEVEL: 'full_transitive',
    KAFKASTORE_TOPIC: 'schemas',
    KAFKASTORE_BOOTSTRAP_SERVERS: 'PLAINTEXT://a:1,SASL_SSL://a:2,b:2',
    KAFKASTORE_SECURITY_PROTOCOL: 'SASL_SSL',
    KAFKASTORE_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: '',
  });
  expect(listeners.map(({ host, port }) => `${host}:${port}`)).toEqual([
    'registry:8085',
    '0.0.0.0:8086',
  ]);
  expect(Object.fromEntries(clientSettings)).toEqual({
    'bootstrap.servers': 'SASL_SSL://a:2,b:2',
    'security.protocol': 'SASL_SSL',
    'ssl.endpoint.identification.algorithm': '',
  });
  expect(rest).toEqual({ topic: 'schemas', compatibility: 'FULL_TRANSITIVE', notes: [] });
});

test('notes name what has no effect', () => {
  const { listeners, notes } = serviceOf({
    LISTENERS: 'https://0.0.0.0:8082,http://0.0.0.0:8081',
    MODE_MUTABILITY: 'false',
    LOG4J_ROOT_LOGLEVEL: 'WARN',
  });
  expect(listeners).toMatchObject([{ port: 8081 }]);
  expect(notes.join()).toMatch(/stay closed.*no effect: SCHEMA_REGISTRY_MODE_MUTABILITY\.$/);
});

test.each([
  ['AUTHENTICATION_METHOD', 'BASIC', 'protects the registry'],
  ['RESOURCE_EXTENSION_CLASS', 'a.B,a.SchemaRegistrySecurityResourceExtension', 'protects'],
  ['REST_SERVLET_INITIALIZOR_CLASSES', 'a.InstallBearerOrBasicSecurityHandler', 'protects'],
  ['LISTENERS', 'https://0.0.0.0:8081', 'only http://'],
  ['LISTENERS', '8081', 'SCHEMA_REGISTRY_LISTENERS contains'],
  ['SCHEMA_COMPATIBILITY_LEVEL', 'loose', 'use one of'],
  ['KAFKASTORE_BOOTSTRAP_SERVERS', '', 'needs Kafka'],
])('%s=%s is rejected', (name, value, message) => {
  expect(() => serviceOf({ [name]: value })).toThrow(message);
});
