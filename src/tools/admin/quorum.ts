/** The controllers of a cluster, and their metadata quorum. */
import { METADATA_TOPIC } from '../../base/ids';
import { DescribeCluster } from '../../protocol/apis/describe-cluster';
import { DescribeQuorum } from '../../protocol/apis/describe-quorum';
import { type ClusterClient, checked } from './cluster-client';

const CONTROLLERS = 2;

/** For a client whose bootstrap servers are controllers (KIP-919). `brokers` has controllers. */
export async function describeControllers(client: ClusterClient) {
  const request = { includeClusterAuthorizedOperations: false, endpointType: CONTROLLERS };
  return checked(await client.toAny(DescribeCluster, request), 'controllers');
}

/** The client must be connected to a broker, or to the active controller. */
export async function describeQuorum(client: ClusterClient) {
  const topics = [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }];
  const response = checked(await client.toAny(DescribeQuorum, { topics }), 'quorum');
  return { ...checked(response.topics[0]?.partitions[0], 'quorum'), nodes: response.nodes };
}

export type Quorum = Awaited<ReturnType<typeof describeQuorum>>;
