/** Administrative requests of the simulation. */
import { CreateTopics } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { DEAD_LETTER_TOPIC } from '../share/plan';
import type { ReadRecord } from '../world/history';
import { layoutOf, type Scenario } from '../world/scenario';
import { type ClusterView, expectNoError } from './cluster-view';
import { endOffset, readFrom } from './reader';
import { TABLE_TOPIC } from './table-writer';

/** Creates the topics of the scenario and waits until all nodes have them. */
export async function createTopics(cluster: ClusterView, scenario: Scenario): Promise<void> {
  const output = scenario.transactions?.output;
  const all = output === undefined ? scenario.topics : [...scenario.topics, output];
  const topics = all.map(({ name, partitions, segmentMs, segmentBytes }) => ({
    name,
    numPartitions: partitions,
    replicationFactor: layoutOf(scenario).replicationFactor,
    assignments: [],
    configs: [
      { name: 'segment.ms', value: String(segmentMs) },
      // The minimum of the public setting is too large for a simulation.
      { name: 'internal.segment.bytes', value: String(segmentBytes) },
    ],
  }));
  if (scenario.compaction !== undefined) {
    topics.push({
      name: TABLE_TOPIC,
      numPartitions: 1,
      replicationFactor: layoutOf(scenario).replicationFactor,
      assignments: [],
      configs: [
        { name: 'cleanup.policy', value: 'compact' },
        { name: 'internal.segment.bytes', value: '1000' },
      ],
    });
  }
  if (scenario.share?.hasDeadLetters) {
    topics.push({
      name: DEAD_LETTER_TOPIC,
      numPartitions: 1,
      replicationFactor: layoutOf(scenario).replicationFactor,
      assignments: [],
      configs: [{ name: 'errors.deadletterqueue.group.enable', value: 'true' }],
    });
  }
  await cluster.retry(async () => {
    const channel = await cluster.any();
    const answer = await channel.request(CreateTopics, 5, { topics, timeoutMs: 5000 });
    for (const { errorCode, name } of answer.topics) {
      // An earlier attempt may have succeeded although its response was lost.
      if (errorCode !== Errors.TOPIC_ALREADY_EXISTS)
        expectNoError(errorCode, `CreateTopics ${name}`);
    }
  });
}

/** Reads all records of a partition. */
export async function readAll(
  cluster: ClusterView,
  topic: string,
  partition: number,
): Promise<readonly ReadRecord[]> {
  const records: ReadRecord[] = [];
  const end = await cluster.retry(async () =>
    endOffset(await cluster.leader(topic, partition), topic, partition),
  );
  while (records.length < (end ?? 0)) {
    const more = await cluster.retry(() => {
      const options = { maxWaitMs: 100, maxBytes: 1_000_000 };
      return readFrom(cluster, topic, partition, records.length, options);
    });
    records.push(...(more ?? []));
  }
  return records;
}
