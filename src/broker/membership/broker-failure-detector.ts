/**
 * Lets the active controller fence a crashed broker before its session times out. A broker has
 * crashed if the connection with its heartbeats was closed and all its listeners refuse new ones. A
 * broker that hangs, or that this node cannot reach, keeps its session.
 */
import type { BrokerEpoch, NodeId } from '../../base/ids';
import { systemErrorCode } from '../../base/system-error';
import type { Broker, Endpoint } from '../../metadata/image/brokers';
import type { Clock, Logger, Network, Timer } from '../../platform/platform';
import type { RequestContext } from '../../server/context';
import type { BrokerHeartbeats } from '../../server/services';
import type { MetadataQuorum } from '../metadata-quorum';

/** How long a connection attempt to a listener may take. */
const CONNECT_TIMEOUT_MS = 1_000;

export interface BrokerFailureDetectorOptions {
  readonly clock: Clock;
  readonly network: Pick<Network, 'connect'>;
  readonly logger: Logger;
  readonly quorum: MetadataQuorum;
  readonly nodeId: NodeId;
  /** If it is false, only the end of its session fences a broker. */
  readonly isEnabled: boolean;
  /** `ottla.broker.lost.grace.ms` */
  readonly graceMs: number;
}

/** The connection on which the last heartbeat of a broker arrived. */
interface HeartbeatConnection {
  readonly brokerEpoch: BrokerEpoch;
  readonly connectionId: number;
  readonly stopWatching: () => void;
}

export class BrokerFailureDetector implements BrokerHeartbeats {
  readonly #options: BrokerFailureDetectorOptions;
  readonly #connections = new Map<NodeId, HeartbeatConnection>();
  /** Brokers without such a connection, and the timers of their next checks. */
  readonly #suspects = new Map<NodeId, Timer>();
  readonly #unsubscribe: () => void;
  #leaderEpoch = -1;

  constructor(options: BrokerFailureDetectorOptions) {
    this.#options = options;
    this.#unsubscribe = options.quorum.onLeaderChange(() => this.#onLeaderChange());
  }

  onHeartbeat(broker: NodeId, brokerEpoch: BrokerEpoch, context: RequestContext): void {
    this.#clearSuspicion(broker);
    const { connectionId } = context.session;
    const known = this.#connections.get(broker);
    if (known?.brokerEpoch === brokerEpoch && known.connectionId === connectionId) return;
    known?.stopWatching();
    this.#connections.delete(broker);
    const stopWatching = context.onClosed(() => {
      if (this.#connections.get(broker)?.connectionId === connectionId) {
        this.#connections.delete(broker);
      }
      this.#suspect(broker);
    });
    // If the connection is closed already, the callback has run.
    if (this.#suspects.has(broker)) return;
    this.#connections.set(broker, { brokerEpoch, connectionId, stopWatching });
  }

  close(): void {
    this.#unsubscribe();
    this.#reset();
  }

  /** A new active controller suspects all brokers until their first heartbeat. */
  #onLeaderChange(): void {
    const { activeController, raftClient, metadata } = this.#options.quorum;
    const leaderEpoch = activeController === undefined ? -1 : raftClient.leader.epoch;
    if (leaderEpoch === this.#leaderEpoch) return;
    this.#leaderEpoch = leaderEpoch;
    this.#reset();
    if (activeController === undefined) return;
    for (const { id, isFenced } of metadata.image.brokers.values()) {
      if (!isFenced) this.#suspect(id, this.#initialGraceMs(id));
    }
  }

  /** Shorter for the previous controller: it was lost before the election that it caused. */
  #initialGraceMs(broker: NodeId): number {
    const { clock, graceMs, quorum } = this.#options;
    const { previousLeader } = quorum.raftClient;
    if (previousLeader?.nodeId !== broker || previousLeader.goneAtMs === undefined) return graceMs;
    return Math.max(0, graceMs - (clock.monotonicMs() - previousLeader.goneAtMs));
  }

  #suspect(broker: NodeId, delayMs = this.#options.graceMs): void {
    const { clock, nodeId, quorum, isEnabled } = this.#options;
    if (!isEnabled || broker === nodeId || quorum.activeController === undefined) return;
    this.#clearSuspicion(broker);
    const timer = clock.setTimer(delayMs, () => this.#check(broker, timer));
    this.#suspects.set(broker, timer);
  }

  #clearSuspicion(broker: NodeId): void {
    this.#suspects.get(broker)?.cancel();
    this.#suspects.delete(broker);
  }

  #check(id: NodeId, timer: Timer): void {
    const { activeController, metadata } = this.#options.quorum;
    const broker = activeController === undefined ? undefined : metadata.image.broker(id);
    if (broker === undefined || broker.isFenced) {
      this.#clearSuspicion(id);
      return;
    }
    this.#connectToAll(broker.endpoints, (areAllRefused) => {
      const hasSentHeartbeat = this.#suspects.get(id) !== timer;
      if (hasSentHeartbeat) return;
      if (areAllRefused) this.#onCrash(broker);
      else this.#suspect(id);
    });
  }

  #onCrash({ id, epoch }: Broker): void {
    this.#clearSuspicion(id);
    const { activeController, metadata } = this.#options.quorum;
    if (activeController === undefined || metadata.image.broker(id)?.epoch !== epoch) return;
    this.#options.logger.warn('broker has crashed: its listeners refuse connections', {
      broker: id,
    });
    activeController.onBrokerLost(id, epoch);
  }

  /**
   * Tries all endpoints, because the name of one can belong to another machine here, for example
   * `localhost`.
   */
  #connectToAll(endpoints: readonly Endpoint[], done: (areAllRefused: boolean) => void): void {
    let pending = endpoints.length;
    let refused = 0;
    if (pending === 0) done(false);
    for (const endpoint of endpoints) {
      this.#connect(endpoint, (isRefused) => {
        pending -= 1;
        refused += isRefused ? 1 : 0;
        if (pending === 0) done(refused === endpoints.length);
      });
    }
  }

  #connect({ host, port }: Endpoint, done: (isRefused: boolean) => void): void {
    const { clock, network } = this.#options;
    const timer = clock.setTimer(CONNECT_TIMEOUT_MS, () => link.destroy());
    const link = network.connect(
      { host, port },
      {
        opened: () => link.destroy(),
        buffer: () => UNUSED_BUFFER,
        received: () => undefined,
        ended: () => link.destroy(),
        closed: (error) => {
          timer.cancel();
          done(systemErrorCode(error) === 'ECONNREFUSED');
        },
      },
    );
  }

  #reset(): void {
    for (const broker of [...this.#suspects.keys()]) this.#clearSuspicion(broker);
    for (const { stopWatching } of this.#connections.values()) stopWatching();
    this.#connections.clear();
  }
}

const UNUSED_BUFFER = new Uint8Array(1);
