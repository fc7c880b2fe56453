/** What each API returns to a client without any ACL, and to clients with some. */

import { inspect } from 'node:util';
import { ZERO_UUID } from '../../src/base/ids';
import type { KafkaNode } from '../../src/broker/node';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCES } from '../../src/protocol/acl-codes';
import type { AnyApi, ApiListener, RequestDraft } from '../../src/protocol/api';
import { AlterShareGroupOffsets } from '../../src/protocol/apis/alter-share-group-offsets';
import { ConsumerGroupDescribe } from '../../src/protocol/apis/consumer-group-describe';
import { ConsumerGroupHeartbeat } from '../../src/protocol/apis/consumer-group-heartbeat';
import { CreateAcls } from '../../src/protocol/apis/create-acls';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { DeleteAcls } from '../../src/protocol/apis/delete-acls';
import { DeleteShareGroupOffsets } from '../../src/protocol/apis/delete-share-group-offsets';
import { DeleteTopics } from '../../src/protocol/apis/delete-topics';
import { DescribeAcls } from '../../src/protocol/apis/describe-acls';
import { DescribeShareGroupOffsets } from '../../src/protocol/apis/describe-share-group-offsets';
import { DescribeTopicPartitions } from '../../src/protocol/apis/describe-topic-partitions';
import { Envelope } from '../../src/protocol/apis/envelope';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { InitProducerId } from '../../src/protocol/apis/init-producer-id';
import { Metadata } from '../../src/protocol/apis/metadata';
import { OffsetCommit } from '../../src/protocol/apis/offset-commit';
import { ShareAcknowledge } from '../../src/protocol/apis/share-acknowledge';
import { ShareFetch } from '../../src/protocol/apis/share-fetch';
import { ShareGroupDescribe } from '../../src/protocol/apis/share-group-describe';
import { ShareGroupHeartbeat } from '../../src/protocol/apis/share-group-heartbeat';
import { StreamsGroupDescribe } from '../../src/protocol/apis/streams-group-describe';
import { StreamsGroupHeartbeat } from '../../src/protocol/apis/streams-group-heartbeat';
import { decodeResponse, encodeBytes } from '../../src/protocol/codec/codec';
import { Reader } from '../../src/protocol/codec/reader';
import { type ErrorName, errorName } from '../../src/protocol/errors';
import { readResponseHeader, writeRequestFrame } from '../../src/protocol/header';
import { NO_BYTES } from '../../src/protocol/schema';
import type { AclOperation } from '../../src/security/authorizer/operations';
import { encodeAddress, encodePrincipal } from '../../src/server/forwarding/envelope';
import { handlers } from '../../src/server/handlers';
import { servedVersions } from '../../src/server/registry';
import { createTopics } from '../../src/testing/embed/topics';
import { startSingleNode } from '../support/single-node';
import { streamsJoin } from '../support/topologies';
import { type TestMachine, TestWorld } from '../support/world';
import { request, VALID, VALID_FOR } from './support/plain-requests';
import { RawClient } from './support/raw-client';
import { FETCH_DEFAULTS, topicsOf } from './support/share-member';

const AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
};
const PORTS: Readonly<Record<ApiListener, number>> = { broker: 9092, controller: 9093 };

class Cluster {
  private constructor(
    private readonly world: TestWorld,
    readonly machine: TestMachine,
    readonly broker: KafkaNode,
  ) {}

  static async start(world: TestWorld, disk = memoryDisk(), settings = {}): Promise<Cluster> {
    const machine = world.machine('one', disk);
    const broker = await startSingleNode(world, machine, { ...AUTHORIZER, ...settings });
    return new Cluster(world, machine, broker);
  }

  /** Sends a request from a machine. */
  async ask<A extends AnyApi>(
    from: TestMachine,
    api: A,
    draft: RequestDraft<A>,
    version = api.servedVersions[1],
    listener: ApiListener = 'broker',
  ) {
    const client = new RawClient(from.network, 'one', PORTS[listener]);
    client.send(api, version, draft);
    await this.world.advance(1000);
    client.link.destroy();
    return client.response(api, version);
  }

  async createTopic(name: string): Promise<void> {
    await this.world.outcome(createTopics(this.broker, [{ topic: name }]));
  }

  get image() {
    return this.broker.quorum.metadata.image;
  }

  stop(): Promise<void> {
    return this.world.outcome(this.broker.stop());
  }
}

/** All error codes in a response, at any depth. */
function errorsIn(value: unknown): ErrorName[] {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
  const own = Object.entries(value).flatMap(([name, code]) =>
    /errorCode$/i.test(name) && code !== 0 ? [errorName(code as number)] : [],
  );
  return [...new Set([...own, ...Object.values(value).flatMap(errorsIn)])] as ErrorName[];
}

/** APIs that anyone may use. Some of them omit what the client may not see. */
const OPEN = [
  'ApiVersions',
  'ListGroups',
  'ListTransactions',
  'DescribeCluster',
  'GetTelemetrySubscriptions',
];

/** Fields that make a request valid, where those of `VALID` do not. */
const FIELDS: Readonly<Record<string, object>> = {
  ApiVersions: { clientSoftwareName: 'test', clientSoftwareVersion: '1', clusterId: null },
  DeleteTopics: { topics: [{ name: 'topic', topicId: ZERO_UUID }], topicNames: ['topic'] },
};

const ERRORS: Readonly<Record<string, ErrorName>> = {
  // Needs no ACL, but a client instance id.
  PushTelemetry: 'INVALID_REQUEST',
  SaslHandshake: 'ILLEGAL_SASL_STATE',
  SaslAuthenticate: 'ILLEGAL_SASL_STATE',
  Produce: 'TOPIC_AUTHORIZATION_FAILED',
  Fetch: 'TOPIC_AUTHORIZATION_FAILED',
  ListOffsets: 'TOPIC_AUTHORIZATION_FAILED',
  Metadata: 'TOPIC_AUTHORIZATION_FAILED',
  CreateTopics: 'TOPIC_AUTHORIZATION_FAILED',
  DeleteTopics: 'TOPIC_AUTHORIZATION_FAILED',
  CreatePartitions: 'TOPIC_AUTHORIZATION_FAILED',
  DeleteRecords: 'TOPIC_AUTHORIZATION_FAILED',
  OffsetForLeaderEpoch: 'TOPIC_AUTHORIZATION_FAILED',
  DescribeProducers: 'TOPIC_AUTHORIZATION_FAILED',
  DescribeTopicPartitions: 'TOPIC_AUTHORIZATION_FAILED',
  OffsetCommit: 'GROUP_AUTHORIZATION_FAILED',
  OffsetFetch: 'GROUP_AUTHORIZATION_FAILED',
  OffsetDelete: 'GROUP_AUTHORIZATION_FAILED',
  FindCoordinator: 'GROUP_AUTHORIZATION_FAILED',
  JoinGroup: 'GROUP_AUTHORIZATION_FAILED',
  SyncGroup: 'GROUP_AUTHORIZATION_FAILED',
  Heartbeat: 'GROUP_AUTHORIZATION_FAILED',
  LeaveGroup: 'GROUP_AUTHORIZATION_FAILED',
  DescribeGroups: 'GROUP_AUTHORIZATION_FAILED',
  ConsumerGroupHeartbeat: 'GROUP_AUTHORIZATION_FAILED',
  ConsumerGroupDescribe: 'GROUP_AUTHORIZATION_FAILED',
  StreamsGroupHeartbeat: 'GROUP_AUTHORIZATION_FAILED',
  StreamsGroupDescribe: 'GROUP_AUTHORIZATION_FAILED',
  StreamsGroupTopologyDescriptionUpdate: 'GROUP_AUTHORIZATION_FAILED',
  ShareGroupHeartbeat: 'GROUP_AUTHORIZATION_FAILED',
  ShareGroupDescribe: 'GROUP_AUTHORIZATION_FAILED',
  DescribeShareGroupOffsets: 'GROUP_AUTHORIZATION_FAILED',
  AlterShareGroupOffsets: 'GROUP_AUTHORIZATION_FAILED',
  DeleteShareGroupOffsets: 'GROUP_AUTHORIZATION_FAILED',
  ShareFetch: 'GROUP_AUTHORIZATION_FAILED',
  ShareAcknowledge: 'GROUP_AUTHORIZATION_FAILED',
  DeleteGroups: 'GROUP_AUTHORIZATION_FAILED',
  InitProducerId: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  AddPartitionsToTxn: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  AddOffsetsToTxn: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  EndTxn: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  TxnOffsetCommit: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  DescribeTransactions: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  CreateDelegationToken: 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED',
  RenewDelegationToken: 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED',
  ExpireDelegationToken: 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED',
  DescribeDelegationToken: 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED',
};

function expectedErrors(api: string, listener: ApiListener, version: number): ErrorName[] {
  if (OPEN.includes(api) && listener === 'broker') return [];
  if (api === 'ApiVersions') return [];
  // The response has no error code before version 3, so it is just empty.
  if (api === 'DescribeLogDirs' && version < 3) return [];
  if (api === 'Fetch' && listener === 'controller') return ['CLUSTER_AUTHORIZATION_FAILED'];
  // These versions come from brokers.
  if (api === 'AddPartitionsToTxn' && version >= 4) return ['CLUSTER_AUTHORIZATION_FAILED'];
  return [ERRORS[api] ?? 'CLUSTER_AUTHORIZATION_FAILED'];
}

test('no API does anything for a client without ACLs', async () => {
  const world = new TestWorld();
  const cluster = await Cluster.start(world);
  const client = world.machine('client');
  await cluster.createTopic('topic');
  const { offset } = cluster.image;
  const topicId = cluster.image.topicByName('topic')?.id;
  const actual: string[] = [];
  const expected: string[] = [];
  for (const listener of ['broker', 'controller'] as const) {
    for (const handler of handlers) {
      const { api } = handler;
      if (!(handler.listeners ?? api.listeners).includes(listener)) continue;
      for (const version of new Set(servedVersions(handler))) {
        const values = { ...VALID, topicId, ...VALID_FOR[api.name], ...FIELDS[api.name] };
        const draft = request(api.request.shape, version, values);
        const response = await cluster.ask(client, api, draft as never, version, listener);
        const call = `${api.name} ${version} (${listener}): `;
        actual.push(call + errorsIn(response).join(', '));
        expected.push(call + expectedErrors(api.name, listener, version).join(', '));
      }
    }
  }
  expect(actual).toEqual(expected);
  expect(cluster.image.offset).toBe(offset);
  const denials = cluster.machine.lines.filter(({ event }) => event.startsWith('denied'));
  expect(denials).toContainEqual({
    level: 'warn',
    event: 'denied: the user needs an ACL',
    fields: expect.objectContaining({
      user: 'User:ANONYMOUS',
      clientHost: 'client',
      operation: 'WRITE',
      topic: 'topic',
    }),
  });
  expect(denials).toContainEqual(
    expect.objectContaining({
      level: 'warn',
      event: 'denied: if this user is another node, add it to super.users',
    }),
  );
  await cluster.stop();
});

/** As in Kafka, these look for the name first, because ACLs and clients that retry need that. */
const REVEAL_TOPIC_IDS = ['Produce', 'Fetch', 'Metadata', 'DeleteTopics'];

test('no API tells a client without ACLs whether a topic or group exists', async () => {
  const world = new TestWorld();
  const disk = memoryDisk();
  const client = world.machine('client');
  const first = await Cluster.start(world, disk, { 'super.users': 'User:ANONYMOUS' });
  await first.createTopic('there');
  const realId = first.image.topicByName('there')?.id ?? '';
  const named = (name: string) => ({
    ...VALID,
    ...Object.fromEntries(NAME_FIELDS.map((field) => [field, name])),
  });
  await first.ask(client, FindCoordinator, { keyType: 0, coordinatorKeys: ['there'] });
  const commit = request(OffsetCommit.request.shape, 8, named('there'));
  expect(errorsIn(await first.ask(client, OffsetCommit, commit as never, 8))).toEqual([]);
  await first.stop();

  const cluster = await Cluster.start(world, disk);
  const revealing = new Set<string>();
  for (const handler of handlers) {
    const { api } = handler;
    // Each response has a new random id.
    if (api.name === 'GetTelemetrySubscriptions') continue;
    for (const listener of handler.listeners ?? api.listeners) {
      for (const version of new Set(servedVersions(handler))) {
        const ask = async (name: string, topicId: string, more: object) => {
          const values = { ...named(name), topicId, ...more };
          const draft = request(api.request.shape, version, values);
          const response = await cluster.ask(client, api, draft as never, version, listener);
          return inspect(response, { depth: null }).replaceAll(name, '').replaceAll(topicId, '');
        };
        const differ = async (ids: readonly [string, string], more: object) =>
          (await ask('there', ids[0], more)) !== (await ask('never', ids[1], more));
        const usesIds = /topicId/.test(
          inspect(request(api.request.shape, version, {}), false, null),
        );
        const ids = [realId, 'AAAAAAAAAAAAAAAAAAAAAw'] as const;
        const byId = api.name === 'DeleteTopics' ? { name: null } : {};
        const [topics, groups] = [{ resourceType: 2 }, { resourceType: 32 }];
        for (const more of api.name.endsWith('Configs') ? [topics, groups] : [{}]) {
          if (await differ([ZERO_UUID, ZERO_UUID], more)) revealing.add(`${api.name}: names`);
        }
        if (usesIds && (await differ(ids, byId))) revealing.add(api.name);
        if (api.name === 'Fetch' && (await differ(ids, { replicaId: 2 }))) revealing.add('replica');
      }
    }
  }
  expect([...revealing].sort()).toEqual([...REVEAL_TOPIC_IDS].sort());
  await cluster.stop();
});

/** The fields of requests that name a topic or a group. */
const NAME_FIELDS = [
  ...['name', 'topic', 'topicName', 'topicNames', 'subscribedTopicNames', 'resourceName'],
  ...['groupId', 'groupIds', 'groups', 'groupsNames', 'key', 'coordinatorKeys'],
];

/** Allows the operation to all clients on the host `client`. */
const allow = (resourceType: keyof typeof RESOURCES, name: string, operation: AclOperation) => ({
  resourceType: RESOURCES[resourceType],
  resourceName: name,
  resourcePatternType: PATTERN_TYPES.literal,
  principal: 'User:*',
  host: 'client',
  operation: OPERATIONS[operation],
  permissionType: PERMISSIONS.allow,
});

describe('a client with some ACLs', () => {
  const world = new TestWorld();
  const [admin, client] = [world.machine('admin'), world.machine('client')];
  let cluster: Cluster;

  /** The clients on the host `admin` may do everything. */
  beforeAll(async () => {
    const disk = memoryDisk();
    const first = await Cluster.start(world, disk, { 'super.users': 'User:ANONYMOUS' });
    const types = ['topic', 'group', 'cluster', 'transactionalId'] as const;
    const creations = types.map((type) => ({
      ...allow(type, type === 'cluster' ? 'kafka-cluster' : '*', 'read'),
      host: 'admin',
      operation: OPERATIONS.all,
    }));
    await first.ask(admin, CreateAcls, { creations });
    await first.stop();
    cluster = await Cluster.start(world, disk);
    await cluster.createTopic('visible');
    await cluster.createTopic('hidden');
    await permit(allow('topic', 'visible', 'read'));
  });

  afterAll(() => cluster.stop());

  const permit = async (...creations: ReturnType<typeof allow>[]) => {
    const { results } = await cluster.ask(admin, CreateAcls, { creations });
    expect(results.map(({ errorCode }) => errorCode)).toEqual(creations.map(() => 0));
  };

  const errorsOf = (topics: readonly { readonly name: string | null; errorCode: number }[]) =>
    Object.fromEntries(topics.map(({ name, errorCode }) => [name, errorName(errorCode)]));

  test('sees only the topics that it may describe, and what it may do with them', async () => {
    const all = await cluster.ask(client, Metadata, {
      topics: null,
      includeTopicAuthorizedOperations: true,
    });
    expect(errorsOf(all.topics)).toEqual({ visible: 'NONE' });
    const operations = (1 << OPERATIONS.read) | (1 << OPERATIONS.describe);
    expect(all.topics[0]?.topicAuthorizedOperations).toBe(operations);
    const pages = await cluster.ask(client, DescribeTopicPartitions, { topics: [] });
    expect(errorsOf(pages.topics)).toEqual({ visible: 'NONE' });
  });

  test('does not learn whether a topic exists that it may not describe', async () => {
    const names = ['visible', 'hidden', 'missing'];
    const topics = names.map((name) => ({ name, topicId: ZERO_UUID }));
    const expected = {
      visible: 'NONE',
      hidden: 'TOPIC_AUTHORIZATION_FAILED',
      missing: 'TOPIC_AUTHORIZATION_FAILED',
    };
    const metadata = await cluster.ask(client, Metadata, { topics });
    expect(errorsOf(metadata.topics)).toEqual(expected);
    expect(metadata.topics.map(({ topicId }) => topicId).slice(1)).toEqual([ZERO_UUID, ZERO_UUID]);
    const page = await cluster.ask(client, DescribeTopicPartitions, { topics });
    expect(errorsOf(page.topics)).toEqual(expected);
    const deleted = await cluster.ask(client, DeleteTopics, { topics, timeoutMs: 1000 });
    expect(errorsOf(deleted.responses)).toEqual({
      ...expected,
      visible: 'TOPIC_AUTHORIZATION_FAILED',
    });
  });

  test('fetches and acknowledges in a share group only for topics that it may read', async () => {
    await permit(allow('group', 'queue', 'read'));
    const topicId = cluster.image.topicByName('hidden')?.id ?? '';
    const member = { groupId: 'queue', memberId: 'member' };
    const connection = new RawClient(client.network, 'one', PORTS.broker);
    const opening = { ...member, shareSessionEpoch: 0, topics: topicsOf(topicId, [0], []) };
    connection.send(ShareFetch, 2, { ...FETCH_DEFAULTS, ...opening });
    await world.advance(100);
    expect(errorsIn(connection.response(ShareFetch, 2))).toEqual(['TOPIC_AUTHORIZATION_FAILED']);
    const topics = topicsOf(topicId, [0], [['accept', 0, 0]]);
    const closing = { ...member, shareSessionEpoch: -1, topics };
    const response = await cluster.ask(client, ShareAcknowledge, closing);
    expect(errorsIn(response)).toEqual(['TOPIC_AUTHORIZATION_FAILED']);
  });

  test('creates a missing topic with Metadata only if it may create topics', async () => {
    await permit(allow('topic', 'new', 'describe'));
    const topics = [{ name: 'new', topicId: ZERO_UUID }];
    const denied = await cluster.ask(client, Metadata, { topics });
    expect(errorsOf(denied.topics)).toEqual({ new: 'TOPIC_AUTHORIZATION_FAILED' });
    expect(cluster.image.topicByName('new')).toBeUndefined();
    await permit(allow('topic', 'new', 'create'));
    await cluster.ask(client, Metadata, { topics });
    const created = await cluster.ask(client, Metadata, { topics });
    expect(errorsOf(created.topics)).toEqual({ new: 'NONE' });
  });

  test('sees the settings of a topic that it created only if it may describe them', async () => {
    const create = async (name: string) => {
      const topic = { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
      const { topics } = await cluster.ask(client, CreateTopics, { topics: [topic] });
      return topics[0];
    };
    await permit(allow('topic', 'mine', 'create'));
    const hidden = await create('mine');
    expect(hidden).toMatchObject({ errorCode: 0, numPartitions: -1, configs: [] });
    expect(errorName(hidden?.topicConfigErrorCode ?? 0)).toBe('TOPIC_AUTHORIZATION_FAILED');
    await permit(allow('topic', 'mine-2', 'create'), allow('topic', 'mine-2', 'describeConfigs'));
    const shown = await create('mine-2');
    expect(shown).toMatchObject({ errorCode: 0, topicConfigErrorCode: 0, numPartitions: 1 });
    expect(shown?.configs?.length).toBeGreaterThan(10);
  });

  test('uses a streams group only with ACLs for all topics of its topology', async () => {
    await permit(allow('group', 'streams', 'read'));
    await cluster.ask(client, FindCoordinator, { keyType: 0, coordinatorKeys: ['streams'] });
    const join = (from: TestMachine) =>
      cluster.ask(from, StreamsGroupHeartbeat, {
        ...streamsJoin('visible,+changelog'),
        groupId: 'streams',
      });
    const request = { groupIds: ['streams'], includeAuthorizedOperations: false };
    const describe = () => cluster.ask(client, StreamsGroupDescribe, request);
    expect(errorsIn(await join(client))).toEqual(['TOPIC_AUTHORIZATION_FAILED']);
    await cluster.ask(admin, StreamsGroupHeartbeat, {
      ...streamsJoin('hidden'),
      groupId: 'secret',
    });
    await permit(allow('group', 'secret', 'describe'), allow('topic', 'changelog', 'describe'));
    const other = await cluster.ask(client, StreamsGroupDescribe, {
      ...request,
      groupIds: ['secret'],
    });
    expect(other.groups).toMatchObject([{ topology: null, members: [] }]);
    expect(errorsIn(other)).toEqual(['TOPIC_AUTHORIZATION_FAILED']);

    expect((await join(client)).status?.at(-1)?.statusDetail).toBe(
      'Internal topics are missing: changelog; Unauthorized to CREATE on topics changelog.',
    );
    expect(cluster.image.topicByName('changelog')).toBeUndefined();
    await permit(allow('topic', 'changelog', 'create'));
    await join(client);
    expect(cluster.image.topicByName('changelog')).toBeDefined();
    expect(errorsIn(await describe())).toEqual([]);
  });

  test('gets the coordinator of a group, although it may not create the internal topic', async () => {
    await permit(allow('group', 'app', 'read'));
    const request = { keyType: 0, coordinatorKeys: ['app', 'other'] };
    const { coordinators } = await cluster.ask(client, FindCoordinator, request);
    expect(coordinators.map(({ key, errorCode }) => [key, errorName(errorCode)])).toEqual([
      ['app', 'NONE'],
      ['other', 'GROUP_AUTHORIZATION_FAILED'],
    ]);
  });

  test('subscribes only to topics that it may describe, and sees only groups that read such topics', async () => {
    await permit(allow('group', 'readers', 'read'));
    await cluster.ask(client, FindCoordinator, { keyType: 0, coordinatorKeys: ['readers'] });
    const join = (from: TestMachine, subscription: object) =>
      cluster.ask(from, ConsumerGroupHeartbeat, {
        groupId: 'readers',
        memberId: 'A',
        memberEpoch: 0,
        rebalanceTimeoutMs: 1000,
        topicPartitions: [],
        ...subscription,
      });
    const describe = () =>
      cluster.ask(client, ConsumerGroupDescribe, {
        groupIds: ['readers'],
        includeAuthorizedOperations: false,
      });
    const byName = { subscribedTopicNames: ['visible', 'hidden'] };
    expect(errorsIn(await join(client, byName))).toEqual(['TOPIC_AUTHORIZATION_FAILED']);

    await cluster.createTopic('later');
    const matching = async () => {
      const { assignment } = await join(client, { subscribedTopicRegex: 'visible|hidden|later' });
      return assignment?.topicPartitions
        .map(({ topicId }) => cluster.image.topicById(topicId)?.name)
        .sort();
    };
    expect(await matching()).toEqual(['visible']);
    await permit(allow('topic', 'later', 'describe'));
    expect(await matching()).toEqual(['later', 'visible']);

    expect(errorsIn(await describe())).toEqual([]);
    await join(admin, byName);
    expect(errorsIn(await describe())).toEqual(['TOPIC_AUTHORIZATION_FAILED']);
  });

  test('sees and changes the offsets of a share group only for its own topics', async () => {
    const groupId = 'queue';
    await permit(allow('group', groupId, 'read'), allow('group', groupId, 'delete'));
    await cluster.ask(client, FindCoordinator, { keyType: 0, coordinatorKeys: [groupId] });
    const names = ['visible', 'hidden'];
    const heartbeat = (from: TestMachine, memberEpoch: number) =>
      cluster.ask(from, ShareGroupHeartbeat, {
        ...{ groupId, memberId: 'A', memberEpoch },
        subscribedTopicNames: names,
      });
    const denied = ['TOPIC_AUTHORIZATION_FAILED'];
    expect(errorsIn(await heartbeat(client, 0))).toEqual(denied);
    await heartbeat(admin, 0);
    const describe = { groupIds: [groupId], includeAuthorizedOperations: false };
    expect(errorsIn(await cluster.ask(client, ShareGroupDescribe, describe))).toEqual(denied);
    await heartbeat(admin, -1);

    const listed = async (from: TestMachine) => {
      const request = { groups: [{ groupId, topics: null }] };
      const { groups } = await cluster.ask(from, DescribeShareGroupOffsets, request);
      return groups[0]?.topics.map(({ topicName }) => topicName);
    };
    expect(await listed(client)).toEqual(['visible']);
    const partitions = [{ partitionIndex: 0, startOffset: 0n }];
    const topics = names.map((topicName) => ({ topicName, partitions }));
    const asked = [{ groupId, topics: names.map((topicName) => ({ topicName, partitions: [0] })) }];
    for (const results of [
      (await cluster.ask(client, DescribeShareGroupOffsets, { groups: asked })).groups[0]?.topics,
      (await cluster.ask(client, AlterShareGroupOffsets, { groupId, topics })).responses,
      (await cluster.ask(client, DeleteShareGroupOffsets, { groupId, topics })).responses,
    ]) {
      expect(results?.map((topic) => errorsIn(topic))).toEqual([[], denied]);
      expect(results?.[1]?.topicId).toBe(ZERO_UUID);
    }
    expect(await listed(admin)).toEqual(['hidden']);
  });

  test('gets a producer id as soon as it may write to any topic', async () => {
    const init = { transactionalId: null, transactionTimeoutMs: 1000 };
    const denied = await cluster.ask(client, InitProducerId, init);
    expect(errorName(denied.errorCode)).toBe('CLUSTER_AUTHORIZATION_FAILED');
    await permit(allow('topic', 'visible', 'write'));
    expect(await cluster.ask(client, InitProducerId, init)).toMatchObject({ errorCode: 0 });
  });

  test('may list ACLs only if it may describe the cluster', async () => {
    const any = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
    const filter = { ...any, resourceNameFilter: null, principalFilter: null, hostFilter: 'admin' };
    const denied = await cluster.ask(client, DescribeAcls, filter);
    expect(errorName(denied.errorCode)).toBe('CLUSTER_AUTHORIZATION_FAILED');
    const { resources } = await cluster.ask(admin, DescribeAcls, filter);
    expect(resources.map(({ resourceType }) => resourceType)).toEqual([2, 3, 4, 5]);
  });
});

test('without an authorizer, the requests for ACLs return SECURITY_DISABLED', async () => {
  const world = new TestWorld();
  const cluster = await Cluster.start(world, memoryDisk(), { 'authorizer.class.name': '' });
  const client = world.machine('client');
  const filter = { ...VALID, resourceTypeFilter: 1, patternTypeFilter: 1 };
  for (const api of [CreateAcls, DeleteAcls, DescribeAcls]) {
    const fields = { resourceType: 2, resourcePatternType: 3, operation: 3, permissionType: 3 };
    const draft = request(api.request.shape, 3, { ...filter, ...fields });
    const response = await cluster.ask(client, api as AnyApi, draft as never);
    expect([api.name, errorsIn(response)]).toEqual([api.name, ['SECURITY_DISABLED']]);
  }
  await cluster.stop();
});

test('the controller checks a forwarded request for the user and host in the Envelope', async () => {
  const world = new TestWorld();
  const cluster = await Cluster.start(world, memoryDisk(), { 'super.users': 'User:ANONYMOUS' });
  const node = world.machine('node');
  const acl = {
    ...allow('topic', 'new', 'create'),
    principal: 'User:alice',
    host: '10.0.0.7',
    operation: OPERATIONS.all,
  };
  await cluster.ask(node, CreateAcls, { creations: [acl] });
  const forward = async (name: string, host: string) => {
    const topic = { name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [] };
    const request = { topics: [{ ...topic, configs: [] }], timeoutMs: 1000, validateOnly: true };
    const frame = encodeBytes((writer) =>
      writeRequestFrame(writer, CreateTopics, 7, 1, 'client', request),
    );
    const envelope = {
      requestData: frame.subarray(4),
      requestPrincipal: encodePrincipal({ type: 'User', name }),
      clientHostAddress: encodeAddress(host),
    };
    const { responseData } = await cluster.ask(node, Envelope, envelope, 0, 'controller');
    const reader = new Reader(responseData ?? NO_BYTES);
    readResponseHeader(reader, CreateTopics, 7);
    return errorsIn(decodeResponse(CreateTopics, 7, reader));
  };
  expect(await forward('alice', '10.0.0.8')).toEqual(['TOPIC_AUTHORIZATION_FAILED']);
  expect(await forward('bob', '10.0.0.7')).toEqual(['TOPIC_AUTHORIZATION_FAILED']);
  expect(await forward('alice', '10.0.0.7')).toEqual([]);
  await cluster.stop();
});
