/** A coordinator of one consumer group without a log, and clients that follow the protocol. */
import type { MonotonicMs, WallMs } from '../../src/base/times';
import type {
  ConsumerHeartbeatRequest,
  ConsumerHeartbeatResponse,
} from '../../src/group/consumer/heartbeat';
import type { PartitionList } from '../../src/group/epochs/partitions';
import type { GroupDecision, GroupEnv } from '../../src/group/group';
import { type GroupMachine, type Groups, groupMachine } from '../../src/group/groups';
import type { GroupRecord } from '../../src/group/records';
import { sessionTimer } from '../../src/group/timers';
import type { MetadataImage } from '../../src/metadata/image/image';
import { type MetadataRecord, metadataRecord } from '../../src/metadata/records/metadata-record';
import type { Ticket } from '../../src/state-machine/machine';
import { imageOf, level, partition, registered, topic, uuid } from '../metadata/record-builders';
import { testCaller } from './group-story';
import { testSettings } from './settings';

export type Decide = (groups: Groups, env: GroupEnv) => GroupDecision;
export type MemberOptions = Partial<ConsumerHeartbeatRequest>;

interface Client {
  readonly instanceId: string | null;
  epoch: number;
  owned: PartitionList;
  mustConfirm: boolean;
}

const groupId = 'g';

export class GroupDriver {
  waitedMs = 0;
  readonly settings;
  readonly machine: GroupMachine;
  readonly records: GroupRecord[] = [];
  readonly metadata: MetadataRecord[] = [];
  readonly clients = new Map<string, Client>();
  image: MetadataImage | undefined;
  /** Sees each decision before it is carried out. False means that the log rejects it. */
  accepts: (decision: GroupDecision, decide: Decide) => boolean = () => true;
  /** The index is the number in the topic's id. */
  readonly #topics: string[] = [];

  constructor(settings: Readonly<Record<string, unknown>> = {}) {
    this.settings = testSettings({ 'group.consumer.assignment.interval.ms': 0, ...settings });
    this.machine = groupMachine(this.settings);
    const brokers = ['a', 'b', 'c'].map((rack, id) => registered(id, { rack }));
    this.changeImage([level('metadata.version', 33), ...brokers]);
  }

  get group() {
    return this.machine.decider.consumer.find(groupId);
  }

  now(image = this.image as MetadataImage): GroupEnv {
    const times = { nowMs: this.waitedMs as MonotonicMs, wallMs: (1e12 + this.waitedMs) as WallMs };
    return { ...times, image, newUuid: () => 'job' };
  }

  changeImage(records: readonly MetadataRecord[]): void {
    this.image = imageOf(records, this.image);
    for (const record of records) this.metadata.push(record);
  }

  /** Creates the topic if necessary. */
  addPartitions(name: string, count: number, replicas = 3): void {
    const known = this.image?.topicByName(name)?.partitions.length;
    if (known === undefined) this.changeImage([topic(name, this.#topics.push(name) - 1)]);
    const id = this.#topics.lastIndexOf(name);
    const indexes = Array.from({ length: count }, (_, at) => at + (known ?? 0));
    const brokersOf = (at: number) => [0, 1, 2].slice(0, replicas).map((one) => (one + at) % 3);
    this.changeImage(indexes.map((at) => partition(id, at, brokersOf(at))));
  }

  deleteTopic(name: string): void {
    if (this.image?.topicByName(name) === undefined) return;
    const topicId = uuid(this.#topics.lastIndexOf(name));
    this.changeImage([metadataRecord('RemoveTopicRecord', 0, { topicId })]);
  }

  join(memberId: string, wishes: MemberOptions): void {
    const client = {
      instanceId: wishes.instanceId ?? null,
      epoch: 0,
      owned: [],
      mustConfirm: true,
    };
    if (this.#send(memberId, client, { rebalanceTimeoutMs: 30_000, ...wishes })) {
      this.clients.set(memberId, client);
    }
  }

  heartbeat(memberId: string, wishes: MemberOptions = {}): void {
    this.#send(memberId, this.clients.get(memberId) as Client, wishes);
  }

  /** With the epoch -2, a static member keeps its place. */
  leave(memberId: string, memberEpoch = -1): void {
    const client = this.clients.get(memberId) as Client;
    if (this.#send(memberId, client, { memberEpoch })) this.clients.delete(memberId);
  }

  timeOut(memberId: string): void {
    const timer = sessionTimer(groupId, memberId);
    if (this.#execute((groups, now) => groups.onTimer(timer, now))) this.clients.delete(memberId);
  }

  /** Enough rounds to notice a change, to revoke, to confirm that, and to get what is free. */
  settle(): void {
    for (let round = 0; round < 5; round++) {
      for (const memberId of this.clients.keys()) this.heartbeat(memberId);
    }
  }

  #send(memberId: string, client: Client, wishes: MemberOptions): boolean {
    const request: ConsumerHeartbeatRequest = {
      groupId,
      memberId,
      memberEpoch: client.epoch,
      instanceId: client.instanceId,
      rackId: null,
      rebalanceTimeoutMs: -1,
      subscribedTopicNames: null,
      subscribedTopicRegex: null,
      serverAssignor: null,
      topicPartitions: client.mustConfirm ? client.owned : null,
      ...wishes,
    };
    const decision = this.#execute((groups, now) =>
      groups.consumer.consumerHeartbeat(request, testCaller(memberId, 1), 1 as Ticket, now),
    );
    const effect = decision?.effects.find((one) => one.kind === 'respond');
    if (effect === undefined) return false;
    const { errorMessage, memberEpoch, assignment } = effect.response as ConsumerHeartbeatResponse;
    if (errorMessage) throw new Error(errorMessage);
    client.epoch = memberEpoch;
    client.owned = assignment?.topicPartitions ?? client.owned;
    client.mustConfirm = assignment != null;
    return true;
  }

  #execute(decide: Decide): GroupDecision | undefined {
    const { decider, state, soft } = this.machine;
    const decision = decide(decider, this.now());
    if (!this.accepts(decision, decide)) return undefined;
    for (const record of decision.records) {
      state.replay(record, { offset: this.records.push(record) - 1 });
    }
    for (const change of decision.soft) soft.apply(change);
    return decision;
  }
}
