/**
 * Collects what each broker has recorded about its clients, and merges it into one view of the
 * cluster. Only ottla brokers record this, so other clusters appear to have no clients.
 */

import { groupBy } from '../../base/group-by';
import type { NodeId } from '../../base/ids';
import { sumBy } from '../../base/sum';
import { DescribeCluster } from '../../protocol/apis/describe-cluster';
import type {
  ConnectionSummary,
  Denial,
  LoggedRequest,
  Rejection,
  Repetitions,
} from '../observer/reports/client-activity';
import type { ClusterClient } from './cluster-client';
import { createDescribeBrokersRequest } from './cluster-health';
import { type BrokerFailure, inspectAll } from './inspect';

/**
 * All connections with the same client id. The lists of software, principals and hosts have at most
 * `MAX_DISTINCT_VALUES` entries each.
 */
export interface Client {
  readonly clientId: string;
  readonly software: readonly string[];
  readonly principals: readonly string[];
  readonly hosts: readonly string[];
  readonly openConnections: number;
  readonly requests: number;
  readonly errors: number;
  /** The time of the latest request, or else of the latest connection. */
  readonly lastActiveMs: number;
  /** Warnings about client settings that may be unintended. */
  readonly hints: readonly string[];
}

/** The clients of a cluster, and what the brokers have refused them. */
export interface Clients {
  /** Sorted by client id. */
  readonly clients: readonly Client[];
  /** The operations that ACLs denied, sorted by first occurrence, newest first. */
  readonly denials: readonly Denial[];
  /** In the same order as `denials`. */
  readonly rejections: readonly Rejection[];
  /** All brokers that responded have logged requests since then. Null if none responded. */
  readonly sinceMs: number | null;
  /** The totals in `clients` leave out this many connections. */
  readonly omittedConnections: number;
  /** The brokers whose clients are missing. */
  readonly failures: readonly BrokerFailure[];
}

/** The connections and recent requests of one client id. */
export interface ClientRequests {
  /** The open ones come first, and then the newest. */
  readonly connections: readonly (ConnectionSummary & { readonly nodeId: NodeId })[];
  /** The latest comes first. */
  readonly requests: readonly (LoggedRequest & { readonly nodeId: NodeId })[];
  readonly failures: readonly BrokerFailure[];
}

const MAX_DISTINCT_VALUES = 5;
/** With fewer batches, the sample is too small for a hint about batching. */
const MIN_BATCHES_FOR_HINT = 100;

/** Lists the clients of all brokers. A broker that is down appears in `failures`. */
export async function listClients(client: ClusterClient): Promise<Clients> {
  const inspection = await inspectAll(client, { kind: 'clients' });
  const queriedIds = [...inspection.reports, ...inspection.failures].map(({ nodeId }) => nodeId);
  // Metadata omits fenced brokers, but the user should know that their clients are missing.
  const fencedIds = await listFencedBrokers(client);
  const fencedFailures = fencedIds
    .filter((nodeId) => !queriedIds.includes(nodeId))
    .map((nodeId) => ({ nodeId, message: `broker ${nodeId} is not running` }));

  const reports = inspection.reports.map(({ report }) => report);
  const allConnections = reports.flatMap((report) => report.connections);
  const clients = [...groupBy(allConnections, ({ clientId }) => clientId)]
    .map(([clientId, connections]) => summarizeClient(clientId, connections))
    .sort((left, right) => (left.clientId < right.clientId ? -1 : 1));

  return {
    clients,
    denials: mergeIncidents(reports.flatMap((report) => report.denials)),
    rejections: mergeIncidents(reports.flatMap((report) => report.rejections)),
    sinceMs: reports.length === 0 ? null : Math.max(...reports.map(({ sinceMs }) => sinceMs)),
    omittedConnections: sumBy(reports, (report) => report.omittedConnections),
    failures: [...inspection.failures, ...fencedFailures],
  };
}

/** Lists a client's connections and recent requests. `filter` keeps one connection's requests. */
export async function listClientRequests(
  client: ClusterClient,
  clientId: string,
  filter?: { readonly nodeId: NodeId; readonly connectionId: number },
): Promise<ClientRequests> {
  const query = { kind: 'requests', clientId, connectionId: filter?.connectionId } as const;
  const { reports, failures } = await inspectAll(client, query);

  const connections = reports
    .flatMap(({ nodeId, report }) => report.connections.map((summary) => ({ nodeId, ...summary })))
    .sort(compareConnections);
  const requests = reports
    .filter(({ nodeId }) => filter === undefined || nodeId === filter.nodeId)
    .flatMap(({ nodeId, report }) => report.requests.map((request) => ({ nodeId, ...request })))
    .sort((left, right) => right.lastMs - left.lastMs || right.sequence - left.sequence);
  return { connections, requests, failures };
}

const isOpen = (connection: ConnectionSummary): boolean => connection.closedMs === null;

function compareConnections(left: ConnectionSummary, right: ConnectionSummary): number {
  if (isOpen(left) === isOpen(right)) return right.openedMs - left.openedMs;
  return isOpen(left) ? -1 : 1;
}

async function listFencedBrokers(client: ClusterClient): Promise<NodeId[]> {
  const { brokers } = await client.sendToAny(DescribeCluster, createDescribeBrokersRequest);
  return brokers.filter(({ isFenced }) => isFenced).map(({ brokerId }) => brokerId);
}

function summarizeClient(clientId: string, connections: readonly ConnectionSummary[]): Client {
  const activeTimesMs = connections.map(({ lastRequestMs, openedMs }) => lastRequestMs ?? openedMs);
  return {
    clientId,
    software: sampleDistinct(connections.map(({ software }) => software)),
    principals: sampleDistinct(connections.map(({ principal }) => principal)),
    hosts: sampleDistinct(connections.map(({ host }) => host)),
    openConnections: connections.filter(isOpen).length,
    requests: sumBy(connections, ({ requests }) => requests),
    errors: sumBy(connections, ({ errors }) => errors),
    lastActiveMs: Math.max(...activeTimesMs),
    hints: findProducerHints(connections),
  };
}

function sampleDistinct(values: readonly (string | null)[]): string[] {
  const distinctValues = new Set(values.filter((value) => value !== null));
  return [...distinctValues].sort().slice(0, MAX_DISTINCT_VALUES);
}

function findProducerHints(connections: readonly ConnectionSummary[]): string[] {
  const hints: string[] = [];
  if (connections.some(({ acks }) => acks === 0)) {
    hints.push('With acks=0, the producer cannot detect lost records. Set acks=all.');
  }
  if (connections.some(({ acks }) => acks === 1)) {
    hints.push('With acks=1, records can be lost when a leader fails. Set acks=all.');
  }
  if (connections.some(({ batchesWithoutProducerId }) => batchesWithoutProducerId > 0)) {
    hints.push(
      'The producer is not idempotent, so a retry can write a record twice. ' +
        'Set enable.idempotence=true.',
    );
  }

  const batchCount = sumBy(connections, ({ batches }) => batches);
  const recordCount = sumBy(connections, ({ records }) => records);
  if (batchCount >= MIN_BATCHES_FOR_HINT && recordCount === batchCount) {
    hints.push(
      'The producer sends only one record per batch. ' +
        'For more throughput, raise linger.ms, or do not wait for each record.',
    );
  }
  return hints;
}

/** Merges incidents that differ only in their count and times, as those of several brokers do. */
function mergeIncidents<Incident extends Repetitions>(incidents: readonly Incident[]): Incident[] {
  const groups = groupBy(incidents, (incident) =>
    JSON.stringify({ ...incident, count: 0, firstMs: 0, lastMs: 0 }),
  );
  const merge = (left: Incident, right: Incident): Incident => ({
    ...left,
    count: left.count + right.count,
    firstMs: Math.min(left.firstMs, right.firstMs),
    lastMs: Math.max(left.lastMs, right.lastMs),
  });
  return [...groups.values()]
    .map((duplicates) => duplicates.reduce(merge))
    .sort((left, right) => right.firstMs - left.firstMs);
}
