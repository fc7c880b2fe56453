import type { RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { CreatePartitions } from '../../../src/protocol/apis/create-partitions';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { DeleteTopics } from '../../../src/protocol/apis/delete-topics';
import { errorName } from '../../../src/protocol/errors';
import { uuid } from '../../metadata/record-builders';
import { ControllerHarness, names } from '../controller-harness';

type Asked = RequestDraft<typeof CreateTopics>['topics'][number];

const newTopic = (name: string, more: Partial<Asked> = {}): Asked => ({
  name,
  numPartitions: 1,
  replicationFactor: 1,
  assignments: [],
  configs: [],
  ...more,
});

const create = (
  harness: ControllerHarness,
  ...topics: Asked[]
): ResponseOf<typeof CreateTopics>['topics'] => harness.request(CreateTopics, { topics }).topics;

describe('CreateTopics', () => {
  test.each([
    ['log.retention.hours', '-1', '-1'],
    ['log.retention.minutes', '-7', '-1'],
    ['log.retention.ms', '-5', '-1'],
    ['log.retention.ms', '5', '5'],
  ])('a broker with %s=%s creates topics with retention.ms %s', (name, text, shown) => {
    const given = new Map([[name, text]]);
    const harness = new ControllerHarness({
      given,
      brokerValue: (each) => given.get(each) ?? null,
    }).withBrokers(1);
    const configs = [{ name: 'segment.ms', value: '9' }];
    for (const result of create(harness, newTopic('plain'), newTopic('own', { configs }))) {
      expect(result).toMatchObject({ errorCode: 0 });
      const retention = result.configs?.find((config) => config.name === 'retention.ms');
      expect(retention?.value).toBe(shown);
    }
  });

  test('validates the broker’s defaults only if the request sets a config', () => {
    const harness = new ControllerHarness({
      given: new Map([['log.segment.bytes', '1']]),
    }).withBrokers(1);
    const configs = [{ name: 'segment.ms', value: '9' }];
    const results = create(harness, newTopic('plain'), newTopic('own', { configs }));
    expect(results.map(({ name, errorCode }) => `${name} ${errorName(errorCode)}`)).toEqual([
      'plain NONE',
      'own INVALID_CONFIG',
    ]);
  });

  test('writes the topic, its configs, then its partitions with active leaders', () => {
    const harness = new ControllerHarness().withBrokers(1, 2, 3);
    const before = harness.records.length;
    const [result] = create(
      harness,
      newTopic('orders', {
        numPartitions: 2,
        replicationFactor: 3,
        configs: [{ name: 'retention.ms', value: '5' }],
      }),
    );
    expect(result).toMatchObject({
      name: 'orders',
      errorCode: 0,
      errorMessage: null,
      numPartitions: 2,
      replicationFactor: 3,
      topicConfigErrorCode: 0,
    });
    expect(harness.records.slice(before).map(({ type }) => type)).toEqual([
      'TopicRecord',
      'ConfigRecord',
      'PartitionRecord',
      'PartitionRecord',
    ]);
    expect(harness.partition('orders', 0)).toEqual({
      replicas: [1, 2, 3],
      directories: [uuid(2001), uuid(2002), uuid(2003)],
      isr: [1, 2, 3],
      removingReplicas: [],
      addingReplicas: [],
      elr: [],
      lastKnownElr: [],
      leader: 1,
      isRecovering: false,
      leaderEpoch: 0,
      partitionEpoch: 0,
    });
    expect(harness.partition('orders', 1).replicas).toEqual([2, 3, 1]);
    const shown = new Map(result?.configs?.map((config) => [config.name, config]));
    expect(shown.get('retention.ms')).toMatchObject({ value: '5', configSource: 1 });
    expect(shown.get('segment.bytes')).toMatchObject({ value: '1073741824', configSource: 5 });
    expect(result?.configs?.map(({ name }) => name)).toEqual([...shown.keys()].sort());
    expect(shown.get('retention.ms')).toMatchObject({ readOnly: false, isSensitive: false });
    expect(shown.has('internal.segment.bytes')).toBe(false);
  });

  test('uses defaults from broker settings, and returns hours as milliseconds', () => {
    const harness = new ControllerHarness({
      numPartitions: 3,
      defaultReplicationFactor: 2,
      given: new Map([['log.retention.hours', '1']]),
    }).withBrokers(1, 2);
    const [result] = create(harness, newTopic('t', { numPartitions: -1, replicationFactor: -1 }));
    expect(result).toMatchObject({ numPartitions: 3, replicationFactor: 2 });
    const retention = result?.configs?.find(({ name }) => name === 'retention.ms');
    expect(retention).toMatchObject({ value: '3600000', configSource: 4 });
  });

  test('validateOnly writes nothing but returns the same response', () => {
    const harness = new ControllerHarness().withBrokers(1);
    const before = harness.records.length;
    const topics = [newTopic('t'), newTopic('bad name')];
    const dry = harness.request(CreateTopics, { topics, validateOnly: true });
    expect(names(dry.topics)).toEqual(['NONE', 'INVALID_TOPIC_EXCEPTION']);
    expect(harness.records.length).toBe(before);
    expect(harness.image.topicCount).toBe(0);
  });

  test.each<[string, Asked, string, RegExp]>([
    ['an empty name', newTopic(''), 'INVALID_TOPIC_EXCEPTION', /it is empty/],
    ['a dot', newTopic('.'), 'INVALID_TOPIC_EXCEPTION', /is reserved/],
    ['a path', newTopic('a/b'), 'INVALID_TOPIC_EXCEPTION', /may only contain a-z/],
    [
      '-2 replicas',
      newTopic('t', { replicationFactor: -2 }),
      'INVALID_REPLICATION_FACTOR',
      /Use 1 or more/,
    ],
    ['two dots', newTopic('..'), 'INVALID_TOPIC_EXCEPTION', /'..' is reserved/],
    [
      'a name that is too long',
      newTopic('x'.repeat(250)),
      'INVALID_TOPIC_EXCEPTION',
      /250 characters, but at most 249/,
    ],
    ['a blank', newTopic('a b'), 'INVALID_TOPIC_EXCEPTION', /may only contain a-z/],
    [
      'an existing name',
      newTopic('is.there'),
      'TOPIC_ALREADY_EXISTS',
      /Topic 'is.there' already exists/,
    ],
    [
      'a colliding name',
      newTopic('is_there'),
      'INVALID_TOPIC_EXCEPTION',
      /collides with existing topic: is.there/,
    ],
    [
      'no partitions',
      newTopic('t', { numPartitions: 0 }),
      'INVALID_PARTITIONS',
      /partition count is -?\d\. Use 1 or more/,
    ],
    [
      'negative partitions',
      newTopic('t', { numPartitions: -2 }),
      'INVALID_PARTITIONS',
      /partition count is -?\d\. Use 1 or more/,
    ],
    [
      'no replicas',
      newTopic('t', { replicationFactor: 0 }),
      'INVALID_REPLICATION_FACTOR',
      /Use 1 or more/,
    ],
    [
      'more replicas than brokers',
      newTopic('t', { replicationFactor: 4 }),
      'INVALID_REPLICATION_FACTOR',
      /^The replication factor is 4, but only 3 broker/,
    ],
    [
      'an unknown config',
      newTopic('t', { configs: [{ name: 'nope', value: '1' }] }),
      'INVALID_CONFIG',
      /Unknown topic config name: nope/,
    ],
    [
      'an invalid value',
      newTopic('t', { configs: [{ name: 'retention.ms', value: 'x' }] }),
      'INVALID_CONFIG',
      /Not a number of type LONG/,
    ],
    [
      'a null value',
      newTopic('t', { configs: [{ name: 'retention.ms', value: null }] }),
      'INVALID_CONFIG',
      /Null value not supported for topic configs: retention.ms/,
    ],
    [
      'the metadata log',
      newTopic('__cluster_metadata'),
      'INVALID_REQUEST',
      /name of the metadata log/,
    ],
    [
      'both an assignment and a replication factor',
      newTopic('t', { assignments: [{ partitionIndex: 0, brokerIds: [1] }] }),
      'INVALID_REQUEST',
      /replication factor is \d+\. Use -1/,
    ],
    [
      'both an assignment and a number of partitions',
      newTopic('t', {
        replicationFactor: -1,
        assignments: [{ partitionIndex: 0, brokerIds: [1] }],
      }),
      'INVALID_REQUEST',
      /partition count is \d+\. Use -1/,
    ],
  ])('rejects %s', (_, topic, code, message) => {
    const harness = new ControllerHarness().withBrokers(1, 2, 3);
    harness.createTopic('is.there', [1]);
    const before = harness.records.length;
    const [result] = create(harness, topic);
    expect(errorName(result?.errorCode ?? 0)).toBe(code);
    expect(result?.errorMessage).toMatch(message);
    expect(harness.records.length).toBe(before);
  });

  test.each<[string, readonly (readonly [number, readonly number[]])[], RegExp]>([
    ['no brokers', [[0, []]], /has no replicas/],
    ['an unknown broker', [[0, [1, 9]]], /includes broker 9, but no such broker is registered/],
    ['a duplicate broker', [[0, [1, 1]]], /includes the broker 1 more than once/],
    ['a non-adjacent duplicate broker', [[0, [1, 2, 1]]], /includes the broker 1 more than once/],
    [
      'a duplicate partition',
      [
        [0, [1]],
        [0, [2]],
      ],
      /repeats partition 0/,
    ],
    [
      'a gap',
      [
        [0, [1]],
        [2, [2]],
      ],
      /skips partition \d/,
    ],
    [
      'different replication factors',
      [
        [0, [1, 2]],
        [1, [1]],
      ],
      /with 1 replica\(s\), but this is not consistent/,
    ],
    ['only fenced brokers', [[0, [4]]], /Partition 0 would have no leader.*\(4\)/],
  ])('rejects an assignment with %s', (_, assignments, message) => {
    const harness = new ControllerHarness().withBrokers(1, 2, 3);
    harness.register(4);
    const [result] = create(
      harness,
      newTopic('t', {
        numPartitions: -1,
        replicationFactor: -1,
        assignments: assignments.map(([partitionIndex, brokerIds]) => ({
          partitionIndex,
          brokerIds,
        })),
      }),
    );
    expect(errorName(result?.errorCode ?? 0)).toBe('INVALID_REPLICA_ASSIGNMENT');
    expect(result?.errorMessage).toMatch(message);
  });

  test('a fenced broker can get replicas but is not in the ISR', () => {
    const harness = new ControllerHarness().withBrokers(1);
    harness.register(2);
    harness.createTopic('t', [2, 1]);
    expect(harness.partition('t')).toMatchObject({ replicas: [2, 1], isr: [1], leader: 1 });
  });

  test('fails if all brokers are fenced', () => {
    const harness = new ControllerHarness();
    harness.register(1);
    const [result] = create(harness, newTopic('t'));
    expect(errorName(result?.errorCode ?? 0)).toBe('INVALID_REPLICATION_FACTOR');
    expect(result?.errorMessage).toMatch(/No broker takes new replicas/);
  });

  test('rejects a duplicate name once and creates the other topics', () => {
    const harness = new ControllerHarness().withBrokers(1);
    const results = create(harness, newTopic('twice'), newTopic('once'), newTopic('twice'));
    expect(results.map(({ name }) => name)).toEqual(['once', 'twice']);
    expect(names(results)).toEqual(['NONE', 'INVALID_REQUEST']);
  });

  test('rejects more than 10,000 partitions in a request', () => {
    const harness = new ControllerHarness().withBrokers(1);
    const results = create(
      harness,
      newTopic('a', { numPartitions: 9_999 }),
      newTopic('b', { numPartitions: 2 }),
    );
    expect(names(results)).toEqual(['POLICY_VIOLATION', 'POLICY_VIOLATION']);
    expect(harness.image.topicCount).toBe(0);
  });

  test('accepts a name of 249 characters, and returns the default configs in order', () => {
    const [result] = create(
      new ControllerHarness().withBrokers(1),
      newTopic('aZ9._-'.padEnd(249, 'x')),
    );
    expect(result?.errorCode).toBe(0);
    const shown = result?.configs?.map(({ name }) => name) ?? [];
    expect(shown).toContain('retention.ms');
    expect(shown).toEqual([...shown].sort());
  });

  test('accepts assignments in any order', () => {
    const harness = new ControllerHarness().withBrokers(0, 1);
    const assignments = [1, 0].map((id) => ({ partitionIndex: id, brokerIds: [id] }));
    create(harness, newTopic('t', { numPartitions: -1, replicationFactor: -1, assignments }));
    expect(harness.partition('t', 1).replicas).toEqual([1]);
  });

  test.each([{ wantShutDown: true }, { cordonedLogDirs: [uuid(2001)] }])(
    'places no replica on a broker that reports %j',
    (heartbeat) => {
      const harness = new ControllerHarness().withBrokers(1, 2);
      harness.createTopic('old', [1]);
      harness.heartbeat(1, heartbeat);
      const results = create(harness, newTopic('t'), newTopic('u', { replicationFactor: 2 }));
      expect(names(results)).toEqual(['NONE', 'INVALID_REPLICATION_FACTOR']);
      expect(harness.partition('t').replicas).toEqual([2]);
    },
  );

  test.each<[number[], Partial<Asked>, number, number, string]>([
    [[1, 2], {}, 1, 2, 'compact'],
    [[1, 2, 3, 4], { configs: [{ name: 'flush.ms', value: '1' }] }, 1, 3, 'compact'],
    [[1, 2], { numPartitions: 2, replicationFactor: 1 }, 2, 1, 'compact'],
    [[1, 2], { assignments: [{ partitionIndex: 0, brokerIds: [2] }] }, 1, 1, 'compact'],
    [[1], { configs: [{ name: 'cleanup.policy', value: 'delete' }] }, 1, 1, 'delete'],
  ])(
    'gives _schemas on brokers %j the defaults of a registry, except for %j',
    (brokers, asked, numPartitions, replicationFactor, policy) => {
      const harness = new ControllerHarness({ numPartitions: 5 }).withBrokers(...brokers);
      const topic = newTopic('_schemas', { numPartitions: -1, replicationFactor: -1, ...asked });
      expect(create(harness, topic)).toMatchObject([{ numPartitions, replicationFactor }]);
      const configs = harness.image.configOf({ type: 'topic', name: '_schemas' });
      expect(configs.get('cleanup.policy')).toBe(policy);
    },
  );
});

describe('CreatePartitions', () => {
  type Growth = RequestDraft<typeof CreatePartitions>['topics'][number];
  const grow = (
    harness: ControllerHarness,
    ...topics: Growth[]
  ): ResponseOf<typeof CreatePartitions>['results'] =>
    harness.request(CreatePartitions, { topics, timeoutMs: 1000, validateOnly: false }).results;

  const three = (): ControllerHarness => {
    const harness = new ControllerHarness().withBrokers(1, 2, 3);
    harness.createTopic('t', [1, 2], [2, 3]);
    return harness;
  };

  test('adds partitions with the replication factor of the existing ones', () => {
    const harness = three();
    expect(grow(harness, { name: 't', count: 4, assignments: null })).toMatchObject([
      { name: 't', errorCode: 0, errorMessage: null },
    ]);
    const { partitions } = harness.image.topicByName('t') ?? {};
    expect([...(partitions ?? [])].map(({ replicas }) => replicas.length)).toEqual([2, 2, 2, 2]);
  });

  test.each<[string, Growth, string, RegExp | null]>([
    [
      'a missing topic',
      { name: 'x', count: 4, assignments: null },
      'UNKNOWN_TOPIC_OR_PARTITION',
      null,
    ],
    [
      'the existing number of partitions',
      { name: 't', count: 2, assignments: null },
      'INVALID_PARTITIONS',
      /already has 2 partition/,
    ],
    [
      'fewer',
      { name: 't', count: 1, assignments: null },
      'INVALID_PARTITIONS',
      /currently has 2 partition\(s\); 1 would not be an increase/,
    ],
    [
      'too few assignments',
      { name: 't', count: 4, assignments: [{ brokerIds: [1, 2] }] },
      'INVALID_REPLICA_ASSIGNMENT',
      /only 1 assignment/,
    ],
    [
      'an unknown broker',
      { name: 't', count: 3, assignments: [{ brokerIds: [1, 9] }] },
      'INVALID_REPLICA_ASSIGNMENT',
      /broker 9/,
    ],
    [
      'a different replication factor',
      { name: 't', count: 3, assignments: [{ brokerIds: [1] }] },
      'INVALID_REPLICA_ASSIGNMENT',
      /with 1 replica/,
    ],
    ['a billion', { name: 't', count: 1_000_000_000, assignments: null }, 'POLICY_VIOLATION', null],
  ])('rejects %s', (_, growth, code, message) => {
    const harness = three();
    const before = harness.records.length;
    const [result] = grow(harness, growth);
    expect(errorName(result?.errorCode ?? 0)).toBe(code);
    if (message !== null) expect(result?.errorMessage).toMatch(message);
    expect(harness.records.length).toBe(before);
  });

  test('rejects a duplicate topic once', () => {
    const growth = { name: 't', count: 3, assignments: null };
    expect(names(grow(three(), growth, growth))).toEqual(['INVALID_REQUEST']);
  });

  test('follows an assignment, unless it only validates', () => {
    const harness = three();
    const growth = { name: 't', count: 3, assignments: [{ brokerIds: [3, 1] }] };
    expect(
      harness.recordsOf(CreatePartitions, { topics: [growth], timeoutMs: 1, validateOnly: true }),
    ).toEqual([]);
    harness.heartbeat(3, { wantFence: true });
    expect(names(grow(harness, growth))).toEqual(['NONE']);
    expect(harness.partition('t', 2)).toMatchObject({ replicas: [3, 1], isr: [1], leader: 1 });
  });

  test('needs an active broker, as CreateTopics does, also after a failover', () => {
    const before = new ControllerHarness().withBrokers(1);
    before.createTopic('t', [1]);
    before.heartbeat(1, { wantShutDown: true });
    for (const harness of [before, before.newController()]) {
      const placed = [
        ...grow(harness, { name: 't', count: 2, assignments: null }),
        ...create(harness, newTopic('u')),
      ];
      expect(names(placed)).toEqual(['INVALID_REPLICATION_FACTOR', 'INVALID_REPLICATION_FACTOR']);
      const assigned = grow(harness, { name: 't', count: 2, assignments: [{ brokerIds: [1] }] });
      expect(names(assigned)).toEqual(['INVALID_REPLICA_ASSIGNMENT']);
      expect(assigned[0]?.errorMessage).toContain('Partition 1 would have no leader');
    }
  });
});

describe('DeleteTopics', () => {
  const two = (): ControllerHarness => {
    const harness = new ControllerHarness().withBrokers(1);
    harness.createTopic('a', [1]);
    harness.createTopic('b', [1]);
    return harness;
  };

  test('deletes topics by name and by id', () => {
    const harness = two();
    const b = harness.image.topicByName('b')?.id ?? '';
    const { responses } = harness.request(DeleteTopics, {
      topics: [
        { name: 'a', topicId: uuid(0).replace(/./g, 'A') },
        { name: null, topicId: b },
      ],
      timeoutMs: 1000,
    });
    expect(names(responses)).toEqual(['NONE', 'NONE']);
    expect(responses.map(({ name }) => name).sort()).toEqual(['a', 'b']);
    expect(harness.image.topicCount).toBe(0);
  });

  const ZERO = 'AAAAAAAAAAAAAAAAAAAAAA';

  test.each([
    ['an unknown name', [{ name: 'x', topicId: ZERO }], ['UNKNOWN_TOPIC_OR_PARTITION']],
    ['an unknown id', [{ name: null, topicId: uuid(5) }], ['UNKNOWN_TOPIC_ID']],
    ['neither name nor id', [{ name: null, topicId: ZERO }], ['INVALID_REQUEST']],
    ['both', [{ name: 'a', topicId: uuid(5) }], ['INVALID_REQUEST']],
    [
      'a duplicate name',
      [
        { name: 'a', topicId: ZERO },
        { name: 'a', topicId: ZERO },
      ],
      ['INVALID_REQUEST'],
    ],
  ])('rejects %s', (_, topics, codes) => {
    const harness = two();
    const { responses } = harness.request(DeleteTopics, { topics, timeoutMs: 1000 });
    expect(names(responses)).toEqual(codes);
    expect(harness.image.topicCount).toBe(2);
  });

  test.each([
    [{ name: 'x', topicId: ZERO }, 'This server does not host this topic-partition.'],
    [{ name: null, topicId: uuid(5) }, 'This server does not host this topic ID.'],
  ])("reports the missing topic %j with Kafka's sentence", (topic, errorMessage) => {
    const { responses } = two().request(DeleteTopics, { topics: [topic], timeoutMs: 1000 });
    expect(responses).toMatchObject([{ errorMessage }]);
  });

  test('rejects a topic that is given both by name and by id', () => {
    const harness = two();
    const topicId = harness.image.topicByName('a')?.id ?? '';
    const topics = [
      { name: 'a', topicId: ZERO },
      { name: null, topicId },
    ];
    const { responses } = harness.request(DeleteTopics, { topics, timeoutMs: 1000 });
    expect(names(responses)).toEqual(['INVALID_REQUEST']);
    expect(harness.image.topicCount).toBe(2);
  });

  test('supports names before version 6, and can be disabled', () => {
    const harness = two();
    const request = { topicNames: ['a', 'x'], timeoutMs: 1000 };
    expect(names(harness.request(DeleteTopics, request, 5).responses)).toEqual([
      'UNKNOWN_TOPIC_OR_PARTITION',
      'NONE',
    ]);
    const off = new ControllerHarness({ deleteTopicEnable: false }).withBrokers(1);
    off.createTopic('a', [1]);
    for (const version of [3, 5]) {
      const { responses } = off.request(DeleteTopics, { topicNames: ['a'], timeoutMs: 1 }, version);
      expect(names(responses)).toEqual(['TOPIC_DELETION_DISABLED']);
    }
    expect(
      names(off.request(DeleteTopics, { topicNames: ['a'], timeoutMs: 1 }, 2).responses),
    ).toEqual(['INVALID_REQUEST']);
  });

  test('the name of a deleted topic can be used again at once', () => {
    const harness = new ControllerHarness().withBrokers(1);
    harness.createTopic('a.b', [1]);
    harness.request(DeleteTopics, { topicNames: ['a.b'], timeoutMs: 1 }, 5);
    expect(harness.createTopic('a_b', [1])).not.toBe('');
  });

  test('rejects a duplicate id and the name of its topic, and deletes the other topics', () => {
    const harness = two();
    const byId = ['a', 'a', 'b'].map((name) => ({ name: null, topicId: harness.topicIdOf(name) }));
    const topics = [...byId, { name: 'a', topicId: ZERO }];
    const { responses } = harness.request(DeleteTopics, { topics, timeoutMs: 1 });
    expect(names(responses)).toEqual(['INVALID_REQUEST', 'INVALID_REQUEST', 'NONE']);
    expect([...harness.image.topics()]).toMatchObject([{ name: 'a' }]);
  });
});
