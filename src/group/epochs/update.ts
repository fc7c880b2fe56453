/** Collects what one input changes in a group with epochs. */
import type { Settings } from '../../settings/settings';
import type { GroupNow } from '../group';
import type { RebalanceCause } from '../rebalance-history';
import { GroupUpdate } from '../update';
import type { EpochGroup, EpochRecord } from './group';
import type { AssignmentJob, EpochSoftState, NewTargets } from './soft-state';

/** The settings in force for one group. */
export interface GroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
  readonly mayUseWorker: boolean;
  /** The assignor if no member asks for one; undefined for the broker's default. */
  readonly assignor: string | undefined;
}

/** A run of the assignor that has not started yet. */
export interface AssignorRun {
  /** Plain data for the worker thread. */
  readonly input: unknown;
  /** About how many steps the assignor takes. */
  readonly size: number;
  readonly compute: () => NewTargets;
}

/**
 * `write` applies each record to a draft of the group, so the next step sees its effect. The stored
 * group changes only when the log has accepted the records. The abstract methods are all that
 * `target-assignment.ts` needs to know about a kind of group.
 */
export abstract class EpochGroupUpdate<
  Group extends EpochGroup = EpochGroup,
  Soft extends EpochSoftState = EpochSoftState,
> extends GroupUpdate {
  abstract readonly config: GroupConfig;
  /** Set this if the group needs a new target assignment. `updateEpoch` acts on it. */
  cause: RebalanceCause | undefined;
  /** The soft state of a group without members. */
  abstract readonly noSoft: Soft;
  #draft: Group | undefined;
  #soft: Soft | undefined;

  constructor(
    readonly before: Group,
    soft: Soft | undefined,
    now: GroupNow,
    settings: Settings,
  ) {
    super(before.groupId, now, settings);
    this.#soft = soft;
  }

  /** Changes when anything but the members requires a new assignment. */
  abstract metadataHash(): bigint;
  abstract prepareAssignor(): AssignorRun;
  /** Adds to the timeline what the records of this update mean for the running rebalance. */
  abstract reportProgress(): void;
  abstract writeEpoch(epoch: number, metadataHash: bigint): void;
  abstract writeTarget(memberId: string, target: unknown): void;
  abstract writeAssignmentEpoch(assignmentEpoch: number, assignmentTimestamp: number): void;

  /** The group with all records so far. Get it again after a `write`. */
  get group(): Group {
    return this.#draft ?? this.before;
  }

  override write(record: EpochRecord): void {
    super.write(record);
    this.#draft ??= this.before.draft() as Group;
    this.#draft.replay(record);
  }

  get soft(): Soft {
    return this.#soft ?? this.noSoft;
  }

  changeSoft(change: Partial<Soft> | Partial<EpochSoftState>): void {
    this.#soft = { ...this.soft, ...change };
    this.changes.push({ kind: 'epochs', groupId: this.groupId, soft: this.#soft });
  }

  /** The result comes back as the input `GroupKind.onAssigned`. */
  sendToWorker(job: AssignmentJob, input: unknown): void {
    this.changeSoft({ job });
    const id = JSON.stringify([this.groupId, job.id]);
    this.effects.push({ kind: 'send', id, to: { kind: 'worker' }, request: input });
  }
}
