import { BrokerFailureDetector } from '../../../src/broker/membership/broker-failure-detector';
import type { MetadataQuorum } from '../../../src/broker/metadata-quorum';
import { ControllerHarness } from '../../controller/controller-harness';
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
