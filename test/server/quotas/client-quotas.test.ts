import { ZERO_UUID } from '../../../src/base/ids';
import { monotonicMs } from '../../../src/base/times';
import { MetadataImage } from '../../../src/metadata/image/image';
import { ImageBuilder } from '../../../src/metadata/image/image-builder';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import type { AnyApi, RequestDraft } from '../../../src/protocol/api';
import { BrokerHeartbeat } from '../../../src/protocol/apis/broker-heartbeat';
import { DescribeCluster } from '../../../src/protocol/apis/describe-cluster';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { Produce } from '../../../src/protocol/apis/produce';
import { SaslAuthenticate } from '../../../src/protocol/apis/sasl-authenticate';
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
