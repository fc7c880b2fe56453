/** Collects what is known about a group, its clients, and the partitions that it reads. */
import type { NodeId, Offset } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { Errors } from '../../protocol/errors';
import type { RebalanceTimeline } from '../../protocol/rebalances';
import {
  type ClusterClient,
  isRequestError,
  orError,
  partitionName,
} from '../admin/cluster-client';
import { describeConfigs } from '../admin/configs';
import { currentOffsets } from '../admin/group-offsets';
import { findGroup, type GroupDescription, type Member } from '../admin/groups';
import { inspect, inspectAll } from '../admin/inspect';
import * as partitions from '../admin/partitions';
import { countMessages } from '../admin/unread-messages';
import type { Trace } from '../observer/reports/consumer-traces';
import type {
  Evidence,
  EvidenceQuery,
  PartitionCommit,
  Writes,
} from '../observer/reports/evidence';
import { Connections, isOpen, type Read } from './connections';

/** These limits keep one explanation cheap. The facts state what was left out. */
const MAX_TOPICS = 200;
const MAX_PARTITIONS = 1000;
const MAX_CLIENT_IDS = 200;
const MAX_CHANGELOGS = 20;
const MEMBERS_PER_TURN = 20;
/** How much is read to distinguish messages from markers and aborted records. */
const MAX_READ_OFFSETS = 1000;
export const MAX_READ_PARTITIONS = 50;

/** What all brokers know about their clients. It is empty with Apache Kafka. */
export interface ClientFacts extends Omit<Evidence, 'nowMs' | 'activeOrigins' | 'writes'> {
  readonly client: ClusterClient;
  readonly connections: Connections;
  /**
   * `connections` comes from an earlier request, so its ages are too low by this many milliseconds.
   * Add it to such an age before you compare it with the age of a failure, a write or a commit.
   */
  readonly sinceConnectionsMs: number;
  readonly activeOrigins: ReadonlyMap<NodeId, readonly string[]>;
  /** By topic. */
  readonly writes: ReadonlyMap<string, Writes>;
}

export interface Facts extends ClientFacts {
  /** A group that does not exist has the state `Dead`. */
  readonly description: GroupDescription;
  readonly timeline: RebalanceTimeline | undefined;
  /** The subscribed or assigned topics. Without members, those that the group has used. */
  readonly topics: readonly string[];
  readonly missingTopics: readonly string[];
  readonly states: readonly partitions.PartitionState[];
  /** Whether the group has partitions that are not in `states`, or whose offsets are unknown. */
  readonly isPartial: boolean;
  /** Compacted topics that the group neither fetches nor commits. `all` leaves them out. */
  readonly changelogs: readonly string[];
  /** Those of `states` that have a leader. There are none if a leader has failed with `error`. */
  readonly all: readonly PartitionFacts[];
  readonly error: Error | undefined;
}

export interface PartitionFacts extends partitions.PartitionState {
  readonly member: Member | undefined;
  /** The coordinator connection of the member, or of a consumer that uses `assign()`. */
  readonly own: Trace | undefined;
  /** Undefined if the member does not fetch it, or if that is unknown. */
  readonly read: Read | undefined;
  /** Whether a missing `read` proves that the member does not fetch. */
  readonly areFetchesKnown: boolean;
  /** For a share group, its start offset, and how many offsets from there on are not finished. */
  readonly committed: Offset | undefined;
  readonly lag: number | null;
  readonly commit: PartitionCommit | undefined;
  readonly start: Offset;
  /** The last stable offset, the high watermark, and where the leader's log ended before both. */
  readonly stable: Offset;
  readonly end: Offset;
  readonly logEnd: Offset | undefined;
}

export async function collectClientFacts(
  client: ClusterClient,
  query: EvidenceQuery,
  clientIds: readonly string[] = [],
): Promise<ClientFacts> {
  const some = clientIds.slice(0, MAX_CLIENT_IDS);
  const connections = await Connections.query(client, { ...query, clientIds: some });
  const { reports } = await inspectAll(client, { ...query, kind: 'evidence' });
  const joined = <Item extends { lastAgoMs: number }>(of: (all: Evidence) => readonly Item[]) =>
    reports.flatMap(({ report }) => of(report)).sort((a, b) => a.lastAgoMs - b.lastAgoMs);
  const writes = new Map<string, Writes>();
  for (const write of joined(({ writes }) => writes)) {
    if (!writes.has(write.topic)) writes.set(write.topic, write);
  }
  // An earlier coordinator still has its history. One without any commit comes last.
  const [commits = null] = reports
    .flatMap(({ report }) => report.commits ?? [])
    .sort((a, b) => (a.lastAgoMs ?? Infinity) - (b.lastAgoMs ?? Infinity));
  return {
    client,
    connections: some.length < clientIds.length ? connections.asIncomplete() : connections,
    sinceConnectionsMs: Math.max(0, (reports[0]?.report.nowMs ?? 0) - connections.nowMs),
    failures: joined(({ failures }) => failures),
    departures: joined(({ departures }) => departures),
    rejections: joined(({ rejections }) => rejections),
    advertisedAddresses: joined(({ advertisedAddresses }) => advertisedAddresses),
    activeOrigins: new Map(reports.map(({ nodeId, report }) => [nodeId, report.activeOrigins])),
    usedGroups: reports.flatMap(({ report }) => report.usedGroups),
    writes,
    commits,
  };
}

/** The order matters on a busy cluster: each offset is read after its lower bounds. */
export async function collectFacts(
  client: ClusterClient,
  description: GroupDescription,
): Promise<Facts> {
  const { group, members, state } = description;
  const offsets = state === 'Dead' ? undefined : await currentOffsets(client, description);
  const { names, clientIds } = await topicsAndClientsOf(client, description, [
    ...(offsets?.values() ?? []),
  ]);
  const topics = names.slice(0, MAX_TOPICS);
  const clients = await collectClientFacts(client, { group, topics }, clientIds);
  const metadata = await client.metadata(topics);
  const withError = (...codes: number[]) =>
    metadata.topics.flatMap(({ name, errorCode }) => (codes.includes(errorCode) && name) || []);
  const existing = partitions.partitionsIn(metadata);
  const states = existing.slice(0, MAX_PARTITIONS);
  const led = states.filter(({ leader }) => leader >= 0);
  const found = await orError(async () => ({
    logEnds: await partitions.logEndOffsets(client, led),
    stable: await partitions.offsetRanges(client, led, true),
    ends: await partitions.listOffsets(client, led, partitions.LATEST, 'uncommitted'),
  }));
  const { connections, commits } = clients;
  const owners = new Map<string, { member?: Member; own?: Trace; read?: Read | undefined }>();
  const wanted = new Set(led.map(partitionName));
  for (const [index, member] of members.entries()) {
    if (index % MEMBERS_PER_TURN === 0) await nextTurn(client.platform.clock);
    const own = description.type === 'share' ? undefined : connections.of(member);
    const related = own === undefined ? [] : connections.ofSameClient(own);
    for (const assigned of member.assignment) {
      const name = partitionName(assigned);
      if (!wanted.has(name)) continue;
      const read = connections.readOf(related, assigned, offsets?.has(name) === true);
      owners.set(name, { member, ...(own && { own }), read });
    }
  }
  const manual = members.length === 0 ? connections.manualConsumer(group) : undefined;
  if (manual !== undefined) {
    const { own, fetched } = manual;
    const related = connections.ofSameClient(own);
    for (const at of fetched.filter((each) => wanted.has(partitionName(each)))) {
      const name = partitionName(at);
      owners.set(name, { own, read: connections.readOf(related, at, offsets?.has(name) === true) });
    }
  }
  const history = new Map(commits?.partitions.map((commit) => [partitionName(commit), commit]));
  const factsOf = (partition: partitions.PartitionState): PartitionFacts | [] => {
    if (isRequestError(found)) return [];
    const name = partitionName(partition);
    const { member, own, read } = owners.get(name) ?? {};
    const [range, end] = [found.stable.get(name), found.ends.get(name)];
    if (range === undefined || end === undefined) return [];
    const { offset: committed, lag = null } = offsets?.get(name) ?? {};
    return {
      ...partition,
      member,
      own,
      // A Fetch that may come from another consumer proves nothing.
      read: read?.isAmbiguous ? undefined : read,
      areFetchesKnown:
        own !== undefined && (read ? !read.isAmbiguous : connections.whyIncomplete === undefined),
      committed,
      lag,
      commit: history.get(name),
      start: range.start,
      stable: range.end,
      end,
      logEnd: found.logEnds.get(name),
    };
  };
  const all = led.flatMap(factsOf);
  const changelogs = await changelogsIn(clients, all);
  const coordinator = state === 'Dead' ? undefined : await client.coordinatorOf('group', group);
  return {
    ...clients,
    description,
    timeline:
      coordinator &&
      (await inspect(client, coordinator.id, { kind: 'rebalances', groupId: group })),
    topics,
    missingTopics: withError(Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.INVALID_TOPIC_EXCEPTION),
    states,
    isPartial:
      all.length < led.length ||
      names.length > MAX_TOPICS ||
      existing.length > MAX_PARTITIONS ||
      withError(Errors.TOPIC_AUTHORIZATION_FAILED).length > 0,
    changelogs,
    all: all.filter(({ topic }) => !changelogs.includes(topic)),
    error: isRequestError(found) ? found : undefined,
  };
}

/**
 * Whether a member has joined or left since the group was described. The facts come from several
 * requests, so they can then contradict each other: a clean exit looks like a crash, for example.
 */
export async function isOutdated({ client, description, all }: Facts): Promise<boolean> {
  const current = await findGroup(client, description.group);
  if (current === undefined) return description.state !== 'Dead';
  const idsOf = ({ members }: GroupDescription) => `${members.map((one) => one.memberId).sort()}`;
  if (idsOf(current) !== idsOf(description)) return true;
  if (current.members.length > 0) return false;
  // A member may have joined, committed and left again.
  const offsets = await currentOffsets(client, current);
  return all.some((at) => at.committed !== offsets.get(partitionName(at))?.offset);
}

/** Quix Streams and Faust subscribe to their changelogs, but read them only to restore state. */
async function changelogsIn({ client, connections }: ClientFacts, all: readonly PartitionFacts[]) {
  const fetched = connections.all.flatMap((trace) =>
    trace.partitions.filter(({ fetch }) => fetch?.isInLatestFetch),
  );
  // A reset of a test broker commits the start offset on behalf of each running group.
  const committed = all.filter((at) => at.committed !== undefined && at.committed > at.start);
  const inputs = new Set([...fetched, ...committed].map(({ topic }) => topic));
  if (inputs.size === 0 || connections.whyIncomplete !== undefined) return [];
  const others = new Set(all.map(({ topic }) => topic).filter((topic) => !inputs.has(topic)));
  const changelogs: string[] = [];
  for (const topic of [...others].slice(0, MAX_CHANGELOGS)) {
    const configs = await orError(() => describeConfigs(client, { type: 'topic', name: topic }));
    const policy = isRequestError(configs)
      ? undefined
      : configs.find(({ name }) => name === 'cleanup.policy');
    if (policy?.value?.includes('compact')) changelogs.push(topic);
  }
  return changelogs;
}

/** A classic group reports its subscriptions only while it is stable. */
async function topicsAndClientsOf(
  client: ClusterClient,
  { group, members, state }: GroupDescription,
  offsets: readonly { readonly topic: string }[],
) {
  const names = new Set<string>();
  const clientIds = new Set(members.map(({ clientId }) => clientId));
  for (const { subscribedTopics, assignment } of members) {
    for (const topic of subscribedTopics) names.add(topic);
    for (const { topic } of assignment) names.add(topic);
  }
  if (names.size === 0 && state !== 'Stable') {
    const { all } = await Connections.query(client, { group, clientIds: [], topics: [] });
    const ofGroup = all.filter(({ namedGroup }) => namedGroup === group);
    for (const { clientId } of ofGroup) clientIds.add(clientId);
    const ofMembers = ofGroup.flatMap((trace) => (trace.memberId === null ? [] : trace.partitions));
    const query = { group, clientIds: [...clientIds].slice(0, MAX_CLIENT_IDS), topics: [] };
    const mayAssign = ofGroup.some((trace) => trace.memberId === null && isOpen(trace));
    const manual = mayAssign
      ? (await Connections.query(client, query)).manualConsumer(group)
      : undefined;
    for (const { topic } of [...offsets, ...ofMembers, ...(manual?.fetched ?? [])])
      names.add(topic);
  }
  return { names: [...names], clientIds: [...clientIds] };
}

/** The first offset that the group has not finished, as far as the broker can tell. */
export const processedUpTo = ({ start, committed, read }: PartitionFacts): Offset =>
  Math.max(start, committed ?? read?.first ?? start, read?.jumpedTo ?? start);

/** Whether records are left after the member's latest Fetch, or else after the committed offset. */
export const isBehind = ({ read, committed, start, stable, end }: PartitionFacts): boolean =>
  (read?.offset ?? committed ?? start) < (read?.connection.isReadCommitted ? stable : end);

/** False if there are only markers and aborted or open records. True also if that is unknown. */
export async function hasMessages(
  { client }: Facts,
  partition: PartitionFacts,
  from: Offset,
  to: Offset = partition.stable,
): Promise<boolean> {
  if (from >= to || to - from > MAX_READ_OFFSETS) return from < to;
  return (await orError(() => countMessages(client, partition, { from, to }, to))) !== 0;
}

/** The first partition that has messages from this offset on, or that is beyond the read limit. */
export async function firstWithMessages(
  facts: Facts,
  all: readonly PartitionFacts[] = facts.all,
  from: (partition: PartitionFacts) => Offset = processedUpTo,
): Promise<PartitionFacts | undefined> {
  for (const [index, partition] of all.filter((each) => from(each) < each.stable).entries()) {
    const isUnread = index >= MAX_READ_PARTITIONS;
    if (isUnread || (await hasMessages(facts, partition, from(partition)))) return partition;
  }
  return undefined;
}
