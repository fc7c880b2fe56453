/**
 * Merges what the brokers of a cluster have observed about their clients: connections, errors,
 * writes and commits. Only ottla reports these, so with Apache Kafka all lists are empty.
 */
import type { NodeId } from '../../base/ids';
import type { ClusterClient } from '../admin/cluster-client';
import { inspectAll } from '../admin/inspect';
import type {
  CommitReport,
  Evidence,
  EvidenceQuery,
  TopicWrite,
} from '../observer/reports/evidence';
import { Connections } from './connections';

/** The evidence of all brokers. Lists of incidents start with the latest one. */
export interface ClientFacts extends Omit<Evidence, 'nowMs' | 'activeOrigins' | 'writes'> {
  readonly client: ClusterClient;
  readonly connections: Connections;
  /**
   * `connections` comes from an earlier request, so its ages are too low by this many milliseconds.
   * Add this to the age of a trace before comparing that with the age of a failure, a write or a
   * commit.
   */
  readonly traceSnapshotAgeMs: number;
  /** For each broker, the origins (see `formatOrigin`) of clients that got past bootstrapping. */
  readonly activeOrigins: ReadonlyMap<NodeId, readonly string[]>;
  /** The latest write to each topic. */
  readonly writes: ReadonlyMap<string, TopicWrite>;
}

/** Queries all brokers. `clientIds` adds the connections of these clients that name no group. */
export async function collectClientFacts(
  client: ClusterClient,
  query: EvidenceQuery,
  clientIds: readonly string[] = [],
): Promise<ClientFacts> {
  const connections = await Connections.query(client, { ...query, clientIds });
  const { reports } = await inspectAll(client, { ...query, kind: 'evidence' });
  const evidence = reports.map(({ report }) => report);
  // `connections.nowMs` also comes from the first broker that reported.
  const evidenceTimeMs = evidence[0]?.nowMs ?? connections.nowMs;

  return {
    client,
    connections,
    traceSnapshotAgeMs: Math.max(0, evidenceTimeMs - connections.nowMs),
    failures: mergeLatestFirst(evidence.map((report) => report.failures)),
    departures: mergeLatestFirst(evidence.map((report) => report.departures)),
    rejections: mergeLatestFirst(evidence.map((report) => report.rejections)),
    advertisedAddresses: mergeLatestFirst(evidence.map((report) => report.advertisedAddresses)),
    activeOrigins: new Map(reports.map(({ nodeId, report }) => [nodeId, report.activeOrigins])),
    usedGroups: evidence.flatMap((report) => report.usedGroups),
    writes: findLatestWrites(evidence),
    commits: findLatestCommits(evidence),
  };
}

/** Returns how long ago any of these topics got a record, or Infinity if no write is known. */
export function getLastWriteAgoMs({ writes }: ClientFacts, topics: readonly string[]): number {
  return Math.min(...topics.map((topic) => writes.get(topic)?.lastAgoMs ?? Infinity));
}

function mergeLatestFirst<Item extends { lastAgoMs: number }>(
  lists: readonly (readonly Item[])[],
): Item[] {
  return lists.flat().sort((a, b) => a.lastAgoMs - b.lastAgoMs);
}

function findLatestWrites(evidence: readonly Evidence[]): Map<string, TopicWrite> {
  const writesByTopic = new Map<string, TopicWrite>();
  for (const write of mergeLatestFirst(evidence.map((report) => report.writes))) {
    if (!writesByTopic.has(write.topic)) writesByTopic.set(write.topic, write);
  }
  return writesByTopic;
}

/** Former coordinators of the group still report their history, so the latest commit decides. */
function findLatestCommits(evidence: readonly Evidence[]): CommitReport | null {
  const histories = evidence.map((report) => report.commits).filter((commits) => commits !== null);
  const datedHistories = histories.filter(
    (history): history is CommitReport & { lastAgoMs: number } => history.lastAgoMs !== null,
  );
  const [latestHistory] = datedHistories.sort((a, b) => a.lastAgoMs - b.lastAgoMs);
  return latestHistory ?? histories[0] ?? null;
}
