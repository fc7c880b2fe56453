/** Describes the controllers of a KRaft cluster, and their metadata quorum. */

import { METADATA_TOPIC } from '../../base/ids';
import type { ResponseOf } from '../../protocol/api';
import { DescribeCluster } from '../../protocol/apis/describe-cluster';
import { DescribeQuorum } from '../../protocol/apis/describe-quorum';
import { type ClusterClient, checkResult } from './cluster-client';

type QuorumResponse = ResponseOf<typeof DescribeQuorum>;
type QuorumPartition = QuorumResponse['topics'][number]['partitions'][number];

/** The leader, voters and observers of the metadata log, and the listeners of the nodes. */
export type Quorum = QuorumPartition & Pick<QuorumResponse, 'nodes'>;

const CONTROLLER_ENDPOINT_TYPE = 2;

/**
 * Lists the controllers, which the response has in its field `brokers`. The client's bootstrap
 * servers must be controllers (KIP-919).
 */
export async function describeControllers(
  client: ClusterClient,
): Promise<ResponseOf<typeof DescribeCluster>> {
  const response = await client.sendToAny(DescribeCluster, {
    includeClusterAuthorizedOperations: false,
    endpointType: CONTROLLER_ENDPOINT_TYPE,
  });
  return checkResult(response, 'controllers');
}

/** Describes the quorum. The client must be connected to a broker, or to the active controller. */
export async function describeQuorum(client: ClusterClient): Promise<Quorum> {
  const response = await client.sendToAny(DescribeQuorum, {
    topics: [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }],
  });
  const { topics, nodes } = checkResult(response, 'quorum');
  const partition = checkResult(topics[0]?.partitions[0], 'quorum');
  return { ...partition, nodes };
}
