/** DescribeConfigs and IncrementalAlterConfigs on a complete node. */
import { ApiVersions } from '../../../src/protocol/apis/api-versions';
import { DescribeConfigs } from '../../../src/protocol/apis/describe-configs';
import { IncrementalAlterConfigs } from '../../../src/protocol/apis/incremental-alter-configs';
import { errorName } from '../../../src/protocol/errors';
import { RawClient } from '../support/raw-client';
import { WholeNode } from '../support/whole-node';

const TOPIC = 2;
const BROKER = 4;
const BROKER_LOGGER = 8;

async function describeAll(node: WholeNode, resourceType: number, resourceName: string) {
  const resources = [{ resourceType, resourceName, configurationKeys: null }];
  const { results } = await node.ask(DescribeConfigs, 4, { resources, includeSynonyms: true });
  return results[0]?.configs ?? [];
}

test('settings are listed in the order of Apache Kafka 4.4', async () => {
  const node = await WholeNode.start({ 'listener.name.plaintext.max.connections': '50' });
  await node.createTopic('t');
  const topic = await describeAll(node, TOPIC, 't');
  expect(topic.map(({ name }) => name).slice(0, 12)).toEqual([
    'compression.type',
    'errors.deadletterqueue.group.enable',
    'remote.copy.lag.bytes',
    'remote.log.delete.on.disable',
    'leader.replication.throttled.replicas',
    'remote.storage.enable',
    'min.insync.replicas',
    'segment.jitter.ms',
    'remote.log.copy.disable',
    'local.retention.ms',
    'cleanup.policy',
    'flush.ms',
  ]);
  const broker = await describeAll(node, BROKER, '1');
  const ofKafka = broker.map(({ name }) => name).filter((name) => !name.startsWith('ottla.'));
  expect(ofKafka.slice(0, 18)).toEqual([
    // Settings of single listeners come first.
    'listener.name.plaintext.max.connections',
    'log.cleaner.min.compaction.lag.ms',
    'offsets.topic.num.partitions',
    'sasl.oauthbearer.jwks.endpoint.refresh.ms',
    'remote.log.metadata.manager.listener.name',
    'log.flush.interval.messages',
    'controller.socket.timeout.ms',
    'log.flush.interval.ms',
    'principal.builder.class',
    'controller.quorum.request.timeout.ms',
    'errors.deadletterqueue.auto.create.topics.enable',
    'min.insync.replicas',
    'sasl.oauthbearer.expected.audience',
    'remote.log.manager.thread.pool.size',
    'group.consumer.max.session.timeout.ms',
    'num.recovery.threads.per.data.dir',
    'ssl.keystore.type',
    'sasl.oauthbearer.assertion.private.key.file',
  ]);
});

test('a setting of one listener has the type of the general setting, which is its synonym', async () => {
  const node = await WholeNode.start({
    'listener.name.plaintext.max.connections': '50',
    'listener.name.plaintext.plain.sasl.jaas.config': 'secret',
  });
  const configs = new Map((await describeAll(node, BROKER, '1')).map((each) => [each.name, each]));
  expect(configs.get('listener.name.plaintext.max.connections')).toMatchObject({
    value: '50',
    configSource: 4,
    isSensitive: false,
    readOnly: true,
    synonyms: [
      { name: 'listener.name.plaintext.max.connections', value: '50', source: 4 },
      { name: 'max.connections', value: '2147483647', source: 5 },
    ],
  });
  expect(configs.get('listener.name.plaintext.plain.sasl.jaas.config')).toMatchObject({
    value: null,
    isSensitive: true,
    synonyms: [{ value: null }],
  });
});

test('each topic of a request has its own values, and appears once with all its keys', async () => {
  const node = await WholeNode.start();
  await node.createTopic('a', { 'flush.ms': '1' });
  await node.createTopic('b', { 'retention.ms': '2' });
  await alter(node, BROKER, '', ['log.flush.interval.ms', 0, '3'], ['log.retention.ms', 0, '4']);
  await alter(node, BROKER, '1', ['log.retention.ms', 0, '5']);
  const resource = (resourceName: string, ...configurationKeys: string[]) => ({
    resourceType: TOPIC,
    resourceName,
    configurationKeys,
  });
  const resources = [
    resource('a', 'flush.ms'),
    resource('b', 'flush.ms', 'retention.ms'),
    resource('a', 'retention.ms'),
  ];
  const { results } = await node.ask(DescribeConfigs, 4, { resources });
  const values = results.map(({ configs }) =>
    configs.map(({ name, value, configSource }) => `${name}=${value} from ${configSource}`),
  );
  expect(values).toEqual([
    ['flush.ms=1 from 1', 'retention.ms=5 from 2'],
    ['flush.ms=3 from 3', 'retention.ms=2 from 1'],
  ]);
});

type Change = readonly [name: string, operation: number, value: string | null];

async function alter(
  node: WholeNode,
  resourceType: number,
  resourceName: string,
  ...changes: readonly Change[]
): Promise<string> {
  const configs = changes.map(([name, configOperation, value]) => ({
    name,
    configOperation,
    value,
  }));
  const resources = [{ resourceType, resourceName, configs }];
  const { responses } = await node.ask(IncrementalAlterConfigs, 1, { resources });
  const [{ errorCode = -1, errorMessage = null } = {}] = responses;
  return errorMessage === null ? errorName(errorCode) : `${errorName(errorCode)} ${errorMessage}`;
}

describe('dynamic settings of brokers', () => {
  const [SET, DELETE, APPEND, SUBTRACT] = [0, 1, 2, 3];

  // The messages are those of Apache Kafka 4.4.
  test.each<[string, string, Change, string]>([
    ['one broker', '1', ['log.retention.ms', SET, '5000'], 'NONE'],
    ['all brokers', '', ['log.retention.ms', SET, '5000'], 'NONE'],
    ['a list', '1', ['log.cleanup.policy', APPEND, 'compact'], 'NONE'],
    ['a list', '1', ['log.cleanup.policy', SUBTRACT, 'delete'], 'NONE'],
    [
      'an invalid list element',
      '1',
      ['log.cleanup.policy', APPEND, 'foo'],
      'INVALID_REQUEST Invalid value foo for configuration log.cleanup.policy: ' +
        'String must be one of: compact, delete',
    ],
    [
      'a general security setting',
      '1',
      ['ssl.keystore.location', SET, '/x'],
      'INVALID_REQUEST Set [ssl.keystore.location] for one listener, with the prefix listener.name.<listener>.',
    ],
    [
      'a security setting of a listener',
      '1',
      ['listener.name.plaintext.ssl.keystore.location', SET, '/x'],
      'NONE',
    ],
    [
      'a security setting of a listener for all brokers',
      '',
      ['listener.name.plaintext.ssl.keystore.location', SET, '/x'],
      'INVALID_REQUEST [listener.name.plaintext.ssl.keystore.location] cannot be a default for ' +
        'all brokers: name one broker by its id.',
    ],
    ['a limit of a listener', '', ['listener.name.plaintext.max.connections', SET, '9'], 'NONE'],
    [
      'text instead of a number',
      '1',
      ['listener.name.plaintext.max.connections', SET, 'abc'],
      'INVALID_REQUEST Invalid value abc for configuration max.connections: Not a number of type INT',
    ],
    [
      'more than twice as many threads',
      '1',
      ['num.io.threads', SET, '17'],
      'INVALID_REQUEST num.io.threads cannot go from 8 to 17 in one step: choose 4 to 16.',
    ],
    [
      'a directory that the broker does not have',
      '1',
      ['cordoned.log.dirs', SET, '/nowhere'],
      'INVALID_REQUEST cordoned.log.dirs contains /nowhere: list only directories of log.dirs.',
    ],
    ['an unset value', '1', ['log.dirs', DELETE, null], 'NONE'],
  ])('%s (%j): %j', async (_what, name, change, response) => {
    expect(await alter(await WholeNode.start(), BROKER, name, change)).toBe(response);
  });

  test('a change is checked together with the settings that exist', async () => {
    const node = await WholeNode.start();
    const set = (resourceName: string, name: string, value: string) =>
      alter(node, BROKER, resourceName, [name, SET, value]);
    expect(await set('1', 'num.io.threads', '3')).toMatch('from 8 to 3 in one step');
    expect(await set('1', 'num.io.threads', '16')).toBe('NONE');
    expect(await set('1', 'num.io.threads', '32')).toBe('NONE');
    expect(await alter(node, BROKER, '1', ['num.io.threads', DELETE, null])).toMatch('from 32');
    // The setting of the broker hides the one for all brokers.
    expect(await set('', 'num.io.threads', '2')).toBe('NONE');
    expect(await set('1', 'max.connections', '0')).toMatch('Invalid max.connections 0');
    expect(await set('1', 'max.connections.per.ip', '0')).toMatch('would lock out all clients');
    expect(await set('1', 'max.connections.per.ip.overrides', '10.0.0.9:5')).toBe('NONE');
    expect(await set('1', 'max.connections.per.ip', '0')).toBe('NONE');
  });

  test('limits of connections apply at once', async () => {
    const node = await WholeNode.start();
    const connect = async (): Promise<RawClient> => {
      const client = new RawClient(node.world.machine('other').network, 'one', 9092);
      client.send(ApiVersions, 0, {});
      await node.world.advance(100);
      return client;
    };
    expect((await connect()).responses()).toHaveLength(1);
    await alter(node, BROKER, '', ['listener.name.plaintext.max.connections', 0, '2']);
    const waiting = await connect();
    expect([waiting.isClosed, waiting.responses()]).toEqual([false, []]);
    await alter(node, BROKER, '', ['listener.name.plaintext.max.connections', 1, null]);
    expect(waiting.responses()).toHaveLength(1);
    await alter(node, BROKER, '1', ['max.connections.per.ip', 0, '1']);
    expect((await connect()).isClosed).toBe(true);
  });
});

describe('broker loggers', () => {
  const API_LOGGER = 'kafka.server.KafkaApis';
  const levelsOf = async (node: WholeNode) =>
    new Map((await describeAll(node, BROKER_LOGGER, '1')).map(({ name, value }) => [name, value]));

  test('a level applies to the log lines of its module, until it is removed', async () => {
    const node = await WholeNode.start();
    const log = node.machine.log.with({ module: 'server' });
    const isLogged = (): boolean => {
      const count = node.machine.lines.length;
      log.info('something happened');
      return node.machine.lines.length > count;
    };
    const configs = [{ name: API_LOGGER, configOperation: 0, value: 'ERROR' }];
    const resources = [{ resourceType: BROKER_LOGGER, resourceName: '1', configs }];
    await node.ask(IncrementalAlterConfigs, 1, { resources, validateOnly: true });
    expect(isLogged()).toBe(true);
    expect(await alter(node, BROKER_LOGGER, '1', [API_LOGGER, 0, 'ERROR'])).toBe('NONE');
    expect((await levelsOf(node)).get(API_LOGGER)).toBe('ERROR');
    expect(isLogged()).toBe(false);
    expect(await alter(node, BROKER_LOGGER, '1', [API_LOGGER, 1, null])).toBe('NONE');
    expect(isLogged()).toBe(true);
    expect(await alter(node, BROKER_LOGGER, '1', ['root', 0, 'WARN'])).toBe('NONE');
    expect((await levelsOf(node)).get(API_LOGGER)).toBe('WARN');
    expect(isLogged()).toBe(false);
  });

  // The error codes are those of Apache Kafka 4.4.
  test.each<[string, Change, string]>([
    ['1', ['nothing', 0, 'INFO'], 'INVALID_CONFIG Logger nothing does not exist!'],
    [
      '1',
      ['root', 0, 'info'],
      'INVALID_CONFIG info is not a log level: set root to one of DEBUG, ERROR, FATAL, INFO, TRACE, WARN.',
    ],
    [
      '1',
      ['root', 1, null],
      'INVALID_REQUEST The root logger always needs a level: use SET instead of DELETE.',
    ],
    [
      '1',
      ['root', 2, 'INFO'],
      'INVALID_REQUEST A log level is not a list: use SET instead of APPEND.',
    ],
    ['2', ['root', 0, 'INFO'], 'INVALID_REQUEST This is node 1: send the change to node 2.'],
  ])('node %s rejects %j', async (name, change, response) => {
    expect(await alter(await WholeNode.start(), BROKER_LOGGER, name, change)).toBe(response);
  });
});
