/**
 * Finds groups for Kafka's three group tools. All kinds of groups share one namespace, but each
 * tool must see only those of its own kind.
 */
import { javaHash } from '../../../base/java-hash-map';
import { CONSUMER_PROTOCOL_TYPE } from '../../../protocol/consumer-protocol';
import { Errors } from '../../../protocol/errors';
import { type ClusterClient, ResponseError } from '../../../tools/admin/cluster-client';
import {
  describeConsumerOrClassicGroup,
  describeGroupOfType,
  type GroupDescription,
  type GroupListing,
  listGroupsUnsorted,
} from '../../../tools/admin/groups';
import { fetchCommittedOffsets, type PartitionOffset } from '../../../tools/admin/offsets';
import { ToolError } from '../java-errors';
import { sortLikeHashMap } from '../java-order';

/** The groups that a tool works on. Consumer groups include those of the classic protocol. */
export type GroupKind = 'consumer' | 'share' | 'streams';

/** The offsets of a group. The keys have the form `topic-partition`. */
export type OffsetsByPartition = ReadonlyMap<string, PartitionOffset>;

/** Lists the groups of one kind, in the order in which Kafka prints them. */
export async function listGroupsOfKind(
  client: ClusterClient,
  kind: GroupKind,
): Promise<readonly GroupListing[]> {
  const listings = await client.retry(() => listGroupsUnsorted(client));
  const matches = listings.filter((listing) => hasKind(listing, kind));
  return sortLikeHashMap(matches, ({ group }) => javaHash(group));
}

function hasKind({ type, protocol }: GroupListing, kind: GroupKind): boolean {
  if (kind !== 'consumer') return type === kind;
  return (type === 'classic' || type === 'consumer') && isConsumerProtocol(protocol);
}

/** A group that only stores offsets has no protocol. Kafka Connect, for example, has its own. */
function isConsumerProtocol(protocol: string): boolean {
  return protocol === '' || protocol === CONSUMER_PROTOCOL_TYPE;
}

/**
 * Describes a consumer group, or resolves with undefined if there is none of that name. Rejects
 * with a ToolError if the members of the group are not consumers.
 */
export async function findConsumerGroup(
  client: ClusterClient,
  group: string,
): Promise<GroupDescription | undefined> {
  const description = await client.retry(() => describeConsumerOrClassicGroup(client, group));
  if (description === undefined || isConsumerProtocol(description.protocol)) return description;

  const message = `GroupId ${group} is not a consumer group (${description.protocol}).`;
  throw new ToolError(`java.lang.IllegalArgumentException: ${message}`);
}

/** Fetches the state of a group, or resolves with undefined if there is none of this kind. */
export async function findGroupState(
  client: ClusterClient,
  kind: 'share' | 'streams',
  group: string,
): Promise<string | undefined> {
  try {
    const { state } = await client.retry(() => describeGroupOfType(client, group, kind));
    return state;
  } catch (error) {
    const isMissing = error instanceof ResponseError && error.code === Errors.GROUP_ID_NOT_FOUND;
    if (isMissing) return undefined;
    throw error;
  }
}

/** Fetches the committed offsets of a streams group, without those in its repartition topics. */
export async function fetchInputOffsets(
  client: ClusterClient,
  group: string,
): Promise<OffsetsByPartition> {
  const { topology } = await describeGroupOfType(client, group, 'streams');
  const inputTopics = new Set(topology?.subtopologies.flatMap(({ sources }) => sources));
  const offsets = await fetchCommittedOffsets(client, group);
  return new Map([...offsets].filter(([, { topic }]) => inputTopics.has(topic)));
}
