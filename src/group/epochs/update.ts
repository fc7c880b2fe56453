/** Collects what one input changes in a group with epochs. */
import type { Settings } from '../../settings/settings';
import type { GroupEnv } from '../group';
import type { RebalanceCause } from '../rebalance-history';
import { GroupUpdate } from '../update';
import { type GroupConfig, groupConfig } from './config';
import type { EpochGroup, EpochRecord } from './group';
import type { AssignmentJob, EpochSoftState, NewTargets } from './soft-state';

/** A run of the assignor that has not started yet. */
export interface AssignorRun {
  /** The worker thread finds the task by its name: list it in `tools/offload-worker.ts`. */
  readonly task: { readonly name: string; work(input: never): NewTargets };
  /** The argument of the task: plain data, so that it can go to another thread. */
  readonly input: unknown;
  /** About how many steps the assignor takes. */
  readonly size: number;
}

/**
 * `write` applies each record to a draft of the group, so the next step sees its effect. The stored
 * group changes only when the log has accepted the records. The abstract methods are all that
 * `target-assignment.ts` needs to know about a group type.
 */
export abstract class EpochGroupUpdate<
  Group extends EpochGroup = EpochGroup,
  Soft extends EpochSoftState = EpochSoftState,
> extends GroupUpdate {
  readonly config: GroupConfig;
  /** Set this if the group needs a new target assignment. `updateEpoch` acts on it. */
  cause: RebalanceCause | undefined;
  /** The soft state of a group without members. */
  abstract readonly noSoft: Soft;
  #draft: Group | undefined;
  #soft: Soft | undefined;

  constructor(
    readonly before: Group,
    soft: Soft | undefined,
    env: GroupEnv,
    settings: Settings,
  ) {
    super(before.groupId, env, settings);
    this.config = groupConfig(before, env.image, settings);
    this.#soft = soft;
  }

  /** Changes when anything but the members requires a new assignment. */
  abstract metadataHash(): bigint;
  /** A subclass may return the result instead, if that takes at most `maxSize` steps. */
  abstract prepareAssignor(maxSize: number): AssignorRun | NewTargets;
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

  /** Each member that joins or leaves starts a rebalance of its own. */
  override reportRebalance(cause: RebalanceCause, fields: Record<string, number>): void {
    super.reportRebalance(cause, fields);
    const { kind, member } = cause;
    if (member === undefined) return;
    if (kind === 'member_joined') this.addToTimeline({ joined: [member] });
    else if (!this.group.members.has(member.memberId)) this.addToTimeline({ left: [member] });
  }

  /** Adds the progress of the running rebalance to the timeline. */
  reportProgress(): void {
    const { state, epoch, members } = this.group;
    if (state !== 'Stable' && state !== 'Empty') return;
    this.addToTimeline({ result: { epoch, members: members.size } });
  }

  /** The result comes back as the input `GroupTypeHandler.onAssigned`. */
  sendToWorker(job: AssignmentJob, run: AssignorRun): void {
    this.changeSoft({ job });
    const id = JSON.stringify([this.groupId, job.id]);
    this.effects.push({ kind: 'send', id, to: { kind: 'worker' }, request: run });
  }
}
