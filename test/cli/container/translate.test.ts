import dns from 'node:dns/promises';
import { mkdirSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { dirname } from 'node:path';
import { planOf, toSettings } from '../../../src/broker/plan/node-plan';
import { warnOfBitnamiPort, warnOfClosedPorts } from '../../../src/cli/container/closed-ports';
import { readLogLevel, warnOfUnsupportedFeatures } from '../../../src/cli/container/log-lines';
import { parseTopicsToCreate } from '../../../src/cli/container/topics';
import { translate } from '../../../src/cli/container/translate';
import { createLogger } from '../../../src/platform/logging/logger';
import { parseJaasConfig } from '../../../src/security/sasl/jaas';
import { Sandbox } from '../command';

type Variables = NodeJS.ProcessEnv;

const place = new Sandbox();
afterAll(() => place.end());
afterEach(() => jest.restoreAllMocks());

let warnings: object[] = [];
const log = createLogger((_level, event, fields) => warnings.push({ event, ...fields }));
let containers = 0;
const locate = (path: string): string => place.path(`${containers}${path}`);

/** The settings of a new container that has these files. */
function read(variables: Variables, files: Record<string, string> = {}): Record<string, string> {
  warnings = [];
  containers++;
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(locate(path)), { recursive: true });
    writeFileSync(locate(path), text);
  }
  return Object.fromEntries(toSettings(translate({ variables, locate }, log).plan));
}

const ADVERTISED = 'PLAINTEXT://localhost:29092';

test.each<[string, Variables, string | undefined, string | undefined]>([
  ['nothing', {}, undefined, undefined],
  ['cp-kafka', { KAFKA_ADVERTISED_LISTENERS: ADVERTISED }, 'PLAINTEXT://:29092', ADVERTISED],
  ['bitnami', { KAFKA_CFG_ADVERTISED_LISTENERS: ADVERTISED }, 'PLAINTEXT://:9092', ADVERTISED],
  [
    'bitnami with and without CFG_',
    { KAFKA_ADVERTISED_LISTENERS: ADVERTISED, KAFKA_CFG_ZOOKEEPER_CONNECT: 'zk' },
    'PLAINTEXT://:9092',
    ADVERTISED,
  ],
  [
    'bitnami with both names',
    { KAFKA_LISTENERS: 'A://:1', KAFKA_CFG_LISTENERS: 'A://:2' },
    'A://:1',
    undefined,
  ],
  [
    'confluent-local',
    { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT_HOST://localhost:5' },
    'PLAINTEXT_HOST://:9092',
    'PLAINTEXT_HOST://localhost:5',
  ],
  [
    'wurstmeister',
    { KAFKA_ADVERTISED_HOST_NAME: 'localhost', KAFKA_ADVERTISED_PORT: '29092' },
    'PLAINTEXT://:9092',
    ADVERTISED,
  ],
  [
    'wurstmeister with a port',
    { KAFKA_ADVERTISED_HOST_NAME: 'localhost', KAFKA_PORT: '29092' },
    'PLAINTEXT://:29092',
    ADVERTISED,
  ],
  [
    'KRaft with a setting that it never had',
    { KAFKA_ADVERTISED_HOST_NAME: 'localhost', KAFKA_PROCESS_ROLES: 'broker,controller' },
    undefined,
    undefined,
  ],
  [
    'odd spellings',
    { KAFKA_LISTENERS: ' in://:::1 ,\n Out://[::1]:2,, ', KAFKA_ADVERTISED_LISTENERS: '' },
    'IN://[::]:1,OUT://[::1]:2',
    undefined,
  ],
])('the listeners are those of the image: %s', (_name, variables, listeners, advertised) => {
  const settings = read(variables);
  expect([settings.listeners, settings['advertised.listeners']]).toEqual([listeners, advertised]);
});

describe.each<[string, Variables]>([
  ['cp-kafka', { KAFKA_ZOOKEEPER_CONNECT: 'zk', KAFKA_ADVERTISED_LISTENERS: ADVERTISED }],
  ['SASL', { KAFKA_ZOOKEEPER_CONNECT: 'zk', KAFKA_ADVERTISED_LISTENERS: 'SASL_PLAINTEXT://a:1' }],
  [
    'apache/kafka',
    {
      KAFKA_PROCESS_ROLES: 'broker,controller',
      KAFKA_LISTENERS: 'SASL_PLAINTEXT://:1,CONTROLLER://:2',
      KAFKA_ADVERTISED_LISTENERS: 'SASL_PLAINTEXT://a:1',
    },
  ],
  ['wurstmeister', { KAFKA_ZOOKEEPER_CONNECT: 'zk', KAFKA_ADVERTISED_HOST_NAME: 'a' }],
])('a stray variable of bitnami/kafka changes nothing in a file for %s', (_name, own) => {
  const variables = { ...own, KAFKA_NUM_PARTITIONS: '2', KAFKA_MAX_MESSAGE_BYTES: '5' };
  test.each([
    ['ALLOW_PLAINTEXT_LISTENER', 'yes'],
    ['KAFKA_CFG_ZOOKEEPER_CONNECT', 'other'],
    ['KAFKA_CFG_PROCESS_ROLES', 'broker'],
    ['KAFKA_CFG_LISTENERS', 'PLAINTEXT://:7'],
    ['KAFKA_CFG_ADVERTISED_LISTENERS', 'PLAINTEXT://other:7'],
    ['KAFKA_CFG_NUM_PARTITIONS', '7'],
  ])('%s', (name, value) => {
    expect(read({ ...variables, [name]: value })).toEqual(read(variables));
  });
});

test('a warning names the stray variables, and the port that bitnami/kafka would use', () => {
  const variables = { KAFKA_ADVERTISED_LISTENERS: ADVERTISED };
  read({ ...variables, KAFKA_CFG_LISTENERS: 'PLAINTEXT://:7' });
  expect(warnings).toMatchObject([{ variables: ['KAFKA_CFG_LISTENERS'] }]);
  const { plan } = translate({ variables, locate }, log);
  warnings = [];
  warnOfBitnamiPort(plan, variables, log);
  warnOfBitnamiPort(plan, { ...variables, ALLOW_PLAINTEXT_LISTENER: 'yes' }, log);
  expect(warnings).toMatchObject([{ port: 29092, fix: expect.stringContaining('://:9092') }]);
});

test.each([
  ['this-machine:9093', 1],
  ['this-machine:9092', 0],
  // Docker may publish the port under this number.
  ['localhost:9093', 0],
  ['192.0.2.99:9093', 0],
])('a node on port 9092 that advertises %s gets %d warnings', async (address, count) => {
  // The real name of a machine may not resolve, which is common on macOS.
  const lookup = async (host: string) => [{ address: isIP(host) ? host : '127.0.0.1' }];
  jest.spyOn(dns, 'lookup').mockImplementation(lookup as never);
  const settings = read({ KAFKA_CFG_ADVERTISED_LISTENERS: `PLAINTEXT://${address}` });
  await warnOfClosedPorts(planOf(new Map(Object.entries(settings))), log);
  expect(warnings).toMatchObject(Array(count).fill({ advertised: address, listensOn: 9092 }));
});

test('empty variables, and those of Kubernetes, Java and ZooKeeper, leave no trace', () => {
  const variables = {
    KAFKA_NUM_PARTITIONS: '',
    CLUSTER_ID: '',
    KAFKA_PORT: 'tcp://10.0.0.1:9092',
    KAFKA_PORT_9092_TCP_ADDR: '10.0.0.1',
    KAFKA_UI_SERVICE_HOST: '10.0.0.2',
    KAFKA_HEAP_OPTS: '-Xmx1g',
    KAFKA_OPTS: '-Djava.security.auth.login.config=/only/for/zookeeper.conf',
    KAFKA_BROKER_ID: '-1',
    KAFKA_ZOOKEEPER_SET_ACL: 'true',
    KAFKA_INTER_BROKER_PROTOCOL_VERSION: '2.8',
  };
  expect(read(variables)).toEqual({});
  expect(warnings).toEqual([]);
});

test('an empty variable turns off the check of host names', () => {
  expect(read({ KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: '' })).toEqual({
    'ssl.endpoint.identification.algorithm': '',
  });
});

test.each([
  ['/mnt/shared/config', '2'],
  ['/opt/kafka/config', '2'],
  ['/opt/bitnami/kafka/config', '2'],
  ['/bitnami/kafka/config', '1'],
])('server.properties in %s counts, and num.partitions is %s', (dir, partitions) => {
  const text = 'num.partitions=1\nadvertised.host.name=kafka\nzookeeper.connect=zk:2181';
  const settings = read({ KAFKA_NUM_PARTITIONS: '2' }, { [`${dir}/server.properties`]: text });
  expect(settings).toMatchObject({
    'num.partitions': partitions,
    'advertised.listeners': 'PLAINTEXT://kafka:9092',
  });
  expect(settings['zookeeper.connect']).toBeUndefined();
});

test.each<[Variables, Record<string, string>]>([
  [{ KAFKA_LOG_SEGMENT_BYTES: '1024' }, { 'log.segment.bytes': '1048576' }],
  [{ KAFKA_SASL_ENABLED_MECHANISMS: 'GSSAPI,PLAIN' }, { 'sasl.enabled.mechanisms': 'PLAIN' }],
])('%j is changed with a warning', (variables, expected) => {
  expect(read(variables)).toEqual(expected);
  expect(warnings).toHaveLength(1);
});

test('records keep the limits for timestamps that they had with ZooKeeper', () => {
  const after = 'log.message.timestamp.after.max.ms';
  expect(read({ KAFKA_ZOOKEEPER_CONNECT: 'zk' })[after]).toBe('9223372036854775807');
  expect(read({ KAFKA_LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS: '5' })[after]).toBe('5');
});

test('only the claims of a token that no setting names stay unchecked', () => {
  const settings = read({
    KAFKA_SASL_OAUTHBEARER_JWKS_ENDPOINT_URL: 'https://keys',
    KAFKA_LISTENER_NAME_A_SASL_OAUTHBEARER_EXPECTED_ISSUER: 'me',
  });
  expect(Object.keys(settings).filter((name) => name.includes('unverified'))).toEqual([
    'sasl.oauthbearer.allow.unverified.audience',
  ]);
});

test.each([
  ['ZK_ACL', 'StandardAuthorizer'],
  ['CONFLUENT,ZK_ACL', 'ConfluentServerAuthorizer'],
])("with the rules %s, Confluent's authorizer is the %s", (rules, name) => {
  const settings = read({
    KAFKA_AUTHORIZER_CLASS_NAME: 'io.confluent.kafka.security.authorizer.ConfluentServerAuthorizer',
    KAFKA_CONFLUENT_AUTHORIZER_ACCESS_RULE_PROVIDERS: rules,
  });
  expect(settings['authorizer.class.name']).toContain(name);
});

test.each([
  ['SASL_SSL_SCRAM_SHA_256_SASL_JAAS_CONFIG', 'sasl_ssl.scram-sha-256.sasl.jaas.config'],
  ['SASL_SSL_SSL_CLIENT_AUTH', 'sasl_ssl.ssl.client.auth'],
  ['SASL_SSL_CLIENT_AUTH', 'sasl.ssl.client.auth'],
  ['SASL_PLAIN_SASL_JAAS_CONFIG', 'sasl.plain.sasl.jaas.config'],
])('KAFKA_LISTENER_NAME_%s means listener.name.%s', (variable, setting) => {
  const listeners = 'SASL_SSL://:1,SASL://:2,SASL_PLAIN://:3';
  const settings = read({ KAFKA_LISTENERS: listeners, [`KAFKA_LISTENER_NAME_${variable}`]: 'x' });
  expect(settings).toEqual({ listeners, [`listener.name.${setting}`]: 'x' });
});

describe('key stores', () => {
  const SECRETS = {
    KAFKA_LISTENERS: 'SSL://:1',
    KAFKA_SSL_KEYSTORE_FILENAME: 'keys.jks',
    KAFKA_SSL_KEYSTORE_CREDENTIALS: 'password',
    KAFKA_SSL_TRUSTSTORE_FILENAME: 'missing.jks',
  };
  const FILES = { '/etc/kafka/secrets/keys.jks': '', '/etc/kafka/secrets/password': 'secret\n' };

  test('are in /etc/kafka/secrets, with files for their passwords', () => {
    expect(read(SECRETS, FILES)).toEqual({
      listeners: 'SSL://:1',
      'ssl.keystore.location': locate('/etc/kafka/secrets/keys.jks'),
      'ssl.keystore.password': 'secret',
    });
    expect(() => read(SECRETS)).toThrow('KAFKA_SSL_KEYSTORE_CREDENTIALS');
  });

  test('for the certificates of clients are never left out, even if they are missing', () => {
    const settings = read({ ...SECRETS, KAFKA_SSL_CLIENT_AUTH: 'required' }, FILES);
    expect(settings['ssl.truststore.location']).toContain('missing.jks');
  });

  test('of bitnami/kafka have fixed names, and clients need certificates by default', () => {
    const variables = {
      KAFKA_CFG_LISTENERS: 'SSL://:1,SASL_SSL://:2',
      KAFKA_CERTIFICATE_PASSWORD_FILE: '/run/secrets/password',
      KAFKA_TLS_SASL_SSL_CLIENT_AUTH: 'requested',
    };
    const files = {
      '/bitnami/kafka/config/certs/kafka.keystore.jks': '',
      '/opt/bitnami/kafka/config/certs/kafka.truststore.jks': '',
      '/run/secrets/password': 'secret\n',
    };
    expect(read(variables, files)).toMatchObject({
      'ssl.keystore.location': locate('/bitnami/kafka/config/certs/kafka.keystore.jks'),
      'ssl.truststore.location': locate('/opt/bitnami/kafka/config/certs/kafka.truststore.jks'),
      'ssl.keystore.password': 'secret',
      'ssl.client.auth': 'required',
      'listener.name.sasl_ssl.ssl.client.auth': 'requested',
    });
  });
});

describe('a login in the settings', () => {
  const FILE_LOGIN = 'PlainLoginModule required user_file="a";';
  const OTHER_LOGIN = 'PlainLoginModule required user_other="secret";';
  const SASL = { KAFKA_LISTENERS: 'SASL_PLAINTEXT://:1' };
  const WITH_FILE = { ...SASL, KAFKA_OPTS: '-Djava.security.auth.login.config=/jaas.conf' };
  const GLOBAL = 'sasl.jaas.config';
  const OF_LISTENER = 'listener.name.sasl_plaintext.sasl.jaas.config';
  const jaasFile = (section: string) => ({ '/jaas.conf': `${section} { ${FILE_LOGIN} };` });
  const listLogins = (settings: Record<string, string>) =>
    Object.values(settings).filter((value) => value.includes('LoginModule'));

  describe.each(['KafkaServer', 'sasl_plaintext.KafkaServer'])(
    'next to a section %s',
    (section) => {
      test.each([
        ['KAFKA_SASL_JAAS_CONFIG', GLOBAL],
        ['KAFKA_CFG_SASL_JAAS_CONFIG', GLOBAL],
        ['KAFKA_LISTENER_NAME_SASL_PLAINTEXT_SASL_JAAS_CONFIG', OF_LISTENER],
        ['KAFKA_LISTENER_NAME_SASL__PLAINTEXT_SASL_JAAS_CONFIG', OF_LISTENER],
      ])('is ignored in %s, with a warning that has no secret', (variable, setting) => {
        const settings = read({ ...WITH_FILE, [variable]: OTHER_LOGIN }, jaasFile(section));
        expect(listLogins(settings)).toEqual([FILE_LOGIN]);
        expect(warnings).toEqual([{ event: expect.stringMatching('JAAS'), settings: [setting] }]);
      });

      test('is ignored in a properties file, with one warning for all logins', () => {
        const properties = `${GLOBAL}=${OTHER_LOGIN}\n${OF_LISTENER}=${OTHER_LOGIN}`;
        const files = { ...jaasFile(section), '/opt/kafka/config/server.properties': properties };
        expect(listLogins(read(WITH_FILE, files))).toEqual([FILE_LOGIN]);
        expect(warnings).toMatchObject([{ settings: [GLOBAL, OF_LISTENER] }]);
      });

      test.each(['PLAIN', 'SCRAM_SHA_256', 'OAUTHBEARER'])(
        'counts with the prefix %s',
        (prefix) => {
          const variable = `KAFKA_LISTENER_NAME_SASL_PLAINTEXT_${prefix}_SASL_JAAS_CONFIG`;
          const settings = read({ ...WITH_FILE, [variable]: OTHER_LOGIN }, jaasFile(section));
          expect(listLogins(settings)).toEqual([OTHER_LOGIN, FILE_LOGIN]);
          expect(warnings).toEqual([]);
        },
      );
    },
  );

  test.each([
    ['without a JAAS file', SASL],
    ['if the JAAS file has no section for brokers', WITH_FILE],
  ])('needs no prefix %s', (_name, variables) => {
    const settings = read(
      { ...variables, KAFKA_SASL_JAAS_CONFIG: OTHER_LOGIN },
      jaasFile('Client'),
    );
    expect(settings[GLOBAL]).toBe(OTHER_LOGIN);
    expect(warnings).toEqual([]);
  });

  test('causes no warning if the script `configure` has copied it from the JAAS file', () => {
    const copy = { '/etc/kafka/kafka.properties': `${GLOBAL}=${FILE_LOGIN}` };
    expect(listLogins(read(WITH_FILE, { ...jaasFile('KafkaServer'), ...copy }))).toEqual([
      FILE_LOGIN,
    ]);
    expect(warnings).toEqual([]);
  });
});

describe('the users of bitnami/kafka', () => {
  const SASL = { KAFKA_CFG_LISTENERS: 'SASL_PLAINTEXT://:1' };
  const JAAS_FILE = '/opt/bitnami/kafka/config/kafka_jaas.conf';
  const optionsOf = (text = '') => Object.fromEntries(parseJaasConfig('', text).options);

  test('are the well-known one, with a warning, if a listener would have no other', () => {
    const settings = read({
      ...SASL,
      KAFKA_OPTS: `-Djava.security.auth.login.config=${JAAS_FILE}`,
    });
    expect(optionsOf(settings['sasl.jaas.config']).user_user).toBe('bitnami');
    expect(warnings).toMatchObject([{ fix: 'set KAFKA_CLIENT_PASSWORDS' }]);
  });

  test.each<[string, Variables, Record<string, string>]>([
    [
      'another image',
      { KAFKA_LISTENERS: 'SASL_PLAINTEXT://:1', KAFKA_CFG_NUM_PARTITIONS: '1' },
      {},
    ],
    ['own users', { ...SASL, KAFKA_CLIENT_USERS: 'a', KAFKA_CLIENT_PASSWORDS: 'b' }, {}],
    ['a setting', { ...SASL, KAFKA_CFG_SASL_JAAS_CONFIG: 'ScramLoginModule required;' }, {}],
    [
      'a JAAS file',
      SASL,
      { [JAAS_FILE]: 'KafkaServer { PlainLoginModule required user_a="b"; };' },
    ],
  ])('do not include the well-known one with %s', (_name, variables, files) => {
    expect(JSON.stringify(read(variables, files))).not.toContain('bitnami');
  });

  test('can have a space in a password that is not a list', () => {
    const settings = read({ ...SASL, KAFKA_CONTROLLER_PASSWORD: 'a b;c' });
    expect(optionsOf(settings['listener.name.controller.sasl.jaas.config']).password).toBe('a b;c');
  });

  test('cannot log in to the controller, which has its own', () => {
    const settings = read({
      ...SASL,
      KAFKA_CLIENT_PASSWORDS: 'a',
      KAFKA_CONTROLLER_PASSWORD: 'b',
    });
    expect(optionsOf(settings['listener.name.controller.sasl.jaas.config'])).toEqual({
      username: 'controller_user',
      password: 'b',
      user_controller_user: 'b',
    });
  });
});

test('KAFKA_CREATE_TOPICS has replicas, a policy, more settings and a separator', () => {
  const topics = parseTopicsToCreate(
    {
      KAFKA_CREATE_TOPICS: 'a:2:3:compact,delete --config=retention.ms=5\n b\n',
      KAFKA_CREATE_TOPICS_SEPARATOR: "$'\n'",
    },
    log,
  );
  const settings = { 'cleanup.policy': 'compact,delete', 'retention.ms': '5' };
  expect(topics).toEqual([
    { topic: 'a', partitions: 2, replicationFactor: 3, settings, ifNotExists: true },
    { topic: 'b', partitions: 1, settings: {}, ifNotExists: true },
  ]);
  expect(() => parseTopicsToCreate({ KAFKA_CREATE_TOPICS: 'a:b' }, log)).toThrow(
    'KAFKA_CREATE_TOPICS a:',
  );
});

test.each([
  { text: 'a:1:1:delete:500', settings: { 'cleanup.policy': 'delete' }, warningCount: 1 },
  { text: 'a:1:1::500:more', settings: {}, warningCount: 1 },
  { text: 'a:1:1:compact:', settings: { 'cleanup.policy': 'compact' }, warningCount: 0 },
])(
  'KAFKA_CREATE_TOPICS=$text uses only four fields, as the original does',
  ({ text, settings, warningCount }) => {
    warnings = [];
    expect(parseTopicsToCreate({ KAFKA_CREATE_TOPICS: text }, log)).toEqual([
      { topic: 'a', partitions: 1, replicationFactor: 1, settings, ifNotExists: true },
    ]);
    expect(warnings).toHaveLength(warningCount);
  },
);

test.each<[Variables, string]>([
  [{}, 'warn'],
  [{ KAFKA_LOG4J_ROOT_LOGLEVEL: 'info' }, 'info'],
  [{ KAFKA_LOG4J_ROOT_LOGLEVEL: 'INFO', KAFKA_LOG4J_LOGGERS: 'a=INFO,kafka=OFF' }, 'silent'],
  [{ KAFKA_LOG4J_LOGGERS: 'kafka.controller=TRACE' }, 'warn'],
  [{ LOG4J_ROOTLOGGER: 'DEBUG, stdout' }, 'debug'],
])('with %j the log level is %s', (variables, level) => {
  expect(readLogLevel(variables)).toBe(level);
});

test('one warning names the variables for JMX, Java agents and Confluent', () => {
  warnings = [];
  const variables = { JMX_PORT: '1', KAFKA_CONFLUENT_LICENSE: 'x', KAFKA_OPTS: '-javaagent:a.jar' };
  warnOfUnsupportedFeatures({ ...variables, KAFKA_HEAP_OPTS: '-Xmx1g' }, log);
  expect(warnings).toMatchObject([{ variables: Object.keys(variables) }]);
});

test.each([
  ['a folded line of YAML', 'KAFKA_SASL_JAAS_CONFIG', 'M required \\ a="b";', 'M required  a="b";'],
  ['a continued line', 'KAFKA_SASL_JAAS_CONFIG', 'M required \\\n  a="b";', 'M required a="b";'],
  ['line breaks', 'KAFKA_SSL_KEYSTORE_KEY', 'a\\nb\nc\\\\\nd', 'a\nb\nc\\\nd'],
  ['a path of Windows', 'KAFKA_LOG_DIRS', 'C:\\new\\data', 'C:\\new\\data'],
])('backslashes in a variable work as in a properties file: %s', (_, name, given, expected) => {
  expect(Object.values(read({ [name]: given }))).toEqual([expected]);
});

test.each([
  ['zookeeper.set.acl', 'true', true],
  ['zookeeper.ssl.client.enable', 'TRUE', true],
  ['zookeeper.set.acl', 'false', false],
])('with %s=%s in a file or an override, isZooKeeperSecured is %s', (name, value, expected) => {
  const properties = new Map([[name, value]]);
  for (const source of [{ file: properties }, { overrides: properties }]) {
    expect(translate({ variables: {}, locate, ...source }, log).isZooKeeperSecured).toBe(expected);
  }
});

test("KAFKA_TLS_INTER_BROKER_AUTH applies although a space follows the listener's name", () => {
  const settings = read({
    KAFKA_CFG_LISTENERS: 'SSL://:9093',
    KAFKA_CFG_INTER_BROKER_LISTENER_NAME: 'SSL ',
    KAFKA_TLS_INTER_BROKER_AUTH: 'required',
  });
  expect(settings['listener.name.ssl.ssl.client.auth']).toBe('required');
});

describe('a controller without a host is on localhost', () => {
  test.each([
    ['KAFKA_CFG_CONTROLLER_QUORUM_VOTERS', '0@:9093', '0@localhost:9093'],
    ['KAFKA_CONTROLLER_QUORUM_VOTERS', '1@:9093, 2@b:9093', '1@localhost:9093,2@b:9093'],
    ['KAFKA_CONTROLLER_QUORUM_VOTERS', '1@CONTROLLER://:9093', '1@localhost:9093'],
    ['KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS', ':9093', 'localhost:9093'],
  ])('in %s=%s', (variable, value, expected) => {
    expect(Object.values(read({ [variable]: value }))).toContain(expected);
  });

  test('in a mounted file', () => {
    const files = { '/mnt/shared/config/server.properties': 'controller.quorum.voters=1@:9093' };
    expect(read({}, files)['controller.quorum.voters']).toBe('1@localhost:9093');
  });
});
