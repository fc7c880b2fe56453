/** Describes groups for the helpers: their members, their lag, and what they have not read. */
import { byTopic, type ClusterClient } from '../../admin/cluster-client';
import { describeAnyGroup, listGroups, type Member } from '../../admin/groups';
import { inspectAll } from '../../admin/inspect';
import { lagOf } from '../../admin/lag';
import { byPartition } from '../../admin/partitions';
import { unreadOf } from '../../admin/unread';
import { OFFSETS_TOPIC } from '../../base/ids';
import { ApiError, Errors } from '../../protocol/errors';
import type { LiveClients } from '../clients/live-clients';
import type { Traffic } from '../traffic/traffic';
import type { Nodes } from './nodes';
import { waitForMarkers } from './settling';
import type { Group, GroupMember } from './types';

const MAY_MATCH =
  'a pattern of the consumer may match this new topic; create it before the consumer starts';

/** A broker still lists the groups of a type that has been disabled, but does not describe them. */
function noneIfDisabled(error: unknown): Group[] {
  if (error instanceof ApiError && error.code === Errors.UNSUPPORTED_VERSION) return [];
  throw error;
}

/** Throws NotYet while a coordinator or a leader is not available. */
export class GroupReader {
  /** The topics to which `produce` has written since the last reset. */
  readonly inputTopics = new Set<string>();

  constructor(
    private readonly nodes: Nodes,
    private readonly clients: LiveClients,
    private readonly traffic: Traffic,
  ) {}

  /** All groups, or only the one with this id if it exists. */
  describe(onlyId?: string): Promise<Group[]> {
    const { nodes } = this;
    return nodes.attempt(async (client) => {
      // Asking for a coordinator would create this topic.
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
    const { lag, partitions: lags } = await lagOf(client, group);
    // A transaction may just have committed these offsets. Its messages must be visible too.
    await waitForMarkers(this.nodes, client);
    const named = group.members.map((member) => this.#withMissingTopics(member));
    const missed = this.#missedByPatterns(groupId, named);
    const members = named.map((member) => ({
      ...member,
      subscribedTopics: [...member.subscribedTopics, ...missed],
    }));
    const settings = this.nodes.image.configOf({ type: 'group', name: groupId });
    const isolation = settings.get('share.isolation.level') ?? 'read_uncommitted';
    const readsAborted = group.type === 'share' && isolation === 'read_uncommitted';
    const reader = { ...group, members, readsAborted };
    const progress = await unreadOf(client, reader, lags, this.#startsOf(groupId));
    const partitions = progress.partitions.map(({ committed, end, ...rest }) => ({
      ...rest,
      ...(rest.unread === null && missed.includes(rest.topic) && { unknownBecause: MAY_MATCH }),
      committedOffset: committed,
      endOffset: end,
    }));
    const { type, state } = group;
    const failures = type === 'share' && { givenUp: await givenUpBy(client, groupId) };
    const figures = { lag, ...progress, ...failures, partitions };
    return [{ groupId, type, state, members: members.map(memberOf), ...figures }];
  }

  /**
   * librdkafka looks up the topics that a consumer subscribes to, and names only the existing ones
   * when it joins a classic group. It notices the others minutes after they are created.
   */
  #withMissingTopics(member: Member): Member {
    const { clientId, subscribedTopics } = member;
    const missing = [...this.traffic.connections.values()].flatMap((connection) => {
      const { found = [], missing = [] } = connection.failedLookup ?? {};
      const isSubscription =
        connection.clientId === clientId &&
        found.length === subscribedTopics.length &&
        found.every((topic) => subscribedTopics.includes(topic));
      return isSubscription ? missing : [];
    });
    return { ...member, subscribedTopics: [...subscribedTopics, ...missing] };
  }

  /**
   * The broker cannot tell whether a new topic matches the pattern of a classic member. The topics
   * that the test writes to are probably meant for it. Those that services write to may be output.
   */
  #missedByPatterns(groupId: string, members: readonly Member[]): string[] {
    const subscribed = new Set(members.flatMap(({ subscribedTopics }) => subscribedTopics));
    return [...this.inputTopics].filter(
      (topic) => !subscribed.has(topic) && this.clients.mayHaveMissed(groupId, topic),
    );
  }

  /** Where the group began to read each partition, and what it has skipped. */
  #startsOf(groupId: string) {
    return this.clients.progress.of(groupId).flatMap(({ topicId, partition, start, skipped }) => {
      const topic = this.nodes.image.topicById(topicId ?? '')?.name;
      return topic === undefined ? [] : { topic, partition, offset: start, skipped };
    });
  }
}

async function givenUpBy(client: ClusterClient, groupId: string): Promise<number> {
  const { answers } = await inspectAll(client, { kind: 'recordLocks', groupId });
  return answers.flatMap(({ answer }) => answer.givenUp).reduce((sum, { count }) => sum + count, 0);
}

function memberOf({ memberId, clientId, assignment }: Member): GroupMember {
  const topics = byTopic([...assignment].sort(byPartition), ({ partition }) => partition);
  const entries = topics.map(({ name, partitions }) => [name, partitions]);
  return { memberId, clientId, assignment: Object.fromEntries(entries) };
}
