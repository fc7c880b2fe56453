/** Describes groups for the helpers: their members, their lag, and what they have not read. */
import { type ClusterClient, groupBy } from '../../admin/cluster-client';
import { describeGroup, listGroups, type Member } from '../../admin/groups';
import { byPartition } from '../../admin/partitions';
import { progressOf } from '../../admin/unread';
import { OFFSETS_TOPIC } from '../../base/ids';
import type { Progress } from '../clients/progress';
import type { Nodes } from './nodes';
import type { Group, GroupMember } from './types';

/** Throws NotYet while a coordinator or a leader is not available. */
export class GroupReader {
  constructor(
    private readonly nodes: Nodes,
    private readonly progress: Progress,
  ) {}

  /** All groups, or only the one with this id if it exists. */
  describe(onlyId?: string): Promise<Group[]> {
    const { nodes } = this;
    return nodes.attempt(async (client) => {
      // Asking for a coordinator would create this topic.
      if (nodes.image.topicByName(OFFSETS_TOPIC) === undefined) return [];
      if (onlyId !== undefined) return this.#describe(client, onlyId);
      // A list silently leaves out the groups that have no coordinator.
      nodes.leaders(OFFSETS_TOPIC);
      const groups: Group[] = [];
      for (const { group } of await listGroups(client)) {
        groups.push(...(await this.#describe(client, group)));
      }
      return groups;
    });
  }

  async #describe(client: ClusterClient, groupId: string): Promise<Group[]> {
    const group = await describeGroup(client, groupId);
    if (group === undefined) return [];
    const progress = await progressOf(client, group, this.#startsOf(groupId));
    const partitions = progress.partitions.map(({ committed, end, ...rest }) => ({
      ...rest,
      committedOffset: committed,
      endOffset: end,
    }));
    const { type, state, members } = group;
    return [{ groupId, type, state, members: members.map(memberOf), ...progress, partitions }];
  }

  /** Where the group began to read each partition, and what it has skipped. */
  #startsOf(groupId: string) {
    return this.progress.of(groupId).flatMap(({ topicId, partition, start, skipped }) => {
      const topic = this.nodes.image.topicById(topicId ?? '')?.name;
      return topic === undefined ? [] : { topic, partition, offset: start, skipped };
    });
  }
}

function memberOf({ memberId, clientId, assignment }: Member): GroupMember {
  const byTopic = groupBy([...assignment].sort(byPartition), ({ topic }) => topic);
  const entries = byTopic.map(([topic, all]) => [topic, all.map(({ partition }) => partition)]);
  return { memberId, clientId, assignment: Object.fromEntries(entries) };
}
