/**
 * The state of all groups of one partition of `__consumer_offsets`. `GroupState` is replayed from
 * the records. `LiveGroups` has later changes: a crash may lose them, because members rejoin.
 */

import type { Offset, ProducerEpoch, ProducerId } from '../base/ids';
import { invariant } from '../base/invariant';
import type { Outcome, ReplayedAt, SoftState, State } from '../state-machine/machine';
import { type ClassicGroup, newClassicGroup } from './classic/group';
import { type GroupMetadataValue, groupFromRecord } from './classic/record';
import { CommittedOffsets } from './committed-offsets';
import { ConsumerGroup } from './consumer/group';
import { EpochGroup, type EpochRecord } from './epochs/group';
import type { EpochSoftState } from './epochs/soft-state';
import type { ExpirationProgress, Group, GroupChange } from './group';
import { currentFormat, type OffsetCommitRecord, offsetFromRecord } from './offset-record';
import { RebalanceHistory } from './rebalance-history';
import type { GroupRecord } from './records';

interface EpochGroupType {
  readonly type: EpochGroup['type'];
  /** How the names of its records start. */
  readonly prefix: string;
  readonly create: (groupId: string) => EpochGroup;
}

/** The group types that log every change. A rarely used type loads with its first record. */
const EPOCH_GROUP_TYPES: readonly EpochGroupType[] = [
  { type: 'consumer', prefix: 'ConsumerGroup', create: (groupId) => new ConsumerGroup(groupId) },
  {
    type: 'share',
    prefix: 'ShareGroup',
    create(groupId) {
      const { ShareGroup }: typeof import('./share/group') = require('./share/group');
      return new ShareGroup(groupId);
    },
  },
  {
    type: 'streams',
    prefix: 'StreamsGroup',
    create(groupId) {
      const { StreamsGroup }: typeof import('./streams/group') = require('./streams/group');
      return new StreamsGroup(groupId);
    },
  },
];

interface StoredGroup {
  /** Null for a group that has only committed offsets (a simple consumer). */
  readonly value: GroupMetadataValue | EpochGroup | null;
  /** The offset of its newest record, without committed offsets; -1 if there is none. */
  readonly offset: Offset;
}

export class GroupState implements State<GroupRecord> {
  readonly offsets = new CommittedOffsets();
  readonly #groups = new Map<string, StoredGroup>();
  readonly #lastOffsets = new Map<string, Offset>();
  #lastRemoval: Offset = -1;
  #lastOffset: Offset = -1;

  replay(record: GroupRecord, at: ReplayedAt): void {
    this.#lastOffset = at.offset;
    switch (record.type) {
      case 'GroupMetadata':
        this.#store(record.key.group, record.value, at.offset);
        break;
      case 'OffsetCommit':
        this.#replayOffset(record, at);
        break;
      case 'LegacyOffsetCommit':
        this.#replayOffset(currentFormat(record), at);
        break;
      default:
        this.#replayStep(record, at.offset);
    }
  }

  replayMarker(
    producerId: ProducerId,
    _producerEpoch: ProducerEpoch,
    outcome: Outcome,
    offset: Offset,
  ): void {
    this.#lastOffset = offset;
    for (const groupId of this.offsets.endTransaction(producerId, outcome)) {
      if (this.#groups.has(groupId)) this.#lastOffsets.set(groupId, offset);
    }
  }

  groupIds(): Iterable<string> {
    return this.#groups.keys();
  }

  has(groupId: string): boolean {
    return this.#groups.has(groupId);
  }

  /** The group as a new coordinator finds it. */
  group(groupId: string): Group | undefined {
    const stored = this.#groups.get(groupId);
    if (stored === undefined) return undefined;
    if (stored.value instanceof EpochGroup) return stored.value;
    return stored.value === null
      ? newClassicGroup(groupId, -1)
      : groupFromRecord(groupId, stored.value);
  }

  epochGroup(groupId: string): EpochGroup | undefined {
    const value = this.#groups.get(groupId)?.value;
    return value instanceof EpochGroup ? value : undefined;
  }

  /** The offset of the group's metadata record or, if missing, of the newest group tombstone. */
  metadataOffsetOf(groupId: string): Offset {
    return this.#groups.get(groupId)?.offset ?? this.#lastRemoval;
  }

  /**
   * The offset of the group's newest record, committed offsets included. For a missing group, that
   * of the newest group tombstone.
   */
  lastOffsetOf(groupId: string): Offset {
    return this.#lastOffsets.get(groupId) ?? this.#lastRemoval;
  }

  /** The offset of the newest record in the log. */
  get lastOffset(): Offset {
    return this.#lastOffset;
  }

  /** After compaction, any record can be the first of its group, and a tombstone the only one. */
  #replayStep(record: EpochRecord, offset: Offset): void {
    const groupType = EPOCH_GROUP_TYPES.find(({ prefix }) => record.type.startsWith(prefix));
    invariant(groupType !== undefined, 'each record with a group id belongs to a group type');
    const { groupId } = record.key;
    const stored = this.epochGroup(groupId);
    const known = stored?.type === groupType.type ? stored : undefined;
    if (known === undefined && record.value === null) return;
    const group: EpochGroup = known ?? groupType.create(groupId);
    group.replay(record);
    const isRemoved = record.type === `${groupType.prefix}Metadata` && record.value === null;
    this.#store(groupId, isRemoved ? null : group, offset);
  }

  /** Null removes the group. */
  #store(groupId: string, value: StoredGroup['value'], offset: Offset): void {
    if (value === null) {
      this.#groups.delete(groupId);
      this.#lastOffsets.delete(groupId);
      this.#lastRemoval = offset;
      return;
    }
    this.#groups.set(groupId, { value, offset });
    this.#lastOffsets.set(groupId, offset);
  }

  #replayOffset({ key, value }: OffsetCommitRecord, at: ReplayedAt): void {
    const { group, topic, partition } = key;
    if (value === null) {
      this.offsets.remove(group, topic, partition);
      if (this.#groups.has(group)) this.#lastOffsets.set(group, at.offset);
      else this.#lastRemoval = at.offset;
      return;
    }
    if (!this.#groups.has(group)) this.#groups.set(group, { value: null, offset: -1 });
    this.#lastOffsets.set(group, at.offset);
    const offset = offsetFromRecord(value, at.offset);
    if (at.producerId === undefined) this.offsets.put(group, topic, partition, offset);
    else this.offsets.putPending(at.producerId, group, topic, partition, offset);
  }
}

/** The groups as they are now, members that have not been written to the log included. */
export class LiveGroups implements SoftState<GroupChange> {
  readonly #groups = new Map<string, Group>();
  readonly #epochs = new Map<string, EpochSoftState>();
  readonly rebalances = new RebalanceHistory();
  #expiration: ExpirationProgress | undefined;

  constructor(private readonly state: GroupState) {}

  apply(change: GroupChange): void {
    if (change.kind === 'expiration') this.#expiration = change.progress;
    else if (change.kind === 'epochs') this.#epochs.set(change.groupId, change.soft);
    else if (change.kind === 'rebalance') {
      this.rebalances.apply(change.groupId, change.atMs, change.progress);
    } else if (change.group !== undefined) this.#groups.set(change.groupId, change.group);
    else {
      for (const map of [this.#groups, this.#epochs]) map.delete(change.groupId);
      this.rebalances.remove(change.groupId);
    }
  }

  find(groupId: string): Group | undefined {
    return this.#groups.get(groupId) ?? this.state.group(groupId);
  }

  classicGroup(groupId: string): ClassicGroup | undefined {
    const group = this.find(groupId);
    return group?.type === 'classic' ? (group as ClassicGroup) : undefined;
  }

  /** It matches the group's type, because a group is removed before it changes its type. */
  softStateOf<Soft extends EpochSoftState>(groupId: string): Soft | undefined {
    return this.#epochs.get(groupId) as Soft | undefined;
  }

  /** Where the search for expired offsets continues; undefined if none is in progress. */
  get expiration(): ExpirationProgress | undefined {
    return this.#expiration;
  }
}
