/** `kafka-cluster cluster-id`. */
import { text, UsageError } from './arguments';
import { CONNECTION_OPTIONS } from './connection';
import type { Tool } from './tool';

export const CLUSTER: Tool = {
  summary: 'with the command cluster-id, prints the id of the cluster',
  isArgparse: true,
  options: {
    'bootstrap-server': text(CONNECTION_OPTIONS['bootstrap-server'].describe, 'b'),
    'command-config': text(CONNECTION_OPTIONS['command-config'].describe, 'config', 'c'),
  },
  unsupported: ['bootstrap-controller', 'C'],
  async run(args, { connect, print }) {
    const command = args.words.join(' ');
    if (command !== 'cluster-id') {
      throw new UsageError(`ottla supports only the command cluster-id, not '${command}'`);
    }
    const client = await connect();
    const { clusterId } = await client.retry(() => client.metadata([]));
    await print(`Cluster ID: ${clusterId}`);
  },
};
