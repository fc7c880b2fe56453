/**
 * A share group. It is idle once its start offsets have reached the ends of all partitions, and
 * each record has been checked.
 */
import type { Uuid } from '../../../src/base/ids';
import {
  DescribeShareGroupOffsets,
  IncrementalAlterConfigs,
  Metadata,
} from '../../../src/protocol/apis';
import { fetchedRecords } from '../../../src/protocol/records/fetched';
import { type ClusterView, expectNoError, RetriableError } from '../clients/cluster-view';
import { fetchBatches } from '../clients/reader';
import { ChurningGroup, type GroupContext } from '../groups/churning-group';
import { endFor, readMarkers } from '../transactions/committed-read';
import { watchAttempts } from './attempts';
import { ShareConsumer } from './consumer';
import { consumeFromDeposedLeader } from './deposed-leader-consumer';
import type { Oracle } from './oracle';
import { DEAD_LETTER_TOPIC, type QueuePartition, SHARE_GROUP, type SharePlan } from './plan';
import type { RecordLedger } from './record-ledger';

const GROUP_RESOURCE = 32;

/**
 * Call this before the topics are created, so that each broker that has a topic has the settings.
 */
export async function configureShareGroup(cluster: ClusterView, plan: SharePlan): Promise<void> {
  const configs = Object.entries({
    'share.auto.offset.reset': 'earliest',
    'share.isolation.level': plan.isReadCommitted ? 'read_committed' : 'read_uncommitted',
    ...(plan.hasDeadLetters && { 'errors.deadletterqueue.topic.name': DEAD_LETTER_TOPIC }),
  }).map(([name, value]) => ({ name, value, configOperation: 0 }));
  await cluster.retry(async () => {
    const { responses } = await (await cluster.any()).request(IncrementalAlterConfigs, 1, {
      resources: [{ resourceType: GROUP_RESOURCE, resourceName: SHARE_GROUP, configs }],
      validateOnly: false,
    });
    for (const { errorCode } of responses) expectNoError(errorCode, 'IncrementalAlterConfigs');
  });
}

export class SimulatedShareGroup extends ChurningGroup {
  constructor(
    private readonly plan: SharePlan,
    private readonly ledger: RecordLedger,
    private readonly oracle: Oracle,
    context: GroupContext,
  ) {
    super('share', plan.meanFaultGapMs, context);
  }

  async run(): Promise<void> {
    const { ledger, oracle } = this;
    const { cluster } = this.supervisor;
    const partitions = (await cluster.retry(() => this.#findPartitions())) ?? [];
    watchAttempts(ledger);
    const context = { partitions, ledger, oracle, failed: this.context.failed };
    consumeFromDeposedLeader(
      this.context.start('straggler'),
      context,
      () => this.isFinishing,
    ).catch(context.failed);
    const consumers = await Promise.all(
      this.plan.slots.map((slot) =>
        this.runSlot(slot.name, (process) => new ShareConsumer(process, slot, context)),
      ),
    );
    for (const consumer of consumers) consumer.isDraining = true;
    for (const partition of partitions) await cluster.retry(() => this.#verify(partition));
    for (const consumer of consumers) consumer.isLeaving = true;
    if (this.plan.hasDeadLetters) await this.#verifyDeadLetters();
    Object.assign(ledger.counts, oracle.countInStateLogs());
    this.rest();
  }

  async #findPartitions(): Promise<QueuePartition[]> {
    const { topics } = await (await this.supervisor.cluster.any()).request(Metadata, 12, {
      topics: this.plan.topics.map(({ name }) => ({ name })),
      allowAutoTopicCreation: false,
    });
    return topics.flatMap(({ errorCode, name, topicId, partitions }) => {
      expectNoError(errorCode, 'Metadata');
      return partitions.map(({ partitionIndex: index }) => ({
        name: `${name}-${index}`,
        topic: name as string,
        topicId: topicId as Uuid,
        index,
      }));
    });
  }

  /** Throws `RetriableError` until the group has finished the partition. */
  async #verify({ name, topic, index: partition }: QueuePartition): Promise<void> {
    const { cluster } = this.supervisor;
    const leader = await cluster.leader(topic, partition);
    const place = { topic, partition, leaderEpoch: cluster.leaderEpoch(topic, partition) };
    const end = await endFor(leader, place, 'uncommitted');
    const coordinator = await cluster.coordinator(SHARE_GROUP);
    const { groups } = await coordinator.request(DescribeShareGroupOffsets, 1, {
      groups: [{ groupId: SHARE_GROUP, topics: [{ topicName: topic, partitions: [partition] }] }],
    });
    for (const { errorCode } of groups) expectNoError(errorCode, 'DescribeShareGroupOffsets');
    const start = groups[0]?.topics[0]?.partitions[0]?.startOffset ?? -1;
    if (Math.max(start, 0) < end)
      throw new RetriableError(`${name} starts at ${start}, not at ${end}`);
    const records = await readMarkers(leader, place);
    this.ledger.verify(
      name,
      records.filter(({ offset }) => offset < end),
    );
  }

  async #verifyDeadLetters(): Promise<void> {
    const { cluster } = this.supervisor;
    const sizes = { maxWaitMs: 0, maxBytes: 1_000_000 };
    for (let next = 0; ; ) {
      const bytes = await cluster.retry(() =>
        fetchBatches(cluster, DEAD_LETTER_TOPIC, 0, next, sizes),
      );
      if (!bytes?.length) return;
      const { records, nextOffset } = fetchedRecords(bytes, next, []);
      for (const { headers } of records) {
        const [topic, partition, offset] = ['topic', 'partition', 'offset'].map((name) =>
          String(headers.find(({ key }) => key === `__dlq.errors.${name}`)?.value),
        );
        this.ledger.deadLetter(`${topic}-${partition}`, Number(offset));
      }
      next = nextOffset;
    }
  }
}
