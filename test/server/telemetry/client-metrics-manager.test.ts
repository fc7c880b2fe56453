import { ZERO_UUID } from '../../../src/base/ids';
import { monotonicMs } from '../../../src/base/times';
import { MetadataImage } from '../../../src/metadata/image/image';
import { ImageBuilder } from '../../../src/metadata/image/image-builder';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { type ApiError, type ErrorName, errorName } from '../../../src/protocol/errors';
import type { RequestContext } from '../../../src/server/context';
import { ClientMetricsManager } from '../../../src/server/telemetry/client-metrics-manager';

const ID = 'b3Ju7yQWR1mTzZk9Pq0XwA';
const NEW_ID = 'Zz3u7yQWR1mTzZk9Pq0XwA';

function setUp() {
  const clock = { nowMs: 0, monotonicMs: () => monotonicMs(clock.nowMs) };
  const manager = new ClientMetricsManager({ clock, newId: () => NEW_ID, maxBytes: 1000 });
  const closed: (() => void)[] = [];
  const context = {
    clientId: 'app-1',
    session: {
      connectionId: 1,
      clientSoftwareName: 'raw',
      clientSoftwareVersion: '1.2',
      clientHost: '10.0.0.1',
      clientPort: 5000,
    },
    onClosed: (callback: () => void) => closed.push(callback),
  } as unknown as RequestContext;
  let image = MetadataImage.empty;

  /** Changes settings of a subscription. Null removes one. */
  const alter = (resourceName: string, settings: Readonly<Record<string, string | null>>) => {
    const builder = new ImageBuilder(image);
    for (const [name, value] of Object.entries(settings)) {
      builder.apply(
        metadataRecord('ConfigRecord', 0, { resourceType: 16, resourceName, name, value }),
      );
    }
    const next = builder.build({ offset: image.offset + 1, epoch: 1, timestampMs: 0 });
    image = next.image;
    manager.onMetadataUpdate(next.image, next.delta);
  };
  const subscribe = (clientInstanceId = ID) =>
    manager.subscriptionsFor({ clientInstanceId }, context);
  const subscribeError = (): ErrorName => {
    try {
      return errorName(subscribe().errorCode);
    } catch (error) {
      return errorName((error as ApiError).code);
    }
  };
  const push = (
    subscriptionId: number,
    more: { terminating?: boolean; compressionType?: number; bytes?: number; id?: string } = {},
  ): ErrorName => {
    const { terminating = false, compressionType = 0, bytes = 10, id = ID } = more;
    const request = { subscriptionId, terminating, compressionType, metrics: Buffer.alloc(bytes) };
    return errorName(manager.push({ clientInstanceId: id, ...request }, context));
  };
  return { clock, closed, alter, subscribe, subscribeError, push };
}

test('a new client gets an id, and without subscriptions it has no metrics to push', () => {
  const { subscribe } = setUp();
  expect(subscribe(ZERO_UUID)).toMatchObject({
    clientInstanceId: NEW_ID,
    requestedMetrics: [],
    pushIntervalMs: 300_000,
    acceptedCompressionTypes: [4, 3, 1, 2],
    telemetryMaxBytes: 1000,
    deltaTemporality: true,
  });
});

// The subscription ids and the order of metrics are those of Apache Kafka 4.4.
test('a client gets the metrics of all subscriptions that match, and the shortest interval', () => {
  const { alter, subscribe } = setUp();
  const [consumer, producer] = ['org.apache.kafka.consumer.', 'org.apache.kafka.producer.'];
  alter('one', {
    metrics: `${consumer},${producer},b,a,c`,
    'interval.ms': '1000',
    match: 'client_id=app-.*,client_software_name=raw',
  });
  alter('two', { metrics: 'x', 'interval.ms': '200', match: 'client_id=app' });
  alter('three', { metrics: `${consumer},d`, 'interval.ms': '2000' });
  expect(subscribe()).toMatchObject({
    subscriptionId: -1890401834,
    pushIntervalMs: 1000,
    requestedMetrics: [producer, 'a', consumer, 'b', 'c', 'd'],
  });
  alter('three', { metrics: '*' });
  expect(subscribe()).toMatchObject({ subscriptionId: -728820238, requestedMetrics: ['*'] });
  alter('one', { metrics: null, 'interval.ms': null, match: null });
  expect(subscribe()).toMatchObject({ subscriptionId: -1230136117, pushIntervalMs: 2000 });
});

test('a client that asks or pushes too early is throttled', () => {
  const { clock, alter, subscribe, subscribeError, push } = setUp();
  alter('all', { metrics: '*', 'interval.ms': '1000' });
  const { subscriptionId } = subscribe();
  expect(subscribeError()).toBe('THROTTLING_QUOTA_EXCEEDED');
  expect(push(subscriptionId)).toBe('NONE');
  expect(push(subscriptionId)).toBe('THROTTLING_QUOTA_EXCEEDED');
  clock.nowMs = 1000;
  expect(push(subscriptionId)).toBe('NONE');
  clock.nowMs = 1999;
  expect(subscribeError()).toBe('THROTTLING_QUOTA_EXCEEDED');
  clock.nowMs = 2000;
  expect(subscribeError()).toBe('NONE');
});

test.each([
  [`client_instance_id=${ID}`, ['m']],
  ['client_software_version=1.2', ['m']],
  ['client_source_address=10.0.0.1', ['m']],
  ['client_source_port=5000', ['m']],
  ['client_id=app-1,client_source_port=1', []],
  ['client_id=(?=app).*', []],
])('with match=%s, a client pushes %j', (match, metrics) => {
  const { alter, subscribe } = setUp();
  alter('one', { metrics: 'm', match });
  expect(subscribe().requestedMetrics).toEqual(metrics);
});

test.each([
  [1000, 60_000],
  [100_000, 300_000],
])('a client with an interval of %i ms is forgotten %i ms after a request', (interval, afterMs) => {
  const { clock, alter, subscribe, push } = setUp();
  alter('all', { metrics: '*', 'interval.ms': `${interval}` });
  const { subscriptionId } = subscribe();
  const results = [0, afterMs - 1, afterMs - 1, afterMs].map((pauseMs) => {
    clock.nowMs += pauseMs;
    return push(subscriptionId, { terminating: true });
  });
  expect(results).toEqual(['NONE', 'INVALID_REQUEST', 'INVALID_REQUEST', 'NONE']);
});

test('a client whose subscription has changed must ask again, and may do so at once', () => {
  const { alter, subscribe, subscribeError, push } = setUp();
  const { subscriptionId } = subscribe();
  alter('all', { metrics: '*' });
  expect(push(subscriptionId)).toBe('UNKNOWN_SUBSCRIPTION_ID');
  expect(subscribeError()).toBe('NONE');
  expect(subscribeError()).toBe('THROTTLING_QUOTA_EXCEEDED');
});

test('invalid metrics are rejected', () => {
  const { clock, subscribe, subscribeError, push } = setUp();
  const { subscriptionId } = subscribe();
  const next = (more: Parameters<typeof push>[1]) => {
    clock.nowMs += 300_000;
    return push(subscriptionId, more);
  };
  expect(next({ id: ZERO_UUID })).toBe('INVALID_REQUEST');
  expect(next({ id: 'AAAAAAAAAAAAAAAAAAAAAQ' })).toBe('INVALID_REQUEST');
  for (const compressionType of [-1, 5]) {
    expect(next({ compressionType })).toBe('UNSUPPORTED_COMPRESSION_TYPE');
    expect(subscribeError()).toBe('NONE');
  }
  expect(next({ bytes: 1001 })).toBe('TELEMETRY_TOO_LARGE');
  expect(next({ bytes: 1000, compressionType: 4 })).toBe('NONE');
});

test('a client can push once more when it terminates, and nothing after that', () => {
  const { subscribe, push } = setUp();
  const { subscriptionId } = subscribe();
  expect(push(subscriptionId)).toBe('NONE');
  expect(push(subscriptionId, { terminating: true })).toBe('NONE');
  expect(push(subscriptionId, { terminating: true })).toBe('INVALID_REQUEST');
});

test('a client is removed when its connection closes', () => {
  const { closed, subscribe, subscribeError } = setUp();
  subscribe();
  subscribe(ZERO_UUID);
  subscribe(NEW_ID.replace('Z', 'Y'));
  expect(closed).toHaveLength(1);
  expect(subscribeError()).toBe('THROTTLING_QUOTA_EXCEEDED');
  closed[0]?.();
  expect(subscribeError()).toBe('NONE');
});
