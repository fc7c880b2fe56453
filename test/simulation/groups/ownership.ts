/** Checks the assignments and offsets that the members of the group received. */
import { Violation } from '../world/history';

/** One member's ownership of one partition, from its assignment to its revocation. */
export interface Hold {
  /** The instance id of a static member, else the member id. */
  readonly owner: string;
  readonly partition: number;
  /** When the member got the partition, as a value of `Ownership.now`. */
  readonly since: number;
  /** The committed offset, as far as the member knows. */
  offset: number;
}

export class Ownership {
  #events = 0;
  #protocolChangedAt = 0;
  readonly #ownersByEpoch = new Map<string, string>();
  /** When each hold sent its last commit that was accepted. It owned the partition until then. */
  readonly #confirmedUntil = new Map<Hold, number>();
  readonly #accepted: { partition: number; offset: number; at: number }[] = [];

  /** A number that is greater with each call. */
  now(): number {
    return ++this.#events;
  }

  /** The epochs of an empty group start again when it changes its protocol. */
  protocolChanged(): void {
    this.#protocolChangedAt = this.now();
    this.#ownersByEpoch.clear();
  }

  /** No partition has two owners in one epoch. */
  assigned(owner: string, partition: number, epoch: number, askedAt: number): void {
    if (askedAt < this.#protocolChangedAt) return;
    const key = `partition ${partition} in epoch ${epoch}`;
    const other = this.#ownersByEpoch.get(key) ?? owner;
    if (other !== owner) throw new Violation(`${key} has two owners: ${other} and ${owner}`);
    this.#ownersByEpoch.set(key, owner);
  }

  /** No partition has two owners at one time, and its committed offset never decreases. */
  committed(hold: Hold, sentAt: number): void {
    const { partition, offset, owner } = hold;
    this.#confirmedUntil.set(hold, sentAt);
    for (const [other, until] of this.#confirmedUntil) {
      if (other === hold || other.partition !== partition) continue;
      if (other.since < sentAt && hold.since < until) {
        throw new Violation(`partition ${partition} has two owners: ${other.owner} and ${owner}`);
      }
    }
    const higher = this.#accepted.find(
      (one) => one.partition === partition && one.at < sentAt && one.offset >= offset,
    );
    if (higher !== undefined) {
      throw new Violation(
        `${owner} committed ${offset} after ${higher.offset} for partition ${partition}`,
      );
    }
    this.#accepted.push({ partition, offset, at: this.now() });
  }

  /** Whether a commit of the hold was sent after `time`, and accepted. */
  isConfirmedAfter(hold: Hold, time: number): boolean {
    return (this.#confirmedUntil.get(hold) ?? 0) > time;
  }
}
