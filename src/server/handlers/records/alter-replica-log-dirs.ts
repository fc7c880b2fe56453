/** AlterReplicaLogDirs 0–2 (KIP-113): moves replicas between the log directories of this broker. */
import { AlterReplicaLogDirs } from '../../../protocol/apis/alter-replica-log-dirs';
import { serve } from '../../handler';
import { mapPartitionsInTurns } from '../../turns';

export const alterReplicaLogDirs = serve({
  api: AlterReplicaLogDirs,
  requires: { cluster: 'alter' },
  async handle({ dirs }, _context, { replicas, clock }) {
    // A partition that is named more than once moves to the last directory.
    const targets = new Map<string, Map<number, string>>();
    for (const { path, topics } of dirs) {
      for (const { name, partitions } of topics) {
        const ofTopic = targets.get(name) ?? new Map<number, string>();
        targets.set(name, ofTopic);
        for (const partition of partitions) ofTopic.set(partition, path);
      }
    }
    const moves = Array.from(targets, ([name, ofTopic]) => ({ name, partitions: [...ofTopic] }));
    const topics = await mapPartitionsInTurns(moves, clock, (name, [partitionIndex, path]) => ({
      partitionIndex,
      errorCode: replicas.moveToDir(name, partitionIndex, path),
    }));
    return { results: topics.map(({ name, partitions }) => ({ topicName: name, partitions })) };
  },
});
