/** Describes groups for the helpers: their members, their lag, and what they have not read. */
import { type NodeId, OFFSETS_TOPIC } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { eachInTurns } from '../../base/steps';
import { sum } from '../../base/sum';
import type { MetadataImage } from '../../metadata/image/image';
import { ApiError, Errors } from '../../protocol/errors';
import {
  type ClusterClient,
  nestByTopic,
  sortAlphabetically,
} from '../../tools/admin/cluster-client';
import { fetchGroupOffsets, fetchOffsetsOfGroups } from '../../tools/admin/group-offsets';
import {
  describeAnyGroup,
  GROUP_DESCRIBERS,
  type GroupType,
  listGroupsUnsorted,
  type Member,
} from '../../tools/admin/groups';
import { inspectAll } from '../../tools/admin/inspect';
import { compareTopicPartitions, NO_LEADER } from '../../tools/admin/partitions';
import {
  batchGroups,
  countGroupBacklogs,
  type GroupBacklog,
  type ReadingGroup,
} from '../../tools/admin/unread-messages';
import type { GroupReads } from '../../tools/observer/group-reads';
import type { Nodes } from './nodes';
import { waitForMarkers } from './pending-writes';
import type { Group, GroupMember } from './types';

/** What the coordinator knows about a group. */
type StoredGroup = Pick<ReadingGroup, 'description' | 'coordinator' | 'offsets'>;

/** Reads groups from their coordinators, and adds their progress from the partitions' leaders. */
export class GroupReader {
  constructor(
    private readonly nodes: Nodes,
    private readonly reads: GroupReads,
  ) {}

  /**
   * Describes all groups, sorted by id, or just the group `onlyGroupId` if it exists. Throws
   * NotReadyError while a coordinator or a leader is not available.
   */
  describe(onlyGroupId?: string): Promise<Group[]> {
    const { nodes } = this;
    return nodes.attempt(async (client) => {
      // Without this topic there is no group, and a search for a coordinator would create it.
      if (nodes.image.topicByName(OFFSETS_TOPIC) === undefined) return [];

      // The offsets that a transaction has committed are visible only after its markers.
      await waitForMarkers(nodes, client);
      const storedGroups =
        onlyGroupId === undefined
          ? await this.#readAllGroups(client)
          : await readGroup(client, onlyGroupId);
      // A transaction may just have committed these offsets. Its messages must be visible too.
      await waitForMarkers(nodes, client);

      const groups = await this.#addProgress(client, storedGroups);
      return sortAlphabetically(groups, ({ groupId }) => groupId);
    });
  }

  async #readAllGroups(client: ClusterClient): Promise<StoredGroup[]> {
    const { nodes } = this;
    // This throws if a coordinator is missing, whose groups the list would silently omit.
    const leaders = nodes.getLeaders(OFFSETS_TOPIC);
    const groupService = nodes.freshestBroker.groups;
    const findCoordinator = (groupId: string): NodeId => {
      const partition = groupService.partitionFor(groupId);
      if (partition === undefined) return NO_LEADER;
      return leaders[partition]?.leaderId ?? NO_LEADER;
    };

    const listings = await listGroupsUnsorted(client);
    const locatedGroups = listings.map(({ group, type }) => ({
      groupId: group,
      // The nodes in this process list only the types that ottla knows.
      type: type as GroupType,
      coordinator: findCoordinator(group),
    }));

    const storedGroups: StoredGroup[] = [];
    for (const { coordinator, type, groups } of batchGroups(locatedGroups, (group) => group.type)) {
      const groupIds = groups.map(({ groupId }) => groupId);
      storedGroups.push(...(await readGroupBatch(client, coordinator, type, groupIds)));
      await nextTurn(nodes.clock);
    }
    return storedGroups;
  }

  async #addProgress(
    client: ClusterClient,
    storedGroups: readonly StoredGroup[],
  ): Promise<Group[]> {
    const { image, clock } = this.nodes;
    const readingGroups = await eachInTurns(clock, storedGroups, (storedGroup): ReadingGroup => {
      const { group: groupId, type } = storedGroup.description;
      return {
        ...storedGroup,
        starts: this.reads.listPartitionReads(groupId, image),
        readsAborted: mustReadAborted(image, groupId, type),
      };
    });

    const groups: Group[] = [];
    for (const backlog of await countGroupBacklogs(client, readingGroups)) {
      const group = toGroup(backlog);
      if (group.type === 'share') {
        groups.push({ ...group, archived: await countArchived(client, group.groupId) });
      } else {
        groups.push(group);
      }
    }
    return groups;
  }
}

/** Whether the group has to finish the records of open and aborted transactions too. */
export function mustReadAborted(
  image: MetadataImage,
  groupId: string,
  type: string | undefined,
): boolean {
  const isolation = image.configOf({ type: 'group', name: groupId }).get('share.isolation.level');
  return type === 'share' && isolation !== 'read_committed';
}

/** Reads one group of any type. The result is empty if the group does not exist. */
async function readGroup(client: ClusterClient, groupId: string): Promise<StoredGroup[]> {
  const description = await describeAnyGroup(client, groupId);
  if (description === undefined) return [];
  const offsets = await fetchGroupOffsets(client, description);
  const { id: coordinator } = await client.findCoordinator('group', groupId);
  return [{ description, coordinator, offsets: [...offsets.values()] }];
}

/** Reads groups that have the same coordinator and type, in shared requests. */
async function readGroupBatch(
  client: ClusterClient,
  coordinator: NodeId,
  type: GroupType,
  groupIds: string[],
): Promise<StoredGroup[]> {
  const descriptions = await GROUP_DESCRIBERS[type](
    (api, body) => client.sendToBroker(coordinator, api, body),
    groupIds,
  );
  const offsets = await fetchOffsetsOfGroups(client, coordinator, type, groupIds);

  const storedGroups: StoredGroup[] = [];
  for (const groupId of groupIds) {
    const groupResult = descriptions.find(({ description }) => description.group === groupId);
    const offsetResult = offsets.find((result) => result.groupId === groupId);
    if (groupResult?.errorCode === Errors.NONE && offsetResult?.errorCode === Errors.NONE) {
      storedGroups.push({
        description: groupResult.description,
        coordinator,
        offsets: offsetResult.offsets,
      });
    } else {
      // Since it was listed, the group may have been deleted, moved or converted to another type.
      storedGroups.push(...(await readGroup(client, groupId).catch(skipDisabledType)));
    }
  }
  return storedGroups;
}

/** A broker still lists the groups of a type that has been disabled, but does not describe them. */
function skipDisabledType(error: unknown): StoredGroup[] {
  if (error instanceof ApiError && error.code === Errors.UNSUPPORTED_VERSION) return [];
  throw error;
}

/** Counts the records that a share group has rejected, or that have reached the delivery limit. */
async function countArchived(client: ClusterClient, groupId: string): Promise<number> {
  const { reports } = await inspectAll(client, { kind: 'recordLocks', groupId });
  const archived = reports.flatMap(({ report }) => report.archived);
  return sum(archived.map(({ count }) => count));
}

function toGroup({ description, ...progress }: GroupBacklog): Group {
  const { group: groupId, type, state } = description;
  const members = description.members.map(toGroupMember);
  const partitions = progress.partitions.map(({ committed, end, ...lag }) => ({
    ...lag,
    committedOffset: committed,
    endOffset: end,
  }));
  return { groupId, type, state, members, ...progress, partitions };
}

function toGroupMember({ memberId, clientId, assignment }: Member): GroupMember {
  const topics = nestByTopic(
    [...assignment].sort(compareTopicPartitions),
    ({ partition }) => partition,
  );
  const entries = topics.map(({ name, partitions }) => [name, partitions]);
  return { memberId, clientId, assignment: Object.fromEntries(entries) };
}
