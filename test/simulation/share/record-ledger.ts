/**
 * Checks the records and responses that the consumers of a share group received. A client does not
 * know when the broker handled a request, only that it was between sending and receiving. So each
 * rule uses the end of that span that is in the broker's favour.
 */
import type { DecidedRecord } from '../transactions/committed-read';
import { Violation } from '../world/history';
import type { SharePlan } from './plan';

/** The acknowledge types, by their number in the protocol. */
export const ACKNOWLEDGE_TYPES = ['gap', 'accept', 'release', 'reject', 'renew'] as const;
export type AcknowledgeType = (typeof ACKNOWLEDGE_TYPES)[number];

/** A request and its response, as far as they concern one partition. Times are simulated. */
export interface Exchange {
  readonly member: string;
  readonly partition: string;
  readonly sentMs: number;
  readonly receivedMs: number;
  /** The node's process and leader epoch, unless one of them changed during the exchange. */
  readonly leader: string | undefined;
  /** Whether another node knew a higher leader epoch when the request was sent. */
  readonly isDeposed: boolean;
}

export interface Lock {
  readonly grant: Exchange;
  readonly offset: number;
  /** The offset has a transaction marker. */
  readonly isGap: boolean;
  /** The earliest time at which the lock can expire. */
  expiresMs: number;
  /** The lock was certainly valid from `grant.receivedMs` until this time. */
  validUntilMs: number;
}

interface RecordState {
  readonly locks: Lock[];
  /** The acknowledgements that leaders have confirmed. */
  readonly confirmations: Exchange[];
  /** The acknowledgements that were sent and not rejected. A lost one may have had its effect. */
  readonly acknowledgeTypes: AcknowledgeType[];
  value?: string;
  acceptedMs?: number;
  /** How often a leader acquired it, including responses that no consumer received. */
  attempts: number;
}

/** Brokers count whole milliseconds. */
const ROUNDING_MS = 2;

export class RecordLedger {
  readonly counts = {
    deliveries: 0,
    redeliveries: 0,
    'redeliveries by another leader': 0,
    'requests to a deposed leader': 0,
    'pairs of locks compared': 0,
    accept: 0,
    release: 0,
    reject: 0,
    renew: 0,
    gap: 0,
    'rejected acknowledgements': 0,
    'records out of attempts': 0,
    'aborted records left out': 0,
    'dead letters': 0,
    'pruned state logs': 0,
    'changes of a share coordinator': 0,
  };
  readonly #states = new Map<string, RecordState>();
  readonly #startedPartitions = new Set<string>();

  constructor(
    private readonly plan: Pick<SharePlan, 'lockMs' | 'deliveryLimit' | 'isReadCommitted'>,
  ) {}

  hasDelivered(partition: string): boolean {
    return this.#startedPartitions.has(partition);
  }

  attempted(partition: string, offset: number): void {
    this.#state(partition, offset).attempts += 1;
  }

  /** A consumer has received the record. `value` is undefined for a gap. */
  delivered(grant: Exchange, offset: number, count: number, value: string | undefined): Lock {
    const state = this.#state(grant.partition, offset);
    const what = `${nameOf(grant.partition, offset)} was delivered to ${grant.member}`;
    if (state.acceptedMs !== undefined && state.acceptedMs < grant.sentMs) {
      throw new Violation(
        `${what} by ${grant.isDeposed ? 'a deposed leader' : 'its leader'}, ` +
          `although its acceptance was confirmed at ${state.acceptedMs} ms`,
      );
    }
    if (count < 1 || count > this.plan.deliveryLimit) {
      throw new Violation(`${what} with delivery count ${count}`);
    }
    const before = state.locks.at(-1)?.grant;
    this.#startedPartitions.add(grant.partition);
    this.counts.deliveries += 1;
    if (before !== undefined) {
      this.counts.redeliveries += 1;
      if (before.leader !== grant.leader) this.counts['redeliveries by another leader'] += 1;
    }
    if (value !== undefined) state.value = value;
    const expiresMs = this.#expiry(grant);
    const lock = { grant, offset, isGap: value === undefined, expiresMs, validUntilMs: 0 };
    state.locks.push(lock);
    return lock;
  }

  /**
   * The consumer had not given up the lock when it sent a request at `sentMs`, and its session was
   * still open. So nothing but its expiry can have ended the lock.
   */
  kept(lock: Lock, sentMs: number): void {
    lock.validUntilMs = Math.min(sentMs, lock.expiresMs);
    const state = this.#stateOf(lock);
    for (const other of state.locks) {
      if (other === lock || !haveOneLeader(lock.grant, other.grant)) continue;
      this.counts['pairs of locks compared'] += 1;
      const bothFromMs = Math.max(lock.grant.receivedMs, other.grant.receivedMs);
      if (bothFromMs < Math.min(lock.validUntilMs, other.validUntilMs)) twoLocks(lock, other.grant);
    }
    for (const confirmation of state.confirmations) expectNotDuring(lock, confirmation);
  }

  sent(lock: Lock, acknowledgeType: AcknowledgeType): void {
    this.#stateOf(lock).acknowledgeTypes.push(acknowledgeType);
  }

  rejected(lock: Lock, acknowledgeType: AcknowledgeType): void {
    const { acknowledgeTypes } = this.#stateOf(lock);
    acknowledgeTypes.splice(acknowledgeTypes.indexOf(acknowledgeType), 1);
    this.counts['rejected acknowledgements'] += 1;
  }

  /** This does not prove that the lock was valid: offsets below the start offset always succeed. */
  confirmed(lock: Lock, acknowledgeType: AcknowledgeType, exchange: Exchange): void {
    const state = this.#stateOf(lock);
    this.counts[acknowledgeType] += 1;
    state.confirmations.push(exchange);
    for (const other of state.locks) expectNotDuring(other, exchange);
    if (acknowledgeType === 'accept') state.acceptedMs ??= exchange.receivedMs;
    if (acknowledgeType === 'renew' && exchange.receivedMs < lock.expiresMs) {
      lock.expiresMs = this.#expiry(exchange);
    }
  }

  /** Checks the records of a partition that the group has finished. */
  verify(partition: string, records: readonly DecidedRecord[]): void {
    for (const { offset, value, outcome } of records) {
      const name = nameOf(partition, offset);
      const state = this.#state(partition, offset);
      if (state.locks.length > 0 && state.value !== value) {
        throw new Violation(`${name} is ${value}, and was delivered as ${state.value}`);
      }
      if (this.plan.isReadCommitted && outcome !== 'commit') {
        if (state.locks.length > 0) throw new Violation(`${name} was delivered, but not committed`);
        this.counts['aborted records left out'] += 1;
      } else if (
        !state.acknowledgeTypes.includes('accept') &&
        !state.acknowledgeTypes.includes('reject')
      ) {
        if (state.attempts < this.plan.deliveryLimit) {
          throw new Violation(`${name} was archived after ${state.attempts} attempts`);
        }
        this.counts['records out of attempts'] += 1;
      }
    }
  }

  /** Only a record that was rejected or is out of attempts may have a dead letter. */
  deadLetter(partition: string, offset: number): void {
    const { acknowledgeTypes, attempts } = this.#state(partition, offset);
    if (!acknowledgeTypes.includes('reject') && attempts < this.plan.deliveryLimit) {
      throw new Violation(`${nameOf(partition, offset)} has a dead letter without a cause`);
    }
    this.counts['dead letters'] += 1;
  }

  #expiry({ sentMs }: Exchange): number {
    return sentMs + this.plan.lockMs - ROUNDING_MS;
  }

  #stateOf({ grant, offset }: Lock): RecordState {
    return this.#state(grant.partition, offset);
  }

  #state(partition: string, offset: number): RecordState {
    const name = nameOf(partition, offset);
    let state = this.#states.get(name);
    if (state === undefined) {
      state = { locks: [], confirmations: [], acknowledgeTypes: [], attempts: 0 };
      this.#states.set(name, state);
    }
    return state;
  }
}

const nameOf = (partition: string, offset: number): string => `offset ${offset} of ${partition}`;

/** Locks are not stored, so a new leader knows nothing of those that the previous one granted. */
const haveOneLeader = (one: Exchange, other: Exchange): boolean =>
  one.leader !== undefined && one.leader === other.leader;

/** A leader that takes an acknowledgement from another member treats its lock as valid too. */
function expectNotDuring(lock: Lock, confirmation: Exchange): void {
  const { grant, validUntilMs } = lock;
  if (confirmation.member === grant.member || !haveOneLeader(grant, confirmation)) return;
  if (grant.receivedMs < confirmation.sentMs && confirmation.receivedMs < validUntilMs) {
    twoLocks(lock, confirmation);
  }
}

function twoLocks({ grant, offset }: Lock, other: Exchange): never {
  throw new Violation(
    `${nameOf(grant.partition, offset)} has two valid locks from ${grant.leader}: ` +
      `${grant.member} at ${grant.receivedMs} ms and ${other.member} at ${other.receivedMs} ms`,
  );
}
