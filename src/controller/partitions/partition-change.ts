/**
 * Computes how a partition changes: its ISR and ELR, a new leader if necessary, the completion of a
 * reassignment, and the epochs (Kafka's PartitionChangeBuilder).
 */
import type { NodeId, Uuid } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { recordVersion, supports } from '../../metadata/features';
import { hasOnlineDirectory } from '../../metadata/image/brokers';
import {
  DIRECTORY_LOST,
  directoryOf,
  NO_LEADER,
  type PartitionRegistration,
  type Topic,
} from '../../metadata/image/topics';
import {
  metadataRecord,
  type RecordDraft,
  type RecordOf,
} from '../../metadata/records/metadata-record';
import type { ControllerContext } from '../context';
import { type ElectionKind, electLeader } from './leader-election';
import { completeReassignment } from './reassignment';

type RecordFields = Omit<RecordDraft<'PartitionChangeRecord'>, 'partitionId' | 'topicId'>;

/**
 * The fields that a PartitionChange record sets; missing fields do not change. Setting the leader
 * raises the leader epoch, even if the leader stays the same.
 */
type PartitionChange = { -readonly [K in keyof RecordFields]?: NonNullable<RecordFields[K]> };

/** The cluster state that the change depends on. */
export interface PartitionRules {
  readonly metadataVersion: number;
  readonly elrIsEnabled: boolean;
  /** min.insync.replicas, but at most the replication factor. */
  readonly minInsyncReplicas: number;
  /** Whether the broker is active and the replica's log directory online. */
  readonly isAcceptable: (node: NodeId) => boolean;
  /** The log directory of a new replica on that broker. */
  readonly defaultDirectory: (node: NodeId) => Uuid;
}

/** The requested change. Missing fields stay as they are. */
export interface PartitionTarget {
  /** The default is `online`. */
  readonly election?: ElectionKind;
  readonly isr?: readonly NodeId[];
  readonly replicas?: readonly NodeId[];
  readonly removingReplicas?: readonly NodeId[];
  readonly addingReplicas?: readonly NodeId[];
  readonly isRecovering?: boolean;
  /**
   * Replicas that may have lost acknowledged records, because of an unclean shutdown or a new log
   * directory.
   */
  readonly mayHaveLostRecords?: readonly NodeId[];
  /** New log directories, by broker. */
  readonly directories?: ReadonlyMap<NodeId, Uuid>;
}

/**
 * Returns the record that changes a partition, or `undefined` if nothing changes. Pass `isAlive` if
 * the state of a broker is about to change; it replaces the check whether a broker is active.
 */
export function partitionChangeRecord(
  context: ControllerContext,
  topic: Topic,
  partitionId: number,
  target: PartitionTarget,
  isAlive: (broker: NodeId) => boolean = (broker) => context.isActive(broker),
): RecordOf<'PartitionChangeRecord'> | undefined {
  const partition = topic.partitions.get(partitionId);
  invariant(partition !== undefined, `partition ${topic.name}-${partitionId} does not exist`);
  const { metadataVersion, elrIsEnabled } = context;
  const change = buildPartitionChange(partition, target, {
    metadataVersion,
    elrIsEnabled,
    minInsyncReplicas: context.minInsyncReplicas(topic),
    isAcceptable: (broker) =>
      isAlive(broker) && isReplicaOnline(context, partition, target, broker),
    defaultDirectory: (broker) => context.defaultDirectory(broker),
  });
  if (change === undefined) return undefined;
  const draft = { partitionId, topicId: topic.id, ...change };
  return metadataRecord('PartitionChangeRecord', recordVersion.partition(metadataVersion), draft);
}

/** A replica whose directory was lost can lead as soon as it has a new one. */
function isReplicaOnline(
  { image }: ControllerContext,
  partition: PartitionRegistration,
  { directories }: PartitionTarget,
  id: NodeId,
): boolean {
  const broker = image.broker(id);
  if (broker === undefined) return false;
  const current = directoryOf(partition, id) ?? DIRECTORY_LOST;
  const next = directories?.get(id) ?? current;
  return hasOnlineDirectory(broker, current) || hasOnlineDirectory(broker, next);
}

/** Returns the change to write, or `undefined` if nothing changes. */
export function buildPartitionChange(
  partition: PartitionRegistration,
  target: PartitionTarget,
  rules: PartitionRules,
): PartitionChange | undefined {
  const draft = new Draft(partition, target, rules);
  draft.completeReassignment();
  draft.populateElr();
  draft.elect();
  draft.raiseEpochForLostReplica();
  draft.writeElr();
  draft.writeIsr();
  draft.raiseEpochForShrunkIsr();
  draft.writeLastKnownLeader();
  draft.writeAssignment();
  draft.writeRecovery();
  const { change } = draft;
  return Object.keys(change).length === 0 ? undefined : change;
}

/** Builds one change. The order of the steps matters. */
class Draft {
  readonly change: PartitionChange = {};
  private replicas: readonly NodeId[];
  private isr: readonly NodeId[];
  private removing: readonly NodeId[];
  private adding: readonly NodeId[];
  private elr: readonly NodeId[];

  constructor(
    private readonly partition: PartitionRegistration,
    private readonly target: PartitionTarget,
    private readonly rules: PartitionRules,
  ) {
    this.replicas = target.replicas ?? partition.replicas;
    this.isr = target.isr ?? partition.isr;
    this.removing = target.removingReplicas ?? partition.removingReplicas;
    this.adding = target.addingReplicas ?? partition.addingReplicas;
    this.elr = partition.elr;
  }

  completeReassignment(): void {
    const { replicas, adding, removing } = this;
    const completed = completeReassignment({ replicas, adding, removing }, this.isr);
    if (completed === undefined) return;
    this.replicas = completed.replicas;
    this.isr = completed.isr;
    this.adding = [];
    this.removing = [];
  }

  /**
   * A replica that leaves an ISR below min.insync.replicas still has all committed records, so it
   * becomes eligible. This does not apply to a replica that is removed from the partition, because
   * its log is deleted.
   */
  populateElr(): void {
    if (!this.rules.elrIsEnabled) return;
    if (this.isr.length >= this.rules.minInsyncReplicas) {
      this.elr = [];
      return;
    }
    const losers = this.target.mayHaveLostRecords ?? [];
    const candidates = new Set([...this.elr, ...this.partition.isr]);
    this.elr = [...candidates]
      .filter((node) => this.replicas.includes(node))
      .filter((node) => !this.isr.includes(node) && !losers.includes(node))
      .sort((a, b) => a - b);
  }

  elect(): void {
    const { partition } = this;
    const { leader, isUnclean } = electLeader({
      kind: this.target.election ?? 'online',
      partition,
      targetReplicas: this.replicas,
      targetIsr: this.isr,
      targetElr: this.elr,
      isAcceptable: this.rules.isAcceptable,
      elrIsEnabled: this.rules.elrIsEnabled,
    });
    if (leader === partition.leader) return;
    if (this.elr.includes(leader)) {
      this.isr = [leader];
      this.elr = this.elr.filter((node) => node !== leader);
    }
    this.change.leader = leader;
    if (!isUnclean) return;
    this.change.isr = [leader];
    if (!partition.isRecovering) this.change.leaderRecoveryState = 1;
  }

  /** Raise the leader epoch, so that a removed replica cannot acknowledge records any more. */
  raiseEpochForLostReplica(): void {
    if (this.change.leader !== undefined) return;
    if (this.partition.replicas.every((node) => this.replicas.includes(node))) return;
    this.change.leader = this.partition.leader;
  }

  writeElr(): void {
    const wasUnclean = this.change.isr !== undefined;
    if (wasUnclean || !this.rules.elrIsEnabled) this.elr = [];
    if (!isSame(this.elr, this.partition.elr)) this.change.eligibleLeaderReplicas = this.elr;
  }

  /** Without ELR the last ISR is kept, because only its members have all committed records. */
  writeIsr(): void {
    if (this.change.isr !== undefined || isSame(this.isr, this.partition.isr)) return;
    if (this.isr.length > 0 || this.rules.elrIsEnabled) this.change.isr = this.isr;
  }

  raiseEpochForShrunkIsr(): void {
    const { isr } = this.change;
    if (supports.isrShrinkWithoutNewEpoch(this.rules.metadataVersion)) return;
    if (this.change.leader !== undefined || isr === undefined) return;
    if (this.partition.isr.every((node) => isr.includes(node))) return;
    this.change.leader = this.partition.leader;
  }

  writeLastKnownLeader(): void {
    if (!this.rules.elrIsEnabled || this.change.leader === undefined) return;
    const hasLastKnown = this.partition.lastKnownElr.length > 0;
    if (this.change.leader === NO_LEADER) {
      const last = this.partition.leader;
      if (!hasLastKnown && last !== NO_LEADER) this.change.lastKnownElr = [last];
    } else if (hasLastKnown) {
      this.change.lastKnownElr = [];
    }
  }

  writeAssignment(): void {
    const { partition } = this;
    if (this.replicas.length > 0) {
      this.writeDirectories();
      if (!isSame(this.replicas, partition.replicas)) this.change.replicas = this.replicas;
    }
    if (!isSame(this.removing, partition.removingReplicas)) {
      this.change.removingReplicas = this.removing;
    }
    if (!isSame(this.adding, partition.addingReplicas)) this.change.addingReplicas = this.adding;
  }

  writeRecovery(): void {
    const { isRecovering } = this.target;
    if (isRecovering === undefined || isRecovering === this.partition.isRecovering) return;
    this.change.leaderRecoveryState = isRecovering ? 1 : 0;
  }

  private writeDirectories(): void {
    if (!supports.directories(this.rules.metadataVersion)) return;
    const { replicas, directories } = this.partition;
    const directoryOf = (node: NodeId): Uuid => {
      const requested = this.target.directories?.get(node);
      if (requested !== undefined) return requested;
      const at = replicas.indexOf(node);
      return directories[at] ?? this.rules.defaultDirectory(node);
    };
    const next = this.replicas.map(directoryOf);
    if (!isSame(next, directories)) this.change.directories = next;
  }
}

function isSame<T>(one: readonly T[], other: readonly T[]): boolean {
  return one.length === other.length && one.every((item, index) => item === other[index]);
}
