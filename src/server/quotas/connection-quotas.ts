/**
 * Limits how many connections clients open and keep. As in Kafka, connections above the limits of
 * the broker or a listener wait until there is room for them. Those above the limits of an IP
 * address are closed.
 */
import { normalizedIp } from '../../base/ip-address';
import { quotaEntityOfKey } from '../../metadata/image/access';
import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import type { Clock, Timer } from '../../platform/platform';
import { ClientQuotaManager } from './client-quota-manager';
import { type QuotaWindows, Rate } from './rate';

export interface ConnectionLimits {
  /** `max.connections` and `max.connection.creation.rate` of the listener. */
  readonly ofListener: GroupLimits;
  /** The same limits for all listeners together. Undefined for a listener that only nodes use. */
  readonly ofBroker: GroupLimits | undefined;
  /** `max.connections.per.ip` */
  readonly maxPerIp: number;
  /** `max.connections.per.ip.overrides`, by IP address. */
  readonly maxPerIpOverrides: ReadonlyMap<string, number>;
}

interface GroupLimits {
  readonly maxConnections: number;
  readonly maxPerSecond: number;
}

export interface ConnectionQuotaOptions {
  readonly clock: Pick<Clock, 'monotonicMs' | 'setTimer'>;
  /** `quota.window.num` and `quota.window.size.seconds` */
  readonly windows: QuotaWindows;
  /** `socket.listen.backlog.size`: how many connections may wait at each listener. */
  readonly maxWaiting: number;
  /** The current limits. */
  readonly limitsOf: (listener: string) => ConnectionLimits;
}

/** A connection that a listener has accepted. */
export interface NewConnection {
  readonly listener: string;
  readonly address: string;
  /** The client may send requests now. */
  admit(): void;
  close(reason: string): void;
}

/** The connections to one listener, or to all of them. */
class Group {
  count = 0;
  rate: Rate;

  constructor(windows: QuotaWindows) {
    this.rate = new Rate(windows);
  }
}

class Listener extends Group {
  /** The first is the next to be admitted. */
  readonly waiting: NewConnection[] = [];
  /** Set while the first has to wait because of a rate. */
  timer: Timer | undefined;
}

export class ConnectionQuotas {
  readonly #options: ConnectionQuotaOptions;
  readonly #broker: Group;
  readonly #listeners = new Map<string, Listener>();
  readonly #countByAddress = new Map<string, number>();
  readonly #admitted = new Set<NewConnection>();
  /** The quota `connection_creation_rate` of IP addresses. */
  readonly #ratesByAddress: ClientQuotaManager;

  constructor(options: ConnectionQuotaOptions) {
    const { clock, windows } = options;
    this.#options = options;
    this.#broker = new Group(windows);
    const newRate = () => new Rate(windows);
    this.#ratesByAddress = new ClientQuotaManager(clock, windows, newRate, windows.lengthMs);
  }

  onMetadataUpdate(image: MetadataImage, { quotas }: MetadataDelta): void {
    for (const key of quotas) {
      const [part] = quotaEntityOfKey(key);
      if (part?.type !== 'ip') continue;
      const address = part.name === null ? null : normalizedIp(part.name);
      const limit = image.quotasByEntity.get(key)?.limits.get('connection_creation_rate');
      if (address !== undefined) this.#ratesByAddress.update(address, undefined, limit);
    }
    // A setting may have changed, so that there is room for more connections.
    for (const listener of this.#listeners.values()) this.#admitFirst(listener);
  }

  /** Resets the connection creation rates. Open connections still count. */
  resetUsage(): void {
    this.#ratesByAddress.resetUsage();
    for (const group of [this.#broker, ...this.#listeners.values()]) {
      group.rate = new Rate(this.#options.windows);
    }
  }

  /** Admits or closes a connection, now or later. Returns which setting makes it wait. */
  add(connection: NewConnection): string | undefined {
    const listener = this.#listenerOf(connection);
    listener.waiting.push(connection);
    if (listener.waiting.length === 1) this.#start(listener);
    if (!listener.waiting.includes(connection)) return undefined;
    const setting =
      listener.timer === undefined ? 'max.connections' : 'max.connection.creation.rate';
    if (listener.waiting.length <= this.#options.maxWaiting) return setting;
    connection.close(`too many connections wait because of ${setting}`);
    return undefined;
  }

  /** To be called when a connection has closed, whether it was admitted or not. */
  remove(connection: NewConnection): void {
    if (this.#admitted.delete(connection)) {
      const { address } = connection;
      const count = (this.#countByAddress.get(address) ?? 0) - 1;
      if (count > 0) this.#countByAddress.set(address, count);
      else this.#countByAddress.delete(address);
      for (const group of this.#groupsOf(connection)) group.count -= 1;
      for (const listener of this.#listeners.values()) this.#admitFirst(listener);
      return;
    }
    const listener = this.#listenerOf(connection);
    const at = listener.waiting.indexOf(connection);
    if (at < 0) return;
    listener.waiting.splice(at, 1);
    if (at > 0) return;
    listener.timer?.cancel();
    listener.timer = undefined;
    this.#start(listener);
  }

  /** Counts the first waiting connection, and admits it as soon as the rates allow it. */
  #start(listener: Listener): void {
    const [first] = listener.waiting;
    if (first === undefined) return;
    const throttleTimeMs = this.#recordNew(first);
    if (throttleTimeMs === 0) {
      this.#admitFirst(listener);
      return;
    }
    listener.timer = this.#options.clock.setTimer(throttleTimeMs, () => {
      listener.timer = undefined;
      this.#admitFirst(listener);
    });
  }

  /** Admits the first waiting connection if there is room, and continues with the next. */
  #admitFirst(listener: Listener): void {
    const [first] = listener.waiting;
    if (first === undefined || listener.timer !== undefined || this.#isFull(first)) return;
    listener.waiting.shift();
    this.#admit(first);
    this.#start(listener);
  }

  #admit(connection: NewConnection): void {
    const { address } = connection;
    const { clock, limitsOf } = this.#options;
    const throttleTimeMs = this.#ratesByAddress.record({ user: address, clientId: null }, 1);
    if (throttleTimeMs > 0) {
      // The connection does not count, because it was not admitted.
      this.#ratesByAddress.add({ user: address, clientId: null }, -1);
      for (const { rate } of this.#groupsOf(connection)) rate.record(-1, 0, clock.monotonicMs());
      const reason = 'the address exceeds its quota connection_creation_rate';
      clock.setTimer(throttleTimeMs, () => connection.close(reason));
      return;
    }
    const { maxPerIp, maxPerIpOverrides } = limitsOf(connection.listener);
    const max = maxPerIpOverrides.get(address) ?? maxPerIp;
    const count = this.#countByAddress.get(address) ?? 0;
    if (count >= max) {
      connection.close(`max.connections.per.ip=${max} is reached`);
      return;
    }
    this.#countByAddress.set(address, count + 1);
    for (const group of this.#groupsOf(connection)) group.count += 1;
    this.#admitted.add(connection);
    connection.admit();
  }

  /** Returns how long the connection has to wait because of a rate: at most one window. */
  #recordNew(connection: NewConnection): number {
    const { clock, windows } = this.#options;
    const nowMs = clock.monotonicMs();
    const waits = this.#limitedGroups(connection).map(([{ rate }, { maxPerSecond }]) => {
      rate.record(1, maxPerSecond, nowMs);
      return rate.throttleTimeMs(maxPerSecond, nowMs);
    });
    return Math.min(Math.max(...waits), windows.lengthMs);
  }

  #isFull(connection: NewConnection): boolean {
    return this.#limitedGroups(connection).some(
      ([{ count }, { maxConnections }]) => count >= maxConnections,
    );
  }

  #groupsOf(connection: NewConnection): readonly Group[] {
    return this.#limitedGroups(connection).map(([group]) => group);
  }

  /** The groups that a connection counts towards, with their current limits. */
  #limitedGroups(connection: NewConnection): readonly (readonly [Group, GroupLimits])[] {
    const { ofListener, ofBroker } = this.#options.limitsOf(connection.listener);
    const own = [this.#listenerOf(connection), ofListener] as const;
    return ofBroker === undefined ? [own] : [own, [this.#broker, ofBroker]];
  }

  #listenerOf({ listener: name }: NewConnection): Listener {
    const known = this.#listeners.get(name);
    if (known !== undefined) return known;
    const listener = new Listener(this.#options.windows);
    this.#listeners.set(name, listener);
    return listener;
  }
}
