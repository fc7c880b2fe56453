import { monotonicMs } from '../../src/base/times';
import { BrokerSessions } from '../../src/controller/broker-sessions';
import { metadataRecord } from '../../src/metadata/records/metadata-record';
import { UnregisterBroker } from '../../src/protocol/apis/unregister-broker';
import { uuid } from '../metadata/record-builders';
import { ControllerHarness } from './controller-harness';

describe('a session', () => {
  /** Broker 1 with epoch 5 has sent a heartbeat at 100 ms. Its session lasts 50 ms. */
  const setUp = (): BrokerSessions => {
    const sessions = new BrokerSessions(50);
    sessions.apply({ kind: 'heartbeat', broker: 1, epoch: 5, atMs: monotonicMs(100) });
    return sessions;
  };

  test.each([
    [150, true, []],
    [151, false, [1]],
  ])('includes its last millisecond (at %d ms)', (nowMs, isAlive, expired) => {
    expect(setUp().isAlive(1, 5, monotonicMs(nowMs))).toBe(isAlive);
    expect(setUp().expired(monotonicMs(nowMs))).toEqual(expired);
  });

  test.each([
    [4, false, -1],
    [5, true, 7],
    [6, false, -1],
  ])('belongs to one broker epoch (%d)', (epoch, isSame, metadataOffset) => {
    const sessions = setUp();
    expect(sessions.isAlive(1, epoch, monotonicMs(100))).toBe(isSame);
    sessions.apply({ kind: 'applied', broker: 1, offset: 7 });
    sessions.apply({ kind: 'heartbeat', broker: 1, epoch, atMs: monotonicMs(110) });
    expect(sessions.get(1)).toMatchObject({ epoch, metadataOffset });
  });

  test.each(['expired', 'unregistered', 'registered'] as const)(
    'ends together with its shutdown when the broker has %s',
    (kind) => {
      const sessions = setUp();
      sessions.apply({ kind: 'shutting-down', broker: 1, offset: 0 });
      expect(sessions.isAnyShuttingDown).toBe(true);
      sessions.apply({ kind, broker: 1, epoch: 6 });
      expect(sessions.isAlive(1, 5, monotonicMs(100))).toBe(false);
      expect(sessions.nextExpiryMs()).toBeUndefined();
      expect(sessions.isShuttingDown(1)).toBe(false);
      expect(sessions.isAnyShuttingDown).toBe(false);
    },
  );

  test('keeps the highest applied offset, and is not started by an applied offset', () => {
    const sessions = setUp();
    for (const offset of [7, 9, 8]) sessions.apply({ kind: 'applied', broker: 1, offset });
    expect(sessions.get(1)?.metadataOffset).toBe(9);
    sessions.apply({ kind: 'applied', broker: 2, offset: 9 });
    expect(sessions.get(2)).toBeUndefined();
  });

  test('expires in the order of the last heartbeats', () => {
    const sessions = setUp();
    sessions.apply({ kind: 'heartbeat', broker: 2, epoch: 6, atMs: monotonicMs(110) });
    sessions.apply({ kind: 'heartbeat', broker: 1, epoch: 5, atMs: monotonicMs(120) });
    expect(sessions.nextExpiryMs()).toBe(160);
    expect(sessions.expired(monotonicMs(200))).toEqual([2, 1]);
  });

  test('of a fenced broker expires without a record or a warning', () => {
    const harness = new ControllerHarness().withBrokers(1);
    harness.heartbeat(1, { wantFence: true });
    expect(harness.recordsDuring(() => harness.advance(10_000))).toEqual([]);
    expect(harness.warnings).toEqual([]);
  });

  test('is forgotten when the broker is unregistered, or at its expiry without a request', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.request(UnregisterBroker, { brokerId: 1 });
    expect(harness.machine.soft.get(1)).toBeUndefined();
    const removed = { brokerId: 2, brokerEpoch: harness.epochOf(2) };
    harness.write(metadataRecord('UnregisterBrokerRecord', 0, removed));
    expect(harness.recordsDuring(() => harness.advance(10_000))).toEqual([]);
    expect(harness.machine.soft.get(2)).toBeUndefined();
  });

  test('continues while the broker asks to stay fenced', () => {
    const harness = new ControllerHarness().withBrokers(1);
    harness.heartbeat(1, { wantFence: true });
    expect(harness.machine.soft.isAlive(1, harness.epochOf(1), harness.nowMs)).toBe(true);
  });
});

describe('a new controller', () => {
  /** After how many milliseconds the new controller fences each broker that sends no heartbeats. */
  const fencedAfterMs = (silentMs: number): number[] => {
    const harness = new ControllerHarness().withBrokers(1, 2).newController(1, silentMs);
    const startMs = harness.nowMs;
    const fenced = new Map<number, number>();
    for (let ms = 0; ms < 10_000; ms += 1) {
      for (const id of [1, 2]) {
        const isFenced = harness.image.broker(id)?.isFenced === true;
        if (isFenced && !fenced.has(id)) fenced.set(id, harness.nowMs - startMs);
      }
      harness.advance(1);
    }
    return [1, 2].map((id) => fenced.get(id) ?? Number.NaN);
  };

  test('starts the session of the previous controller’s node when it last heard from it', () => {
    expect(fencedAfterMs(0)).toEqual([9_001, 9_002]);
    expect(fencedAfterMs(2_500)).toEqual([6_501, 9_001]);
  });

  test('leaves that node at least half a session', () => {
    expect(fencedAfterMs(60_000)).toEqual([4_501, 9_001]);
  });

  test('keeps that node unfenced if it sends a heartbeat in time', () => {
    const harness = new ControllerHarness().withBrokers(1, 2).newController(1, 60_000);
    harness.advance(4_000);
    harness.heartbeat(1);
    harness.advance(4_999);
    harness.heartbeat(2);
    harness.advance(2_000);
    expect([1, 2].map((id) => harness.image.broker(id)?.isFenced)).toEqual([false, false]);
  });
});

describe('controlled shutdown', () => {
  test('waits until other brokers lead the partitions and all active brokers know it', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1, 2]);
    expect(harness.heartbeat(1, { wantShutDown: true })).toMatchObject({
      isFenced: false,
      shouldShutDown: false,
    });
    expect(harness.image.broker(1)?.isInControlledShutdown).toBe(true);
    expect(harness.partition('t')).toMatchObject({ leader: 2, isr: [2] });
    const moved = harness.records.length - 1;
    harness.heartbeat(2, { currentMetadataOffset: moved - 1 });
    expect(harness.heartbeat(1, { wantShutDown: true }).shouldShutDown).toBe(false);
    harness.heartbeat(2, { currentMetadataOffset: moved });
    expect(harness.heartbeat(1, { wantShutDown: true })).toMatchObject({
      shouldShutDown: true,
      isFenced: true,
    });
    expect(harness.image.broker(1)?.isFenced).toBe(true);
  });

  test('is allowed at once if the broker leads nothing or is fenced', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    expect(harness.heartbeat(1, { wantShutDown: true }).shouldShutDown).toBe(true);
    expect(harness.heartbeat(1, { wantShutDown: true }).shouldShutDown).toBe(true);
    expect(harness.warnings).toEqual([]);
  });

  test('leaves a partition with a single replica without a leader', () => {
    const harness = new ControllerHarness().withBrokers(1);
    harness.createTopic('t', [1]);
    expect(harness.heartbeat(1, { wantShutDown: true }).shouldShutDown).toBe(false);
    expect(harness.partition('t')).toMatchObject({ leader: -1, isr: [1] });
    expect(harness.heartbeat(1, { wantShutDown: true }).shouldShutDown).toBe(true);
  });

  test('a broker that is shutting down gets no new replicas', () => {
    const harness = new ControllerHarness().withBrokers(1, 2);
    harness.createTopic('t', [1, 2]);
    harness.heartbeat(1, { wantShutDown: true });
    harness.createTopic('later', [1, 2]);
    expect(harness.partition('later')).toMatchObject({ leader: 2, isr: [2] });
  });

  const shuttingDown = (): ControllerHarness => {
    const harness = new ControllerHarness().withBrokers(1, 2, 3);
    harness.createTopic('t', [1, 2], [3, 1]);
    harness.heartbeat(1, { wantShutDown: true });
    return harness;
  };
  const mayStop = (harness: ControllerHarness): boolean =>
    harness.heartbeat(1, { wantShutDown: true }).shouldShutDown;

  test('also removes the broker from the ISRs in which it is a follower', () => {
    expect(shuttingDown().partition('t', 1)).toMatchObject({ leader: 3, isr: [3] });
  });

  test.each([
    ['has caught up', {}],
    ['is fenced', { wantFence: true, currentMetadataOffset: 0 }],
    ['shuts down too', { wantShutDown: true, currentMetadataOffset: 0 }],
  ])('waits until the slowest broker %s, but not for later records', (_, heartbeat) => {
    const harness = shuttingDown();
    harness.heartbeat(2);
    harness.createTopic('later', [2]);
    expect(mayStop(harness)).toBe(false);
    harness.heartbeat(3, heartbeat);
    expect(mayStop(harness)).toBe(true);
    expect(harness.machine.soft.isShuttingDown(1)).toBe(false);
  });

  test('cannot be undone by a heartbeat or by registering again', () => {
    const harness = shuttingDown();
    expect(harness.recordsDuring(() => harness.heartbeat(1))).toEqual([]);
    harness.register(1);
    expect(harness.image.broker(1)?.isInControlledShutdown).toBe(true);
  });

  test('does not affect the next incarnation', () => {
    const harness = shuttingDown();
    expect(harness.register(1, { incarnationId: uuid(7) }).errorCode).toBe(0);
    expect(harness.heartbeat(1)).toMatchObject({ isFenced: false, shouldShutDown: false });
    expect(harness.image.broker(1)).toMatchObject({
      isFenced: false,
      isInControlledShutdown: false,
    });
  });

  test('does not wait if the broker also asks to be fenced', () => {
    const response = shuttingDown().heartbeat(3, { wantFence: true, wantShutDown: true });
    expect(response).toMatchObject({ isFenced: true, shouldShutDown: true });
  });

  test('is continued if the previous controller only marked the broker', () => {
    const before = new ControllerHarness().withBrokers(1, 2);
    before.createTopic('t', [1, 2]);
    const mark = {
      brokerId: 1,
      brokerEpoch: before.epochOf(1),
      fenced: 0,
      inControlledShutdown: 1,
    };
    const harness = before
      .write(metadataRecord('BrokerRegistrationChangeRecord', 1, mark))
      .newController();
    expect(harness.recordsDuring(() => mayStop(harness))).toMatchObject([{ value: { leader: 2 } }]);
    expect(mayStop(harness)).toBe(false);
  });
});

describe('a restart', () => {
  test.each([
    ['its previous epoch', 0, 3, [2]],
    ['an older epoch', -1, 3, []],
    ['a newer epoch', 1, 3, []],
    ['a request version without the epoch', 0, 2, []],
  ])('counts as clean only with the previous epoch: %s', (_, difference, version, elr) => {
    for (const wantFence of [true, false]) {
      const before = new ControllerHarness().withElr().withBrokers(1, 2);
      before.createTopic('t', [2, 1]);
      before.heartbeat(2, { wantFence });
      const harness = before.newController();
      const previousBrokerEpoch = harness.epochOf(2) + difference;
      harness.register(2, { incarnationId: uuid(7), previousBrokerEpoch }, version);
      expect(harness.partition('t')).toMatchObject({ leader: 1, isr: [1], elr });
    }
  });

  test('leaves no leadership with the broker, even if unclean elections are allowed', () => {
    const before = new ControllerHarness().withElr().withBrokers(1);
    before.createTopic('t', [1]);
    const harness = before.allowUncleanElections('t').newController();
    harness.register(1, { incarnationId: uuid(7) });
    expect(harness.partition('t')).toMatchObject({
      leader: -1,
      isr: [],
      elr: [],
      lastKnownElr: [1],
    });
  });
});
