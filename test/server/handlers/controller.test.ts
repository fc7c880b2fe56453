/** What handlers pass to the quorum and the controller, and what they do with the results. */
import { METADATA_TOPIC, OFFSETS_TOPIC, SCHEMAS_TOPIC, ZERO_UUID } from '../../../src/base/ids';
import { MetadataImage } from '../../../src/metadata/image/image';
import { silentLogger } from '../../../src/platform/logging/logger';
import type { AnyApi, ApiListener, RequestOf } from '../../../src/protocol/api';
import * as apis from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { CloseConnection } from '../../../src/server/close-connection';
import type { AnyHandler } from '../../../src/server/handler';
import { REGISTRY } from '../../../src/server/handlers';
import { createInternalTopics } from '../../../src/server/handlers/streams/internal-topics';
import {
  coordinatorTopic,
  createMissingTopics,
} from '../../../src/server/handlers/topics/auto-topic-creation';
import type { Services } from '../../../src/server/services';
import { ControllerHarness } from '../../controller/controller-harness';
import { testSettings } from '../../support/settings';
import { TestWorld } from '../../support/world';
import { callHandler, contextOn } from '../support/call-handler';

function ask<A extends AnyApi>(api: A, listener: ApiListener, draft: object, services: object) {
  const handler = REGISTRY.find(api.key, listener) as AnyHandler;
  return callHandler(handler, api, draft, services, contextOn(listener, api.servedVersions[1]));
}

const FORWARDED = { errorMessage: 'forwarded' };
const controller = { forward: async () => FORWARDED };
const clock = {
  monotonicMs: () => 5000,
  wallMs: () => 90_000,
  nextTurn: (callback: () => void) => callback(),
};

describe('DescribeQuorum', () => {
  const request = { topics: [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }] };
  const endpoints = [{ name: 'CONTROLLER', host: 'two', port: 9093 }];
  const status = {
    leaderId: 2,
    epoch: 7,
    highWatermark: 40,
    voters: [
      { key: { id: 2, directoryId: 'dir-2' }, endpoints, endOffset: 42 },
      {
        key: { id: 3, directoryId: 'dir-3' },
        endpoints: [],
        endOffset: 41,
        lastFetchAtMs: 4900,
        lastCaughtUpAtMs: 3000,
      },
    ],
    observers: [{ key: { id: 9 }, endpoints: [] }],
  };
  const leader = { clock, quorum: { status: () => status } };
  const follower = { controller, quorum: { status: () => undefined } };

  test('describes each replica, with wall-clock times', async () => {
    const replica = (replicaId: number, directory: string, end: number, ...times: number[]) => ({
      replicaId,
      replicaDirectoryId: directory,
      logEndOffset: end,
      lastFetchTimestamp: times[0],
      lastCaughtUpTimestamp: times[1],
    });
    const noError = { errorCode: Errors.NONE, errorMessage: '' };
    const partition = {
      ...noError,
      partitionIndex: 0,
      leaderId: 2,
      leaderEpoch: 7,
      highWatermark: 40,
      currentVoters: [
        replica(2, 'dir-2', 42, 90_000, 90_000),
        replica(3, 'dir-3', 41, 89_900, 88_000),
      ],
      observers: [replica(9, ZERO_UUID, -1, -1, -1)],
    };
    expect(await ask(apis.DescribeQuorum, 'broker', request, leader)).toEqual({
      ...noError,
      topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
      nodes: [
        { nodeId: 2, listeners: endpoints },
        { nodeId: 3, listeners: [] },
      ],
    });
  });

  test('is forwarded by a broker, and rejected by a controller that does not lead', async () => {
    expect(await ask(apis.DescribeQuorum, 'broker', request, follower)).toBe(FORWARDED);
    expect(await ask(apis.DescribeQuorum, 'controller', request, follower)).toMatchObject({
      topics: [{ partitions: [{ errorCode: Errors.NOT_LEADER_OR_FOLLOWER, leaderId: -1 }] }],
    });
  });

  test('knows no other topic', async () => {
    const topics = [{ topicName: 'other', partitions: [{ partitionIndex: 0 }] }];
    expect(await ask(apis.DescribeQuorum, 'broker', { topics }, leader)).toMatchObject({
      topics: [{ partitions: [{ errorCode: Errors.UNKNOWN_TOPIC_OR_PARTITION }] }],
    });
  });
});

describe.each([
  ['add-voter', apis.AddRaftVoter],
  ['remove-voter', apis.RemoveRaftVoter],
] as const)('the request %s', (kind, api) => {
  test.each([
    ['broker', false, 'forwarded'],
    ['broker', true, kind],
    ['controller', false, kind],
  ] as const)('on a %s that leads (%s) has the result: %s', async (listener, isLeader, result) => {
    const quorum = {
      status: () => (isLeader ? {} : undefined),
      request: async (request: { kind: string }) => ({
        kind,
        error: 'NONE',
        message: request.kind,
      }),
    };
    const services = { controller, quorum, image: () => MetadataImage.empty };
    expect(await ask(api, listener, {}, services)).toMatchObject({ errorMessage: result });
  });
});

test.each([
  [Errors.NONE, [[3, 17]]],
  [Errors.STALE_BROKER_EPOCH, []],
])('a broker heartbeat with the error %i is reported as %j', async (errorCode, reported) => {
  const onHeartbeat = jest.fn();
  const services = {
    controller: { handleLocally: async () => ({ errorCode }) },
    heartbeats: { onHeartbeat },
  };
  const request = { brokerId: 3, brokerEpoch: 17 };
  expect(await ask(apis.BrokerHeartbeat, 'controller', request, services)).toEqual({ errorCode });
  expect(onHeartbeat.mock.calls.map((call) => call.slice(0, 2))).toEqual(reported);
});

test('a controller rejects DescribeCluster for brokers', async () => {
  const { image } = new ControllerHarness().withBrokers(1);
  const request = { endpointType: 1 };
  const response = await ask(apis.DescribeCluster, 'controller', request, { image: () => image });
  expect(response).toMatchObject({
    errorCode: Errors.MISMATCHED_ENDPOINT_TYPE,
    errorMessage: expect.stringMatching(/type CONTROLLER, but we wanted .* type BROKER$/),
    brokers: [],
  });
});

describe('CreateTopics', () => {
  /** Returns the names in each request to the controller, and those in the response. */
  async function create(names: readonly string[], numPartitions: number) {
    const parts: string[][] = [];
    const handleLocally = async (_api: AnyApi, { topics }: RequestOf<typeof apis.CreateTopics>) => {
      parts.push(topics.map(({ name }) => name));
      return { throttleTimeMs: parts.length, topics: topics.map(({ name }) => ({ name })) };
    };
    const settings = testSettings({ 'num.partitions': 50 });
    const services = { clock, settings, controller: { handleLocally } };
    const topics = names.map((name) => ({ name, numPartitions }));
    const response = await ask(apis.CreateTopics, 'controller', { topics }, services);
    const answered = response.topics.map(({ name }) => name);
    return { parts, answered, throttleTimeMs: response.throttleTimeMs };
  }
  const names = Array.from({ length: 260 }, (_, index) => `topic-${index}`);

  test('passes many topics in parts, and duplicates in the same part', async () => {
    expect(await create(['twice', ...names, 'twice'], 1)).toEqual({
      parts: [names.slice(0, 250), names.slice(250), ['twice', 'twice']],
      answered: [...names, 'twice', 'twice'],
      throttleTimeMs: 3,
    });
  });

  test.each([50, -1])('does not split too many topics with %i partitions', async (count) => {
    expect((await create(names, count)).parts).toEqual([names]);
  });
});

describe.each([apis.AlterConfigs, apis.IncrementalAlterConfigs])('$name', (api) => {
  type Request = RequestOf<typeof apis.AlterConfigs>;

  test('sends the valid resources in parts, and returns each result in its place', async () => {
    const parts: string[][] = [];
    const send = async (_api: AnyApi, { resources, validateOnly }: Request) => {
      expect(validateOnly).toBe(true);
      parts.push(resources.map(({ resourceName }) => resourceName));
      const results = resources.map((one) => ({ ...one, errorMessage: `of ${one.resourceName}` }));
      return { responses: results.reverse() };
    };
    const many = Array.from({ length: 998 }, (_, index) => ({ name: `${index}`, value: '' }));
    const resources = Object.entries({
      large: many,
      invalid: [{ name: 'a', value: null }],
      second: [],
      last: [],
    }).map(([resourceName, configs]) => ({ resourceType: 2, resourceName, configs }));
    const services = { clock, controller: { send } };
    const { responses } = await ask(api, 'broker', { resources, validateOnly: true }, services);
    expect(parts).toEqual([['large', 'second'], ['last']]);
    expect(responses.map(({ errorMessage }) => errorMessage)).toEqual([
      'of large',
      'Null value not supported for : a',
      'of second',
      'of last',
    ]);
  });

  test('changes another broker only on a controller, and not its listeners', async () => {
    const { image } = new ControllerHarness().withBrokers(1, 2);
    const handleLocally = async (_api: AnyApi, { resources }: Request) => ({
      responses: resources.map((one) => ({ ...one, errorMessage: 'stored' })),
    });
    const alter = async (listener: ApiListener, name: string, value: string) => {
      const resources = [{ resourceType: 4, resourceName: '2', configs: [{ name, value }] }];
      const services = { nodeId: 1, image: () => image, controller: { handleLocally } };
      return (await ask(api, listener, { resources }, services)).responses[0]?.errorMessage;
    };
    expect(await alter('broker', 'num.io.threads', '99')).toMatch('This is broker 1');
    expect(await alter('controller', 'num.io.threads', '99')).toBe('stored');
    expect(await alter('controller', 'listener.name.plaintext.ssl.client.auth', 'none')).toMatch(
      'cannot change on an open listener',
    );
  });
});

describe.each([
  [apis.CreateAcls, 'creations', ['resourceType', 'resourcePatternType']],
  [apis.DeleteAcls, 'filters', ['resourceTypeFilter', 'patternTypeFilter']],
  [apis.DescribeAcls, undefined, ['resourceTypeFilter', 'patternTypeFilter']],
] as const)('the ACL request %#', (api, list, ownFields) => {
  const fields = [...ownFields, 'operation', 'permissionType'];
  const askWith = (changes: object) => {
    const acl = { ...Object.fromEntries(fields.map((field) => [field, 3])), ...changes };
    return ask(api, 'controller', list === undefined ? acl : { [list]: [acl] }, {});
  };

  test('fails with SECURITY_DISABLED without an authorizer', async () => {
    await expect(askWith({})).rejects.toMatchObject({ code: Errors.SECURITY_DISABLED });
  });

  test.each(fields)('closes the connection if its %s is unknown', async (field) => {
    await expect(askWith({ [field]: 0 })).rejects.toThrow(CloseConnection);
  });
});

describe('topics that a broker creates for itself or for a client', () => {
  const OFFSETS = { name: OFFSETS_TOPIC, numPartitions: 9, replicationFactor: 3, configs: [] };

  /** Two brokers, and a controller that responds to each topic with the code in `codes`. */
  function createServices(properties: Record<string, string>, codes: Record<string, number> = {}) {
    const harness = new ControllerHarness().withBrokers(1, 2);
    const requested: RequestOf<typeof apis.CreateTopics>['topics'][] = [];
    const send = async (_api: AnyApi, { topics }: RequestOf<typeof apis.CreateTopics>) => {
      requested.push(topics);
      return { topics: topics.map(({ name }) => ({ name, errorCode: codes[name] ?? 0 })) };
    };
    const world = new TestWorld();
    const onAutoCreation = jest.fn();
    const services = {
      clock: world.machine('one').clock,
      logger: silentLogger,
      settings: testSettings(properties),
      image: () => harness.image,
      controller: { send, sendAsNode: send },
      groups: { topic: OFFSETS },
      observer: { onAutoCreation },
    } as unknown as Services;
    return { services, requested, harness, world, onAutoCreation };
  }

  test('get the errors that clients expect from Metadata', async () => {
    const codes = {
      exists: Errors.TOPIC_ALREADY_EXISTS,
      collides: Errors.INVALID_TOPIC_EXCEPTION,
      replicas: Errors.INVALID_REPLICATION_FACTOR,
      moved: Errors.NOT_CONTROLLER,
      slow: Errors.REQUEST_TIMED_OUT,
      disk: Errors.KAFKA_STORAGE_ERROR,
      other: Errors.POLICY_VIOLATION,
    };
    const { services, onAutoCreation } = createServices({}, codes);
    const names = ['new', 'a b', METADATA_TOPIC, ...Object.keys(codes)];
    const errors = await createMissingTopics(names, contextOn('broker'), services);
    expect(Object.fromEntries(errors)).toEqual({
      'a b': Errors.INVALID_TOPIC_EXCEPTION,
      [METADATA_TOPIC]: Errors.UNKNOWN_TOPIC_OR_PARTITION,
      collides: Errors.INVALID_TOPIC_EXCEPTION,
      replicas: Errors.INVALID_REPLICATION_FACTOR,
      moved: Errors.LEADER_NOT_AVAILABLE,
      slow: Errors.LEADER_NOT_AVAILABLE,
      disk: Errors.KAFKA_STORAGE_ERROR,
      other: Errors.UNKNOWN_TOPIC_OR_PARTITION,
    });
    expect(onAutoCreation).toHaveBeenCalledWith(expect.anything(), ['new']);
  });

  test.each([
    [{}, ['-1 -1', '-1 -1', '9 3']],
    [{ 'num.partitions': '5', 'default.replication.factor': '4' }, ['5 4', '-1 -1', '9 3']],
    [{ 'ottla.internal.topics.fit.cluster': 'true' }, ['-1 -1', '-1 -1', '9 2']],
    [
      { 'ottla.internal.topics.fit.cluster': 'true', 'offsets.topic.replication.factor': '3' },
      ['-1 -1', '-1 -1', '9 3'],
    ],
  ])('have, with %j, the partitions and replicas %j', async (properties, sizes) => {
    const { services, requested } = createServices(properties);
    await createMissingTopics(['t', SCHEMAS_TOPIC, OFFSETS_TOPIC], contextOn('broker'), services);
    const actual = requested.flat().map((one) => `${one.numPartitions} ${one.replicationFactor}`);
    expect(actual).toEqual(sizes);
  });

  test('are at most 1000 for one request', async () => {
    const { services, requested } = createServices({});
    const names = Array.from({ length: 1001 }, (_, index) => `t${index}`);
    await createMissingTopics(names, contextOn('broker'), services);
    expect(requested.map(({ length }) => length)).toEqual([1000]);
  });

  test('are awaited for a limited time if another request has created them', async () => {
    const codes = { [OFFSETS_TOPIC]: Errors.TOPIC_ALREADY_EXISTS };
    const { services, harness, world } = createServices({}, codes);
    expect(await world.outcome(coordinatorTopic(OFFSETS_TOPIC, services))).toBeUndefined();
    const topic = coordinatorTopic(OFFSETS_TOPIC, services);
    await world.advance(500);
    const topics = [{ ...OFFSETS, replicationFactor: 1, assignments: [] }];
    harness.request(apis.CreateTopics, { topics, timeoutMs: 1000 });
    expect(await world.outcome(topic)).toMatchObject({ name: OFFSETS_TOPIC });
  });

  describe('for a streams group', () => {
    const topicConfigs = [{ key: 'cleanup.policy', value: 'compact' }];
    const internal = (name: string, replicationFactor = 0) => ({
      name,
      partitions: 4,
      replicationFactor,
      topicConfigs,
    });

    test('have the sizes and settings of the topology, and are at most 500 at a time', async () => {
      const { services, requested } = createServices({});
      const others = Array.from({ length: 499 }, (_, index) => internal(`t${index}`));
      const topics = [internal('a', 2), internal('b'), ...others];
      await createInternalTopics('g', topics, contextOn('broker'), services).done;
      const configs = [{ name: 'cleanup.policy', value: 'compact' }];
      expect(requested[0]?.slice(0, 2)).toEqual([
        { name: 'a', numPartitions: 4, replicationFactor: 2, assignments: [], configs },
        { name: 'b', numPartitions: 4, replicationFactor: -1, assignments: [], configs },
      ]);
      await createInternalTopics('g', topics.slice(500), contextOn('broker'), services).done;
      expect(requested.map(({ length }) => length)).toEqual([500, 1]);
    });

    test('are not requested again until two heartbeats after a failure', async () => {
      const codes = { a: Errors.POLICY_VIOLATION, b: Errors.TOPIC_ALREADY_EXISTS };
      const { services, requested, world } = createServices({}, codes);
      const create = (groupId = 'g') =>
        createInternalTopics(
          groupId,
          [internal('a'), internal('b')],
          contextOn('broker'),
          services,
        );
      await Promise.all([create().done, create().done]);
      await world.advance(9_999);
      const problem = 'Creation failed: a (POLICY_VIOLATION).';
      expect([create().problem, requested.length]).toEqual([problem, 1]);
      await world.advance(1);
      expect([create().problem, requested.length]).toEqual([problem, 2]);
      expect([create('other').problem, requested.length]).toEqual([undefined, 3]);
    });
  });
});
