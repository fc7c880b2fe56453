import { changedList } from '../../../src/controller/requests/alter-configs';
import type { RequestDraft } from '../../../src/protocol/api';
import { AlterConfigs } from '../../../src/protocol/apis/alter-configs';
import { ControllerRegistration } from '../../../src/protocol/apis/controller-registration';
import { IncrementalAlterConfigs } from '../../../src/protocol/apis/incremental-alter-configs';
import { errorName } from '../../../src/protocol/errors';
import { config, uuid } from '../../metadata/record-builders';
import { ControllerHarness, names } from '../controller-harness';

const TOPIC = 2;
const BROKER = 4;
const LOGGER = 8;
const METRICS = 16;
const GROUP = 32;
const [SET, DELETE, APPEND, SUBTRACT] = [0, 1, 2, 3];

type Resource = RequestDraft<typeof IncrementalAlterConfigs>['resources'][number];

const resource = (
  resourceType: number,
  resourceName: string,
  ...configs: (readonly [string, number, string | null])[]
): Resource => ({
  resourceType,
  resourceName,
  configs: configs.map(([name, configOperation, value]) => ({ name, configOperation, value })),
});

const alter = (harness: ControllerHarness, ...resources: Resource[]): string[] =>
  harness
    .request(IncrementalAlterConfigs, { resources, validateOnly: false })
    .responses.map(
      ({ errorCode, errorMessage }) => `${errorName(errorCode)} ${errorMessage ?? ''}`,
    );

const errorOf = (harness: ControllerHarness, requested: Resource) =>
  alter(harness, requested)[0]?.split(' ')[0];

const setUp = (): ControllerHarness => {
  const harness = new ControllerHarness({
    brokerValue: (name) =>
      ({
        'group.consumer.min.session.timeout.ms': '45000',
        'group.consumer.max.session.timeout.ms': '60000',
        'group.consumer.heartbeat.interval.ms': '5000',
      })[name] ?? null,
  }).withBrokers(1);
  harness.createTopic('t', [1]);
  return harness;
};

const configOf = (harness: ControllerHarness, name = 't') =>
  Object.fromEntries(harness.image.configOf({ type: 'topic', name }));

describe('IncrementalAlterConfigs', () => {
  test('supports SET, DELETE, APPEND and SUBTRACT', () => {
    const harness = setUp();
    alter(
      harness,
      resource(TOPIC, 't', ['retention.ms', SET, '5'], ['cleanup.policy', APPEND, 'compact']),
    );
    expect(configOf(harness)).toEqual({ 'retention.ms': '5', 'cleanup.policy': 'delete,compact' });
    alter(
      harness,
      resource(TOPIC, 't', ['retention.ms', DELETE, null], ['cleanup.policy', SUBTRACT, 'delete']),
    );
    expect(configOf(harness)).toEqual({ 'cleanup.policy': 'compact' });
    alter(harness, resource(TOPIC, 't', ['cleanup.policy', APPEND, 'compact']));
    expect(configOf(harness)).toEqual({ 'cleanup.policy': 'compact' });
  });

  test('writes an unchanged value for a broker but not for a topic', () => {
    const harness = setUp();
    const set = resource(TOPIC, 't', ['retention.ms', SET, '5']);
    alter(harness, set);
    const before = harness.records.length;
    expect(alter(harness, set)).toEqual(['NONE ']);
    expect(harness.records.length).toBe(before);
    const broker = resource(BROKER, '1', ['log.retention.ms', SET, '5']);
    alter(harness, broker);
    alter(harness, broker);
    expect(harness.records.length).toBe(before + 2);
  });

  test.each<[string, Resource, string]>([
    [
      'a missing topic',
      resource(TOPIC, 'x', ['retention.ms', SET, '1']),
      "UNKNOWN_TOPIC_OR_PARTITION The topic 'x' does not exist.",
    ],
    [
      'an unknown config',
      resource(TOPIC, 't', ['nope', SET, '1']),
      'INVALID_CONFIG Unknown topic config name: nope',
    ],
    [
      'an invalid value',
      resource(TOPIC, 't', ['retention.ms', SET, 'x']),
      'INVALID_CONFIG Invalid value x for configuration retention.ms: Not a number of type LONG',
    ],
    [
      'APPEND to a config that is not a list',
      resource(TOPIC, 't', ['retention.ms', APPEND, '1']),
      "INVALID_CONFIG Can't APPEND to key retention.ms because its type is not LIST.",
    ],
    [
      'a value that is too long',
      resource(TOPIC, 't', ['leader.replication.throttled.replicas', SET, '1:1,'.repeat(9000)]),
      'INVALID_CONFIG The value of leader.replication.throttled.replicas is too long. Use at most 32767 characters.',
    ],
    [
      'all topics',
      resource(TOPIC, '', ['retention.ms', SET, '1']),
      'INVALID_REQUEST The resource name is empty. Name a topic.',
    ],
    [
      'a missing broker',
      resource(BROKER, '9', ['a', SET, '1']),
      'BROKER_ID_NOT_REGISTERED No node with id 9 found.',
    ],
    [
      'a broker id that is not a number',
      resource(BROKER, 'x', ['a', SET, '1']),
      "INVALID_REQUEST 'x' is not a node id. Use 0 or more, or an empty name for all brokers.",
    ],
    [
      'a negative broker id',
      resource(BROKER, '-1', ['a', SET, '1']),
      "INVALID_REQUEST '-1' is not a node id. Use 0 or more, or an empty name for all brokers.",
    ],
    [
      'an unknown resource type',
      resource(3, 't', ['a', SET, '1']),
      'UNSUPPORTED_VERSION Unknown resource type 3.',
    ],
    [
      'a group without a name',
      resource(GROUP, '', ['consumer.session.timeout.ms', SET, '50000']),
      'INVALID_REQUEST The resource name is empty. Name a group.',
    ],
    [
      'a session timeout outside the broker’s limits',
      resource(GROUP, 'g', ['consumer.session.timeout.ms', SET, '1']),
      'INVALID_CONFIG consumer.session.timeout.ms must be in the range 45000 to 60000 inclusive.',
    ],
    [
      'client metrics without a name',
      resource(METRICS, '', ['metrics', SET, '*']),
      "INVALID_REQUEST Subscription name can't be empty",
    ],
    [
      'an unknown operation',
      resource(TOPIC, 't', ['retention.ms', 9, '1']),
      'INVALID_REQUEST Unknown operation.',
    ],
  ])('rejects %s', (_, requested, response) => {
    const harness = setUp();
    const before = harness.records.length;
    expect(alter(harness, requested)).toEqual([response]);
    expect(harness.records.length).toBe(before);
  });

  test('an invalid resource does not affect the others, and a duplicate one is rejected', () => {
    const harness = setUp();
    expect(
      alter(
        harness,
        resource(TOPIC, 't', ['retention.ms', SET, '7']),
        resource(TOPIC, 'x', ['retention.ms', SET, '7']),
        resource(GROUP, 'g', ['consumer.session.timeout.ms', SET, '50000']),
        resource(METRICS, 'm', ['interval.ms', SET, '1000']),
        resource(BROKER, '', ['log.retention.ms', SET, '1']),
      ).map((response) => response.split(' ')[0]),
    ).toEqual(['NONE', 'UNKNOWN_TOPIC_OR_PARTITION', 'NONE', 'NONE', 'NONE']);
    expect(configOf(harness)).toEqual({ 'retention.ms': '7' });
    const twice = resource(TOPIC, 't', ['retention.ms', SET, '8']);
    expect(alter(harness, twice, twice)).toEqual(['INVALID_REQUEST Duplicate resource.']);
  });

  test('validateOnly writes nothing', () => {
    const harness = setUp();
    const before = harness.records.length;
    harness.request(IncrementalAlterConfigs, {
      resources: [resource(TOPIC, 't', ['retention.ms', SET, '7'])],
      validateOnly: true,
    });
    expect(harness.records.length).toBe(before);
  });

  test.each([
    ['APPEND', '', 'a', 'a'],
    ['APPEND', 'a,b', 'c,b,c,,', 'a,b,c'],
    ['SUBTRACT', 'a,b,a,b,a', 'a,a,c', 'b,b,a'],
  ] as const)('%s changes the list %j with %j to %j', (operation, before, value, after) => {
    expect(changedList(operation, before, value)).toBe(after);
  });

  test.each([
    ['an invalid topic name', 'INVALID_TOPIC_EXCEPTION', resource(TOPIC, 'a b')],
    ['a logger', 'INVALID_REQUEST', resource(LOGGER, '1')],
    ['the longest value', 'NONE', resource(BROKER, '1', ['a', SET, 'x'.repeat(32_767)])],
    ['a longer value', 'INVALID_CONFIG', resource(BROKER, '1', ['a', SET, 'x'.repeat(32_768)])],
    ['a valid pattern', 'NONE', resource(METRICS, 'm', ['match', APPEND, 'client_id=a.*'])],
    ['an invalid pattern', 'INVALID_CONFIG', resource(METRICS, 'm', ['match', SET, 'client_id=('])],
  ])('answers %s with %s', (_, code, requested) => {
    expect(errorOf(setUp(), requested)).toBe(code);
  });

  test('accepts the id of a broker, a voter or a registered controller', () => {
    const harness = new ControllerHarness().withBrokers(0);
    harness.request(ControllerRegistration, {
      controllerId: 2,
      incarnationId: uuid(2),
      zkMigrationReady: false,
      listeners: [],
      features: [],
    });
    for (const id of ['0', '1', '2']) expect(errorOf(harness, resource(BROKER, id))).toBe('NONE');
  });

  test('validates the resulting configs, so that an unknown one can only be deleted', () => {
    const harness = setUp().write(config(TOPIC, 't', 'nope', '1'));
    expect(errorOf(harness, resource(TOPIC, 't', ['nope', SET, '2']))).toBe('INVALID_CONFIG');
    expect(errorOf(harness, resource(TOPIC, 't', ['nope', DELETE, null]))).toBe('NONE');
  });
});

describe('AlterConfigs', () => {
  const replace = (
    harness: ControllerHarness,
    configs: Record<string, string>,
    resourceType = TOPIC,
    resourceName = 't',
  ) =>
    harness.request(AlterConfigs, {
      resources: [
        {
          resourceType,
          resourceName,
          configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
        },
      ],
      validateOnly: false,
    }).responses;

  test('replaces all configs', () => {
    const harness = setUp();
    replace(harness, { 'retention.ms': '5', 'segment.ms': '9' });
    replace(harness, { 'segment.ms': '9', 'flush.ms': '1' });
    expect(configOf(harness)).toEqual({ 'segment.ms': '9', 'flush.ms': '1' });
    expect(harness.records.slice(-2)).toMatchObject([
      { value: { name: 'flush.ms', value: '1' } },
      { value: { name: 'retention.ms', value: null } },
    ]);
  });

  test('accepts unknown configs of a broker', () => {
    const harness = setUp();
    expect(replace(harness, { 'cleanup.policy': 'x' }, BROKER, '1')).toMatchObject([
      { errorCode: 0 },
    ]);
  });

  test.each([
    [TOPIC, 't', 0],
    [BROKER, '1', 1],
  ])('writes an unchanged value only for a broker (type %d)', (type, name, recordCount) => {
    const harness = setUp();
    const set = () => replace(harness, { 'compression.type': 'gzip' }, type, name);
    set();
    expect(harness.recordsDuring(set)).toHaveLength(recordCount);
  });

  test('validates the new configs and the removals', () => {
    const harness = setUp().withElr();
    expect(names(replace(harness, { 'flush.ms': 'x' }))).toEqual(['INVALID_CONFIG']);
    expect(names(replace(harness, {}, BROKER, ''))).toEqual(['INVALID_CONFIG']);
  });
});

describe('min.insync.replicas', () => {
  const NAME = 'min.insync.replicas';

  test.each([
    ['set for a topic', resource(TOPIC, 't', [NAME, SET, '1']), 'NONE', [[], [2]]],
    ['set for all brokers', resource(BROKER, '', [NAME, SET, '1']), 'NONE', [[], []]],
    ['set for one broker', resource(BROKER, '1', [NAME, SET, '1']), 'INVALID_CONFIG', [[2], [2]]],
    ['removed', resource(BROKER, '', [NAME, DELETE, null]), 'INVALID_CONFIG', [[2], [2]]],
    ['left alone', resource(BROKER, '1', ['log.retention.ms', SET, '1']), 'NONE', [[2], [2]]],
  ])('clears eligible leader replicas only where it changes: %s', (_, requested, code, elrs) => {
    const harness = new ControllerHarness().withElr().withBrokers(1, 2);
    for (const topic of ['t', 'u']) harness.createTopic(topic, [1, 2]);
    harness.heartbeat(2, { wantFence: true });
    expect(errorOf(harness, requested)).toBe(code);
    expect(['t', 'u'].map((topic) => harness.partition(topic).elr)).toEqual(elrs);
  });

  test('is an ordinary config without eligible leader replicas', () => {
    const harness = setUp();
    const set = () => alter(harness, resource(BROKER, '1', [NAME, SET, '2']));
    expect(harness.recordsDuring(set)).toEqual([config(BROKER, '1', NAME, '2')]);
  });
});

describe('cordoned.log.dirs', () => {
  const cordon = (value: string | null) =>
    resource(
      BROKER,
      '1',
      ['log.retention.ms', SET, '1'],
      ['cordoned.log.dirs', value === null ? DELETE : SET, value],
    );

  test('needs metadata.version 30, unlike other configs', () => {
    const old = new ControllerHarness({}, 29);
    expect(errorOf(old, cordon('/a'))).toBe('INVALID_CONFIG');
    expect(errorOf(old, resource(BROKER, '1', ['log.retention.ms', SET, '1']))).toBe('NONE');
    expect(errorOf(new ControllerHarness({}, 30), cordon('/a'))).toBe('NONE');
  });

  test('can only shrink if the client is connected to the controller', () => {
    const harness = setUp();
    alter(harness, cordon('/a,/b'));
    harness.client = { isDirect: true };
    expect(errorOf(harness, cordon('/a,/c'))).toBe('INVALID_CONFIG');
    expect(errorOf(harness, cordon('/b'))).toBe('NONE');
    expect(errorOf(harness, cordon(null))).toBe('NONE');
    expect(errorOf(harness, resource(BROKER, '1'))).toBe('NONE');
    expect(errorOf(harness, resource(BROKER, '9'))).toBe('BROKER_ID_NOT_REGISTERED');
  });
});
