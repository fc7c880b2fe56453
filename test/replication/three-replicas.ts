/**
 * Three replicas of one partition and a controller that follows Kafka's rules. Messages between
 * them can be delayed, lost or duplicated. The test chooses the steps; the invariants are checked
 * after each of them.
 */
import type { BrokerEpoch, LeaderEpoch, NodeId, Offset } from '../../src/base/ids';
import { monotonicMs } from '../../src/base/times';
import type { PartitionRegistration as Registration } from '../../src/metadata/image/topics';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import type { Disk } from '../../src/platform/platform';
import { Errors } from '../../src/protocol/errors';
import { buildBatch } from '../../src/protocol/records/builder';
import { readRecords } from '../../src/protocol/records/record';
import type { AlterPartitionItem } from '../../src/replication/alter-partition-manager';
import type {
  FetchedPartition,
  FetchPosition,
  FollowerRole,
} from '../../src/replication/partition/follower-role';
import { Partition } from '../../src/replication/partition/partition';
import { partitionSettings } from '../../src/replication/partition/settings';
import { Purgatory } from '../../src/replication/purgatory';
import { ReplicationQuotaManager } from '../../src/replication/quota-manager';
import { StorageContext } from '../../src/storage/context';
import type { Log } from '../../src/storage/log/log';
import { createLog, openLogSync } from '../../src/storage/log/open';
import { LogDir } from '../../src/storage/log-dir/log-dir';
import { topicSettings } from '../support/settings';
import { TestWorld } from '../support/world';

const TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAABQ';
const IDS = [1, 2, 3] as const;
const LAG_MS = 100;
const PATH = '/data/t-0';

/** The partition's registration after one decision of the controller. */
interface Image {
  readonly registration: Registration;
  readonly brokers: ReadonlyMap<
    NodeId,
    { readonly epoch: BrokerEpoch; readonly isFenced: boolean }
  >;
}

type Message =
  | {
      readonly kind: 'fetch';
      readonly from: NodeId;
      readonly to: NodeId;
      readonly brokerEpoch: BrokerEpoch;
      readonly role: FollowerRole;
      readonly position: FetchPosition;
    }
  | {
      readonly kind: 'fetched';
      readonly to: NodeId;
      readonly role: FollowerRole;
      readonly position: FetchPosition;
      readonly fetched: FetchedPartition;
    }
  | {
      readonly kind: 'isr-change';
      readonly from: NodeId;
      readonly brokerEpoch: BrokerEpoch;
      readonly isrChange: AlterPartitionItem;
    }
  | {
      readonly kind: 'decided';
      readonly to: NodeId;
      readonly isrChange: AlterPartitionItem;
      readonly errorCode: number;
      readonly partitionEpoch: number;
    };

interface Write {
  readonly partition: Partition;
  readonly leaderEpoch: LeaderEpoch;
  readonly offset: Offset;
  readonly value: string;
}

class Replica {
  readonly disk: Disk = memoryDisk();
  /** Undefined while the broker is down. */
  partition: Partition | undefined;
  brokerEpoch: BrokerEpoch = -1;
  image: Image | undefined;
  /** The value in its checkpoint file. */
  savedHighWatermark: Offset = 0;
  /** The highest value since it started or its leader epoch changed. */
  shown = { leaderEpoch: -1, highWatermark: 0 };
  #log: Log | undefined;

  constructor(
    private readonly owner: ThreeReplicas,
    readonly id: NodeId,
  ) {}

  start(): void {
    const { owner, id } = this;
    const machine = owner.world.machine(`node-${id}`, this.disk);
    const context = new StorageContext(machine, { producerIdExpirationMs: 86_400_000 });
    const dir = new LogDir('/data', 'AAAAAAAAAAAAAAAAAAAAZA');
    const { settings } = owner;
    const at = { topic: 't', partition: 0 };
    this.#log = this.disk.exists(PATH)
      ? openLogSync(context, dir, {
          ...at,
          path: PATH,
          settings: settings.log,
          recoveryPoint: 0,
          startOffset: 0,
          highWatermark: this.savedHighWatermark,
          isClean: false,
        })
      : createLog(context, dir, at, PATH, TOPIC_ID, settings.log);
    const clock = { monotonicMs: () => monotonicMs(owner.nowMs) };
    this.shown = { leaderEpoch: -1, highWatermark: 0 };
    this.partition = new Partition(
      {
        nodeId: id,
        clock,
        logger: machine.log,
        purgatory: new Purgatory(machine.clock),
        replicaLagTimeMaxMs: LAG_MS,
        brokerEpoch: () => this.brokerEpoch,
        brokers: this.#brokers(),
        alterPartitionManager: { submit: (item) => owner.submitted(this, item) },
        readyToFetch: () => undefined,
        leaderQuota: new ReplicationQuotaManager({
          clock,
          windowCount: 1,
          windowMs: 1000,
          bytesPerSecond: () => Number.POSITIVE_INFINITY,
        }),
      },
      't',
      TOPIC_ID,
      0,
      settings,
      this.#log,
    );
  }

  /** The process crashes. Written data stays on the disk. */
  crash(): void {
    this.#log?.closeWithoutFlush();
    this.partition = undefined;
    this.image = undefined;
  }

  applyImage(image: Image): void {
    this.image = image;
    this.partition?.applyRegistration(image.registration, monotonicMs(this.owner.nowMs));
  }

  /** The records of its log: epoch and value by offset. */
  values(): Map<Offset, { readonly value: string; readonly epoch: LeaderEpoch }> {
    const log = this.#log;
    const values = new Map<Offset, { readonly value: string; readonly epoch: LeaderEpoch }>();
    if (log === undefined || this.partition === undefined) return values;
    for (let at = log.startOffset; at < log.endOffset; ) {
      const read = log.readBytes(at, { maxBytes: 1, atLeastOneBatch: true });
      if (read === undefined || read.bytes.length === 0) break;
      const epoch = read.bytes.readInt32BE(12);
      for (const record of readRecords(read.bytes)) {
        values.set(record.offset, { value: String(record.value), epoch });
      }
      at = read.nextOffset;
    }
    return values;
  }

  #brokers() {
    const broker = (id: NodeId) => this.image?.brokers.get(id);
    return {
      isAlive: (id: NodeId) => broker(id)?.isFenced === false,
      isEligible: (id: NodeId, epoch: BrokerEpoch | undefined) =>
        broker(id)?.isFenced === false && epoch !== undefined && epoch === broker(id)?.epoch,
      isStale: (id: NodeId, epoch: BrokerEpoch) => epoch < (broker(id)?.epoch ?? -1),
    };
  }
}

export class ThreeReplicas {
  readonly world = new TestWorld();
  readonly settings;
  readonly replicas: readonly Replica[];
  nowMs = 1000;
  /** Messages in flight. They may arrive in any order, or never. */
  readonly messages: Message[] = [];
  #image: Image;
  #nextBrokerEpoch = 10;
  #values = 0;
  readonly #open: Write[] = [];
  /** Records that were acknowledged or were below a high watermark. They must never be lost. */
  readonly #committed = new Map<Offset, string>();

  constructor(minInsyncReplicas: number) {
    this.settings = partitionSettings(
      topicSettings({ 'min.insync.replicas': String(minInsyncReplicas) }),
    );
    this.replicas = IDS.map((id) => new Replica(this, id));
    const brokers = new Map(IDS.map((id) => [id as NodeId, { epoch: -1, isFenced: true }]));
    this.#image = { registration: registered(), brokers };
    for (const replica of this.replicas) this.restart(replica.id);
    for (const replica of this.replicas) this.unfence(replica.id);
    this.#decide({ leader: 1, leaderEpoch: 0, isr: IDS });
  }

  get registration(): Registration {
    return this.#image.registration;
  }

  replica(id: NodeId): Replica {
    return this.replicas[id - 1] as Replica;
  }

  // Steps of a broker.

  append(id: NodeId): void {
    const { partition } = this.replica(id);
    if (partition === undefined) return;
    const value = `value-${++this.#values}`;
    const appended = partition.appendAsLeader(buildBatch([{ timestamp: 1, value }]), true);
    if (appended.kind !== 'appended') return;
    const { leaderEpoch } = partition;
    this.#open.push({ partition, leaderEpoch, offset: appended.baseOffset, value });
  }

  fetch(id: NodeId): void {
    const { partition, brokerEpoch } = this.replica(id);
    const role = partition?.followerRole;
    const position = role?.fetchPosition();
    if (role === undefined || position === undefined) return;
    const to = role.leaderId;
    this.messages.push({ kind: 'fetch', from: id, to, brokerEpoch, role, position });
  }

  /** A fetch, its response and applying it, as one step. */
  copy(id: NodeId): void {
    const others = this.messages.splice(0);
    this.fetch(id);
    while (this.messages.some(({ kind }) => kind === 'fetch' || kind === 'fetched')) {
      this.deliver(0, false);
    }
    this.messages.unshift(...others);
  }

  shrink(id: NodeId): void {
    this.replica(id).partition?.shrinkIsr(monotonicMs(this.nowMs));
  }

  submitted({ id, brokerEpoch }: Replica, isrChange: AlterPartitionItem): void {
    this.messages.push({ kind: 'isr-change', from: id, brokerEpoch, isrChange });
  }

  checkpoint(id: NodeId): void {
    const replica = this.replica(id);
    replica.savedHighWatermark = replica.partition?.highWatermark ?? replica.savedHighWatermark;
  }

  crash(id: NodeId): void {
    this.replica(id).crash();
  }

  /** Registers again and gets the latest metadata. */
  restart(id: NodeId): void {
    const replica = this.replica(id);
    if (replica.partition !== undefined) return;
    replica.brokerEpoch = this.#nextBrokerEpoch++;
    this.#setBroker(id, { epoch: replica.brokerEpoch, isFenced: true });
    this.#leaves(id);
    replica.start();
    replica.applyImage(this.#image);
  }

  /** Publishes a later registration to a broker. It may skip some, but never goes back. */
  learn(id: NodeId): void {
    const replica = this.replica(id);
    if (replica.partition !== undefined) replica.applyImage(this.#image);
  }

  // Steps of the network.

  deliver(at: number, isTwice: boolean): void {
    const index = at % Math.max(1, this.messages.length);
    const message = this.messages[index];
    if (message === undefined) return;
    if (!isTwice) this.messages.splice(index, 1);
    switch (message.kind) {
      case 'fetch':
        this.#serve(message);
        return;
      case 'fetched':
        message.role.applyFetch(message.position, message.fetched);
        return;
      case 'isr-change':
        this.#consider(message);
        return;
      case 'decided':
        if (message.isrChange.isCurrent()) {
          message.isrChange.completed(message.errorCode, message.partitionEpoch);
        }
        return;
    }
  }

  lose(at: number): void {
    const index = at % Math.max(1, this.messages.length);
    const message = this.messages[index];
    // An ISR change is repeated until there is a response.
    if (message?.kind === 'isr-change' || message?.kind === 'decided') return;
    this.messages.splice(index, 1);
  }

  #serve(message: Extract<Message, { kind: 'fetch' }>): void {
    const { partition } = this.replica(message.to);
    if (partition === undefined) return;
    const { role, position, brokerEpoch, from } = message;
    const read = partition.readForFollower(from, {
      fetchOffset: BigInt(position.fetchOffset),
      leaderEpoch: position.leaderEpoch,
      lastFetchedEpoch: position.lastFetchedEpoch,
      isLeaderRequired: true,
      maxBytes: 200,
      isAtLeastOneBatch: true,
      upTo: 'end',
      startOffset: position.startOffset,
      brokerEpoch,
      isFirstRead: true,
    });
    const records = Buffer.alloc(read.slice?.length ?? 0);
    read.slice?.file.read(records, 0, records.length, read.slice.position);
    read.slice?.release();
    const { errorCode, highWatermark, startOffset } = read;
    const divergingEpoch = read.divergingEpoch ?? { epoch: -1, endOffset: -1 };
    const fetched = { errorCode, highWatermark, startOffset, records, divergingEpoch };
    this.messages.push({ kind: 'fetched', to: from, role, position, fetched });
  }

  // Steps of the controller.

  #consider({ from, brokerEpoch, isrChange }: Extract<Message, { kind: 'isr-change' }>): void {
    const respond = (errorCode: number) =>
      this.messages.push({
        kind: 'decided',
        to: from,
        isrChange,
        errorCode,
        partitionEpoch: this.registration.partitionEpoch,
      });
    const { registration, brokers } = this.#image;
    if (brokers.get(from)?.epoch !== brokerEpoch) return;
    if (isrChange.leaderEpoch !== registration.leaderEpoch) {
      respond(Errors.FENCED_LEADER_EPOCH);
    } else if (isrChange.partitionEpoch !== registration.partitionEpoch) {
      respond(Errors.INVALID_UPDATE_VERSION);
    } else if (!isrChange.isr.every((member) => this.#isEligible(member))) {
      respond(Errors.INELIGIBLE_REPLICA);
    } else {
      this.#decide({ isr: isrChange.isr.map((member) => member.brokerId) });
      respond(Errors.NONE);
    }
  }

  #isEligible(member: AlterPartitionItem['isr'][number]): boolean {
    const broker = this.#image.brokers.get(member.brokerId);
    if (broker?.isFenced !== false) return false;
    return member.brokerEpoch === -1 || member.brokerEpoch === broker.epoch;
  }

  /** Fences a broker, because its session expired. */
  fence(id: NodeId): void {
    const broker = this.#image.brokers.get(id);
    if (broker === undefined || broker.isFenced) return;
    this.#setBroker(id, { ...broker, isFenced: true });
    this.#leaves(id);
  }

  unfence(id: NodeId): void {
    const replica = this.replica(id);
    if (replica.partition === undefined) return;
    this.#setBroker(id, { epoch: replica.brokerEpoch, isFenced: false });
    if (this.registration.leader === -1 && this.registration.isr.includes(id)) {
      this.#decide({ leader: id, leaderEpoch: this.registration.leaderEpoch + 1 });
    }
  }

  /** Elects another ISR member as leader. */
  elect(id: NodeId): void {
    const { isr, leader, leaderEpoch } = this.registration;
    if (!isr.includes(id) || this.#image.brokers.get(id)?.isFenced !== false) return;
    this.#decide({ leader: id, leaderEpoch: leaderEpoch + (id === leader ? 0 : 1) });
  }

  /** Removes a broker from the ISR unless it is the last member, and ends its leadership. */
  #leaves(id: NodeId): void {
    const { isr, leader, leaderEpoch } = this.registration;
    const rest = isr.filter((other) => other !== id);
    const change = rest.length > 0 ? { isr: rest } : {};
    if (leader !== id) {
      this.#decide(change);
      return;
    }
    const next = rest.find((other) => this.#image.brokers.get(other)?.isFenced === false) ?? -1;
    this.#decide({ ...change, leader: next, leaderEpoch: leaderEpoch + 1 });
  }

  #decide(change: Partial<Registration>): void {
    const { registration, brokers } = this.#image;
    const partitionEpoch = registration.partitionEpoch + 1;
    this.#image = { registration: { ...registration, ...change, partitionEpoch }, brokers };
  }

  #setBroker(id: NodeId, broker: { epoch: BrokerEpoch; isFenced: boolean }): void {
    const brokers = new Map(this.#image.brokers).set(id, broker);
    this.#image = { ...this.#image, brokers };
  }

  // Invariants.

  check(): void {
    this.#acknowledge();
    for (const replica of this.replicas) {
      if (replica.partition === undefined) continue;
      this.#checkShown(replica);
      this.#checkCommitted(replica);
    }
    this.#checkMatching();
  }

  #acknowledge(): void {
    for (const write of this.#open.splice(0)) {
      const { partition, leaderEpoch, offset, value } = write;
      const isAlive = this.replicas.some((replica) => replica.partition === partition);
      if (!isAlive || partition.leaderEpoch !== leaderEpoch) continue;
      const outcome = partition.allAcksResult(offset);
      if (outcome === undefined) this.#open.push(write);
      else if (outcome === Errors.NONE) this.#commit(offset, value);
    }
  }

  #commit(offset: Offset, value: string): void {
    const known = this.#committed.get(offset);
    if (known !== undefined && known !== value) {
      throw new Error(`offset ${offset} was ${known} and is committed as ${value}`);
    }
    this.#committed.set(offset, value);
  }

  #checkShown(replica: Replica): void {
    const { partition } = replica;
    if (partition === undefined) return;
    const { leaderEpoch, highWatermark } = partition;
    const isSameEpoch = replica.shown.leaderEpoch === leaderEpoch;
    if (isSameEpoch && highWatermark < replica.shown.highWatermark) {
      throw new Error(`the high watermark of ${replica.id} fell to ${highWatermark}`);
    }
    replica.shown = { leaderEpoch, highWatermark };
    for (const [offset, { value }] of replica.values()) {
      if (offset < highWatermark) this.#commit(offset, value);
    }
  }

  /** The latest leader and everyone who can be elected next have all committed records. */
  #checkCommitted(replica: Replica): void {
    const { registration, brokers } = this.#image;
    const isRegistered = brokers.get(replica.id)?.epoch === replica.brokerEpoch;
    if (!registration.isr.includes(replica.id) || !isRegistered) return;
    const values = replica.values();
    for (const [offset, value] of this.#committed) {
      const own = values.get(offset)?.value;
      // Leaders of earlier epochs and members that still have to truncate are not checked.
      if (own !== value) {
        throw new Error(`${replica.id} is in sync and has ${own} at ${offset}, not ${value}`);
      }
    }
  }

  /** All replicas have the same value for the same offset and epoch. */
  #checkMatching(): void {
    const seen = new Map<string, string>();
    for (const replica of this.replicas) {
      for (const [offset, { value, epoch }] of replica.values()) {
        const key = `${offset} in epoch ${epoch}`;
        const known = seen.get(key);
        if (known !== undefined && known !== value) {
          throw new Error(`${key} is ${known} and ${value}`);
        }
        seen.set(key, value);
      }
    }
  }

  /** Without further failures, all replicas must get the same log and join the ISR. */
  heal(): void {
    for (const replica of this.replicas) this.restart(replica.id);
    for (let round = 0; round < 60; round++) {
      for (const { id } of this.replicas) {
        this.unfence(id);
        this.learn(id);
        this.fetch(id);
      }
      while (this.messages.length > 0) this.deliver(0, false);
      this.nowMs += 5;
      this.check();
    }
  }
}

function registered(): Registration {
  return {
    replicas: IDS,
    directories: [],
    isr: IDS,
    removingReplicas: [],
    addingReplicas: [],
    elr: [],
    lastKnownElr: [],
    leader: -1,
    isRecovering: false,
    leaderEpoch: -1,
    partitionEpoch: 0,
  };
}
