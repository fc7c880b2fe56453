import { deferred } from '../../../src/base/deferred';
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
import { TestWorld } from '../../support/world';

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

describe('a registered broker with a slow or failing controller', () => {
  const ACCEPTED = { errorCode: Errors.NONE, isFenced: true, shouldShutDown: false };

  /** It has the epoch 7. The controller accepts all heartbeats, unless the test says otherwise. */
  async function setUp() {
    const world = new TestWorld();
    const sendAsNode = jest.fn().mockResolvedValue(ACCEPTED);
    const failed = jest.fn();
    const leaderSilenceMs = jest.fn().mockReturnValue(0);
    const manager = new BrokerLifecycleManager({
      clock: world.machine('broker').clock,
      logger: silentLogger,
      controller: { sendAsNode },
      metadata: new MetadataCache((run) => run()),
      nodeId: 1,
      clusterId: 'cluster',
      incarnationId: uuid(5555),
      rack: null,
      listeners: [],
      directories: () => ({ online: [uuid(2001)], offline: [] }),
      previousBrokerEpoch: undefined,
      heartbeatIntervalMs: 2000,
      leaderSilenceMs,
      timeoutMs: 1000,
      failed,
    });
    sendAsNode.mockResolvedValueOnce({ errorCode: Errors.NONE, brokerEpoch: 7 });
    await manager.register();
    sendAsNode.mockClear();
    /** The requests since the last call. */
    const sentWithin = async (ms: number): Promise<unknown[]> => {
      await world.advance(ms);
      const requests = sendAsNode.mock.calls.map(([, request]) => request);
      sendAsNode.mockClear();
      return requests;
    };
    const delayNextResponse = () => {
      const response = deferred<object>();
      sendAsNode.mockReturnValueOnce(response.promise);
      return response;
    };
    return { world, manager, sendAsNode, failed, leaderSilenceMs, sentWithin, delayNextResponse };
  }

  test('sends one heartbeat in each interval, and repeats a failed one sooner', async () => {
    const { manager, sendAsNode, sentWithin } = await setUp();
    manager.sendHeartbeat();
    await sentWithin(1000);
    manager.sendHeartbeat();
    expect(await sentWithin(1990)).toHaveLength(1);
    sendAsNode.mockResolvedValueOnce({ errorCode: Errors.NOT_CONTROLLER });
    expect(await sentWithin(150)).toHaveLength(2);
  });

  test('has one heartbeat in flight, and reports later changes right after it', async () => {
    const { manager, sentWithin, delayNextResponse } = await setUp();
    const response = delayNextResponse();
    manager.sendHeartbeat();
    manager.reportCordoned([uuid(2001)]);
    expect(await sentWithin(5000)).toMatchObject([{ cordonedLogDirs: null }]);
    response.resolve(ACCEPTED);
    expect(await sentWithin(0)).toMatchObject([{ cordonedLogDirs: [uuid(2001)] }]);
  });

  test('uses the epoch of a new registration, but not that of a rejected one', async () => {
    const { manager, sendAsNode, sentWithin } = await setUp();
    const stale = { errorCode: Errors.STALE_BROKER_EPOCH };
    sendAsNode
      .mockResolvedValueOnce(stale)
      .mockResolvedValueOnce({ errorCode: Errors.DUPLICATE_BROKER_REGISTRATION, brokerEpoch: -1 })
      .mockResolvedValueOnce(stale)
      .mockResolvedValueOnce({ errorCode: Errors.NONE, brokerEpoch: 12 });
    manager.sendHeartbeat();
    const attempt = [{ brokerEpoch: 7 }, { incarnationId: uuid(5555) }];
    expect(await sentWithin(150)).toMatchObject([...attempt, ...attempt, { brokerEpoch: 12 }]);
  });

  test('counts its silence from the time when it sent the last accepted heartbeat', async () => {
    const { world, manager, sendAsNode, leaderSilenceMs, delayNextResponse } = await setUp();
    const response = delayNextResponse();
    leaderSilenceMs.mockReturnValue(30);
    manager.sendHeartbeat();
    await world.advance(700);
    sendAsNode.mockResolvedValue({ errorCode: Errors.NOT_CONTROLLER });
    response.resolve(ACCEPTED);
    await world.advance(2300);
    expect(manager.silentForMs).toBe(3030);
  });

  test.each([
    ['the controller is gone', { errorCode: Errors.NOT_CONTROLLER }, 5_000],
    ['its time is up', ACCEPTED, 10_000],
  ])('gives up its controlled shutdown when %s', async (_, response, afterMs) => {
    const { world, manager, sendAsNode } = await setUp();
    sendAsNode.mockResolvedValue(response);
    await world.outcome(manager.controlledShutdown(8_000));
    // Timers fire at the next multiple of 10 ms.
    expect(Math.floor(world.simulation.nowMs / 10) * 10).toBe(afterMs);
  });

  test('has stopped only when its last heartbeat has ended, and then sends none', async () => {
    const { manager, sentWithin, delayNextResponse } = await setUp();
    const response = delayNextResponse();
    manager.sendHeartbeat();
    const stopped = jest.fn();
    void manager.stop().then(stopped);
    await sentWithin(100);
    expect(stopped).not.toHaveBeenCalled();
    response.resolve(ACCEPTED);
    expect(await sentWithin(5000)).toEqual([]);
    expect(stopped).toHaveBeenCalled();
  });

  test('reports an unexpected error as a bug', async () => {
    const { manager, sendAsNode, failed, sentWithin } = await setUp();
    const bug = new TypeError('a bug');
    sendAsNode.mockRejectedValue(bug);
    manager.sendHeartbeat();
    await sentWithin(0);
    expect(failed.mock.calls).toEqual([[bug]]);
  });

  test('gives up a registration that finds no controller in time', async () => {
    const { world, manager, sendAsNode } = await setUp();
    sendAsNode.mockResolvedValue({ errorCode: Errors.NOT_CONTROLLER });
    await expect(world.outcome(manager.register(), 1100)).rejects.toThrow('No active controller');
  });
});
