import { OperatorError } from '../../../src/base/operator-error';
import type { ControllerClient } from '../../../src/broker/connections/controller-client';
import { BrokerLifecycleManager } from '../../../src/broker/membership/broker-lifecycle-manager';
import { MetadataLoader } from '../../../src/metadata/loader';
import { MetadataCache } from '../../../src/metadata/metadata-cache';
import { silentLogger } from '../../../src/platform/logging/logger';
import type { Clock } from '../../../src/platform/platform';
import type { AnyApi, RequestDraft } from '../../../src/protocol/api';
import { type ErrorCode, Errors } from '../../../src/protocol/errors';
import { ControllerHarness } from '../../controller/controller-harness';
import { uuid } from '../../metadata/record-builders';

/** A broker and its controller. The broker receives new metadata records only with `deliver`. */
class Cluster {
  readonly timers: { readonly delayMs: number; isCancelled: boolean }[] = [];
  /** Replaces the controller's responses. */
  errorCode: ErrorCode | undefined;
  readonly publisher = new MetadataCache((run) => run());
  readonly loader = new MetadataLoader((image, delta) => this.publisher.publish(image, delta));
  readonly requests: string[] = [];
  directories = { online: [uuid(2001)], offline: [] as string[] };
  private delivered = 0;

  constructor(readonly story: ControllerHarness) {
    this.deliver();
  }

  readonly registration = new BrokerLifecycleManager({
    clock: {
      monotonicMs: () => 0,
      wallMs: () => 0,
      setTimer: (delayMs: number) => {
        const timer = { delayMs, isCancelled: false };
        this.timers.push(timer);
        const cancel = () => {
          timer.isCancelled = true;
        };
        return { cancel };
      },
    } as unknown as Clock,
    logger: silentLogger,
    controller: {
      sendAsNode: async (api: AnyApi, draft: RequestDraft<AnyApi>) => {
        this.requests.push(api.name);
        if (this.errorCode !== undefined) return { errorCode: this.errorCode };
        return this.story.request(api, draft);
      },
    } as unknown as ControllerClient,
    metadata: this.publisher,
    nodeId: 1,
    clusterId: 'cluster',
    incarnationId: uuid(5555),
    rack: null,
    listeners: [{ name: 'PLAINTEXT', host: 'localhost', port: 9092, protocol: 'PLAINTEXT' }],
    directories: () => this.directories,
    previousBrokerEpoch: undefined,
    heartbeatIntervalMs: 2000,
    leaderSilenceMs: () => 0,
    timeoutMs: 60_000,
    failed: (error) => {
      throw error;
    },
  });

  /** The broker applies all records that the controller has written so far. */
  deliver(): void {
    const records = this.story.records.slice(this.delivered);
    if (records.length === 0) return;
    const baseOffset = this.delivered;
    this.delivered += records.length;
    const lastOffset = this.delivered - 1;
    this.loader.handleCommit([{ baseOffset, lastOffset, epoch: 1, appendTimestampMs: 0, records }]);
  }
}

const settled = async (): Promise<void> => {
  for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
};

describe('a broker', () => {
  test('sends no heartbeat for a log directory that fails before the registration', () => {
    const cluster = new Cluster(new ControllerHarness());
    cluster.registration.sendHeartbeat();
    expect(cluster.requests).toEqual([]);
  });

  test('is unfenced after it has applied its registration, and learns that from its own image', async () => {
    const cluster = new Cluster(new ControllerHarness());
    await cluster.registration.register();
    let isUnfenced = false;
    void cluster.registration.unfence().then(() => {
      isUnfenced = true;
    });
    await settled();
    expect(cluster.story.image.broker(1)?.isFenced).toBe(true);
    cluster.deliver();
    await settled();
    expect(cluster.story.image.broker(1)?.isFenced).toBe(false);
    expect(isUnfenced).toBe(false);
    cluster.deliver();
    await settled();
    expect(isUnfenced).toBe(true);
    await cluster.registration.stop();
  });

  test('does not confuse itself with a previous incarnation that was never fenced', async () => {
    const former = new ControllerHarness().withBrokers(1);
    former.createTopic('t', [1]);
    const cluster = new Cluster(former.newController());
    expect(cluster.publisher.image.broker(1)?.isFenced).toBe(false);
    await cluster.registration.register();
    let isUnfenced = false;
    void cluster.registration.unfence().then(() => {
      isUnfenced = true;
    });
    await settled();
    expect(isUnfenced).toBe(false);
    cluster.deliver();
    await settled();
    cluster.deliver();
    await settled();
    expect(isUnfenced).toBe(true);
    expect(cluster.publisher.image.broker(1)).toMatchObject({
      isFenced: false,
      incarnationId: uuid(5555),
    });
    expect(cluster.story.partition('t').leader).toBe(1);
    await cluster.registration.stop();
  });

  /** The broker is registered and unfenced, and has applied both. */
  async function serving(story = new ControllerHarness()): Promise<Cluster> {
    const cluster = new Cluster(story);
    await cluster.registration.register();
    void cluster.registration.unfence();
    cluster.deliver();
    await settled();
    cluster.deliver();
    await settled();
    expect(cluster.story.image.broker(1)?.isFenced).toBe(false);
    return cluster;
  }

  test('whose log directories are all offline is fenced and stays fenced', async () => {
    const cluster = await serving(new ControllerHarness().withBrokers(2));
    cluster.story.createTopic('t', [1, 2]);
    cluster.directories = { online: [], offline: [uuid(2001)] };
    for (const heartbeat of ['first', 'second']) {
      cluster.registration.sendHeartbeat();
      await settled();
      expect([heartbeat, cluster.story.image.broker(1)?.isFenced]).toEqual([heartbeat, true]);
    }
    expect(cluster.story.partition('t')).toMatchObject({ leader: 2, isr: [2] });
    await cluster.registration.stop();
  });

  test('registers again as soon as it can after another process has used its id, however long that takes', async () => {
    const cluster = await serving();
    const { story } = cluster;
    // Another process fences this broker, registers with its id and sends heartbeats.
    story.heartbeat(1, { wantFence: true });
    story.register(1, { incarnationId: uuid(77) });
    story.heartbeat(1);
    for (let rejected = 1; rejected <= 100; rejected += 1) {
      cluster.registration.sendHeartbeat();
      await settled();
    }
    expect(story.image.broker(1)?.incarnationId).toBe(uuid(77));
    story.advance(60_000);
    cluster.registration.sendHeartbeat();
    await settled();
    expect(story.image.broker(1)?.incarnationId).toBe(uuid(5555));
    expect(cluster.registration.brokerEpoch).toBe(story.image.broker(1)?.epoch);
    await cluster.registration.stop();
  });

  test('fails to start if the controller rejects it permanently', async () => {
    const cluster = new Cluster(new ControllerHarness({ clusterId: 'other' }));
    await expect(cluster.registration.register()).rejects.toThrow(OperatorError);
  });

  test('sends no more requests if it is stopped before it is registered', async () => {
    const cluster = new Cluster(new ControllerHarness());
    cluster.errorCode = Errors.NOT_CONTROLLER;
    const registering = expect(cluster.registration.register()).rejects.toThrow(/was stopped/);
    await settled();
    await cluster.registration.stop();
    await registering;
    expect(cluster.requests).toEqual(['BrokerRegistration']);
    expect(cluster.timers.map(({ isCancelled }) => isCancelled)).toEqual([true, true]);
  });

  test('completes its controlled shutdown when other brokers lead its partitions', async () => {
    const story = new ControllerHarness().withBrokers(2);
    const cluster = await serving(story);
    story.createTopic('t', [1, 2]);
    let isComplete = false;
    void cluster.registration.controlledShutdown(60_000).then(() => {
      isComplete = true;
    });
    await settled();
    expect(story.partition('t')).toMatchObject({ leader: 2, isr: [2] });
    expect(isComplete).toBe(false);
    story.heartbeat(2);
    cluster.registration.sendHeartbeat();
    await settled();
    expect(isComplete).toBe(true);
    await cluster.registration.stop();
  });
});
