/**
 * A group whose assignment the broker computes, as its records describe it. Each record replaces
 * one entry, and everything else is derived from the entries. So the order of records with
 * different keys does not matter, and a compacted log gives the same group.
 */
import type { GroupRecord } from '../records';
import { OverlayCounts, OverlayMap } from './overlay-map';

export type EpochRecord = Extract<GroupRecord, { readonly key: { readonly groupId: string } }>;

export interface EpochMember {
  readonly memberId: string;
  /** Null unless the member is static (KIP-345). */
  readonly instanceId: string | null;
}

/** The epoch of a new group, as in Kafka. Its first member raises it to 2. */
export const FIRST_EPOCH = 1;

/** `Target` is what the assignor gives to one member. Only `replay` may change the fields. */
export abstract class EpochGroup<Member extends EpochMember = EpochMember, Target = unknown> {
  abstract readonly type: 'consumer' | 'share' | 'streams';
  abstract readonly protocolType: string;
  abstract readonly state: string;
  readonly stateSinceMs = -1;

  /** Incremented whenever the group needs a new target assignment. */
  epoch: number;
  /** A hash of the subscribed topics at that epoch. It shows when they change. */
  metadataHash: bigint;
  /** The group epoch for which the targets were computed. It never exceeds `epoch`. */
  assignmentEpoch: number;
  /** When they were computed, in wall time; 0 if the next computation need not wait. */
  assignmentTimestampMs: number;

  /** `members` and `targets` are keyed by member id. */
  readonly members: OverlayMap<Member>;
  readonly targets: OverlayMap<Target>;
  readonly #memberIdsByInstance: OverlayMap<string>;
  /** The topics that members subscribe to, by name or by regular expression. */
  readonly subscribedTopics: OverlayCounts;

  constructor(
    readonly groupId: string,
    base?: EpochGroup<Member, Target>,
  ) {
    this.epoch = base?.epoch ?? FIRST_EPOCH;
    this.metadataHash = base?.metadataHash ?? 0n;
    this.assignmentEpoch = base?.assignmentEpoch ?? FIRST_EPOCH;
    this.assignmentTimestampMs = base?.assignmentTimestampMs ?? 0;
    this.members = new OverlayMap(base?.members);
    this.targets = new OverlayMap(base?.targets);
    this.#memberIdsByInstance = new OverlayMap(
      base === undefined ? base : base.#memberIdsByInstance,
    );
    this.subscribedTopics = new OverlayCounts(base?.subscribedTopics);
  }

  /** A copy-on-write view of this group. */
  abstract draft(): EpochGroup<Member, Target>;
  /** Gets only the records of its own group type. */
  abstract replay(record: EpochRecord): void;

  staticMember(instanceId: string | null): Member | undefined {
    const memberId = instanceId === null ? undefined : this.#memberIdsByInstance.get(instanceId);
    return memberId === undefined ? undefined : this.members.get(memberId);
  }

  /** Null is the value of a tombstone. It resets the epoch, here and in `setAssignmentEpoch`. */
  protected setEpoch(value: { epoch: number; metadataHash: bigint } | null): void {
    this.epoch = value?.epoch ?? FIRST_EPOCH;
    this.metadataHash = value?.metadataHash ?? 0n;
  }

  protected setAssignmentEpoch(
    value: { assignmentEpoch: number; assignmentTimestamp: number } | null,
  ): void {
    this.assignmentEpoch = value?.assignmentEpoch ?? FIRST_EPOCH;
    this.assignmentTimestampMs = value?.assignmentTimestamp ?? 0;
  }

  /** Undefined removes the member. */
  protected setMember(memberId: string, member: Member | undefined): void {
    const previous = this.members.get(memberId)?.instanceId;
    // After compaction, a successor can come before the tombstone of the member that it replaced.
    if (previous != null && this.#memberIdsByInstance.get(previous) === memberId) {
      this.#memberIdsByInstance.set(previous, undefined);
    }
    this.members.set(memberId, member);
    if (member?.instanceId != null) this.#memberIdsByInstance.set(member.instanceId, memberId);
  }
}
