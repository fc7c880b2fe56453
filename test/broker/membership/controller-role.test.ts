import type { ControllerClient } from '../../../src/broker/connections/controller-client';
import { ControllerRole } from '../../../src/broker/controller-role';
import { BrokerFailureDetector } from '../../../src/broker/membership/broker-failure-detector';
import type { MetadataQuorum } from '../../../src/broker/metadata-quorum';
import { MetadataLoader } from '../../../src/metadata/loader';
import { MetadataCache } from '../../../src/metadata/metadata-cache';
import { type MetadataRecord, metadataRecord } from '../../../src/metadata/records/metadata-record';
import { Errors } from '../../../src/protocol/errors';
import type { RequestContext } from '../../../src/server/context';
import { ControllerHarness } from '../../controller/controller-harness';
import { level, registered } from '../../metadata/record-builders';
import { testSettings } from '../../support/settings';
import { TestWorld } from '../../support/world';

/**
 * The brokers that a new active controller considers lost. Broker 1 is registered with these
 * listeners and sends no heartbeat.
 */
async function lostBrokers(listeners: readonly { readonly host: string; readonly port: number }[]) {
  const world = new TestWorld();
  const machine = world.machine('controller');
  const owner = {
    opened: () => undefined,
    buffer: () => Buffer.alloc(1),
    received: () => undefined,
    ended: () => undefined,
    closed: () => undefined,
  };
  world.machine('far');
  world.networks.cut('controller', 'far');
  const { network } = world.machine('one');
  await world.outcome(network.listen({ host: 'one', port: 9092 }, () => owner));
  const controller = new ControllerHarness();
  controller.register(1, {
    listeners: listeners.map((listener, index) => ({
      ...listener,
      name: `L${index}`,
      securityProtocol: 0,
    })),
  });
  controller.heartbeat(1);
  const lost: number[] = [];
  let leaderChanged: () => void = () => undefined;
  const quorum = {
    onLeaderChange: (listener: () => void) => {
      leaderChanged = listener;
      return () => undefined;
    },
    activeController: { onBrokerLost: (id: number) => lost.push(id) },
    raftClient: { leader: { epoch: 7 }, previousLeader: undefined },
    metadata: { image: controller.image },
  } as unknown as MetadataQuorum;
  const detector = new BrokerFailureDetector({
    clock: machine.clock,
    network: machine.network,
    logger: machine.log,
    quorum,
    nodeId: 9,
    isEnabled: true,
    graceMs: 500,
  });
  leaderChanged();
  await world.advance(10_000);
  detector.close();
  return lost;
}

describe('a broker without heartbeats', () => {
  const OPEN = { host: 'one', port: 9092 };
  const REFUSING = { host: 'one', port: 9093 };
  /** A name that means the broker on its own machine, and the controller on the controller's. */
  const ELSEWHERE = { host: 'controller', port: 9092 };
  const CUT_OFF = { host: 'far', port: 9092 };

  test.each([
    ['is lost if its listener refuses connections', [REFUSING], [1]],
    ['is lost if all its listeners refuse connections', [ELSEWHERE, REFUSING], [1]],
    ['is not lost while its listener accepts connections', [OPEN], []],
    ['is not lost while one of its listeners accepts connections', [ELSEWHERE, OPEN], []],
    ['is not lost while one of its listeners cannot be reached', [CUT_OFF, REFUSING], []],
  ])('%s', async (_what, listeners, expected) => {
    expect(await lostBrokers(listeners)).toEqual(expected);
  });
});

/**
 * Node 9 has just become the active controller. Broker 1 has the epoch 101, and its listener
 * refuses connections.
 */
async function startRole() {
  const world = new TestWorld();
  const platform = world.machine('localhost');
  // Timers fire at multiples of 10 ms. From such a time, they are exact.
  await world.outcome(platform.clock.sleep(1));
  const metadata = new MetadataCache((run) => run());
  const loader = new MetadataLoader((image, delta) => metadata.publish(image, delta));
  const publish = (...records: MetadataRecord[]): void => {
    const baseOffset = metadata.appliedOffset + 1;
    const lastOffset = baseOffset + records.length - 1;
    loader.handleCommit([{ baseOffset, lastOffset, epoch: 1, appendTimestampMs: 0, records }]);
  };
  publish(level('metadata.version', 33), registered(1));
  const onBrokerLost = jest.fn();
  const listeners = new Set<() => void>();
  const quorum = {
    metadata,
    voters: new Set([8, 9]),
    raftClient: { leader: { epoch: 0 } },
    onLeaderChange(listener: () => void) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
  const elect = (leaderId: number): void => {
    const activeController = leaderId === 9 ? { onBrokerLost } : undefined;
    Object.assign(quorum, { leaderId, activeController });
    quorum.raftClient.leader.epoch += 1;
    for (const listener of listeners) listener();
  };
  const sendAsNode = jest.fn().mockResolvedValue({ errorCode: Errors.NONE });
  const role = new ControllerRole({
    platform,
    settings: testSettings({ 'node.id': 9, 'ottla.broker.lost.grace.ms': 500 }),
    quorum: quorum as unknown as MetadataQuorum,
    controller: { sendAsNode } as unknown as ControllerClient,
    listeners: [],
    failed: (error) => {
      throw error;
    },
  });
  elect(9);
  await world.settle();
  /** Returns a function that closes the connection of the heartbeat. */
  const heartbeat = (connectionId: number): (() => void) => {
    const callbacks = new Set<() => void>();
    const onClosed = (callback: () => void) => {
      callbacks.add(callback);
      return () => callbacks.delete(callback);
    };
    const context = { session: { connectionId }, onClosed };
    role.heartbeats.onHeartbeat(1, 101, context as unknown as RequestContext);
    return () => {
      for (const callback of callbacks) callback();
    };
  };
  const lostWithin = async (ms: number): Promise<unknown[]> => {
    await world.advance(ms);
    return onBrokerLost.mock.calls;
  };
  return { world, role, publish, elect, sendAsNode, heartbeat, lostWithin };
}

describe('a broker whose listener refuses connections', () => {
  test('is lost when the connection of its heartbeats has been closed for a while', async () => {
    const { heartbeat, lostWithin } = await startRole();
    const disconnect = heartbeat(1);
    expect(await lostWithin(5000)).toEqual([]);
    disconnect();
    expect(await lostWithin(490)).toEqual([]);
    expect(await lostWithin(5000)).toEqual([[1, 101]]);
  });

  type Step = (controller: Awaited<ReturnType<typeof startRole>>) => unknown;
  /** The probe starts at 500 ms, and is refused a few microseconds later. */
  const duringProbe =
    (step: Step): Step =>
    async (controller) => {
      await controller.world.advance(500);
      step(controller);
    };

  test.each<[string, Step]>([
    ['it sends a heartbeat during the probe', duringProbe(({ heartbeat }) => heartbeat(1))],
    [
      'it registers again during the probe',
      duringProbe(({ publish }) => publish(registered(1, { brokerEpoch: 200 }))),
    ],
    [
      'an older connection closes',
      ({ heartbeat }) => {
        const disconnectOlder = heartbeat(1);
        heartbeat(2);
        disconnectOlder();
      },
    ],
    ['it is fenced already', ({ publish }) => publish(registered(1, { fenced: true }))],
    ['another controller takes over', ({ elect }) => elect(8)],
    ['the controller stops', ({ role }) => role.stop()],
  ])('is not lost if %s', async (_, step) => {
    const controller = await startRole();
    await step(controller);
    expect(await controller.lostWithin(5000)).toEqual([]);
  });
});

describe('a controller', () => {
  test('registers with each new active controller until the image shows it', async () => {
    const { world, elect, publish, sendAsNode } = await startRole();
    await world.advance(1000);
    expect(sendAsNode).toHaveBeenCalledTimes(1);
    elect(8);
    elect(9);
    await world.settle();
    expect(sendAsNode).toHaveBeenCalledTimes(2);
    const [, { incarnationId }] = sendAsNode.mock.calls[0];
    const registration = { controllerId: 9, zkMigrationReady: false, endPoints: [], features: [] };
    const publishRegistration = (incarnationId: string) =>
      publish(metadataRecord('RegisterControllerRecord', 0, { ...registration, incarnationId }));
    publishRegistration('AAAAAAAAAAAAAAAAAAAAAQ');
    await world.settle();
    expect(sendAsNode).toHaveBeenCalledTimes(3);
    publishRegistration(incarnationId);
    elect(8);
    expect(sendAsNode).toHaveBeenCalledTimes(3);
  });

  test('repeats a rejected registration until it stops', async () => {
    const { world, role, elect, sendAsNode } = await startRole();
    sendAsNode.mockClear().mockResolvedValue({ errorCode: Errors.NOT_CONTROLLER });
    elect(8);
    await world.advance(250);
    await role.stop();
    await world.advance(1000);
    expect(sendAsNode).toHaveBeenCalledTimes(3);
  });

  test.each([
    ['until it is fenced', true, 1000],
    ['for a limited time', false, 2150],
  ])('that stops waits for a stopping broker %s', async (_, isFenced, stoppedAtMs) => {
    const { world, role, publish } = await startRole();
    const startMs = world.simulation.nowMs;
    const waiting = role.awaitBrokerShutdowns().then(() => world.simulation.nowMs - startMs);
    await world.advance(100);
    publish(registered(1, { inControlledShutdown: true }));
    await world.advance(900);
    publish(registered(1, { inControlledShutdown: true, fenced: isFenced }));
    expect(await world.outcome(waiting)).toBe(stoppedAtMs);
  });
});
