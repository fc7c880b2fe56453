/** What a restarted broker learns from its first metadata image: its topics and their settings. */
import { diff } from '../../src/metadata/image/diff';
import { MetadataImage } from '../../src/metadata/image/image';
import { ImageBuilder } from '../../src/metadata/image/image-builder';
import { type MetadataRecord, metadataRecord } from '../../src/metadata/records/metadata-record';
import { partitionSettings } from '../../src/replication/partition/settings';
import { Purgatory } from '../../src/replication/purgatory';
import { ReplicaManager } from '../../src/replication/replica-manager';
import { TopicSettings } from '../../src/settings/topic-settings';
import { LogManager } from '../../src/storage/log-manager';
import { batchOf, DIRECTORY_ID, format, namesIn, TOPIC_ID } from '../storage/support';
import { topicSettings } from '../support/settings';
import { TestWorld } from '../support/world';

const DAY_MS = 86_400_000;
const NODE_ID = 1;
const OTHER_ID = 'aaaaaaaaaaaaaaaaaaaaaa';

/** A topic with unlimited retention. */
const KEPT = metadataRecord('ConfigRecord', 0, {
  resourceType: 2,
  resourceName: 'kept',
  name: 'retention.ms',
  value: '-1',
});

function topicRecords(name: string, topicId: string) {
  return [
    metadataRecord('TopicRecord', 0, { name, topicId }),
    metadataRecord('PartitionRecord', 1, {
      partitionId: 0,
      topicId,
      replicas: [NODE_ID],
      isr: [NODE_ID],
      removingReplicas: [],
      addingReplicas: [],
      leader: NODE_ID,
      leaderEpoch: 0,
      partitionEpoch: 0,
      directories: [DIRECTORY_ID],
    }),
  ];
}

/** A node with open logs that waits for its first metadata image. */
class TestBroker {
  readonly world = new TestWorld();
  readonly machine = this.world.machine('node');

  async format(...dirs: string[]): Promise<this> {
    const ids = [DIRECTORY_ID, OTHER_ID];
    for (const [at, dir] of dirs.entries()) {
      await format(this.machine.disk, dir, ids[at] as string);
    }
    return this;
  }

  async open(...dirs: string[]): Promise<LogManager> {
    const logs = new LogManager(this.machine, {
      dirs,
      settingsOf: () => partitionSettings(topicSettings()).log,
      retentionCheckIntervalMs: 300_000,
      recoveryPointCheckpointIntervalMs: 60_000,
      startOffsetCheckpointIntervalMs: 60_000,
      highWatermarkCheckpointIntervalMs: 5_000,
      producerIdExpirationMs: DAY_MS,
      producerIdExpirationCheckIntervalMs: 600_000,
    });
    logs.lock();
    await this.world.outcome(logs.open());
    return logs;
  }

  /** Writes five records that are eight days old, before the node restarts. */
  async fill(dir: string, topics: Readonly<Record<string, string>>): Promise<void> {
    const logs = await this.open(dir);
    for (const [topic, id] of Object.entries(topics)) {
      const log = logs.create({ topic, partition: 0 }, id);
      log.appendAsLeader(batchOf(5, this.machine.clock.wallMs() - 8 * DAY_MS), 0, 'client');
      log.setHighWatermark(5);
    }
    await this.world.outcome(logs.close(1));
  }

  replicas(logs: LogManager): ReplicaManager {
    return new ReplicaManager({
      nodeId: NODE_ID,
      logs,
      clock: this.machine.clock,
      logger: this.machine.log,
      purgatory: new Purgatory(this.machine.clock),
      replicaLagTimeMaxMs: 30_000,
      settingsOf: (topic, image) =>
        partitionSettings(
          new TopicSettings({ topic: image.configOf({ type: 'topic', name: topic }) }),
        ),
    });
  }
}

function publish(replicas: ReplicaManager, records: readonly MetadataRecord[]): void {
  const builder = new ImageBuilder(MetadataImage.empty);
  for (const record of records) builder.apply(record);
  const { image } = builder.build({ offset: 10, epoch: 1, timestampMs: 0 });
  replicas.apply(image, diff(MetadataImage.empty, image));
}

test('retention deletes nothing before the first metadata image', async () => {
  const broker = await new TestBroker().format('/d');
  await broker.fill('/d', { kept: TOPIC_ID, usual: OTHER_ID });
  const logs = await broker.open('/d');
  const replicas = broker.replicas(logs);
  await broker.world.advance(3_600_000);
  const topics = [...topicRecords('kept', TOPIC_ID), ...topicRecords('usual', OTHER_ID)];
  publish(replicas, [...topics, KEPT]);
  await broker.world.advance(31_000);
  expect(replicas.get('kept', 0)).toMatchObject({ startOffset: 0, endOffset: 5 });
  expect(replicas.get('usual', 0)).toMatchObject({ startOffset: 5, endOffset: 5 });
  replicas.close();
  await broker.world.outcome(logs.close(2));
});

test.each([TOPIC_ID, OTHER_ID])(
  'if two directories contain topics with the same name, the current one is served (%s)',
  async (present) => {
    const broker = await new TestBroker().format('/d', '/e');
    await broker.fill('/d', { orders: TOPIC_ID });
    await broker.fill('/e', { orders: OTHER_ID });
    const logs = await broker.open('/d', '/e');
    const replicas = broker.replicas(logs);
    publish(replicas, topicRecords('orders', present));
    const partition = replicas.get('orders', 0);
    expect(partition).toMatchObject({ isLeader: true, topicId: present, endOffset: 5 });
    expect(partition?.log?.topicId).toBe(present);
    const aside = ['/d', '/e'].flatMap((dir) => namesIn(broker.machine.disk, dir));
    expect(aside.filter((name) => name.endsWith('-stray'))).toHaveLength(1);
    replicas.close();
    await broker.world.outcome(logs.close(2));
  },
);

test.each([TOPIC_ID, OTHER_ID])(
  'the current topic is offline if both directories have failed before (%s)',
  async (present) => {
    const broker = await new TestBroker().format('/d', '/e');
    await broker.fill('/d', { orders: TOPIC_ID });
    await broker.fill('/e', { orders: OTHER_ID });
    const logs = await broker.open('/d', '/e');
    for (const dir of logs.dirs) dir.fail('a test', new Error('broken'));
    const replicas = broker.replicas(logs);
    publish(replicas, topicRecords('orders', present));
    expect(replicas.get('orders', 0)).toMatchObject({ isOffline: true, topicId: present });
    expect(logs.get('orders', 0)?.topicId).toBe(present);
    replicas.close();
    await broker.world.outcome(logs.close(2));
  },
);
