/**
 * A `DataBroker` with group and transaction coordinators, and with a controller that creates topics
 * immediately.
 */
import { ClientFactory } from '../../../src/broker/connections/client-factory';
import { GroupCoordinatorService } from '../../../src/broker/coordination/groups';
import { RpcProducerIdManager } from '../../../src/broker/coordination/producer-id-manager';
import { TimeSlicedScheduler } from '../../../src/broker/coordination/task-scheduler';
import { TransactionCoordinatorService } from '../../../src/broker/coordination/transactions';
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import type { Disk } from '../../../src/platform/platform';
import type { AnyApi, RequestDraft, RequestOf } from '../../../src/protocol/api';
import type { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { JoinGroup } from '../../../src/protocol/apis/join-group';
import { SyncGroup } from '../../../src/protocol/apis/sync-group';
import { ApiError, Errors } from '../../../src/protocol/errors';
import { Settings } from '../../../src/settings/settings';
import type { TaskScheduler } from '../../../src/state-machine/runner';
import { subscription } from '../../support/group-story';
import { DataBroker, NODE_ID, type TopicSpec } from './data-broker';
import type { RawClient } from './raw-client';

const PROPERTIES = {
  'node.id': String(NODE_ID),
  'process.roles': 'broker,controller',
  listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
  'controller.listener.names': 'CONTROLLER',
  'log.dirs': '/data',
  'offsets.topic.num.partitions': '4',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.num.partitions': '4',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'group.initial.rebalance.delay.ms': '0',
};

export const OFFSETS_TOPIC = '__consumer_offsets';

const NO_TLS = { ofListener: () => undefined };

export class GroupBroker {
  readonly failures: unknown[] = [];
  readonly groups: GroupCoordinatorService;
  readonly transactions: TransactionCoordinatorService;
  /** Producer ids start at 1000 and are allocated in blocks of 1000. */
  readonly producerIds: RpcProducerIdManager;
  readonly client: RawClient;
  givesProducerIds = true;
  created = 0;
  #blocks = 0;

  private constructor(
    readonly broker: DataBroker,
    client: RawClient,
    scheduler?: TaskScheduler,
  ) {
    this.client = client;
    const { clock, random, log: logger } = broker.machine;
    this.producerIds = new RpcProducerIdManager(async () => {
      if (!this.givesProducerIds) {
        throw new ApiError(Errors.COORDINATOR_NOT_AVAILABLE, 'no controller is active');
      }
      return { first: 1_000 * ++this.#blocks, length: 1_000 };
    });
    const shared = {
      settings: new Settings(new Map(Object.entries(PROPERTIES))),
      clock,
      logger,
      replicas: broker.replicas,
      scheduler: scheduler ?? new TimeSlicedScheduler(clock),
      image: () => broker.publisher.image,
      failed: (error: unknown) => this.failures.push(error),
    };
    this.groups = new GroupCoordinatorService({
      ...shared,
      random,
      offload: broker.machine.offload,
    });
    broker.publisher.subscribe((image, delta) => this.groups.onMetadataUpdate(image, delta));
    this.transactions = new TransactionCoordinatorService({
      ...shared,
      clients: new ClientFactory(broker.machine, shared.settings, NO_TLS, shared.image),
      purgatory: broker.services.purgatory,
      groups: this.groups,
      takeProducerId: () => this.producerIds.nextIfAvailable(),
    });
    const { groups, transactions, producerIds } = this;
    const create = (_: unknown, request: unknown) => this.#create(request as never);
    const controller = { send: create, sendAsNode: create };
    Object.assign(broker.services, { groups, transactions, producerIds, controller });
  }

  static async start(
    topics: readonly TopicSpec[] = [],
    disk: Disk = memoryDisk(),
    scheduler?: TaskScheduler,
  ) {
    const broker = await DataBroker.start(topics, disk);
    const groups = new GroupBroker(broker, await broker.connect(), scheduler);
    await broker.world.settle();
    return groups;
  }

  /** Sends a request and returns the response, which must arrive within `ms`. */
  ask<A extends AnyApi>(api: A, version: number, request: RequestDraft<A>, ms = 100) {
    return this.broker.ask(this.client, api, version, request, ms);
  }

  /** Creates a group with one member, which gets an assignment. */
  async member(groupId: string): Promise<{ memberId: string; generationId: number }> {
    const join: RequestDraft<typeof JoinGroup> = {
      groupId,
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      memberId: '',
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: subscription(['read']) }],
    };
    const first = await this.ask(JoinGroup, 9, join);
    if (first.errorCode !== Errors.MEMBER_ID_REQUIRED) throw new Error(`${first.errorCode}`);
    const { memberId } = first;
    const { generationId } = await this.ask(JoinGroup, 9, { ...join, memberId });
    await this.ask(SyncGroup, 5, {
      groupId,
      generationId,
      memberId,
      protocolType: 'consumer',
      protocolName: 'range',
      assignments: [{ memberId, assignment: Buffer.from('mine') }],
    });
    return { memberId, generationId };
  }

  /** Changes the leader of all partitions of `__consumer_offsets`. */
  async setLeader(leader: number): Promise<void> {
    const topicId = this.broker.idOf(OFFSETS_TOPIC);
    const records = [0, 1, 2, 3].map((partitionId) =>
      metadataRecord('PartitionChangeRecord', 0, { topicId, partitionId, leader }),
    );
    await this.broker.publishImage(records);
  }

  async #create({ topics }: RequestOf<typeof CreateTopics>) {
    this.created += 1;
    const { broker } = this;
    const made = topics.map(({ name, numPartitions, configs }) => ({
      name,
      partitions: numPartitions,
      settings: Object.fromEntries(configs.map((one) => [one.name, one.value ?? ''])),
    }));
    const exists = topics.some(({ name }) => broker.publisher.image.topicByName(name));
    if (!exists) {
      const offset = broker.publish(broker.recordsOf(made));
      await new Promise<void>((resolve) => broker.publisher.whenApplied(offset, resolve));
    }
    const errorCode = exists ? Errors.TOPIC_ALREADY_EXISTS : Errors.NONE;
    return { topics: topics.map(({ name }) => ({ name, errorCode, errorMessage: null })) };
  }
}
