/** Describes groups for the helpers: their members, their lag, and what they have not read. */
import { type NodeId, OFFSETS_TOPIC } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { eachInTurns } from '../../base/steps';
import type { MetadataImage } from '../../metadata/image/image';
import { ApiError, Errors } from '../../protocol/errors';
import { byTopic, type ClusterClient, sortedBy } from '../../tools/admin/cluster-client';
import { offsetsOfGroup, offsetsOfGroups } from '../../tools/admin/group-offsets';
import {
  DESCRIBE,
  describeAnyGroup,
  type GroupType,
  listGroupsUnsorted,
  type Member,
} from '../../tools/admin/groups';
import { inspectAll } from '../../tools/admin/inspect';
import { byPartition } from '../../tools/admin/partitions';
import { batchesOf, type ReadingGroup, unreadOfGroups } from '../../tools/admin/unread-messages';
import type { GroupReads } from '../../tools/observer/group-reads';
import type { Nodes } from './nodes';
import { waitForMarkers } from './pending-writes';
import type { Group, GroupMember } from './types';

/** What the coordinator knows about a group. */
type StoredGroup = Pick<ReadingGroup, 'description' | 'coordinator' | 'offsets'>;

/** A broker still lists the groups of a type that has been disabled, but does not describe them. */
function noneIfDisabled(error: unknown): StoredGroup[] {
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
      const stored = await (onlyId === undefined
        ? this.#readAll(client)
        : readGroup(client, onlyId));
      // A transaction may just have committed these offsets. Its messages must be visible too.
      await waitForMarkers(nodes, client);
      return sortedBy(await this.#addProgress(client, stored), ({ groupId }) => groupId);
    });
  }

  async #readAll(client: ClusterClient): Promise<StoredGroup[]> {
    const { nodes } = this;
    // A list silently leaves out the groups that have no coordinator.
    const leaders = nodes.leaders(OFFSETS_TOPIC);
    const service = nodes.newest.groups;
    const listed = (await listGroupsUnsorted(client)).map(({ group, type }) => ({
      groupId: group,
      type: type as GroupType,
      coordinator: leaders[service.partitionFor(group) ?? -1]?.registration?.leader ?? -1,
    }));
    const stored: StoredGroup[] = [];
    for (const { coordinator, type, groups } of batchesOf(listed, (group) => group.type)) {
      const groupIds = groups.map(({ groupId }) => groupId);
      stored.push(...(await readBatch(client, coordinator, type, groupIds)));
      await nextTurn(nodes.clock);
    }
    return stored;
  }

  async #addProgress(client: ClusterClient, stored: readonly StoredGroup[]): Promise<Group[]> {
    const { image, clock } = this.nodes;
    const reading = await eachInTurns(clock, stored, ({ description, coordinator, offsets }) => ({
      description,
      coordinator,
      offsets,
      starts: this.reads.of(description.group, image),
      readsAborted: readsAborted(image, description.group, description.type),
    }));
    const groups: Group[] = [];
    for (const { description, ...progress } of await unreadOfGroups(client, reading)) {
      const partitions = progress.partitions.map(({ committed, end, ...rest }) => ({
        ...rest,
        committedOffset: committed,
        endOffset: end,
      }));
      const { group: groupId, type, state, members } = description;
      const failures = type === 'share' && { archived: await countArchived(client, groupId) };
      const figures = { ...progress, ...failures, partitions };
      groups.push({ groupId, type, state, members: members.map(memberOf), ...figures });
    }
    return groups;
  }
}

/** Empty if the group does not exist. */
async function readGroup(client: ClusterClient, groupId: string): Promise<StoredGroup[]> {
  const description = await describeAnyGroup(client, groupId);
  if (description === undefined) return [];
  const offsets = await offsetsOfGroup(client, description);
  const { id: coordinator } = await client.coordinatorOf('group', groupId);
  return [{ description, coordinator, offsets: [...offsets.values()] }];
}

async function readBatch(
  client: ClusterClient,
  coordinator: NodeId,
  type: GroupType,
  groupIds: string[],
): Promise<StoredGroup[]> {
  const descriptions = await DESCRIBE[type](
    (api, body) => client.toBroker(coordinator, api, body),
    groupIds,
  );
  const offsets = await offsetsOfGroups(client, coordinator, type, groupIds);
  const stored: StoredGroup[] = [];
  for (const groupId of groupIds) {
    const described = descriptions.find(({ description }) => description.group === groupId);
    const committed = offsets.find((result) => result.groupId === groupId);
    if (described?.errorCode === Errors.NONE && committed?.errorCode === Errors.NONE) {
      stored.push({ description: described.description, coordinator, offsets: committed.offsets });
    } else {
      // Since it was listed, the group may have been deleted, moved or converted to another type.
      stored.push(...(await readGroup(client, groupId).catch(noneIfDisabled)));
    }
  }
  return stored;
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
