import { ZERO_UUID } from '../../../src/base/ids';
import { monotonicMs } from '../../../src/base/times';
import { MetadataImage } from '../../../src/metadata/image/image';
import { ImageBuilder } from '../../../src/metadata/image/image-builder';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import type { AnyApi, RequestDraft } from '../../../src/protocol/api';
import { BrokerHeartbeat } from '../../../src/protocol/apis/broker-heartbeat';
import { CreatePartitions } from '../../../src/protocol/apis/create-partitions';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { DeleteTopics } from '../../../src/protocol/apis/delete-topics';
import { DescribeCluster } from '../../../src/protocol/apis/describe-cluster';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { Produce } from '../../../src/protocol/apis/produce';
import { SaslAuthenticate } from '../../../src/protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../../../src/protocol/apis/sasl-handshake';
import { WriteTxnMarkers } from '../../../src/protocol/apis/write-txn-markers';
import { buildBatch } from '../../../src/protocol/records/builder';
import { ClientQuotas, type HandledRequest } from '../../../src/server/quotas/client-quotas';
import { testSettings } from '../../support/settings';
import { DataBroker } from '../support/data-broker';

const quota = (key: string, value: number, remove = false) =>
  metadataRecord('ClientQuotaRecord', 0, {
    entity: [{ entityType: 'user', entityName: 'ANONYMOUS' }],
    key,
    value,
    remove,
  });

const produceRequest = (bytes: number, acks = 1): RequestDraft<typeof Produce> => ({
  transactionalId: null,
  acks,
  timeoutMs: 1000,
  topicData: [
    {
      name: 't',
      topicId: ZERO_UUID,
      partitionData: [
        { index: 0, records: buildBatch([{ timestamp: 1, value: Buffer.alloc(bytes) }]) },
      ],
    },
  ],
});

const fetchRequest = (
  session: Pick<RequestDraft<typeof Fetch>, 'sessionId' | 'sessionEpoch'> = {},
): RequestDraft<typeof Fetch> => ({
  maxWaitMs: 0,
  minBytes: 1,
  maxBytes: 1_000_000,
  sessionEpoch: 0,
  ...session,
  topics:
    session.sessionId === undefined
      ? [
          {
            topic: 't',
            partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1_000_000 }],
          },
        ]
      : [],
});

const CLUSTER_REQUEST = { includeClusterAuthorizedOperations: false };

test('a producer above its quota gets its response at once, and the next one after the throttle time', async () => {
  const broker = await DataBroker.start([{ name: 't' }]);
  await broker.publishImage([quota('producer_byte_rate', 1000)]);
  const client = await broker.connect();
  const ask = (bytes: number) => broker.ask(client, Produce, 12, produceRequest(bytes));
  expect((await ask(5000)).throttleTimeMs).toBe(0);
  const { throttleTimeMs, responses } = await ask(15_000);
  expect(throttleTimeMs).toBeGreaterThan(10_000);
  expect(throttleTimeMs).toBeLessThan(11_000);
  expect(responses[0]?.partitionResponses[0]?.errorCode).toBe(0);

  client.send(DescribeCluster, 1, CLUSTER_REQUEST);
  await broker.world.advance(throttleTimeMs - 200);
  expect(client.responses()).toEqual([]);
  await broker.world.advance(200);
  expect(client.responses()).toHaveLength(1);
});

test('with acks=0 there is no response, but the producer has to wait too', async () => {
  const broker = await DataBroker.start([{ name: 't' }]);
  await broker.publishImage([quota('producer_byte_rate', 1000)]);
  const client = await broker.connect();
  client.send(Produce, 12, produceRequest(20_000, 0));
  client.send(DescribeCluster, 1, CLUSTER_REQUEST);
  await broker.world.advance(9000);
  expect(client.responses()).toEqual([]);
  await broker.world.advance(2000);
  expect(client.responses()).toHaveLength(1);
});

test('requests that other connections send are not delayed', async () => {
  const broker = await DataBroker.start([{ name: 't' }]);
  await broker.publishImage([quota('producer_byte_rate', 1)]);
  const throttled = await broker.connect();
  await broker.ask(throttled, Produce, 12, produceRequest(1000));
  const other = await broker.connect();
  await broker.ask(other, DescribeCluster, 1, CLUSTER_REQUEST);
});

test('a throttled client that closes its connection is removed', async () => {
  const broker = await DataBroker.start([{ name: 't' }]);
  await broker.publishImage([quota('producer_byte_rate', 1000)]);
  const client = await broker.connect();
  await broker.ask(client, Produce, 12, produceRequest(20_000));
  client.link.destroy();
  await broker.world.advance(20_000);
  expect(broker.server.connectionCount).toBe(0);
});

test('a consumer above its quota gets an empty response, and the records after the throttle time', async () => {
  const broker = await DataBroker.start([{ name: 't' }]);
  const producer = await broker.connect();
  for (let count = 0; count < 4; count += 1) {
    await broker.ask(producer, Produce, 12, produceRequest(4000));
  }
  await broker.publishImage([quota('consumer_byte_rate', 1000)]);
  const client = await broker.connect();
  const sizeOf = (records: Buffer | null | undefined) => Math.floor((records?.length ?? 0) / 4000);

  // The quota also limits the size of a response.
  const first = await broker.ask(client, Fetch, 12, fetchRequest());
  expect(first.throttleTimeMs).toBe(0);
  expect(sizeOf(first.responses[0]?.partitions[0]?.records)).toBe(2);

  const full = await broker.ask(client, Fetch, 12, fetchRequest());
  expect(full).toMatchObject({ errorCode: 0, sessionId: 0, responses: [] });
  expect(full.throttleTimeMs).toBeGreaterThan(5000);

  // By then the first response is not measured any more.
  await broker.world.advance(11_000);
  const { sessionId } = first;
  const incremental = { sessionId, sessionEpoch: 1 };
  const next = await broker.ask(client, Fetch, 12, fetchRequest(incremental));
  expect([next.throttleTimeMs, next.responses.length]).toEqual([0, 1]);
  const throttled = { sessionId, sessionEpoch: 2 };
  expect(await broker.ask(client, Fetch, 12, fetchRequest(throttled))).toMatchObject({
    errorCode: 0,
    sessionId,
    responses: [],
  });
  await broker.world.advance(20_000);
  const last = { sessionId, sessionEpoch: 3 };
  expect((await broker.ask(client, Fetch, 12, fetchRequest(last))).responses).toHaveLength(1);
});

test('without quotas, nothing is measured or delayed', async () => {
  const broker = await DataBroker.start([{ name: 't' }]);
  await broker.publishImage([quota('producer_byte_rate', 1)]);
  expect(broker.services.quotas).toBeDefined();
  await broker.publishImage([quota('producer_byte_rate', 0, true)]);
  expect(broker.services.quotas).toBeUndefined();
  const client = await broker.connect();
  const { throttleTimeMs } = await broker.ask(client, Produce, 12, produceRequest(100_000));
  expect(throttleTimeMs).toBe(0);
});

test('request_percentage limits the time that the broker works for a client', () => {
  let nowMs = 0;
  const clock = { monotonicMs: () => monotonicMs(Math.floor(nowMs)), preciseMs: () => nowMs };
  const quotas = new ClientQuotas(clock, testSettings());
  const builder = new ImageBuilder(MetadataImage.empty);
  builder.apply(quota('request_percentage', 5));
  const { image, delta } = builder.build({ offset: 1, epoch: 1, timestampMs: 0 });
  quotas.onMetadataUpdate(image, delta);

  /** Handles a request for `workMs`, and then lets it wait. Returns how long the client waits. */
  const handle = (workMs: number, listenerType = 'broker', api: AnyApi = DescribeCluster) => {
    const stopwatch = quotas.startStopwatch();
    nowMs += workMs;
    stopwatch.stop();
    nowMs += 100;
    let throttledMs = 0;
    const request = {
      handler: { api },
      apiVersion: 1,
      session: { listenerType, principal: { type: 'User', name: 'ANONYMOUS' } },
      clientId: null,
      stopwatch,
      throttle: (throttleTimeMs: number) => {
        throttledMs = throttleTimeMs;
      },
    };
    const response = quotas.throttle(request as unknown as HandledRequest, {});
    expect(response).toEqual(throttledMs === 0 ? {} : { throttleTimeMs: throttledMs });
    return throttledMs;
  };
  // 5 % of ten seconds.
  expect(handle(490.5)).toBe(0);
  expect(handle(0.5)).toBe(0);
  expect(handle(60)).toBeGreaterThan(0);
  // As in Kafka, a client waits at most as long as one window.
  expect(handle(5000)).toBe(1000);
  // Requests between nodes do not count.
  expect(handle(5000, 'controller', BrokerHeartbeat)).toBe(0);
  expect(handle(5000, 'broker', WriteTxnMarkers)).toBe(0);
  expect(handle(5000, 'broker', SaslAuthenticate)).toBe(0);
});

/** Quotas for the client id `app` of alice, while the time stands still. */
function quotasWith(limits: Readonly<Record<string, number>>, settings = {}) {
  const clock = { monotonicMs: () => monotonicMs(0), preciseMs: () => 0 };
  const quotas = new ClientQuotas(clock, testSettings(settings));
  const builder = new ImageBuilder(MetadataImage.empty);
  const entity = [
    { entityType: 'user', entityName: 'alice' },
    { entityType: 'client-id', entityName: 'app' },
  ];
  for (const [key, value] of Object.entries(limits)) {
    builder.apply(metadataRecord('ClientQuotaRecord', 0, { entity, key, value, remove: false }));
  }
  const { image, delta } = builder.build({ offset: 1, epoch: 1, timestampMs: 0 });
  quotas.onMetadataUpdate(image, delta);
  return quotas;
}

/** It exceeds a byte rate of 100 by 2 s, and a request_percentage of 5 by 0.4 s. */
const requestOf = (api: AnyApi, changes = {}, session = {}) =>
  ({
    handler: { api },
    apiVersion: 7,
    body: { acks: 1 },
    sizeInBytes: 1200,
    stopwatch: { elapsedMs: 520 },
    clientId: 'app',
    session: { listenerType: 'broker', principal: { type: 'User', name: 'alice' }, ...session },
    throttle: jest.fn(),
    ...changes,
  }) as unknown as HandledRequest;

const [BYTES, TIME] = [{ producer_byte_rate: 100 }, { request_percentage: 5 }];
const WITHOUT_ACKS = { body: { acks: 0 } };

test.each([
  ['for its bytes', BYTES, requestOf(Produce), 2000],
  ['for its time', TIME, requestOf(Produce), 400],
  ['for the longer of both', { ...BYTES, ...TIME }, requestOf(Produce), 2000],
  ['not for its time with acks=0', TIME, requestOf(Produce, WITHOUT_ACKS), 0],
  ['not for the bytes of other APIs', BYTES, requestOf(CreateTopics), 0],
  ['not for the bytes of consumers', { consumer_byte_rate: 100 }, requestOf(Produce), 0],
  ['not for another client id', BYTES, requestOf(Produce, { clientId: 'other' }), 0],
  ['not for another user', BYTES, requestOf(Produce, {}, { principal: { name: 'bob' } }), 0],
  ['not a second time for a Fetch', TIME, requestOf(Fetch), 0],
  ['not for SaslHandshake', TIME, requestOf(SaslHandshake), 0],
  ['not if it was not measured', TIME, requestOf(Produce, { stopwatch: undefined }), 0],
  ['on a controller', TIME, requestOf(CreateTopics, {}, { listenerType: 'controller' }), 400],
  [
    'after its login',
    TIME,
    requestOf(CreateTopics, {}, { authenticator: { hasAuthenticated: true } }),
    400,
  ],
  [
    'not before its login',
    TIME,
    requestOf(CreateTopics, {}, { authenticator: { hasAuthenticated: false } }),
    0,
  ],
])('a client waits %s', (_, limits, request, throttleTimeMs) => {
  const response = quotasWith(limits).throttle(request, { throttleTimeMs: 0 });
  expect(response).toEqual({ throttleTimeMs });
});

test.each([
  [CreateTopics, 300, 400],
  [CreateTopics, 900, 900],
  [Fetch, 300, 300],
])('a connection pauses for the longer time of handler and quota (%#)', (api, own, expected) => {
  const request = requestOf(api);
  const response = quotasWith(TIME).throttle(request, { throttleTimeMs: own });
  expect(response).toEqual({ throttleTimeMs: expected });
  expect(request.throttle).toHaveBeenCalledWith(expected);
});

test('the bytes of a throttled Fetch do not count, but those of a ShareFetch do', () => {
  const quotas = quotasWith({ consumer_byte_rate: 100 });
  const request = requestOf(Fetch);
  expect(quotas.maxFetchBytes(request)).toBe(1000);
  const throttleTimes = [1200, 900, 200].map((bytes) => quotas.throttleFetch(request, bytes));
  expect(throttleTimes).toEqual([2000, 0, 1000]);
  expect([300, 100].map((bytes) => quotas.recordShareFetch(request, bytes))).toEqual([2000, 3000]);
  quotas.resetUsage();
  expect(quotas.throttleFetch(request, 1000)).toBe(0);
  expect(quotasWith(TIME).throttleFetch(request, 1)).toBe(400);
});

test.each([
  { api: CreateTopics, since: 6 },
  { api: DeleteTopics, since: 5 },
  { api: CreatePartitions, since: 3 },
])('above its quota, $api.name is rejected since version $since', ({ api, since }) => {
  const quotas = quotasWith(
    { controller_mutation_rate: 1 },
    { 'controller.quota.window.num': 3, 'controller.quota.window.size.seconds': 2 },
  );
  const change = (apiVersion: number, partitions: number) => {
    const partitionQuota = quotas.partitionQuota(api, requestOf(api, { apiVersion }));
    return [partitionQuota.allows(partitions), partitionQuota.throttleTimeMs];
  };
  expect(quotas.isActive).toBe(true);
  expect(change(since - 1, 5)).toEqual([true, 0]);
  expect(change(since, 3)).toEqual([true, 0]);
  expect(change(since, 4)).toEqual([false, 2000]);
  expect(change(since - 1, 1)).toEqual([true, 3000]);
});
