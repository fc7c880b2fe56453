/** One quota type, such as `producer_byte_rate`: the limits, and what each client uses. */

import { MAX_INT32 } from '../../base/limits';
import type { Clock } from '../../platform/platform';
import type { Meter, QuotaWindows } from './rate';

/** The entity whose usage is measured. For IP quotas, `user` holds the address. */
export interface QuotaClient {
  readonly user: string;
  readonly clientId: string | null;
}

/** The name of a user or client id; null is their default, undefined if the quota names none. */
type Name = string | null | undefined;

interface Quota {
  readonly limit: number;
  /** Clients with the same key share the quota. */
  readonly key: string;
}

export class ClientQuotaManager {
  /** By user, then by client id. */
  readonly #limits = new Map<Name, Map<Name, number>>();
  readonly #meters = new Map<string, Meter>();
  /** When idle meters were last removed. */
  #cleanedMs = 0;

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly windows: QuotaWindows,
    private readonly newMeter: (windows: QuotaWindows) => Meter,
    private readonly maxThrottleTimeMs = MAX_INT32,
  ) {}

  /** Whether any client has a quota. */
  get isActive(): boolean {
    return this.#limits.size > 0;
  }

  /** Sets a quota, or removes it if `limit` is undefined. */
  update(user: Name, clientId: Name, limit: number | undefined): void {
    const ofUser = this.#limits.get(user) ?? new Map<Name, number>();
    if (limit === undefined) ofUser.delete(clientId);
    else ofUser.set(clientId, limit);
    if (ofUser.size === 0) this.#limits.delete(user);
    else this.#limits.set(user, ofUser);
  }

  /** Counts what a client uses. Returns how long it has to wait; 0 if it is within its quota. */
  record(client: QuotaClient, value: number): number {
    this.add(client, value);
    return this.throttleTimeMs(client);
  }

  /** Counts what a client uses, without consequences before its next request. */
  add(client: QuotaClient, value: number): void {
    const quota = this.#quotaOf(client);
    if (quota === undefined) return;
    this.#meterOf(quota).record(value, quota.limit, this.clock.monotonicMs());
  }

  throttleTimeMs(client: QuotaClient): number {
    const quota = this.#quotaOf(client);
    if (quota === undefined) return 0;
    const waitMs = this.#meterOf(quota).throttleTimeMs(quota.limit, this.clock.monotonicMs());
    return Math.min(waitMs, this.maxThrottleTimeMs);
  }

  /** The largest amount that a client can use at once without being throttled. */
  maxValueInQuotaWindow(client: QuotaClient): number {
    const { count, lengthMs } = this.windows;
    const limit = this.#quotaOf(client)?.limit ?? Number.POSITIVE_INFINITY;
    return (limit * (count - 1) * lengthMs) / 1000;
  }

  resetUsage(): void {
    this.#meters.clear();
  }

  /** The most specific quota of a client. Those for its user come first, as in Kafka. */
  #quotaOf({ user, clientId }: QuotaClient): Quota | undefined {
    // Only quotas of users apply to clients without an id.
    const clientIds: readonly Name[] = clientId ? [clientId, null, undefined] : [undefined];
    for (const userName of [user, null, undefined]) {
      const ofUser = this.#limits.get(userName);
      if (ofUser === undefined) continue;
      for (const idName of clientIds) {
        const limit = ofUser.get(idName);
        if (limit === undefined) continue;
        const parts = [userName === undefined ? '' : user, idName === undefined ? '' : clientId];
        return { limit, key: JSON.stringify(parts) };
      }
    }
    return undefined;
  }

  #meterOf({ key }: Quota): Meter {
    const known = this.#meters.get(key);
    if (known !== undefined) return known;
    this.#removeIdleMeters();
    const meter = this.newMeter(this.windows);
    this.#meters.set(key, meter);
    return meter;
  }

  #removeIdleMeters(): void {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#cleanedMs < this.windows.count * this.windows.lengthMs) return;
    this.#cleanedMs = nowMs;
    for (const [key, meter] of this.#meters) if (meter.isIdle(nowMs)) this.#meters.delete(key);
  }
}
