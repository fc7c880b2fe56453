/** Sends requests to the nodes of an embedded cluster. */
import { Channel, channelBuffers } from '../../../src/client/channel';
import { nodePlatform } from '../../../src/platform/node';
import type { AnyApi, RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { Metadata } from '../../../src/protocol/apis/metadata';
import type { RunningCluster } from '../../../src/testing/embed/start-cluster';

const { clock, network } = nodePlatform({ keepsProcessAlive: false });

export const connect = (port: number, clientId = 'me'): Promise<Channel> =>
  Channel.connect(
    { clock, network, buffers: channelBuffers() },
    { host: 'localhost', port, clientId, connectTimeoutMs: 5000, requestTimeoutMs: 30_000 },
  );

export async function ask<A extends AnyApi>(
  port: number,
  api: A,
  body: RequestDraft<A>,
): Promise<ResponseOf<A>> {
  const channel = await connect(port);
  try {
    await channel.fetchApiVersions();
    return await channel.request(api, 'newest', body);
  } finally {
    channel.close();
  }
}

/** Returns the ids of the live brokers, according to one node. */
export const liveBrokers = async (port: number): Promise<readonly number[]> => {
  const { brokers } = await ask(port, Metadata, { topics: [] });
  return brokers.map(({ nodeId }) => nodeId).sort();
};

/** Returns the number of in-sync replicas in all partitions of a topic. */
export async function inSync(cluster: RunningCluster, name: string): Promise<number> {
  const [node] = cluster.nodes;
  const { topics } = await ask(node?.port as number, Metadata, { topics: [{ name }] });
  return (topics[0]?.partitions ?? []).reduce((sum, { isrNodes }) => sum + isrNodes.length, 0);
}

export const others = (cluster: RunningCluster, nodeId: number) =>
  cluster.nodes.filter((node) => node.nodeId !== nodeId);
