/** A streams group as StreamsGroupDescribe shows it, and as its members see each other. */
import type { MetadataImage } from '../../metadata/image/image';
import type { ResponseDraft } from '../../protocol/api';
import type { StreamsGroupDescribe } from '../../protocol/apis/streams-group-describe';
import { Errors } from '../../protocol/errors';
import type { Element } from '../../protocol/schema';
import type { StreamsGroup } from './group';
import { listOf, listsOf, type Task } from './tasks';
import { type InternalTopic, inputsOf } from './topology';
import type { StreamsGroupUpdate } from './update';

export type DescribedStreamsGroup = Element<ResponseDraft<typeof StreamsGroupDescribe>['groups']>;

export function describeGroup(update: StreamsGroupUpdate): DescribedStreamsGroup {
  const { group } = update;
  const members = group.members.values().map((member) => {
    const { memberEpoch, assigned } = group.assignmentOf(member.memberId);
    const { taskOffsets, taskEndOffsets } = update.reportOf(member.memberId);
    return {
      ...member,
      memberEpoch,
      taskOffsets: [...taskOffsets.values()],
      taskEndOffsets: [...taskEndOffsets.values()],
      assignment: listsOf(assigned.active.keys(), assigned.standby),
      targetAssignment: group.targetOf(member.memberId),
      isClassic: false,
    };
  });
  return {
    errorCode: Errors.NONE,
    groupId: group.groupId,
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    topology: describeTopology(update),
    members,
    assignorName: 'sticky',
  };
}

/** Shows the actual partition counts once the group is ready, and otherwise the requested ones. */
function describeTopology({ group: { topology }, layout, env }: StreamsGroupUpdate) {
  const sized = (topics: readonly InternalTopic[]): InternalTopic[] =>
    topics
      .map((topic) => {
        const existing = layout.problem ? undefined : env.image.topicByName(topic.name);
        return { ...topic, partitions: existing?.partitions.length ?? topic.partitions };
      })
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  const subtopologies = Array.from(topology.subtopologies.values(), (one) => ({
    subtopologyId: one.subtopologyId,
    sourceTopics: [...one.sourceTopics].sort(),
    repartitionSinkTopics: [...one.repartitionSinkTopics].sort(),
    stateChangelogTopics: sized(one.stateChangelogTopics),
    repartitionSourceTopics: sized(one.repartitionSourceTopics),
  }));
  return { epoch: topology.epoch, subtopologies };
}

export const describeError = (
  groupId: string,
  errorCode: number,
  errorMessage: string | null = null,
): DescribedStreamsGroup => ({
  errorCode,
  errorMessage,
  groupId,
  groupState: '',
  groupEpoch: 0,
  assignmentEpoch: 0,
  members: [],
});

/** For interactive queries: the partitions that each member with an endpoint has state for. */
export function endpointsOf(group: StreamsGroup, image: MetadataImage) {
  const partitionsOf = (tasks: Iterable<Task>) =>
    listOf(tasks).flatMap(({ subtopologyId, partitions: numbers }) => {
      const subtopology = group.topology.subtopologies.get(subtopologyId);
      return (subtopology ? inputsOf(subtopology) : []).flatMap((topic) => {
        // An input can be smaller than the others, or be deleted.
        const size = image.topicByName(topic)?.partitions.length ?? 0;
        const partitions = numbers.filter((partition) => partition < size);
        return partitions.length === 0 ? [] : [{ topic, partitions }];
      });
    });
  return group.members.values().flatMap(({ memberId, userEndpoint }) => {
    if (userEndpoint === null) return [];
    const { active, standby } = group.assignmentOf(memberId).assigned;
    const activePartitions = partitionsOf(active.keys());
    return [{ userEndpoint, activePartitions, standbyPartitions: partitionsOf(standby) }];
  });
}
