/** The clients of an ottla cluster, from all brokers. Other brokers report none. */
import { groupBy } from '../../base/group-by';
import type { NodeId } from '../../base/ids';
import { DescribeCluster } from '../../protocol/apis/describe-cluster';
import type {
  ConnectionSummary,
  Denial,
  LoggedRequest,
  Rejection,
  Repeated,
} from '../observer/reports/client-activity';
import type { ClusterClient } from './cluster-client';
import { type Inspected, inspectAll } from './inspect';

/** All connections with the same client id. */
export interface Client {
  readonly clientId: string;
  /** Each of these lists has at most five different values. */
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

export interface Clients {
  /** Sorted by client id. */
  readonly clients: readonly Client[];
  /** Sorted by first occurrence, newest first. */
  readonly denials: readonly Denial[];
  readonly rejections: readonly Rejection[];
  /** All brokers that responded have logged requests since then. Null if none responded. */
  readonly sinceMs: number | null;
  /** The totals in `clients` leave out this many connections. */
  readonly omittedConnections: number;
  /** The brokers whose clients are missing. */
  readonly failures: Inspected<'clients'>['failures'];
}

const MAX_VALUES = 5;
/** With fewer batches, the sample is too small for a hint about batching. */
const BATCHES_FOR_HINT = 100;

export async function listClients(client: ClusterClient): Promise<Clients> {
  const { reports, failures } = await inspectAll(client, { kind: 'clients' });
  const all = reports.map(({ report }) => report);
  const connections = all.flatMap((report) => report.connections);
  const requested = new Set([...reports, ...failures].map(({ nodeId }) => nodeId));
  const notRunning = (await fencedBrokers(client))
    .filter((nodeId) => !requested.has(nodeId))
    .map((nodeId) => ({ nodeId, message: `broker ${nodeId} is not running` }));
  return {
    clients: Array.from(
      groupBy(connections, ({ clientId }) => clientId),
      ([clientId, own]) => clientOf(clientId, own),
    ).sort((one, other) => (one.clientId < other.clientId ? -1 : 1)),
    denials: merged(all.flatMap((report) => report.denials)),
    rejections: merged(all.flatMap((report) => report.rejections)),
    sinceMs: all.length === 0 ? null : Math.max(...all.map(({ sinceMs }) => sinceMs)),
    omittedConnections: all.reduce((sum, report) => sum + report.omittedConnections, 0),
    failures: [...failures, ...notRunning],
  };
}

export interface ClientRequests {
  /** The open ones first, and then the newest. */
  readonly connections: readonly (ConnectionSummary & { readonly nodeId: NodeId })[];
  /** The latest first. */
  readonly requests: readonly (LoggedRequest & { readonly nodeId: NodeId })[];
  readonly failures: Clients['failures'];
}

/** With `only`, `requests` has those of one connection. */
export async function requestsOf(
  client: ClusterClient,
  clientId: string,
  only?: { readonly nodeId: NodeId; readonly connectionId: number },
): Promise<ClientRequests> {
  const query = { kind: 'requests', clientId, connectionId: only?.connectionId } as const;
  const { reports, failures } = await inspectAll(client, query);
  const isClosed = ({ closedMs }: ConnectionSummary) => Number(closedMs !== null);
  return {
    connections: reports
      .flatMap(({ nodeId, report }) => report.connections.map((one) => ({ nodeId, ...one })))
      .sort((one, other) => isClosed(one) - isClosed(other) || other.openedMs - one.openedMs),
    requests: reports
      .filter(({ nodeId }) => only === undefined || nodeId === only.nodeId)
      .flatMap(({ nodeId, report }) => report.requests.map((one) => ({ nodeId, ...one })))
      .sort((one, other) => other.lastMs - one.lastMs || other.sequence - one.sequence),
    failures,
  };
}

/** A Metadata response omits fenced brokers. */
async function fencedBrokers(client: ClusterClient): Promise<NodeId[]> {
  const { brokers } = await client.toAny(DescribeCluster, (version) => ({
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers: version >= 2,
  }));
  return brokers.filter(({ isFenced }) => isFenced).map(({ brokerId }) => brokerId);
}

function clientOf(clientId: string, connections: readonly ConnectionSummary[]): Client {
  const valuesOf = (field: 'software' | 'principal' | 'host') =>
    [...new Set(connections.flatMap((one) => one[field] ?? []))].sort().slice(0, MAX_VALUES);
  return {
    clientId,
    software: valuesOf('software'),
    principals: valuesOf('principal'),
    hosts: valuesOf('host'),
    openConnections: connections.filter(({ closedMs }) => closedMs === null).length,
    requests: sumOf(connections, 'requests'),
    errors: sumOf(connections, 'errors'),
    lastActiveMs: Math.max(...connections.map((one) => one.lastRequestMs ?? one.openedMs)),
    hints: hintsOf(connections),
  };
}

const sumOf = <Field extends string>(all: readonly Record<Field, number>[], field: Field): number =>
  all.reduce((sum, one) => sum + one[field], 0);

function hintsOf(connections: readonly ConnectionSummary[]): string[] {
  const uses = (acks: number) => connections.some((one) => one.acks === acks);
  const batches = sumOf(connections, 'batches');
  return [
    uses(0) && 'With acks=0, the producer cannot detect lost records. Set acks=all.',
    uses(1) && 'With acks=1, records can be lost when a leader fails. Set acks=all.',
    sumOf(connections, 'batchesWithoutProducerId') > 0 &&
      'The producer is not idempotent, so a retry can write a record twice. ' +
        'Set enable.idempotence=true.',
    batches >= BATCHES_FOR_HINT &&
      sumOf(connections, 'records') === batches &&
      'The producer sends only one record per batch. ' +
        'For more throughput, raise linger.ms, or do not wait for each record.',
  ].filter((hint) => hint !== false);
}

/** Merges the incidents that several brokers have in common. */
function merged<Incident extends Repeated>(incidents: readonly Incident[]): Incident[] {
  const same = groupBy(incidents, (one) =>
    JSON.stringify({ ...one, count: 0, firstMs: 0, lastMs: 0 }),
  );
  return Array.from(same.values(), (all) => ({
    ...(all[0] as Incident),
    count: sumOf<'count'>(all, 'count'),
    firstMs: Math.min(...all.map(({ firstMs }) => firstMs)),
    lastMs: Math.max(...all.map(({ lastMs }) => lastMs)),
  })).sort((one, other) => other.firstMs - one.firstMs);
}
