/** Changes what the metrics of a test describe. */
import { nodePlatform } from '../../../src/platform/node';
import { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { commitOffsets } from '../../../src/tools/admin/offsets';
import { createNetworkTransport } from '../../../src/tools/admin/transport';

/** `servers` is `host:port`. Close the client. */
export function adminOf(servers: string): ClusterClient {
  const platform = nodePlatform();
  const [host = '', port] = servers.split(':');
  const options = { bootstrapServers: [{ host, port: Number(port) }], timeoutMs: 60_000 };
  return new ClusterClient(platform, createNetworkTransport(platform, options), options.timeoutMs);
}

/** Commits one offset for each of the first partitions. */
export const commit = (admin: ClusterClient, group: string, topic: string, offsets: number[]) =>
  admin.retry(() =>
    commitOffsets(
      admin,
      group,
      offsets.map((newOffset, partition) => ({ topic, partition, newOffset })),
    ),
  );
