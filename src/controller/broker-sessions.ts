/**
 * The sessions of the brokers: when each one last sent a heartbeat, which metadata it has applied,
 * and whether it is shutting down. This state is not in the metadata log, so a new controller
 * starts a new session for every unfenced broker.
 */
import type { BrokerEpoch, NodeId, Offset } from '../base/ids';
import { after, type MonotonicMs } from '../base/times';
import type { SoftState } from '../state-machine/machine';

/** The session of one incarnation of a broker. */
export interface BrokerSession {
  readonly epoch: BrokerEpoch;
  /** When the session was last renewed; `undefined` if it has not started or has expired. */
  readonly contactMs: MonotonicMs | undefined;
  /**
   * Whether the broker contacted this controller. Otherwise the session only started because the
   * controller changed.
   */
  readonly hasContact: boolean;
  /** Offset of the last metadata record that the broker has applied; -1 if unknown. */
  readonly metadataOffset: Offset;
  /** The broker may stop once all active brokers applied this offset; -1 if not shutting down. */
  readonly controlledShutdownOffset: Offset;
}

export type BrokerSessionChange =
  | { readonly kind: 'registered'; readonly broker: NodeId; readonly epoch: BrokerEpoch }
  | { readonly kind: 'unregistered'; readonly broker: NodeId }
  | {
      readonly kind: 'heartbeat' | 'session-started';
      readonly broker: NodeId;
      readonly epoch: BrokerEpoch;
      readonly atMs: MonotonicMs;
    }
  | { readonly kind: 'applied'; readonly broker: NodeId; readonly offset: Offset }
  | { readonly kind: 'shutting-down'; readonly broker: NodeId; readonly offset: Offset }
  | { readonly kind: 'shutdown-ended'; readonly broker: NodeId }
  | { readonly kind: 'expired'; readonly broker: NodeId };

export class BrokerSessions implements SoftState<BrokerSessionChange> {
  private readonly byBroker = new Map<NodeId, BrokerSession>();

  constructor(private readonly timeoutMs: number) {}

  get(broker: NodeId): BrokerSession | undefined {
    return this.byBroker.get(broker);
  }

  /** Whether the broker contacted this controller and its session has not expired. */
  isAlive(broker: NodeId, epoch: BrokerEpoch, nowMs: MonotonicMs): boolean {
    const session = this.byBroker.get(broker);
    if (session?.epoch !== epoch || session.contactMs === undefined) return false;
    if (!session.hasContact) return false;
    return nowMs <= after(session.contactMs, this.timeoutMs);
  }

  isShuttingDown(broker: NodeId): boolean {
    return (this.byBroker.get(broker)?.controlledShutdownOffset ?? -1) >= 0;
  }

  get isAnyShuttingDown(): boolean {
    for (const broker of this.byBroker.keys()) if (this.isShuttingDown(broker)) return true;
    return false;
  }

  /** Brokers whose session has expired, in order of expiry. */
  expired(nowMs: MonotonicMs): readonly NodeId[] {
    return this.byLastContact()
      .filter(([, contactMs]) => nowMs > after(contactMs, this.timeoutMs))
      .map(([broker]) => broker);
  }

  /** When the next session expires; `undefined` if there is no session. */
  nextExpiryMs(): MonotonicMs | undefined {
    const [first] = this.byLastContact();
    return first === undefined ? undefined : after(first[1], this.timeoutMs);
  }

  apply(change: BrokerSessionChange): void {
    switch (change.kind) {
      case 'registered':
        this.byBroker.set(change.broker, fresh(change.epoch));
        return;
      case 'unregistered':
        this.byBroker.delete(change.broker);
        return;
      case 'heartbeat':
      case 'session-started': {
        const known = this.byBroker.get(change.broker);
        const session = known?.epoch === change.epoch ? known : fresh(change.epoch);
        this.byBroker.set(change.broker, {
          ...session,
          contactMs: change.atMs,
          hasContact: change.kind === 'heartbeat',
        });
        return;
      }
      case 'applied':
        this.applied(change.broker, change.offset);
        return;
      case 'shutting-down':
        if (this.isShuttingDown(change.broker)) return;
        this.update(change.broker, { controlledShutdownOffset: change.offset });
        return;
      case 'shutdown-ended':
        this.update(change.broker, { controlledShutdownOffset: -1 });
        return;
      case 'expired':
        this.update(change.broker, { contactMs: undefined, controlledShutdownOffset: -1 });
        return;
    }
  }

  /** Offsets come from heartbeats and from other requests, so an older one can arrive late. */
  private applied(broker: NodeId, offset: Offset): void {
    const known = this.byBroker.get(broker)?.metadataOffset ?? -1;
    if (offset > known) this.update(broker, { metadataOffset: offset });
  }

  private update(broker: NodeId, change: Partial<BrokerSession>): void {
    const session = this.byBroker.get(broker);
    if (session !== undefined) this.byBroker.set(broker, { ...session, ...change });
  }

  private byLastContact(): [NodeId, MonotonicMs][] {
    const sessions: [NodeId, MonotonicMs][] = [];
    for (const [broker, { contactMs }] of this.byBroker) {
      if (contactMs !== undefined) sessions.push([broker, contactMs]);
    }
    return sessions.sort((a, b) => a[1] - b[1]);
  }
}

const fresh = (epoch: BrokerEpoch): BrokerSession => ({
  epoch,
  contactMs: undefined,
  hasContact: false,
  metadataOffset: -1,
  controlledShutdownOffset: -1,
});
