import fc from 'fast-check';
import { isActive } from '../../src/metadata/image/brokers';
import { diff } from '../../src/metadata/image/diff';
import type { MetadataImage } from '../../src/metadata/image/image';
import { ImageBuilder } from '../../src/metadata/image/image-builder';
import type { PartitionRegistration } from '../../src/metadata/image/topics';
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
} from '../../src/metadata/records/metadata-record';
import { snapshotRecords } from '../../src/metadata/records/snapshot';
import { AlterPartition } from '../../src/protocol/apis/alter-partition';
import { AlterPartitionReassignments } from '../../src/protocol/apis/alter-partition-reassignments';
import { CreatePartitions } from '../../src/protocol/apis/create-partitions';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { DeleteTopics } from '../../src/protocol/apis/delete-topics';
import { ElectLeaders } from '../../src/protocol/apis/elect-leaders';
import { IncrementalAlterConfigs } from '../../src/protocol/apis/incremental-alter-configs';
import { UnregisterBroker } from '../../src/protocol/apis/unregister-broker';
import { imageOf, uuid } from '../metadata/record-builders';
import { ControllerHarness } from './controller-harness';

/** All requests and events for a controller with four brokers and three topics. */
const broker = fc.integer({ min: 1, max: 4 });
const topic = fc.constantFrom('a', 'b', 'c');
const brokers = fc.uniqueArray(broker, { minLength: 1, maxLength: 3 });

const step = fc.oneof(
  fc.record({ kind: fc.constant('register' as const), broker, life: fc.nat({ max: 3 }) }),
  fc.record({
    kind: fc.constant('heartbeat' as const),
    broker,
    wantFence: fc.boolean(),
    wantShutDown: fc.boolean(),
    lag: fc.nat({ max: 3 }),
  }),
  fc.record({ kind: fc.constant('pass' as const), ms: fc.nat({ max: 10_000 }) }),
  fc.record({
    kind: fc.constant('create' as const),
    topic,
    brokers,
    partitions: fc.nat({ max: 2 }),
  }),
  fc.record({ kind: fc.constant('delete' as const), topic }),
  fc.record({ kind: fc.constant('grow' as const), topic, count: fc.nat({ max: 5 }) }),
  fc.record({ kind: fc.constant('isr' as const), topic, brokers }),
  fc.record({ kind: fc.constant('reassign' as const), topic, brokers: fc.option(brokers) }),
  fc.record({ kind: fc.constant('elect' as const), electionType: fc.nat({ max: 1 }) }),
  fc.record({
    kind: fc.constant('unclean' as const),
    topic,
    value: fc.constantFrom('true', 'false'),
  }),
  fc.record({ kind: fc.constant('unregister' as const), broker }),
  fc.record({ kind: fc.constant('take-over' as const) }),
);

type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

function applyDecision(harness: ControllerHarness, each: Step): void {
  switch (each.kind) {
    case 'register':
      harness.register(each.broker, { incarnationId: uuid(100 * each.broker + each.life) });
      return;
    case 'heartbeat': {
      const { wantFence, wantShutDown, lag } = each;
      const currentMetadataOffset = harness.records.length - 1 - lag;
      harness.heartbeat(each.broker, { wantFence, wantShutDown, currentMetadataOffset });
      return;
    }
    case 'pass':
      harness.advance(each.ms);
      return;
    case 'create':
      harness.request(CreateTopics, {
        topics: [
          {
            name: each.topic,
            numPartitions: -1,
            replicationFactor: -1,
            configs: [],
            assignments: Array.from({ length: each.partitions + 1 }, (_, partitionIndex) => ({
              partitionIndex,
              brokerIds: each.brokers,
            })),
          },
        ],
      });
      return;
    case 'delete':
      harness.request(DeleteTopics, { topicNames: [each.topic], timeoutMs: 1 }, 5);
      return;
    case 'grow': {
      const topics = [{ name: each.topic, count: each.count, assignments: null }];
      harness.request(CreatePartitions, { topics, timeoutMs: 1, validateOnly: false });
      return;
    }
    case 'isr':
      alterIsr(harness, each.topic, each.brokers);
      return;
    case 'reassign':
      harness.request(AlterPartitionReassignments, {
        topics: [{ name: each.topic, partitions: [{ partitionIndex: 0, replicas: each.brokers }] }],
      });
      return;
    case 'elect':
      harness.request(ElectLeaders, { electionType: each.electionType, topicPartitions: null });
      return;
    case 'unclean':
      harness.request(IncrementalAlterConfigs, {
        resources: [
          {
            resourceType: 2,
            resourceName: each.topic,
            configs: [
              { name: 'unclean.leader.election.enable', configOperation: 0, value: each.value },
            ],
          },
        ],
        validateOnly: false,
      });
      return;
    case 'unregister':
      harness.request(UnregisterBroker, { brokerId: each.broker });
      return;
    case 'take-over':
      return;
  }
}

/** The leader of the topic's first partition proposes these ISR members, if they are replicas. */
function alterIsr(harness: ControllerHarness, name: string, members: readonly number[]): void {
  const topicOf = harness.image.topicByName(name);
  const partition = topicOf?.partitions.get(0);
  if (topicOf === undefined || partition === undefined || partition.leader < 0) return;
  const { leader, leaderEpoch, partitionEpoch, replicas } = partition;
  const isr = new Set([leader, ...members.filter((node) => replicas.includes(node))]);
  harness.request(AlterPartition, {
    brokerId: leader,
    brokerEpoch: harness.image.broker(leader)?.epoch ?? -1,
    topics: [
      {
        topicId: topicOf.id,
        partitions: [
          {
            partitionIndex: 0,
            leaderEpoch,
            partitionEpoch,
            newIsrWithEpochs: [...isr].map((brokerId) => ({ brokerId, brokerEpoch: -1 })),
          },
        ],
      },
    ],
  });
}

function* partitionsOf(image: MetadataImage): Iterable<[string, PartitionRegistration]> {
  for (const each of image.topics()) {
    for (const [index, partition] of each.partitions.entries()) {
      yield [`${each.id}:${index}`, partition];
    }
  }
}

/** Checks that must hold for every partition after every request. */
function checkPartitions(before: MetadataImage, after: MetadataImage): void {
  const old = new Map(partitionsOf(before));
  for (const [name, partition] of partitionsOf(after)) {
    const { leader, isr, replicas, directories, addingReplicas, removingReplicas } = partition;
    expect(directories.length).toBe(replicas.length);
    expect(new Set(replicas).size).toBe(replicas.length);
    expect(isr.length).toBeGreaterThan(0);
    expect(isr.every((node) => replicas.includes(node))).toBe(true);
    expect([...addingReplicas, ...removingReplicas].every((node) => replicas.includes(node))).toBe(
      true,
    );
    if (leader >= 0) {
      expect(isr).toContain(leader);
      const led = after.broker(leader);
      expect(led !== undefined && isActive(led)).toBe(true);
    }
    const was = old.get(name);
    if (was === undefined) continue;
    expect(partition.leaderEpoch).toBeGreaterThanOrEqual(was.leaderEpoch);
    expect(partition.partitionEpoch).toBeGreaterThanOrEqual(was.partitionEpoch);
    if (partition.leader !== was.leader) {
      expect(partition.leaderEpoch).toBeGreaterThan(was.leaderEpoch);
    }
    const isClean = !partition.isRecovering || was.isRecovering;
    const changed = partition.leaderEpoch === was.leaderEpoch + 1 && leader >= 0;
    if (isClean && changed && was.leader !== leader && !partition.isRecovering) {
      // A cleanly elected leader was in the ISR before, or joined it with this change.
      expect([...was.isr, ...isr]).toContain(leader);
    }
  }
}

/**
 * The records of one request can need several batches. After each of them, no fenced broker leads.
 */
function checkParts(before: MetadataImage, records: readonly MetadataRecord[]): void {
  let part = before;
  for (const record of records) {
    const builder = new ImageBuilder(part);
    builder.apply(record);
    part = builder.build(before.provenance).image;
    for (const [, { leader }] of partitionsOf(part)) {
      if (leader >= 0) expect(part.broker(leader)?.isFenced).toBe(false);
    }
  }
}

test('random requests never break the rules for partitions, and the log reproduces the state', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      let harness = new ControllerHarness().withBrokers(1, 2, 3, 4);
      for (const each of steps) {
        const before = harness.image;
        const writtenBefore = harness.records.length;
        if (each.kind === 'take-over') harness = harness.newController();
        else applyDecision(harness, each);
        checkPartitions(before, harness.image);
        checkParts(before, harness.records.slice(writtenBefore));
      }
      const replayed = imageOf(
        harness.records.map((record) => decodeMetadataRecord(encodeMetadataRecord(record))),
      );
      expect(changes(harness.image, replayed)).toBe(0);
      const reloaded = imageOf([...snapshotRecords(harness.image)]);
      expect(changes(harness.image, reloaded)).toBe(0);
    }),
    { numRuns: 300 },
  );
});

function changes(one: MetadataImage, other: MetadataImage): number {
  const { before: _, producerIds, ...sets } = diff(one, other);
  return Object.values(sets).reduce((sum, { size }) => sum + size, Number(producerIds));
}
