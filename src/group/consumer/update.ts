/** Collects what one input changes in a consumer group. */
import type { Settings } from '../../settings/settings';
import type { GroupNow } from '../group';
import { GroupUpdate, type RebalanceCause } from '../update';
import { type ConsumerGroupConfig, groupConfig } from './config';
import { ConsumerGroup } from './group';
import type { ConsumerRecord } from './record';
import type { AssignmentJob, ConsumerSoftState } from './soft-state';

/**
 * `write` applies each record to a draft of the group, so the next step sees its effect. The stored
 * group changes only when the log has accepted the records.
 */
export class ConsumerGroupUpdate extends GroupUpdate {
  readonly config: ConsumerGroupConfig;
  /** Set this if the group needs a new target assignment. `updateEpoch` acts on it. */
  cause: RebalanceCause | undefined;
  #draft: ConsumerGroup | undefined;
  #soft: ConsumerSoftState;

  constructor(
    readonly before: ConsumerGroup,
    soft: ConsumerSoftState,
    now: GroupNow,
    settings: Settings,
  ) {
    super(before.groupId, now, settings);
    this.config = groupConfig(before.groupId, now.image, settings);
    this.#soft = soft;
  }

  /** The group with all records so far. Get it again after a `write`. */
  get group(): ConsumerGroup {
    return this.#draft ?? this.before;
  }

  override write(record: ConsumerRecord): void {
    super.write(record);
    this.#draft ??= new ConsumerGroup(this.groupId, this.before);
    this.#draft.replay(record);
  }

  get soft(): ConsumerSoftState {
    return this.#soft;
  }

  changeSoft(change: Partial<ConsumerSoftState>): void {
    this.#soft = { ...this.#soft, ...change };
    this.changes.push({ kind: 'consumer', groupId: this.groupId, soft: this.#soft });
  }

  /** The result comes back as the input `ConsumerGroups.onAssigned`. */
  sendToWorker(job: AssignmentJob): void {
    this.changeSoft({ job });
    const id = JSON.stringify([this.groupId, job.id]);
    this.effects.push({ kind: 'send', id, to: { kind: 'worker' }, request: job.input });
  }
}
