/**
 * Tracks which members are running, and in which topics running clients have a position. A client
 * counts as running until it closes its connection. If the test dropped the connection, the client
 * is expected to reconnect.
 */
import { BoundedMap } from '../../base/bounded-map';
import type { Session } from '../../server/session';
import { memberKey } from '../../tools/observer/consumer-connection';
import type { GroupReads } from '../../tools/observer/group-reads';
import type { PartitionProgress } from '../../tools/observer/partition-progress';
import type { ClientConnection } from './client-connection';

/** A client that exits during an outage never reconnects. */
const MAX_RECONNECTING = 10_000;

export class ActiveConsumers {
  /** The topics and members of dropped connections by client id, until they are used again. */
  readonly #reconnecting = new BoundedMap<string, Record<'topics' | 'members', Set<string>>>(
    MAX_RECONNECTING,
  );

  constructor(
    private readonly open: ReadonlyMap<Session, ClientConnection>,
    private readonly reads: GroupReads,
  ) {}

  /** The `memberKey` of the connected members, and of those that are expected to reconnect. */
  get members(): Record<'connected' | 'reconnecting', Set<string>> {
    const dropped = [...this.#reconnecting.values()].flatMap(({ members }) => [...members]);
    const fetching = [...this.reads.assigned()].filter(({ isFetched }) => isFetched);
    return {
      connected: new Set([...this.open.values()].flatMap(membersOf)),
      // After an error or a timeout, a client closes only the connection to its coordinator.
      reconnecting: new Set([...dropped, ...fetching.map(memberKey)]),
    };
  }

  /** By group id, the topics of members that have no connection but are expected to reconnect. */
  get topicsOfReconnecting(): Map<string, Set<string>> {
    const { connected, reconnecting } = this.members;
    const topics = new Map<string, Set<string>>();
    for (const { topic, ...ids } of this.reads.assigned()) {
      if (connected.has(memberKey(ids)) || !reconnecting.has(memberKey(ids))) continue;
      topics.set(ids.groupId, (topics.get(ids.groupId) ?? new Set<string>()).add(topic));
    }
    return topics;
  }

  /** A client id can occur several times. */
  *topicsByClient(): Iterable<[clientId: string, topics: Iterable<string>]> {
    for (const [clientId, { topics }] of this.#reconnecting) yield [clientId, topics];
    for (const connection of this.open.values()) yield [connection.clientId, topicsOf(connection)];
  }

  /**
   * The connections that keep a topic in use, but whose close the broker would not notice yet.
   * librdkafka closes with a request behind its waiting Fetch, and the broker resumes reading only
   * after that Fetch.
   */
  get uncertain(): ClientConnection[] {
    const assigned = new Set(Array.from(this.reads.assigned(), ({ topic }) => topic));
    return [...this.open.values()].filter(
      (open) => open.session.isReadingPaused && topicsOf(open).some((name) => !assigned.has(name)),
    );
  }

  /** Called when an outage or an injected fault drops the connection. */
  onDropped(connection: ClientConnection): void {
    const { topics = [], members = [] } = this.#reconnecting.get(connection.clientId) ?? {};
    const isOutsideGroups = (at: PartitionProgress) => this.reads.groupsOf(at).length === 0;
    const reconnecting = {
      // A member may leave and never fetch again. Until then, its subscription keeps its topics.
      topics: new Set([...topics, ...topicsOf(connection, isOutsideGroups)]),
      members: new Set([...members, ...membersOf(connection)]),
    };
    if (reconnecting.topics.size + reconnecting.members.size > 0) {
      this.#reconnecting.setNewest(connection.clientId, reconnecting);
    }
    connection.status.wasDropped = true;
  }

  onRequest(connection: ClientConnection): void {
    const reconnecting = this.#reconnecting.get(connection.clientId);
    if (reconnecting === undefined) return;
    for (const topic of topicsOf(connection)) reconnecting.topics.delete(topic);
    for (const member of membersOf(connection)) reconnecting.members.delete(member);
    if (reconnecting.topics.size + reconnecting.members.size === 0)
      this.#reconnecting.delete(connection.clientId);
  }
}

const membersOf = ({ consumer, status }: ClientConnection) =>
  status.wasDropped ? [] : (consumer?.membership.recentMembers ?? []);

const topicsOf = (
  { consumer, status }: ClientConnection,
  counts = (_at: PartitionProgress) => true,
): string[] =>
  [...(consumer === undefined || status.wasDropped ? [] : consumer.topics)].flatMap(
    ([topic, partitions]) =>
      [...partitions.values()].some((at) => at.hasPosition && counts(at)) ? topic : [],
  );
