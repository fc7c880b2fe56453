/**
 * Queries ottla brokers for what Kafka's protocol does not expose, such as their clients. The query
 * and its result travel as JSON in a tagged field of DescribeCluster, which other brokers ignore.
 * `tools/observer/reports/inspection.ts` defines the queries.
 */
import type { NodeId } from '../../base/ids';
import { ChannelError } from '../../client/channel';
import { DescribeCluster } from '../../protocol/apis/describe-cluster';
import type { InspectionKind, Query, QueryResult } from '../observer/reports/inspection';
import {
  type ClusterClient,
  catchRequestError,
  checkResult,
  isRequestError,
  isUnsupportedApiError,
} from './cluster-client';

interface BrokerReport<Kind extends InspectionKind> {
  readonly nodeId: NodeId;
  readonly report: QueryResult<Kind>;
}

/** Says why a broker has sent no report. */
export interface BrokerFailure {
  readonly nodeId: NodeId;
  readonly message: string;
}

/** Both lists are sorted by node id. Brokers that are not ottla are in neither. */
export interface ClusterInspection<Kind extends InspectionKind> {
  readonly reports: readonly BrokerReport<Kind>[];
  readonly failures: readonly BrokerFailure[];
}

/**
 * Sends a query to a broker in the client's latest metadata. Resolves with undefined if the broker
 * is not ottla, or does not know this kind of query. Rejects with a ChannelError or an ApiError,
 * for example if an ACL is missing.
 */
export async function inspect<Kind extends InspectionKind>(
  client: ClusterClient,
  nodeId: NodeId,
  query: Query<Kind>,
): Promise<QueryResult<Kind> | undefined> {
  const request = {
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers: false,
    inspection: Buffer.from(JSON.stringify(query)),
  };
  const response = await catchRequestError(() =>
    client.sendToBroker(nodeId, DescribeCluster, request),
  );
  // Kafka before 2.8 has no DescribeCluster.
  if (isUnsupportedApiError(response)) return undefined;
  if (isRequestError(response)) throw response;

  const { inspection } = checkResult(response, `broker ${nodeId}`);
  if (inspection === null) return undefined;
  const json = Buffer.from(inspection).toString();
  try {
    // Only ottla sets this field, and it writes a `QueryResult`, so the shape is not checked.
    return JSON.parse(json);
  } catch {
    throw new ChannelError('malformed', `the response of broker ${nodeId} is not JSON`);
  }
}

/** Queries all running brokers in parallel. Rejects only if it cannot list them. */
export async function inspectAll<Kind extends InspectionKind>(
  client: ClusterClient,
  query: Query<Kind>,
): Promise<ClusterInspection<Kind>> {
  const { brokers } = await client.fetchMetadata([]);
  const nodeIds = brokers.map(({ nodeId }) => nodeId).sort((left, right) => left - right);
  const outcomes = await Promise.all(
    nodeIds.map(async (nodeId) => {
      const result = await catchRequestError(() => inspect(client, nodeId, query));
      return { nodeId, result };
    }),
  );

  const reports: BrokerReport<Kind>[] = [];
  const failures: BrokerFailure[] = [];
  for (const { nodeId, result } of outcomes) {
    if (isRequestError(result)) failures.push({ nodeId, message: result.message });
    else if (result !== undefined) reports.push({ nodeId, report: result });
  }
  return { reports, failures };
}
