/** Describes groups for the helpers: their members, their lag, and what they have not read. */
import { OFFSETS_TOPIC } from '../../base/ids';
import type { MetadataImage } from '../../metadata/image/image';
import { ApiError, Errors } from '../../protocol/errors';
import { byTopic, type ClusterClient } from '../../tools/admin/cluster-client';
import { offsetsOfGroup } from '../../tools/admin/group-offsets';
import { describeAnyGroup, listGroups, type Member } from '../../tools/admin/groups';
import { inspectAll } from '../../tools/admin/inspect';
import { byPartition } from '../../tools/admin/partitions';
import { unreadOf } from '../../tools/admin/unread-messages';
import type { GroupReads } from '../../tools/observer/group-reads';
import type { Nodes } from './nodes';
import { waitForMarkers } from './pending-writes';
import type { Group, GroupMember } from './types';

/** A broker still lists the groups of a type that has been disabled, but does not describe them. */
function noneIfDisabled(error: unknown): Group[] {
  if (error instanceof ApiError && error.code === Errors.UNSUPPORTED_VERSION) return [];
  throw error;
}

/** Whether the group has to finish the records of open and aborted transactions too. */
export function readsAborted(image: MetadataImage, groupId: string, type: string | undefined) {
  const isolation = image.configOf({ type: 'group', name: groupId }).get('share.isolation.level');
  return type === 'share' && isolation !== 'read_committed';
}

/** Throws NotReadyError while a coordinator or a leader is not available. */
export class GroupReader {
  constructor(
    private readonly nodes: Nodes,
    private readonly reads: GroupReads,
  ) {}

  /** All groups, or only the one with this id if it exists. */
  describe(onlyId?: string): Promise<Group[]> {
    const { nodes } = this;
    return nodes.attempt(async (client) => {
      // FindCoordinator would create this topic.
      if (nodes.image.topicByName(OFFSETS_TOPIC) === undefined) return [];
      await waitForMarkers(nodes, client);
      if (onlyId !== undefined) return this.#describe(client, onlyId);
      // A list silently leaves out the groups that have no coordinator.
      nodes.leaders(OFFSETS_TOPIC);
      const groups: Group[] = [];
      for (const { group } of await listGroups(client)) {
        groups.push(...(await this.#describe(client, group).catch(noneIfDisabled)));
      }
      return groups;
    });
  }

  async #describe(client: ClusterClient, groupId: string): Promise<Group[]> {
    const group = await describeAnyGroup(client, groupId);
    if (group === undefined) return [];
    const offsets = await offsetsOfGroup(client, group);
    // A transaction may just have committed these offsets. Its messages must be visible too.
    await waitForMarkers(this.nodes, client);
    const starts = this.reads.of(groupId, this.nodes.image);
    const reader = { ...group, readsAborted: readsAborted(this.nodes.image, groupId, group.type) };
    const progress = await unreadOf(client, reader, offsets, starts);
    const partitions = progress.partitions.map(({ committed, end, ...rest }) => ({
      ...rest,
      committedOffset: committed,
      endOffset: end,
    }));
    const { type, state, members } = group;
    const failures = type === 'share' && { archived: await countArchived(client, groupId) };
    const figures = { ...progress, ...failures, partitions };
    return [{ groupId, type, state, members: members.map(memberOf), ...figures }];
  }
}

async function countArchived(client: ClusterClient, groupId: string): Promise<number> {
  const { reports } = await inspectAll(client, { kind: 'recordLocks', groupId });
  return reports
    .flatMap(({ report }) => report.archived)
    .reduce((sum, { count }) => sum + count, 0);
}

function memberOf({ memberId, clientId, assignment }: Member): GroupMember {
  const topics = byTopic([...assignment].sort(byPartition), ({ partition }) => partition);
  const entries = topics.map(({ name, partitions }) => [name, partitions]);
  return { memberId, clientId, assignment: Object.fromEntries(entries) };
}
