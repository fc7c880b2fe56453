/** Collects what one input changes in a streams group. */
import { readList } from '../../settings/definition';
import { groupNumber } from '../../settings/group-values';
import { RevokingGroupUpdate } from '../epochs/revocation';
import { hashOf } from '../epochs/target-assignment';
import type { AssignorRun } from '../epochs/update';
import type { StreamsGroup } from './group';
import { type CurrentLayout, layoutIn } from './layout';
import { epochRecord, targetEpochRecord, targetRecord } from './record';
import { NO_REPORT, NO_SOFT_STATE, type StreamsSoftState, type TaskReport } from './soft-state';
import { assignTasksTask, type StickyInput, stepsOf } from './sticky';
import type { TaskLists } from './tasks';

export class StreamsGroupUpdate extends RevokingGroupUpdate<StreamsGroup, StreamsSoftState> {
  readonly noSoft = NO_SOFT_STATE;
  /** The group's own config overrides. */
  readonly own = this.env.image.configOf({ type: 'group', name: this.groupId });

  /** The group's setting, or else the broker's. */
  number(name: Parameters<typeof groupNumber>[1]): number {
    return groupNumber(this.own, name, this.settings);
  }

  /** The client tags that each member should have. The assignor does not use them yet. */
  get requiredTags(): readonly string[] {
    const text = this.own.get('streams.rack.aware.assignment.tags');
    return text === undefined
      ? this.settings.get('group.streams.rack.aware.assignment.tags')
      : readList(text.trim());
  }

  get layout(): CurrentLayout {
    return layoutIn(this.env.image, this.group.topology);
  }

  reportOf(memberId: string): TaskReport {
    return this.soft.reports.get(memberId) ?? NO_REPORT;
  }

  /** Undefined removes the report. */
  setReport(memberId: string, report: TaskReport | undefined): void {
    const reports = new Map(this.soft.reports);
    if (report === undefined) reports.delete(memberId);
    else reports.set(memberId, report);
    this.changeSoft({ reports });
  }

  raiseEndpointEpoch(): void {
    this.changeSoft({ endpointEpoch: (this.soft.endpointEpoch + 1) % 2 ** 31 });
  }

  /** Whether the group is ready follows from the topics, so the hash covers that too. */
  metadataHash(): bigint {
    return hashOf([this.#assignmentConfigs(), String(this.layout.topicsHash)]);
  }

  /** While the group is not ready, there are no tasks. So all members lose theirs. */
  prepareAssignor(): AssignorRun {
    const { group } = this;
    const { taskCounts } = this.layout;
    const input: StickyInput = {
      subtopologies: Array.from(group.topology.subtopologies, ([id, subtopology]) => ({
        id,
        taskCount: taskCounts.get(id) ?? 0,
        isStateful: subtopology.stateChangelogTopics.length > 0,
      })),
      members: group.members.values().map(({ memberId, instanceId, processId }) => ({
        memberId,
        instanceId,
        processId,
        target: group.targets.get(memberId),
        offsets: this.reportOf(memberId).taskOffsets,
      })),
      standbys: this.number('streams.num.standby.replicas'),
    };
    return { task: assignTasksTask, input, size: stepsOf(input) };
  }

  writeEpoch(epoch: number, metadataHash: bigint): void {
    const { topology, metadata } = this.group;
    const value = {
      epoch,
      metadataHash,
      validatedTopologyEpoch: this.layout.problem === undefined ? topology.epoch : -1,
      lastAssignmentConfigs: this.#assignmentConfigs(),
      // Kafka needs these for its topology description plug-in if the group moves back to it.
      storedDescriptionTopologyEpoch: metadata?.storedDescriptionTopologyEpoch ?? -1,
      failedDescriptionTopologyEpoch: metadata?.failedDescriptionTopologyEpoch ?? -1,
    };
    this.write(epochRecord(this.groupId, value));
  }

  writeTarget(memberId: string, target: TaskLists): void {
    this.write(targetRecord(this.groupId, memberId, target));
  }

  writeAssignmentEpoch(assignmentEpoch: number, assignmentTimestamp: number): void {
    this.write(targetEpochRecord(this.groupId, { assignmentEpoch, assignmentTimestamp }));
  }

  #assignmentConfigs(): { key: string; value: string }[] {
    const tags = this.requiredTags.join();
    return [
      { key: 'num.standby.replicas', value: String(this.number('streams.num.standby.replicas')) },
      ...(tags === '' ? [] : [{ key: 'rack.aware.assignment.tags', value: tags }]),
    ];
  }
}
