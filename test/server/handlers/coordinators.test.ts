/** What handlers pass to the coordinators, and what they do with the results. */
import { deferred } from '../../../src/base/deferred';
import { OFFSETS_TOPIC } from '../../../src/base/ids';
import { StatusCode } from '../../../src/group/streams/status';
import { silentLogger } from '../../../src/platform/logging/logger';
import type { AnyApi } from '../../../src/protocol/api';
import * as apis from '../../../src/protocol/apis';
import { ApiError, Errors } from '../../../src/protocol/errors';
import type { AnyHandler } from '../../../src/server/handler';
import { REGISTRY } from '../../../src/server/handlers';
import { ControllerHarness } from '../../controller/controller-harness';
import { testSettings } from '../../support/settings';
import { streamsJoin } from '../../support/topologies';
import { callHandler, contextOn } from '../support/call-handler';

const harness = new ControllerHarness().withBrokers(1);
const topicId = harness.createTopic('t', [1], [1]);
harness.createTopic(OFFSETS_TOPIC, [1]);

const TICKET = 'ticket';
const NOW = 'now';
const CALLER = { clientId: 'client', clientHost: '/10.0.0.1', connectionId: 1 };

/** Both coordinators are `machine`, whose methods return their responses. */
function servicesWith(machine: object, properties: Record<string, string> = {}) {
  type Run = (machine: object, ticket: string, now: string) => unknown;
  const request = jest.fn(async (_key: string, run: Run) => run(machine, TICKET, NOW));
  const coordinator = {
    topic: { name: OFFSETS_TOPIC },
    partitionFor: (key: string) => (key === 'g' ? 0 : undefined),
    request,
    handle: request,
    requestAll: async (run: Run) => [run(machine, TICKET, NOW), run(machine, TICKET, NOW)],
  };
  return {
    clock: { monotonicMs: () => 0, preciseMs: () => 0 },
    logger: silentLogger,
    settings: testSettings(properties),
    image: () => harness.image,
    groups: coordinator,
    transactions: { coordinator },
  };
}

function ask<A extends AnyApi>(api: A, version: number, draft: object, services: object) {
  const handler = REGISTRY.find(api.key, 'broker') as AnyHandler;
  const context = Object.assign(contextOn('broker', version), { allowNextRequest: () => {} });
  return callHandler(handler, api, draft, services, context);
}

const failWith = (error: keyof typeof Errors) => () => {
  throw new ApiError(Errors[error]);
};

describe('the transaction coordinator', () => {
  const producer = { transactionalId: 'tx', producerId: 7n, producerEpoch: 3 };
  const topics = [{ name: 't', partitions: [1] }];
  const ofClient = {
    v3AndBelowTransactionalId: 'tx',
    v3AndBelowProducerId: 7n,
    v3AndBelowProducerEpoch: 3,
    v3AndBelowTopics: topics,
  };
  const ofBroker = { transactions: [{ ...producer, verifyOnly: false, topics }] };

  test.each<[string, number, AnyApi, number, object, string, number]>([
    ['a client', 0, apis.AddPartitionsToTxn, 3, ofClient, 't', 1],
    ['a broker', 2, apis.AddPartitionsToTxn, 4, ofBroker, 't', 1],
    ['a group', 0, apis.AddOffsetsToTxn, 4, { ...producer, groupId: 'g' }, OFFSETS_TOPIC, 0],
  ])(
    'adds the partition of %s with transaction version %i',
    async (_, transactionVersion, api, version, request, topic, partition) => {
      const add = jest.fn(() => Errors.NONE);
      await ask(api, version, request, servicesWith({ add }));
      const added = { ...producer, partitions: [{ topic, partition }] };
      expect(add.mock.calls).toMatchObject([[added, transactionVersion, TICKET, NOW]]);
    },
  );

  test.each([
    [true, false],
    [false, true],
  ])('gets all fields of InitProducerId (%s, %s)', async (enable2Pc, keepPreparedTxn) => {
    const init = jest.fn(() => ({ errorCode: Errors.NONE }));
    const fields = { producerEpoch: 0, transactionTimeoutMs: 500, enable2Pc, keepPreparedTxn };
    await ask(apis.InitProducerId, 6, { ...producer, ...fields }, servicesWith({ init }));
    const expected = {
      transactionalId: 'tx',
      timeoutMs: 500,
      expected: { producerId: 7n, producerEpoch: 0 },
      isTwoPhaseCommit: enable2Pc,
      keepsPrepared: keepPreparedTxn,
    };
    expect(init.mock.calls).toEqual([[expected, TICKET, NOW]]);
  });

  test.each([Errors.NONE, Errors.CONCURRENT_TRANSACTIONS])(
    'returns the error code %i also to clients that do not know PRODUCER_FENCED',
    async (errorCode) => {
      const services = servicesWith({ end: () => ({ errorCode }) });
      expect(await ask(apis.EndTxn, 1, producer, services)).toEqual({ errorCode });
    },
  );

  test('that has moved causes an error for each transaction of a request', async () => {
    const moved = failWith('NOT_COORDINATOR');
    const services = servicesWith({ add: moved, describe: moved });
    const resultsByPartition = [{ partitionIndex: 1, partitionErrorCode: Errors.NOT_COORDINATOR }];
    expect(await ask(apis.AddPartitionsToTxn, 4, ofBroker, services)).toEqual({
      resultsByTransaction: [
        { transactionalId: 'tx', topicResults: [{ name: 't', resultsByPartition }] },
      ],
    });
    const request = { transactionalIds: ['tx', 'tx'] };
    expect(await ask(apis.DescribeTransactions, 0, request, services)).toMatchObject({
      transactionStates: [{ transactionalId: 'tx', errorCode: Errors.NOT_COORDINATOR }],
    });
  });

  test('gets the next AddPartitionsToTxn early only from a broker', async () => {
    const handler = REGISTRY.find(apis.AddPartitionsToTxn.key, 'broker') as AnyHandler;
    const services = servicesWith({ add: () => Errors.NONE });
    const allowsNext = async (version: number, request: object) => {
      const allowNextRequest = jest.fn();
      const context = Object.assign(contextOn('broker', version), { allowNextRequest });
      await callHandler(handler, apis.AddPartitionsToTxn, request, services, context);
      return allowNextRequest.mock.calls.length > 0;
    };
    expect([await allowsNext(3, ofClient), await allowsNext(4, ofBroker)]).toEqual([false, true]);
  });
});

describe('the group coordinator', () => {
  const member = {
    groupId: 'g',
    memberId: 'm',
    groupInstanceId: 'i',
    generationIdOrMemberEpoch: 4,
  };
  const offset = {
    partitionIndex: 1,
    committedOffset: 5n,
    committedLeaderEpoch: 6,
    committedMetadata: 'note',
  };
  const topics = [{ name: 't', partitions: [offset] }];
  const withIds = [{ name: 't', topicId, partitions: [offset] }];

  test('gets all fields of OffsetCommit, and the id of the topic', async () => {
    const commitOffsets = jest.fn(() => ({ topics: [] }));
    const request = { ...member, retentionTimeMs: 900n, topics };
    await ask(apis.OffsetCommit, 7, request, servicesWith({ commitOffsets }));
    expect(commitOffsets.mock.calls).toMatchObject([
      [{ ...request, topics: withIds }, { ...CALLER, apiVersion: 7 }, TICKET, NOW],
    ]);
  });

  test('gets all fields of TxnOffsetCommit, but only the partitions that exist', async () => {
    const partitions = [{ partitionIndex: 1, errorCode: Errors.FENCED_INSTANCE_ID }];
    const commitOffsets = jest.fn(() => ({ topics: [{ partitions }] }));
    const unverified = { 'transaction.partition.verification.enable': 'false' };
    const request = {
      ...member,
      producerId: 7n,
      producerEpoch: 3,
      topics: [{ name: 'none', partitions: [offset] }, ...topics],
    };
    const services = servicesWith({ commitOffsets }, unverified);
    const response = await ask(apis.TxnOffsetCommit, 3, request, services);
    const committed = { ...member, retentionTimeMs: -1n, topics: withIds };
    expect(commitOffsets.mock.calls).toMatchObject([
      [committed, CALLER, TICKET, NOW, { producerId: 7, producerEpoch: 3 }],
    ]);
    expect(response.topics).toMatchObject([
      { name: 'none', partitions: [{ errorCode: Errors.UNKNOWN_TOPIC_OR_PARTITION }] },
      { name: 't', partitions },
    ]);
  });

  test.each([
    [7, true],
    [7, false],
    [9, true],
  ])('gets OffsetFetch %i with requireStable=%s', async (version, requireStable) => {
    const fetchOffsets = jest.fn(() => ({ topics: [] }));
    const group = { groupId: 'g', memberId: 'm', memberEpoch: 4, topics: null };
    const request = { groupId: 'g', topics: null, groups: [group], requireStable };
    await ask(apis.OffsetFetch, version, request, servicesWith({ fetchOffsets }));
    const expected = version < 8 ? { ...group, memberId: null, memberEpoch: -1 } : group;
    expect(fetchOffsets.mock.calls).toEqual([[expected, requireStable, TICKET]]);
  });

  test('that is not available makes OffsetFetch return NOT_COORDINATOR', async () => {
    const services = servicesWith({ fetchOffsets: failWith('COORDINATOR_NOT_AVAILABLE') });
    const response = await ask(apis.OffsetFetch, 7, { groupId: 'g', topics: null }, services);
    expect(response.errorCode).toBe(Errors.NOT_COORDINATOR);
  });

  test('gets the filters of ListGroups for each of its partitions', async () => {
    const list = jest
      .fn()
      .mockReturnValueOnce([{ groupId: 'a' }])
      .mockReturnValue([{ groupId: 'b' }]);
    const request = { statesFilter: ['Stable'], typesFilter: ['share'] };
    const { groups } = await ask(apis.ListGroups, 5, request, servicesWith({ list }));
    expect(groups).toEqual([{ groupId: 'a' }, { groupId: 'b' }]);
    expect(list).toHaveBeenCalledWith(['Stable'], ['share'], TICKET);
  });

  test('gets the members of LeaveGroup since version 3, and reports its own error', async () => {
    const leave = jest.fn(() => ({ errorCode: Errors.INVALID_GROUP_ID, members: [] }));
    const services = servicesWith({ classicProtocolOf: () => ({ leave }) });
    const members = [{ memberId: '', groupInstanceId: 'i', reason: 'done' }];
    await ask(apis.LeaveGroup, 3, { groupId: 'g', members }, services);
    expect(leave).toHaveBeenCalledWith('g', members, TICKET, NOW);
    const response = await ask(apis.LeaveGroup, 2, { groupId: 'g', memberId: 'm' }, services);
    expect(response).toEqual({ errorCode: Errors.INVALID_GROUP_ID });
  });

  test.each([
    { protocolType: 'consumer', protocolName: null },
    { protocolType: null, protocolName: 'range' },
  ])('does not get SyncGroup 5 with %j', async (request) => {
    await expect(ask(apis.SyncGroup, 5, request, servicesWith({}))).rejects.toMatchObject({
      code: Errors.INCONSISTENT_GROUP_PROTOCOL,
    });
  });

  test('that has moved makes Heartbeat fail', async () => {
    const handle = (_key: string, _run: unknown, fail: (code: number) => unknown) =>
      fail(Errors.NOT_COORDINATOR);
    const response = await ask(apis.Heartbeat, 4, { groupId: 'g' }, { groups: { handle } });
    expect(response).toEqual({ errorCode: Errors.NOT_COORDINATOR });
  });
});

describe('StreamsGroupHeartbeat with a missing internal topic', () => {
  const missingTopics = [{ name: 's', partitions: 2, replicationFactor: 0, topicConfigs: [] }];
  const missing = { statusCode: StatusCode.missingInternalTopics, statusDetail: 'Missing: s' };

  /** The coordinator defers a join if its last argument allows that. */
  function setUp(properties: Record<string, string> = {}) {
    const streamsHeartbeat = jest.fn((...args: unknown[]) => ({
      response: args.at(-1) === true ? undefined : { status: [missing] },
      missingTopics,
    }));
    const created = deferred();
    const send = jest.fn(async () => {
      await created.promise;
      return { topics: [{ name: 's', errorCode: Errors.POLICY_VIOLATION }] };
    });
    const services = {
      ...servicesWith({ streams: { streamsHeartbeat } }, properties),
      controller: { send },
    };
    const heartbeat = (request: object) => ask(apis.StreamsGroupHeartbeat, 0, request, services);
    return { heartbeat, created, send };
  }

  test('lets a join wait for the creation, and reports why that failed', async () => {
    const { heartbeat, created, send } = setUp();
    const response = heartbeat(streamsJoin('t,+s'));
    await new Promise(setImmediate);
    created.resolve();
    const statusDetail = 'Missing: s; Creation failed: s (POLICY_VIOLATION).';
    expect(await response).toEqual({ status: [{ ...missing, statusDetail }] });
    expect(send).toHaveBeenCalledTimes(1);
  });

  test.each<[string, Record<string, string>, object]>([
    ['a later heartbeat', {}, { groupId: 'g', memberId: 'A', memberEpoch: 1 }],
    ['a join with ottla.strict', { 'ottla.strict': 'true' }, streamsJoin('t,+s')],
  ])('starts the creation for %s, and responds at once', async (_, properties, request) => {
    const { heartbeat, send } = setUp(properties);
    expect(await heartbeat(request)).toEqual({ status: [missing] });
    expect(send).toHaveBeenCalledTimes(1);
  });

  test.each([`${OFFSETS_TOPIC},+s`, 't,+a b'])('rejects the topology %j', async (topology) => {
    await expect(setUp().heartbeat(streamsJoin(topology))).rejects.toMatchObject({
      code: Errors.STREAMS_INVALID_TOPOLOGY,
    });
  });
});
