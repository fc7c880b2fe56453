import { ZERO_UUID } from '../../../src/base/ids';
import { silentLogger } from '../../../src/platform/logging/logger';
import type { AnyApi, RequestDraft, RequestOf, ResponseOf } from '../../../src/protocol/api';
import { AlterConfigs } from '../../../src/protocol/apis/alter-configs';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { DescribeCluster } from '../../../src/protocol/apis/describe-cluster';
import { DescribeConfigs } from '../../../src/protocol/apis/describe-configs';
import { DescribeTopicPartitions } from '../../../src/protocol/apis/describe-topic-partitions';
import { IncrementalAlterConfigs } from '../../../src/protocol/apis/incremental-alter-configs';
import { InitProducerId } from '../../../src/protocol/apis/init-producer-id';
import { ListConfigResources } from '../../../src/protocol/apis/list-config-resources';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { withDefaults } from '../../../src/protocol/codec/codec';
import { ApiError, errorName } from '../../../src/protocol/errors';
import type { RequestContext } from '../../../src/server/context';
import type { AnyHandler } from '../../../src/server/handler';
import { handlers } from '../../../src/server/handlers';
import { LeniencyWarnings } from '../../../src/server/leniency-warnings';
import type { Services } from '../../../src/server/services';
import { Session } from '../../../src/server/session';
import { ControllerHarness } from '../../controller/controller-harness';
import { uuid } from '../../metadata/record-builders';
import { testSettings } from '../../support/settings';

/** Runs handlers of node 1 with a controller that responds immediately. */
class Node {
  readonly controller: ControllerHarness;
  autoCreate = true;

  constructor(
    private readonly given: Record<string, string> = {},
    controller = new ControllerHarness({ given: new Map(Object.entries(given)) }).withBrokers(1, 2),
  ) {
    this.controller = controller;
  }

  async ask<A extends AnyApi>(
    api: A,
    draft: RequestDraft<A>,
    apiVersion: number = api.servedVersions[1],
    listener = 'PLAINTEXT',
  ): Promise<ResponseOf<A>> {
    const handler = handlers.find((each) => each.api.key === api.key) as AnyHandler;
    const request = withDefaults(api.request, draft) as RequestOf<A>;
    const listenerType = listener === 'CONTROLLER' ? 'controller' : 'broker';
    const client = { connectionId: 1, clientHost: '10.0.0.1', clientPort: 5000 };
    const securityProtocol = 'PLAINTEXT';
    const session = new Session({ ...client, listener, listenerType, securityProtocol });
    const context = { apiVersion, session } as RequestContext;
    const response = await handler.handle(request, context, this.services);
    return withDefaults(api.response, response as never) as ResponseOf<A>;
  }

  private get services(): Services {
    const { controller, given } = this;
    return {
      nodeId: 1,
      clusterId: 'cluster',
      clock: { monotonicMs: () => 0, preciseMs: () => 0 },
      logger: silentLogger,
      warnings: new LeniencyWarnings('log'),
      listeners: { problemOf: () => undefined },
      image: () => controller.image,
      settings: testSettings({
        'auto.create.topics.enable': this.autoCreate,
        'num.partitions': 2,
        'request.timeout.ms': 1000,
        'max.request.partition.size.limit': 2,
        ...given,
      }),
      controller: {
        handleLocally: async (api: AnyApi, request: unknown, { apiVersion }: RequestContext) =>
          controller.request(api, request as never, apiVersion),
        forward: async (api: AnyApi, request: unknown, { apiVersion }: RequestContext) =>
          controller.request(api, request as never, apiVersion),
        send: async (
          api: AnyApi,
          request: unknown,
          context: RequestContext,
          apiVersion = context.apiVersion,
        ) => controller.request(api, request as never, apiVersion),
        leaderId: 1,
      },
      groups: {
        topic: {
          name: '__consumer_offsets',
          numPartitions: 50,
          replicationFactor: 1,
          configs: [{ name: 'cleanup.policy', value: 'compact' }],
        },
      },
      share: {
        coordinator: {
          topic: {
            name: '__share_group_state',
            numPartitions: 10,
            replicationFactor: 1,
            configs: [{ name: 'retention.ms', value: '-1' }],
          },
        },
      },
      transactions: {
        coordinator: {
          topic: {
            name: '__transaction_state',
            numPartitions: 20,
            replicationFactor: 1,
            configs: [{ name: 'cleanup.policy', value: 'compact' }],
          },
        },
      },
      producerIds: { next: () => ({ producerId: 7, producerEpoch: 0 }) },
    } as unknown as Services;
  }
}

const byName = (...names: string[]) => names.map((name) => ({ name, topicId: ZERO_UUID }));

describe('Metadata', () => {
  const metadata = (
    node: Node,
    topics: RequestDraft<typeof Metadata>['topics'],
    version?: number,
    more: Partial<RequestDraft<typeof Metadata>> = {},
  ) => node.ask(Metadata, { topics, ...more }, version);

  test('lists the unfenced brokers with their addresses for this listener, and the cluster id', async () => {
    const node = new Node();
    node.controller.register(3);
    const response = await metadata(node, null);
    expect(response.brokers).toMatchObject([
      { nodeId: 1, host: 'localhost', port: 9093 },
      { nodeId: 2, host: 'localhost', port: 9094 },
    ]);
    expect(response).toMatchObject({ clusterId: 'cluster', controllerId: 1, errorCode: 0 });
  });

  test.each(['false', 'true'])(
    'lists the fenced brokers only while there are no others, with ottla.strict=%s',
    async (strict) => {
      const node = new Node({ 'ottla.strict': strict });
      const listIds = async () => (await metadata(node, null)).brokers.map(({ nodeId }) => nodeId);
      node.controller.heartbeat(1, { wantFence: true });
      expect(await listIds()).toEqual([2]);
      node.controller.heartbeat(2, { wantFence: true });
      expect(await listIds()).toEqual([1, 2]);
      node.controller.heartbeat(1);
      expect(await listIds()).toEqual([1]);
    },
  );

  test('if all brokers are fenced, none is a controller, a leader or in DescribeCluster', async () => {
    const node = new Node();
    node.controller.createTopic('t', [1, 2]);
    for (const id of [1, 2]) node.controller.heartbeat(id, { wantFence: true });
    expect(await metadata(node, null)).toMatchObject({
      controllerId: -1,
      topics: [{ partitions: [{ leaderId: -1, offlineReplicas: [1, 2] }] }],
    });
    const request = { includeClusterAuthorizedOperations: false };
    expect((await node.ask(DescribeCluster, request)).brokers).toEqual([]);
  });

  test('null means all topics, and an empty list means none, except in version 0', async () => {
    const node = new Node();
    node.controller.createTopic('t', [1]);
    const names = async (topics: [] | null, version: number) =>
      (await metadata(node, topics, version)).topics.map(({ name }) => name);
    expect(await names(null, 1)).toEqual(['t']);
    expect(await names([], 1)).toEqual([]);
    expect(await names([], 0)).toEqual(['t']);
  });

  test('a missing topic is created, and the response to version 6 already contains it', async () => {
    const node = new Node();
    const { topics } = await metadata(node, byName('new', 'a b'), 6);
    expect(topics).toMatchObject([
      { name: 'new', errorCode: 0, partitions: [{ leaderId: 1 }, { leaderId: 2 }] },
      { name: 'a b', partitions: [] },
    ]);
    expect(errorName(topics[1]?.errorCode ?? 0)).toBe('INVALID_TOPIC_EXCEPTION');
  });

  test.each([
    ['the client does not allow it', false, true],
    ['the broker does not allow it', true, false],
  ])('a missing topic is not created if %s', async (_, allowAutoTopicCreation, autoCreate) => {
    const node = new Node();
    node.autoCreate = autoCreate;
    const { topics } = await metadata(node, byName('new'), 9, { allowAutoTopicCreation });
    expect(errorName(topics[0]?.errorCode ?? 0)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
    expect(node.controller.image.topicCount).toBe(0);
  });

  test('coordinator topics are created with their own settings', async () => {
    const node = new Node();
    const request = byName('__consumer_offsets', '__transaction_state', '__share_group_state');
    const { topics } = await metadata(node, request, 6);
    for (const [index, count] of [50, 20, 10].entries()) {
      expect(topics[index]).toMatchObject({ errorCode: 0, isInternal: true });
      expect(topics[index]?.partitions.length).toBe(count);
      const name = topics[index]?.name ?? '';
      expect(node.controller.image.configOf({ type: 'topic', name }).size).toBe(1);
    }
  });

  test('topics can be requested by id since version 12', async () => {
    const node = new Node();
    const id = node.controller.createTopic('t', [1]);
    const ids = [
      { name: null, topicId: id },
      { name: null, topicId: uuid(5) },
    ];
    const { topics } = await metadata(node, ids, 12);
    expect(topics).toMatchObject([
      { name: 't', topicId: id, errorCode: 0 },
      { name: null, topicId: uuid(5), partitions: [] },
    ]);
    expect(errorName(topics[1]?.errorCode ?? 0)).toBe('UNKNOWN_TOPIC_ID');
    await expect(metadata(node, ids, 11)).rejects.toThrow(
      /Version 11 of this request needs the name of each topic/,
    );
    const both = [{ name: 't', topicId: id }];
    await expect(metadata(node, both, 10)).rejects.toThrow(
      /needs version 12 of this request, not 10/,
    );
  });

  test('a partition without a leader has an error code and lists its offline replicas', async () => {
    const node = new Node();
    node.controller.createTopic('t', [2]);
    node.controller.heartbeat(2, { wantFence: true });
    const [topic] = (await metadata(node, byName('t'), 9)).topics;
    expect(topic).toMatchObject({
      errorCode: 0,
      partitions: [{ leaderId: -1, replicaNodes: [2], isrNodes: [2], offlineReplicas: [2] }],
    });
    expect(errorName(topic?.partitions[0]?.errorCode ?? 0)).toBe('LEADER_NOT_AVAILABLE');
  });

  test('LISTENER_NOT_FOUND is returned since version 6 if the leader lacks the listener', async () => {
    const node = new Node();
    node.controller.createTopic('t', [1]);
    const codes = async (version: number) =>
      (await node.ask(Metadata, { topics: byName('t') }, version, 'OTHER')).topics.flatMap(
        ({ partitions }) => partitions.map(({ errorCode }) => errorName(errorCode)),
      );
    expect(await codes(6)).toEqual(['LISTENER_NOT_FOUND']);
    expect(await codes(5)).toEqual(['LEADER_NOT_AVAILABLE']);
  });

  test('a partition has its leader epoch, and its replicas in their order', async () => {
    const node = new Node();
    node.controller.createTopic('t', [2, 1]);
    node.controller.heartbeat(2, { wantFence: true });
    const partitions = [
      { leaderId: 1, leaderEpoch: 1, replicaNodes: [2, 1], isrNodes: [1], offlineReplicas: [2] },
    ];
    expect((await metadata(node, byName('t'), 9)).topics).toMatchObject([{ partitions }]);
  });

  test('version 0 omits offline replicas and returns REPLICA_NOT_AVAILABLE', async () => {
    const node = new Node();
    node.controller.createTopic('t', [1, 2]);
    node.controller.heartbeat(2, { wantFence: true });
    const [topic] = (await metadata(node, byName('t'), 0)).topics;
    expect(topic?.partitions[0]).toMatchObject({ leaderId: 1, replicaNodes: [1], isrNodes: [1] });
    expect(errorName(topic?.partitions[0]?.errorCode ?? 0)).toBe('REPLICA_NOT_AVAILABLE');
  });

  test('authorized operations are returned only on request', async () => {
    const node = new Node();
    node.controller.createTopic('t', [1]);
    const request = {
      includeTopicAuthorizedOperations: true,
      includeClusterAuthorizedOperations: true,
    };
    const response = await metadata(node, byName('t'), 8, request);
    expect(response.clusterAuthorizedOperations).toBe(8096);
    expect(response.topics[0]?.topicAuthorizedOperations).toBe(3576);
    const plain = await metadata(node, byName('t'), 8);
    expect(plain.topics[0]?.topicAuthorizedOperations).toBe(-0x8000_0000);
  });
});

describe('DescribeCluster', () => {
  test('lists the brokers, and on request the fenced ones', async () => {
    const node = new Node();
    node.controller.register(3);
    const ids = async (includeFencedBrokers: boolean) => {
      const request = { includeClusterAuthorizedOperations: true, includeFencedBrokers };
      const response = await node.ask(DescribeCluster, request);
      expect(response).toMatchObject({ errorCode: 0, controllerId: 1, endpointType: 1 });
      return response.brokers.map(({ brokerId, isFenced }) => [brokerId, isFenced]);
    };
    expect(await ids(false)).toEqual([
      [1, false],
      [2, false],
    ]);
    expect(await ids(true)).toEqual([
      [1, false],
      [2, false],
      [3, true],
    ]);
  });

  test.each([
    [2, 1, 'MISMATCHED_ENDPOINT_TYPE'],
    [9, 1, 'UNSUPPORTED_ENDPOINT_TYPE'],
    [9, 0, 'INVALID_REQUEST'],
  ])('endpoint type %d in version %d is rejected', async (endpointType, version, code) => {
    const request = { includeClusterAuthorizedOperations: false, endpointType };
    const response = await new Node().ask(DescribeCluster, request, version);
    expect(errorName(response.errorCode)).toBe(code);
  });
});

describe('DescribeTopicPartitions', () => {
  test('returns pages of limited size in the order of topics, with a cursor for the next page', async () => {
    const node = new Node();
    node.controller.createTopic('b', [1], [1], [1]);
    node.controller.createTopic('a', [2]);
    const page = (cursor: { topicName: string; partitionIndex: number } | null) =>
      node.ask(DescribeTopicPartitions, {
        topics: [{ name: 'b' }, { name: 'a' }, { name: 'c' }],
        responsePartitionLimit: 2000,
        cursor,
      });
    const first = await page(null);
    expect(first.topics.map(({ name, partitions }) => [name, partitions.length])).toEqual([
      ['a', 1],
      ['b', 1],
    ]);
    expect(first.nextCursor).toEqual({ topicName: 'b', partitionIndex: 1 });
    const second = await page(first.nextCursor);
    expect(second.topics.map(({ name, partitions }) => [name, partitions.length])).toEqual([
      ['b', 2],
    ]);
    expect(second.nextCursor).toEqual({ topicName: 'c', partitionIndex: 0 });
    const third = await page(second.nextCursor);
    expect(third.topics.map(({ errorCode }) => errorName(errorCode))).toEqual([
      'UNKNOWN_TOPIC_OR_PARTITION',
    ]);
    expect(third.nextCursor).toBeNull();
  });
});

test.each([
  [{ topicName: 'other', partitionIndex: 0 }, 'other, which is not one of the requested'],
  [{ topicName: 't', partitionIndex: -1 }, 'points to partition -1'],
])('DescribeTopicPartitions rejects the cursor %j', async (cursor, message) => {
  const response = new Node().ask(DescribeTopicPartitions, { topics: [{ name: 't' }], cursor });
  await expect(response).rejects.toThrow(message);
});

describe('DescribeConfigs', () => {
  const describeOne = async (node: Node, resourceType: number, resourceName: string) => {
    const resources = [{ resourceType, resourceName, configurationKeys: null }];
    const response = await node.ask(DescribeConfigs, { resources, includeSynonyms: true });
    const [result] = response.results;
    return {
      code: errorName(result?.errorCode ?? 0),
      configs: new Map(result?.configs.map((config) => [config.name, config])),
    };
  };

  test('a topic setting comes from the topic, the broker, all brokers, the properties or the default', async () => {
    const node = new Node({ 'log.segment.bytes': '2097152', 'log.retention.hours': '1' });
    node.controller.createTopic('t', [1]);
    const set = (resourceType: number, resourceName: string, name: string, value: string) => ({
      resourceType,
      resourceName,
      configs: [{ name, configOperation: 0, value }],
    });
    await node.ask(IncrementalAlterConfigs, {
      resources: [
        set(2, 't', 'cleanup.policy', 'compact, delete'),
        set(4, '1', 'log.index.interval.bytes', '1'),
        set(4, '', 'log.preallocate', 'true'),
      ],
      validateOnly: false,
    });
    const { configs } = await describeOne(node, 2, 't');
    const shown = (name: string) => [configs.get(name)?.value, configs.get(name)?.configSource];
    expect(shown('cleanup.policy')).toEqual(['compact,delete', 1]);
    expect(shown('index.interval.bytes')).toEqual(['1', 2]);
    expect(shown('preallocate')).toEqual(['true', 3]);
    expect(shown('segment.bytes')).toEqual(['2097152', 4]);
    expect(shown('segment.index.bytes')).toEqual(['10485760', 5]);
    expect(shown('retention.ms')).toEqual(['3600000', 5]);
    expect(configs.get('segment.bytes')?.synonyms).toEqual([
      { name: 'log.segment.bytes', value: '2097152', source: 4 },
      { name: 'log.segment.bytes', value: '1073741824', source: 5 },
    ]);
  });

  test('all broker settings are listed, with read-only flags and without the values of secrets', async () => {
    const node = new Node({ 'ssl.key.password': 'secret', 'node.id': '1', 'own.plugin.key': 'x' });
    const { configs } = await describeOne(node, 4, '1');
    expect(configs.get('ssl.key.password')).toMatchObject({
      value: null,
      isSensitive: true,
      configSource: 4,
    });
    expect(configs.get('own.plugin.key')).toMatchObject({
      value: null,
      isSensitive: true,
      configType: 0,
    });
    expect(configs.get('log.dirs')).toMatchObject({ readOnly: true });
    expect(configs.get('log.cleaner.threads')).toMatchObject({ readOnly: false, configType: 3 });
    expect(configs.get('broker.id')).toMatchObject({ value: '1', configSource: 4 });
    expect((await describeOne(node, 4, '')).configs.size).toBe(0);
  });

  test('group settings default to the settings of the broker', async () => {
    const node = new Node({ 'group.consumer.session.timeout.ms': '50000' });
    const { configs } = await describeOne(node, 32, 'g');
    expect(configs.get('consumer.session.timeout.ms')).toMatchObject({
      value: '50000',
      configSource: 4,
    });
    expect(configs.get('streams.assignor.name')).toMatchObject({
      value: 'sticky',
      configSource: 5,
    });
    expect(configs.has('streams.task.offset.interval.ms')).toBe(false);
  });

  test.each([
    [2, 'missing', 'UNKNOWN_TOPIC_OR_PARTITION'],
    [2, 'a b', 'INVALID_TOPIC_EXCEPTION'],
    [4, '9', 'INVALID_REQUEST'],
    [4, 'x', 'INVALID_REQUEST'],
    [8, '', 'INVALID_REQUEST'],
    [16, '', 'INVALID_REQUEST'],
    [32, '', 'INVALID_REQUEST'],
  ])('resource type %d with name %j is rejected with %s', async (type, name, code) => {
    expect((await describeOne(new Node(), type, name)).code).toBe(code);
  });

  test('an unknown resource type fails the whole request', async () => {
    await expect(describeOne(new Node(), 3, 'x')).rejects.toThrow(ApiError);
  });

  test('only the requested keys are returned, with documentation on request', async () => {
    const node = new Node();
    node.controller.createTopic('t', [1]);
    const { results } = await node.ask(DescribeConfigs, {
      resources: [{ resourceType: 2, resourceName: 't', configurationKeys: ['retention.ms', 'x'] }],
      includeDocumentation: true,
    });
    expect(results[0]?.configs.map(({ name }) => name)).toEqual(['retention.ms']);
    expect(results[0]?.configs[0]?.documentation).toMatch(/kept/);
    expect(results[0]?.configs[0]?.synonyms).toEqual([]);
  });
});

describe('IncrementalAlterConfigs for brokers', () => {
  const alter = async (name: string, ...configs: (readonly [string, number, string | null])[]) => {
    const node = new Node();
    const { responses } = await node.ask(IncrementalAlterConfigs, {
      resources: [
        {
          resourceType: 4,
          resourceName: name,
          configs: configs.map(([key, configOperation, value]) => ({
            name: key,
            configOperation,
            value,
          })),
        },
      ],
      validateOnly: false,
    });
    return responses.map(
      ({ errorCode, errorMessage }) => `${errorName(errorCode)} ${errorMessage ?? ''}`,
    );
  };

  test.each([
    ['1', ['log.cleaner.threads', 0, '2'], 'NONE '],
    ['', ['log.cleaner.threads', 0, '2'], 'NONE '],
    ['1', ['never.heard.of', 0, 'x'], 'NONE '],
    ['', ['log.retention.ms', 0, '-1'], 'NONE '],
    [
      '',
      ['log.retention.ms', 0, '0'],
      'INVALID_REQUEST Invalid value 0 for configuration log.retention.ms: Value must be -1, for no limit, or at least 1',
    ],
    [
      '1',
      ['log.dirs', 0, '/x'],
      'INVALID_REQUEST Cannot update these configs dynamically: [log.dirs]',
    ],
    [
      '',
      ['ssl.keystore.location', 0, '/x'],
      'INVALID_REQUEST Set [ssl.keystore.location] for one listener, with the prefix listener.name.<listener>.',
    ],
    [
      '2',
      ['log.cleaner.threads', 0, '2'],
      'INVALID_REQUEST This is broker 1: send the change to broker 2.',
    ],
    [
      'x',
      ['log.cleaner.threads', 0, '2'],
      "INVALID_REQUEST 'x' is not a node id: use a number, or '' for all brokers.",
    ],
    [
      '1',
      ['log.cleaner.threads', 0, 'x'],
      'INVALID_REQUEST Invalid value x for configuration log.cleaner.threads: Not a number of type INT',
    ],
    [
      '1',
      ['log.cleaner.threads', 0, null],
      'INVALID_REQUEST Null value not supported for : log.cleaner.threads',
    ],
    [
      '1',
      ['log.cleaner.threads', 2, '2'],
      'INVALID_CONFIG APPEND works only on lists, and log.cleaner.threads is not one: use SET.',
    ],
    ['1', ['never.heard.of', 2, 'x'], 'INVALID_CONFIG Unknown config name: never.heard.of'],
    ['1', ['log.cleaner.threads', 7, 'x'], 'INVALID_REQUEST Unknown operations type 7'],
  ] as const)('broker %j: %j returns %s', async (name, config, response) => {
    expect(await alter(name, config)).toEqual([response]);
  });

  test('duplicate keys and duplicate resources are rejected', async () => {
    expect(await alter('1', ['a', 0, '1'], ['a', 0, '2'])).toEqual([
      'INVALID_REQUEST Error due to duplicate config keys',
    ]);
    const node = new Node();
    const resource = { resourceType: 2, resourceName: 't', configs: [] };
    const twice = { resources: [resource, { ...resource }], validateOnly: false };
    const { responses } = await node.ask(AlterConfigs, twice);
    expect(responses.map(({ errorCode }) => errorName(errorCode))).toEqual([
      'INVALID_REQUEST',
      'INVALID_REQUEST',
    ]);
  });
});

describe('ListConfigResources', () => {
  test('lists topics, brokers, loggers, and the groups and subscriptions that have settings', async () => {
    const node = new Node();
    node.controller.createTopic('t', [1]);
    const set = (resourceType: number, resourceName: string, name: string, value: string) => ({
      resourceType,
      resourceName,
      configs: [{ name, configOperation: 0, value }],
    });
    await node.ask(IncrementalAlterConfigs, {
      resources: [set(16, 'm', 'interval.ms', '1000'), set(2, 't', 'flush.ms', '1')],
      validateOnly: false,
    });
    const list = async (resourceTypes: number[], version: number) => {
      const response = await node.ask(ListConfigResources, { resourceTypes }, version);
      const named = response.configResources.map(
        (each) => `${each.resourceType} ${each.resourceName}`,
      );
      return [errorName(response.errorCode), ...named];
    };
    expect(await list([], 1)).toEqual(['NONE', '16 m', '8 1', '8 2', '4 1', '4 2', '2 t']);
    expect(await list([8], 1)).toEqual(['NONE', '8 1', '8 2']);
    expect(await list([2], 1)).toEqual(['NONE', '2 t']);
    expect(await list([], 0)).toEqual(['NONE', '16 m']);
    expect(await list([3], 1)).toEqual(['UNSUPPORTED_VERSION']);
  });
});

describe('a forwarded request', () => {
  test('returns the response of the controller', async () => {
    const node = new Node();
    const topics = [
      { name: 't', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] },
    ];
    const { topics: made } = await node.ask(CreateTopics, { topics });
    expect(made).toMatchObject([{ name: 't', errorCode: 0 }]);
  });
});

describe('InitProducerId', () => {
  const ask = (more: Partial<RequestDraft<typeof InitProducerId>>) =>
    new Node().ask(InitProducerId, { transactionalId: null, transactionTimeoutMs: 1, ...more });

  test('returns a new producer id with epoch 0, and rejects a producer id without an epoch', async () => {
    expect(await ask({})).toMatchObject({ errorCode: 0, producerId: 7, producerEpoch: 0 });
    expect(await ask({ producerId: 5n, producerEpoch: 2 })).toMatchObject({ producerId: 7 });
    await expect(ask({ producerId: 5n })).rejects.toThrow(ApiError);
  });
});
