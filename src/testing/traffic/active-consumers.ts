/**
 * Tracks which group members are running, and in which topics running clients have a position.
 * A reset keeps those members in their groups, and lets the offsets of those topics continue.
 */
import { BoundedMap } from '../../base/bounded-map';
import type { Session } from '../../server/session';
import { toMemberKey } from '../../tools/observer/consumer-connection';
import type { GroupReads } from '../../tools/observer/group-reads';
import type { PartitionProgress } from '../../tools/observer/partition-progress';
import type { ClientConnection } from './client-connection';

/** Without a limit, clients that exit during an outage would be remembered forever. */
const MAX_RECONNECTING_CLIENTS = 10_000;

/** What a client used on its dropped connections, and has not used again since. */
interface ReconnectingClient {
  readonly topics: Set<string>;
  readonly memberKeys: Set<string>;
}

/** The running members, each as its `toMemberKey`. A member can be in both sets. */
interface RunningMembers {
  readonly connected: ReadonlySet<string>;
  /** The members whose connection a test has dropped, or whose partitions are still fetched. */
  readonly reconnecting: ReadonlySet<string>;
}

/**
 * Counts a client as running until it closes its connection. If the test drops the connection
 * instead, the client is expected to reconnect, and still counts.
 */
export class ActiveConsumers {
  readonly #reconnectingByClientId = new BoundedMap<string, ReconnectingClient>(
    MAX_RECONNECTING_CLIENTS,
  );

  constructor(
    private readonly connections: ReadonlyMap<Session, ClientConnection>,
    private readonly reads: GroupReads,
  ) {}

  get members(): RunningMembers {
    const connected = new Set([...this.connections.values()].flatMap(listMemberKeys));
    const droppedClients = [...this.#reconnectingByClientId.values()];
    const reconnecting = new Set(droppedClients.flatMap(({ memberKeys }) => [...memberKeys]));
    // After an error or a timeout, a client closes only the connection to its coordinator. So a
    // member whose partitions are still being fetched is running too.
    for (const assignment of this.reads.listAssignedPartitions()) {
      if (assignment.isFetched) reconnecting.add(toMemberKey(assignment));
    }
    return { connected, reconnecting };
  }

  /** By group id, the topics of members that have no connection but are expected to reconnect. */
  get reconnectingTopicsByGroup(): Map<string, Set<string>> {
    const { connected, reconnecting } = this.members;
    const topicsByGroup = new Map<string, Set<string>>();
    for (const assignment of this.reads.listAssignedPartitions()) {
      const key = toMemberKey(assignment);
      if (connected.has(key) || !reconnecting.has(key)) continue;
      const topics = topicsByGroup.get(assignment.groupId) ?? new Set<string>();
      topics.add(assignment.topic);
      topicsByGroup.set(assignment.groupId, topics);
    }
    return topicsByGroup;
  }

  /** Yields the topics in which each running client has a position. Client ids can repeat. */
  *listClientTopics(): Iterable<{ clientId: string; topics: Iterable<string> }> {
    for (const [clientId, { topics }] of this.#reconnectingByClientId) yield { clientId, topics };
    for (const connection of this.connections.values()) {
      yield { clientId: connection.clientId, topics: listTopicsWithPosition(connection) };
    }
  }

  /**
   * The connections that may have closed unnoticed, because the broker is not reading from them.
   * Only those count that have a position in a topic which is assigned to no group member.
   *
   * librdkafka closes with a request queued behind its waiting Fetch, and the broker resumes
   * reading the socket only after that Fetch.
   */
  get possiblyClosedConnections(): ClientConnection[] {
    const assignedTopics = new Set(
      Array.from(this.reads.listAssignedPartitions(), ({ topic }) => topic),
    );
    return [...this.connections.values()].filter(
      (connection) =>
        connection.session.isReadingPaused &&
        listTopicsWithPosition(connection).some((topic) => !assignedTopics.has(topic)),
    );
  }

  /** Keeps the topics and members of a connection that an outage or an injected fault drops. */
  onDropped(connection: ClientConnection): void {
    const client: ReconnectingClient = this.#reconnectingByClientId.get(connection.clientId) ?? {
      topics: new Set(),
      memberKeys: new Set(),
    };
    // Topics that are read through a group are left out. Their member may leave and never fetch
    // again, and then `onRequest` would never remove them.
    const isOutsideGroups = (progress: PartitionProgress) =>
      this.reads.getPossibleGroups(progress).length === 0;
    for (const topic of listTopicsWithPosition(connection, isOutsideGroups)) {
      client.topics.add(topic);
    }
    for (const key of listMemberKeys(connection)) client.memberKeys.add(key);

    if (!isEmpty(client)) this.#reconnectingByClientId.setNewest(connection.clientId, client);
    // This comes last, because a dropped connection lists no topics and no members.
    connection.status.wasDropped = true;
  }

  /** Stops expecting the clients whose connections were dropped. */
  forgetReconnectingClients(): void {
    this.#reconnectingByClientId.clear();
  }

  /** Stops expecting the topics and members that the client now uses on this connection. */
  onRequest(connection: ClientConnection): void {
    const client = this.#reconnectingByClientId.get(connection.clientId);
    if (client === undefined) return;
    for (const topic of listTopicsWithPosition(connection)) client.topics.delete(topic);
    for (const key of listMemberKeys(connection)) client.memberKeys.delete(key);
    if (isEmpty(client)) this.#reconnectingByClientId.delete(connection.clientId);
  }
}

function isEmpty({ topics, memberKeys }: ReconnectingClient): boolean {
  return topics.size === 0 && memberKeys.size === 0;
}

/** A dropped connection has no members, because `onDropped` has moved them to its client. */
function listMemberKeys({ consumer, status }: ClientConnection): readonly string[] {
  if (consumer === undefined || status.wasDropped) return [];
  return consumer.membership.recentMembers;
}

function listTopicsWithPosition(
  { consumer, status }: ClientConnection,
  isIncluded: (progress: PartitionProgress) => boolean = () => true,
): string[] {
  if (consumer === undefined || status.wasDropped) return [];
  const topics: string[] = [];
  for (const [topic, partitions] of consumer.topics) {
    const hasPosition = [...partitions.values()].some(
      (progress) => progress.hasPosition && isIncluded(progress),
    );
    if (hasPosition) topics.push(topic);
  }
  return topics;
}
