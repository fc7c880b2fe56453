/**
 * Queries an ottla broker for what Kafka's protocol does not expose
 * (`tools/observer/reports/inspection.ts`).
 */
import type { NodeId } from '../../base/ids';
import { ChannelError } from '../../client/channel';
import { DescribeCluster } from '../../protocol/apis/describe-cluster';
import type { InspectionKind, Query, QueryResult } from '../observer/reports/inspection';
import { type ClusterClient, checked, isRequestError, orError } from './cluster-client';

/**
 * Sends a query to a broker that `client.metadata` has listed. Resolves with undefined if the
 * broker is not ottla, or does not know this kind of query. Rejects with a ChannelError or an
 * ApiError, for example if an ACL is missing.
 */
export async function inspect<Kind extends InspectionKind>(
  client: ClusterClient,
  nodeId: NodeId,
  query: Query<Kind>,
): Promise<QueryResult<Kind> | undefined> {
  const inspection = Buffer.from(JSON.stringify(query));
  try {
    const request = { includeClusterAuthorizedOperations: false, includeFencedBrokers: false };
    const response = await client.toBroker(nodeId, DescribeCluster, { ...request, inspection });
    const report = checked(response, `broker ${nodeId}`).inspection;
    return report === null ? undefined : JSON.parse(Buffer.from(report).toString());
  } catch (error) {
    // Kafka before 2.8 has no DescribeCluster.
    if (error instanceof ChannelError && error.failure === 'unsupported') return undefined;
    if ((error as Error).name !== 'SyntaxError') throw error;
    throw new ChannelError('malformed', `the response of broker ${nodeId} is not JSON`);
  }
}

export interface Inspected<Kind extends InspectionKind> {
  /** Brokers that are not ottla are in neither list. */
  readonly reports: readonly { readonly nodeId: NodeId; readonly report: QueryResult<Kind> }[];
  readonly failures: readonly { readonly nodeId: NodeId; readonly message: string }[];
}

/** Queries all running brokers in parallel. Rejects only if it cannot list them. */
export async function inspectAll<Kind extends InspectionKind>(
  client: ClusterClient,
  query: Query<Kind>,
): Promise<Inspected<Kind>> {
  const { brokers } = await client.metadata([]);
  const nodeIds = brokers.map(({ nodeId }) => nodeId).sort((one, other) => one - other);
  const results = await Promise.all(nodeIds.map((id) => orError(() => inspect(client, id, query))));
  const reports: Inspected<Kind>['reports'][number][] = [];
  const failures: Inspected<Kind>['failures'][number][] = [];
  for (const [index, result] of results.entries()) {
    const nodeId = nodeIds[index] as NodeId;
    if (isRequestError(result)) failures.push({ nodeId, message: result.message });
    else if (result !== undefined) reports.push({ nodeId, report: result });
  }
  return { reports, failures };
}
