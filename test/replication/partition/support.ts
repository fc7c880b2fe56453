/** One partition with a real log. The test plays the controller and the followers. */
import type { PartitionRegistration as Registration } from '../../../src/metadata/image/topics';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import type { Disk } from '../../../src/platform/platform';
import { buildBatch } from '../../../src/protocol/records/builder';
import type { AlterPartitionItem } from '../../../src/replication/alter-partition-manager';
import type { BrokerLiveness } from '../../../src/replication/partition/leader-state';
import { Partition } from '../../../src/replication/partition/partition';
import type { FollowerReadRequest, ReadRequest } from '../../../src/replication/partition/reads';
import { partitionSettings } from '../../../src/replication/partition/settings';
import { Purgatory } from '../../../src/replication/purgatory';
import { ReplicationQuotaManager } from '../../../src/replication/quota-manager';
import { StorageContext } from '../../../src/storage/context';
import type { Log } from '../../../src/storage/log/log';
import { createLog } from '../../../src/storage/log/open';
import { LogDir } from '../../../src/storage/log-dir/log-dir';
import { topicSettings } from '../../support/settings';
import { TestWorld } from '../../support/world';

export const SELF = 1;
export const TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAABQ';

function registration(more: Partial<Registration> = {}): Registration {
  return {
    replicas: [SELF],
    directories: [],
    isr: [SELF],
    removingReplicas: [],
    addingReplicas: [],
    elr: [],
    lastKnownElr: [],
    leader: SELF,
    isRecovering: false,
    leaderEpoch: 0,
    partitionEpoch: 0,
    ...more,
  };
}

export function setUp(texts: Readonly<Record<string, string>> = {}, disk: Disk = memoryDisk()) {
  const world = new TestWorld();
  const machine = world.machine('node', disk);
  const purgatory = new Purgatory(machine.clock);
  const context = new StorageContext(machine, { producerIdExpirationMs: 86_400_000 });
  const dir = new LogDir('/data', 'AAAAAAAAAAAAAAAAAAAAZA');
  const settings = partitionSettings(topicSettings(texts));
  const at = { topic: 't', partition: 0 };
  const log = createLog(context, dir, at, '/data/t-0', TOPIC_ID, settings.log);
  const staleIds = new Set<number>();
  const isrChanges: AlterPartitionItem[] = [];
  const quota = { bytesPerSecond: Number.POSITIVE_INFINITY };
  const brokers: BrokerLiveness = {
    isAlive: () => true,
    isEligible: (_, brokerEpoch) => brokerEpoch !== undefined,
    isStale: (id) => staleIds.has(id),
  };
  const partition = new Partition(
    {
      nodeId: SELF,
      clock: machine.clock,
      logger: machine.log,
      purgatory,
      brokers,
      replicaLagTimeMaxMs: 30_000,
      brokerEpoch: () => 10 * SELF,
      alterPartitionManager: { submit: (item) => void isrChanges.push(item) },
      readyToFetch: () => undefined,
      leaderQuota: new ReplicationQuotaManager({
        clock: machine.clock,
        windowCount: 11,
        windowMs: 1000,
        bytesPerSecond: () => quota.bytesPerSecond,
      }),
    },
    't',
    TOPIC_ID,
    0,
    settings,
    log,
  );
  const changes: number[] = [];
  partition.watchers.addListener((change) => void changes.push(change));
  const applyRegistration = (more: Partial<Registration> = {}) =>
    partition.applyRegistration(registration(more), machine.clock.monotonicMs());
  /** A follower fetches. Its broker epoch is ten times its id. */
  const fetchAs = (id: number, offset: number, more: Partial<FollowerReadRequest> = {}) => {
    const read = partition.readForFollower(id, {
      ...reading({ fetchOffset: BigInt(offset), upTo: 'end' }),
      startOffset: 0,
      brokerEpoch: 10 * id,
      isFirstRead: true,
      ...more,
    });
    read.slice?.release();
    return read;
  };
  /** What waiting requests learn from the action. */
  const changesOf = (action: () => unknown): number[] => {
    purgatory.drain();
    changes.length = 0;
    action();
    purgatory.drain();
    return [...changes];
  };
  return {
    fetchAs,
    changesOf,
    purgatory,
    world,
    machine,
    partition,
    log,
    dir,
    changes,
    applyRegistration,
    staleIds,
    isrChanges,
    quota,
  };
}

export const batch = (count: number, timestamp = 1000): Buffer =>
  buildBatch(
    Array.from({ length: count }, (_, index) => ({
      timestamp: timestamp + index,
      value: `v${index}`,
    })),
  );

export const reading = (more: Partial<ReadRequest> = {}): ReadRequest => ({
  fetchOffset: 0n,
  leaderEpoch: -1,
  lastFetchedEpoch: -1,
  isLeaderRequired: true,
  maxBytes: 1_000_000,
  isAtLeastOneBatch: true,
  upTo: 'high-watermark',
  ...more,
});

/** Makes the next read of the log return its first batches, and observes their release. */
export function spyOnRelease(log: Log) {
  const read = log.read(log.startOffset, { maxBytes: 1000 });
  if (read?.slice === undefined) throw new Error('the log is empty');
  jest.spyOn(log, 'read').mockReturnValueOnce(read);
  return jest.spyOn(read.slice, 'release');
}
